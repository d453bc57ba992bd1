"""Replication does not harm the server: it loses no write, kills no busy server, fills no disk, and asks an idle one little."""
import os
import pathlib
import signal
import time

from replication import Pair
from replication.comparisons import await_comparison, begin_comparing
from replication.mariadb_adapter import MariadbAdapter, execute
from replication.postgres_adapter import PostgresAdapter, sql
from replication.postgres_steps import await_copy, await_finding, await_kept, order, shell, start_without_writer, take_offline
from replication.redis_adapter import RedisAdapter, RedisConnection
from replication.routine import fail_over
from replication.writer import ADDRESSES
from runner import scenario
from tools import alive, end_process, signal_process

LONG_SCRIPT = "local last = redis.call('TIME')[1] + ARGV[1] while redis.call('TIME')[1] + 0 < last do end return 1"


def leave_free(node, mib):
    space = os.statvfs(node.data_disk.path())
    node.run(["fallocate", "-l", str(space.f_bavail * space.f_frsize - (mib << 20)), "/run/data/filler"])


def lose_permit(pair, primary):
    """Beside an outdated copy, the owner has the only vote. A stall of its worker freezes the server, which then dies."""
    server, (worker,) = pair.server(primary), primary.processes("clusterd-worker")
    signal_process(worker.pid, signal.SIGSTOP)
    pair.wait("the emergency stop", lambda: not alive(server) or any(
        "frozen 1" in each.read_text() for each in pathlib.Path(primary.cgroup).glob("*/server-*/cgroup.events")))
    end_process(server)
    signal_process(worker.pid, signal.SIGCONT)
    pair.lab.heal()


def expect_verdict(pair, code):
    pair.wait(f"the verdict {code}", lambda: pair.group(pair.nodes[0])["failover"]["code"] == code)


def snapshots_only():
    adapter = RedisAdapter("", append_only=())
    adapter.accepts_loss = True
    return adapter


@scenario(daemons=False, fresh=True)
def redis_outlives_emergency_stops(run):
    """With only snapshots, a primary that is killed for a lost permit keeps every write, and a restored snapshot takes effect."""
    with Pair(run, snapshots_only()) as pair:
        primary = pair.settle()
        replica = pair.other(primary)
        run.step("the standby is cut off")
        pair.lab.disk(replica.name, "eio")
        pair.lab.cut()
        await_copy(pair, replica, "to be outdated", lambda copy: not copy["current"], primary)
        lose_permit(pair, primary)
        pair.settle(primary.name)
        run.expect(not pair.check() and not pair.counts["discards"], f"writes are missing, or a copy was kept: {pair.counts}")

        run.step("the standby is off")
        replica.power_cut()
        await_copy(pair, replica, "to be outdated", lambda copy: not copy["current"], primary)
        pair.wait_for_write()
        lose_permit(pair, primary)
        pair.wait_for_write()
        run.expect(not pair.check(), "unconfirmed writes are missing")
        replica.power_on()
        pair.settle(primary.name)
        pair.writer.stop()
        pair.writer = None

        run.step("a cold restore")
        pair.ask(lambda connection: (connection("SAVE"), connection("SET", "later", 1)))
        primary.run(["cp", "/var/lib/redis/dump.rdb", "/run/data/backup"])
        take_offline(pair)
        primary.run(["sh", "-ec", "test ! -e /var/lib/redis/clusterd-log; cp /run/data/backup /var/lib/redis/dump.rdb"])
        order(primary, "use")
        primary.ctl("online", "data", check=True)
        run.expect(pair.ask(lambda connection: connection("MGET", "created", "later")) == ["yes", None], "the restore is undone")

        run.step("the administrator asks for a log")
        pair.ask(lambda connection: (connection("CONFIG", "SET", "appendonly", "yes"), connection("CONFIG", "REWRITE")))
        take_offline(pair)
        primary.run(["test", "-s", "/var/lib/redis/appendonlydir/appendonly.aof.manifest"])


