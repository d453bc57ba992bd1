"""A database's copy that has gone backwards, or has left out writes, is not current, and never overwrites the better copy."""
import os
import signal

from replication import Pair
from replication.mariadb_adapter import MariadbAdapter
from replication.pair import LIMIT_S, Violation
from replication.postgres_adapter import PostgresAdapter
from replication.redis_adapter import RedisAdapter
from replication.routine import move
from replication.snapshots import black_out, roll_back, take_snapshot
from runner import scenario
from scenarios.long_mariadb import start_without_writer
from scenarios.long_mariadb_routine import await_answer
from tools import signal_process

COUNT = "SELECT COUNT(*) FROM shop.state"
INSERT = "INSERT INTO shop.state VALUES (2);"


def await_standing(pair, node, standing):
    """Waits until the node's copy is `kept` or `undecided`. The pair must not become whole instead."""
    def look():
        seen = pair.replication(node)
        if seen["primary"] and all(each["current"] for each in seen["copies"]):
            raise Violation(f"the copy on {node.name} is not {standing}: {seen['summary']}")
        copy = pair.copy(node)
        return copy[standing] and copy["role"] == "replica"
    pair.wait(f"the copy on {node.name} to be {standing}", look)
    pair.run.step(node.ctl("status").stdout)


def roll_back_primary(pair, whole_machine):
    primary = pair.settle()
    take_snapshot(pair, primary)
    primary_then, keys = pair.settle(), pair.promised_keys()
    pair.run.expect(primary_then is primary, "the snapshot has caused a failover")
    pair.compare_copies()
    pair.other(primary).run(["sync", "--file-system", "/run/data"])
    black_out(pair)
    roll_back(primary, whole_machine)
    return primary, pair.other(primary), keys


def expect_keys(pair, node, keys):
    stored = pair.wait("the keys", lambda: pair.ask(pair.adapter.keys, node.name))
    pair.run.expect(keys <= set(stored), f"{node.name} has lost {len(keys - set(stored))} writes")


def survive_snapshots(run, adapter, folder, needs_stamps=False):
    with Pair(run, adapter) as pair:
        run.step("an older backup is unpacked over the running replica")
        replica = pair.other(pair.settle())
        take_snapshot(pair, replica)
        replica.run(["sh", "-ec", "mkdir /run/old; mount -o loop /run/lab/data.snapshot /run/old; "
                     f"cp -af /run/old/{folder} /run/data || true; umount /run/old"], timeout=LIMIT_S)
        run.expect(replica.ctl("move", "data", "--to", replica.name, timeout=LIMIT_S).returncode != 0, "the group has moved")
        pair.settle(pair.other(replica).name)
        pair.check()

        run.step("after a blackout, the replica's data disk is rolled back")
        take_snapshot(pair, replica)
        black_out(pair)
        roll_back(replica)
        replica.power_on()
        pair.wait("the replica's report", lambda: pair.copy(replica)["role"] == "replica")
        pair.other(replica).power_on()
        await_standing(pair, replica, "kept")
        pair.settle(pair.other(replica).name)
        pair.check()

        run.step("after a blackout, the primary's data disk is rolled back")
        old, new, keys = roll_back_primary(pair, whole_machine=False)
        old.power_on()
        new.power_on()
        await_standing(pair, old, "undecided")
        pair.wait("the choice to be accepted", lambda: pair.accept_loss(new, "use") or True)
        expect_keys(pair, pair.settle(new.name), keys)
        pair.check()

        run.step("the primary's whole machine is rolled back, and starts alone")
        old, new, keys = roll_back_primary(pair, whole_machine=True)
        pair.writer.stop()
        pair.writer = None
        old.power_on()
        pair.wait("a primary", lambda: pair.replication(old)["primary"])
        if not needs_stamps:
            os.unlink(f"{new.directory}/state/copy-db.stamps")  # The logs alone must show which copy is ahead.
        new.power_on()
        await_standing(pair, new, "kept")
        expect_keys(pair, new, keys)
        pair.copy_command(new, "use")
        expect_keys(pair, pair.settle(new.name), keys)


@scenario(daemons=False, fresh=True)
def postgres_snapshot_is_noticed(run):
    """A primary from a snapshot waits for a choice. If it cannot know, the replica that is ahead is preserved."""
    survive_snapshots(run, PostgresAdapter(), "pg")


@scenario(daemons=False, fresh=True)
def mariadb_snapshot_is_noticed(run):
    """A primary from a snapshot waits for a choice. If it cannot know, the replica that is ahead is preserved."""
    survive_snapshots(run, MariadbAdapter(), "mysql")


@scenario(daemons=False, fresh=True)
def redis_snapshot_is_noticed(run):
    """Even with accept-loss="auto", a primary from a snapshot does not overwrite the newer replica."""
    adapter = RedisAdapter('max-loss="20s"', append_only=("alpha", "beta"))
    adapter.accepts_loss = adapter.may_lose = True
    survive_snapshots(run, adapter, "redis", needs_stamps=True)


@scenario(daemons=False, fresh=True)
def redis_later_save_is_preserved(run):
    """After a blackout, the primary starts unattended. The replica is preserved only if it has saved later than the primary."""
    adapter = RedisAdapter('max-loss="20s"', append_only=())
    adapter.accepts_loss = adapter.may_lose = True
    with Pair(run, adapter, start=False) as pair:
        for node in pair.nodes:
            adapter.configure(node, 'save ""')  # Otherwise the primary has a log.
        pair.start()
        primary = pair.settle()
        replica = pair.other(primary)
        for order in ((replica, primary), (primary, replica)):
            pair.settle(primary.name)
            run.expect(not pair.counts["discards"], "an older replica was preserved")
            for node in order:
                pair.ask(lambda connection: (connection("SET", os.urandom(8), 1), connection("WAIT", 1, 0)))
                pair.ask(lambda connection: connection("SAVE"), node.name)
                node.run(["sync", "--file-system", "/run/data"])
            black_out(pair)
            primary.power_on()
            replica.power_on()
        await_standing(pair, replica, "kept")