@scenario(daemons=False, fresh=True)
def redis_long_script_is_no_hang(run):
    """A script that outlasts hang-timeout causes a warning, and a stopped server is still killed."""
    with Pair(run, snapshots_only()) as pair:
        primary = pair.settle()
        server = pair.server(primary)
        with pair.in_client():
            connection = RedisConnection(ADDRESSES[primary.name], timeout=60)
        connection.send("EVAL", LONG_SCRIPT, 0, 20)
        await_finding(pair, primary, "server-warning", "too busy")
        pair.settle(primary.name)
        run.expect(alive(server), "the busy server was killed")
        end_process(server, signal.SIGSTOP)
        pair.wait("the hung server to be killed", lambda: not alive(server))
        pair.settle()


def expect_quiet(run, counters, **most):
    time.sleep(20)
    before = counters()
    time.sleep(60)
    run.numbers.update({name: after - first for name, first, after in zip(most, before, counters(), strict=True)})
    run.expect(all(run.numbers[name] <= limit for name, limit in most.items()), f"in an idle minute: {run.numbers}")


@scenario(daemons=False, fresh=True)
def idle_redis_is_left_alone(run):
    """An idle primary gets few logins and commands from clusterd, and counts no error."""
    def counters(connection):
        stats, acknowledgements = connection.info("stats"), connection.info("commandstats")["cmdstat_replconf"]
        commands = int(stats["total_commands_processed"]) - int(acknowledgements.split(",")[0].removeprefix("calls="))
        return int(stats["total_connections_received"]), commands, int(stats["total_error_replies"])
    with Pair(run, snapshots_only(), start=False) as pair:
        start_without_writer(pair)
        expect_quiet(run, lambda: pair.ask(counters), logins=12, commands=150, errors=0)


@scenario(daemons=False, fresh=True)
def idle_mariadb_is_left_alone(run):
    """An idle primary gets few logins and queries."""
    with Pair(run, MariadbAdapter(), start=False) as pair:
        primary = start_without_writer(pair)
        pair.adapter.sql(primary, "CREATE DATABASE shop")
        query = "SHOW GLOBAL STATUS WHERE Variable_name IN ('Connections', 'Questions')"
        expect_quiet(run, lambda: list(map(int, pair.adapter.sql(primary, query).split()[1::2])), logins=12, queries=160)


@scenario(daemons=False, fresh=True)
def mariadb_unlogged_rows_are_kept(run):
    """Rows that were loaded with sql_log_bin = 0 prevent a move. After a failover, the copy that has them is preserved."""
    load = "USE shop; CREATE TABLE {0} (id INT PRIMARY KEY); SET sql_log_bin = 0; INSERT INTO {0} SELECT * FROM seq_1_to_500"
    with Pair(run, MariadbAdapter()) as pair:
        primary = pair.settle()
        replica = pair.other(primary)
        for statement in ("CREATE TRIGGER noted AFTER INSERT ON ballast FOR EACH ROW SET @n = 1",
                          "CREATE FUNCTION one() RETURNS INT RETURN 1"):
            pair.ask(lambda connection, statement=statement: execute(connection, statement))
        restored = ("first", *(f"further_{number}" for number in range(150)))
        pair.adapter.sql(primary, "; SET sql_log_bin = 1; ".join(map(load.format, restored)))
        moved = primary.ctl("move", "data", "--to", replica.name)
        run.step(moved.stdout + moved.stderr + primary.ctl("status").stdout)
        run.expect(moved.returncode != 0 and pair.replication(primary)["primary"] == primary.name, "the group has moved")
        await_finding(pair, primary, "standby-not-ready", "`shop`.`first`")
        order(replica, "rebuild")
        pair.settle(primary.name)

        pair.adapter.sql(primary, load.format("second"))
        primary.power_cut()
        pair.wait_for_write()
        pair.adapter.sql(replica, "INSERT INTO shop.second VALUES (1)")
        primary.power_on()
        await_kept(pair, primary)
        run.step(primary.ctl("status").stdout)
        counts = pair.wait("the kept copy", lambda: pair.adapter.sql(primary, "SELECT COUNT(*) FROM shop.second"))
        run.expect(counts == "500", f"the kept copy has {counts} rows")

        pair.adapter.sql(pair.settle(), "ALTER TABLE shop.first ADD COLUMN token CHAR(36) DEFAULT (UUID())")
        begin_comparing(pair)
        await_comparison(pair, "different", ["first"])
        expect_verdict(pair, "copies-differ")


def outgrow_disks(pair, write):
    """The logs become several times as large as the free space, first with the standby and then without it."""
    primary = pair.settle()
    server = pair.server(primary)
    for node in pair.nodes:
        leave_free(node, 48)
    for turn in range(100):
        if turn == 50:
            pair.other(primary).data_disk.free()
            pair.other(primary).power_cut()
        write(primary)
        time.sleep(0.2)
    pair.run.expect(alive(server), "the primary has ended")
    pair.other(primary).power_on()
    pair.settle(primary.name)
    pair.run.expect(not pair.counts["discards"], "the replica has needed an operator")
    primary.data_disk.free()
    fail_over(pair)


@scenario(daemons=False, fresh=True)
def mariadb_logs_have_a_budget(run):
    """Binary logs that exist only for clusterd fill no disk."""
    with Pair(run, MariadbAdapter()) as pair:
        pair.adapter.sql(pair.settle(), "INSERT INTO shop.ballast VALUES ('')")
        outgrow_disks(pair, lambda node: pair.adapter.sql(node, "UPDATE shop.ballast SET content = REPEAT(UUID(), 28000)"))


class WithLargeLimit(PostgresAdapter):
    def resource_xml(self):
        return super().resource_xml().replace('slot-limit="32"', "")


@scenario(daemons=False, fresh=True)
def postgres_slot_has_a_budget(run):
    """The slot of an absent replica fills no disk."""
    with Pair(run, WithLargeLimit()) as pair:
        sql(pair.settle(), "ALTER SYSTEM SET max_wal_size = '8MB'")
        pair.nodes[0].ctl("reload", "db", check=True)
        outgrow_disks(pair, lambda node: sql(node, "SELECT pg_logical_emit_message(true, 'x', repeat('x', 2000000))"))


@scenario(daemons=False, fresh=True)
def postgres_lockout_is_cured(run):
    """A primary that shuts clusterd out is not killed, and a reload lets clusterd in again. An emptied table is in the verdict."""
    with Pair(run, PostgresAdapter()) as pair:
        primary = pair.settle()
        server = pair.server(primary)
        shell(pair, primary, r"""psql -c "\! sed -i 's/ peer$/ password/' $PGDATA/pg_hba.conf" -c 'SELECT pg_reload_conf()' \
            -c "SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE application_name = 'clusterd-control'" """)
        await_finding(pair, primary, "server-warning", "cannot control")
        time.sleep(8)
        shell(pair, primary, "sed -i 's/ password$/ peer/' $PGDATA/pg_hba.conf")
        primary.ctl("reload", "db", check=True)
        replica = pair.other(pair.settle(primary.name))
        run.expect(alive(server), "the server was killed")

        sql(primary, "CREATE TABLE goods AS SELECT generate_series(1, 500)")
        sql(primary, "VACUUM (FREEZE, ANALYZE) goods")  # Otherwise the first reader would log its pages again.
        path = sql(primary, "SELECT pg_relation_filepath('goods')")
        take_offline(pair)
        primary.ctl("online", "data", check=True, timeout=180)
        pair.settle(primary.name)
        shell(pair, replica, f": >$PGDATA/{path}")
        begin_comparing(pair)
        await_comparison(pair, "different", ["goods"])
        expect_verdict(pair, "copies-differ")