@scenario(daemons=False, fresh=True)
def mariadb_reset_log_loses_nothing(run):
    """After RESET MASTER on the primary, a move is refused until the replica is rebuilt, even if the GTIDs are used again."""
    with Pair(run, MariadbAdapter(), start=False) as pair:
        first, second = start_without_writer(pair)
        sql = pair.adapter.sql
        sql(first, INSERT * 200 + "RESET MASTER;" + INSERT * 10)
        moved = first.ctl("move", "data", "--to", second.name, timeout=LIMIT_S)
        run.step(moved.stderr)
        run.expect(moved.returncode != 0, f"the group has moved, with {sql(second, COUNT)} of 211 rows")
        await_standing(pair, second, "kept")
        run.expect(sql(move(pair), COUNT) == "211", "rows are lost")

        run.step("the log is reset, and passes its old position, while the replica is away")
        first.terminate()
        sql(second, "RESET MASTER;" + INSERT * 100)
        first.start()
        await_standing(pair, first, "kept")
        run.expect(sql(move(pair), COUNT) == "311", "rows are lost")

        run.step("a reset on the replica is harmless")
        sql(second, "RESET MASTER")
        first.terminate()
        pair.wait("a primary", lambda: pair.replication(second)["primary"] == second.name)
        sql(second, INSERT)
        first.start()
        run.expect(sql(move(pair), COUNT) == "312", "rows are lost")

        run.step("nothing is written after the reset")
        sql(first, "RESET MASTER")
        pair.wait("a preserved replica", lambda: pair.copy(second)["kept"])
        run.expect(sql(move(pair), COUNT) == "312", "rows are lost")
        run.expect(pair.counts["discards"] == 3, f"{pair.counts['discards']} copies were preserved")


@scenario(daemons=False, fresh=True)
def mariadb_skipped_writes_are_repaired(run):
    """A replica that was told to filter or skip transactions is rebuilt. One that was only paused is not."""
    with Pair(run, MariadbAdapter(), start=False) as pair:
        primary, replica = start_without_writer(pair)
        sql, server = pair.adapter.sql, pair.server(replica)
        sql(replica, "STOP SLAVE SQL_THREAD")
        sql(primary, INSERT)
        sql(replica, "START SLAVE SQL_THREAD")
        await_answer(pair, replica, COUNT, "2")
        pair.settle()
        run.expect(pair.server(replica) == server, "a pause counts as a skip")
        for setting in ("replicate_wild_ignore_table = 'shop.%'", "sql_slave_skip_counter = 1", "gtid_slave_pos = '{}'"):
            run.step(f"between two looks of the driver: {setting}")
            drivers = replica.processes("cluster-agent")
            sql(replica, "STOP SLAVE SQL_THREAD")
            position = sql(primary, INSERT + "SELECT @@gtid_binlog_pos")
            for each in drivers:
                signal_process(each.pid, signal.SIGSTOP)
            sql(replica, f"STOP SLAVE; SET GLOBAL {setting.format(position)}; START SLAVE; DO MASTER_GTID_WAIT('{position}', 5)")
            run.expect(sql(replica, COUNT) != sql(primary, COUNT), "nothing was skipped")
            for each in drivers:
                signal_process(each.pid, signal.SIGCONT)
            await_answer(pair, replica, COUNT, sql(primary, COUNT))
            pair.settle(primary.name)
        run.expect(not pair.counts["discards"], "the operator was asked")


@scenario(daemons=False, fresh=True)
def redis_move_is_proven(run):
    """Before a planned move, a message from the primary arrives in the replica's server."""
    with Pair(run, RedisAdapter('max-loss="20s"')) as pair:
        def listen(connection):
            connection("SUBSCRIBE", "__clusterd__:proof")
            move(pair)
            return connection("PING")
        heard = pair.ask(listen, pair.other(pair.settle()).name)
        run.expect(heard[0] == "message", "the move has written nothing")


@scenario(daemons=False, fresh=True)
def mariadb_peer_remembers_the_primary(run):
    """A machine that was rolled back as a whole learns of that from its peer, and is not promoted."""
    with Pair(run, MariadbAdapter()) as pair:
        old, new, keys = roll_back_primary(pair, whole_machine=True)
        new.power_on()
        pair.wait("the replica's report", lambda: pair.copy(new)["role"] == "replica")
        old.power_on()
        await_standing(pair, old, "undecided")
        pair.accept_loss(new, "use")
        expect_keys(pair, pair.settle(new.name), keys)


@scenario(daemons=False, fresh=True)
def mariadb_strict_survives_a_reset(run):
    """A reset under a writer loses nothing, and the replica can be rebuilt although all commits wait for it."""
    with Pair(run, MariadbAdapter("strict")) as pair:
        primary = pair.settle()
        pair.adapter.sql(primary, "RESET MASTER")
        pair.wait("a preserved replica", lambda: pair.copy(pair.other(primary))["kept"])
        run.expect("clusterctl restart db" in primary.ctl("status").stdout, "the status does not ask for the restart")
        primary.ctl("restart", "db", check=True, timeout=LIMIT_S)
        move(pair)
        pair.compare_copies()
