"""Routine work with a PostgreSQL pair: settings, pending restarts, a replay that lags, and logical subscribers."""
import contextlib
import json
import re
import shutil
import signal
import subprocess
import tempfile

import config
from replication import Pair
from replication.postgres_adapter import PostgresAdapter, sql
from replication.postgres_steps import await_copy, await_finding, findings, id_of, shell
from runner import scenario
from tools import Skip, signal_process
from tools import run as run_program

LOGICAL_SLOTS = "SELECT string_agg(slot_name, ' ' ORDER BY slot_name) FROM pg_replication_slots WHERE database IS NOT NULL"


def move(pair):
    target = pair.other(pair.settle())
    target.ctl("move", "data", "--to", target.name, check=True, timeout=180)
    return pair.settle(target.name)


def fail_over(pair):
    lost = pair.settle()
    lost.power_cut()
    pair.wait_for_write()
    lost.power_on()
    return pair.settle()


def await_setting(pair, name, value):
    pair.wait(f"{name} = {value} on both nodes", lambda: all(sql(node, f"SHOW {name}") == value for node in pair.nodes))


def change_limit(pair, value, first):
    primary = pair.settle()
    sql(primary, f"ALTER SYSTEM SET max_connections = {value}")
    output = primary.ctl("reload", "db", check=True).stdout
    pair.run.expect("a restart is pending for: max_connections\n" in output, f"reload answered: {output}")
    pair.run.expect(pair.copy(primary)["restart_first"] == first, f"the order is wrong: {pair.copy(primary)}")
    await_finding(pair, primary, "restart-pending", "max_connections")
    primary.ctl("restart", "--rolling", "db", check=True, timeout=300)
    await_setting(pair, "max_connections", value)
    pair.wait("no pending restart", lambda: not findings(primary, "restart-pending"))


@scenario(daemons=False, fresh=True)
def postgres_settings_follow_the_primary(run):
    """Settings hold after a move and a failover, and the status has no values. It shows pending restarts and a blocked replay."""
    with Pair(run, PostgresAdapter(), write_interval_s=0.3) as pair:
        primary = pair.settle()
        sql(primary, "ALTER SYSTEM SET archive_cleanup_command = 'true it''s a secret'")
        shell(pair, primary, "echo 'lock_timeout = 42s' >>$PGDATA/postgresql.conf")
        primary = move(pair)
        await_setting(pair, "archive_cleanup_command", "true it's a secret")
        await_setting(pair, "lock_timeout", "42s")
        run.expect("a secret" not in json.dumps(primary.status()), "the status shows a value")
        run.expect(not findings(primary, "restart-pending"), findings(primary, "restart-pending"))

        run.step("a file that only the primary has")
        shell(pair, primary, "cd $PGDATA; touch own.conf; echo \"include 'own.conf'\" >>postgresql.conf")
        await_finding(pair, primary, "server-warning", "cannot take the primary's settings")
        shell(pair, primary, "sed -i '$d' $PGDATA/postgresql.conf")
        sql(primary, "ALTER SYSTEM RESET archive_cleanup_command")
        pair.wait("the reset to arrive", lambda: sql(pair.other(primary), "SHOW archive_cleanup_command") == "")
        primary = fail_over(pair)
        await_setting(pair, "archive_cleanup_command", "")

        run.step("the replay is paused")
        replica = pair.other(primary)
        sql(replica, "SELECT pg_wal_replay_pause()")
        await_copy(pair, replica, "to lag", lambda copy: (copy["replay_lag_ms"] or 0) >= 2000, seen_by=primary)
        run.expect("replay lags by" in pair.replication(primary)["summary"], pair.replication(primary)["summary"])
        sql(replica, "SELECT pg_wal_replay_resume()")
        await_copy(pair, replica, "to catch up", lambda copy: copy["replay_bytes"] is None)

        run.step("a limit is raised and lowered")
        change_limit(pair, "90", None)
        change_limit(pair, "60", "primary")


@contextlib.contextmanager
def subscriber(pair):
    """Runs a third server in the client's network, and yields a function that queries it."""
    as_owner = ["setpriv", "--reuid=postgres", "--regid=postgres", "--init-groups", "--pdeathsig=QUIT", "env", "-C", "/"]
    with tempfile.TemporaryDirectory(dir="/tmp") as data:
        def query(statement):
            return run_program([*as_owner, f"{pair.adapter.bin}/psql", "-h", data, "-XqAtc", statement], timeout=180).stdout
        shutil.chown(data, "postgres")
        run_program([*as_owner, f"{pair.adapter.bin}/initdb", "--no-sync", "--locale=C", "--auth=peer", data], timeout=180)
        with pair.in_client():
            server = subprocess.Popen([*as_owner, f"{pair.adapter.bin}/postgres", "-F", "-D", data, "-k", data, "-h", "",
                                       "--wal_retrieve_retry_interval=500ms", "--wal_receiver_timeout=10s"])
        try:
            pair.wait("the subscriber to start", lambda: query("SELECT 1"))
            yield query
        finally:
            server.send_signal(signal.SIGQUIT)
            server.wait()


def await_delivery(pair, query):
    pair.wait_for_write()
    wanted = pair.promised_keys()
    pair.wait("the subscriber to have every write", lambda: wanted <= set(map(int, query("TABLE written").split())))


def play_subscription(run, settings, options):
    with Pair(run, PostgresAdapter(), start=False, write_interval_s=0.3) as pair, subscriber(pair) as query:
        shell(pair, run.alpha, f"printf '%s\\n' wal_level=logical {settings} >>$PGDATA/postgresql.conf")
        pair.start()
        sql(pair.settle(), "CREATE PUBLICATION shop FOR TABLE written")
        query("CREATE TABLE written (key bigint PRIMARY KEY)")
        query(f"CREATE SUBSCRIPTION shop CONNECTION 'host={config.ADDRESS} user=postgres' PUBLICATION shop {options}")
        await_delivery(pair, query)
        pair.wait("the slot's copy", lambda: not pair.copy(pair.settle())["uncopied"])

        run.step("a slot that nobody reads, and a move at once")
        primary = pair.settle()
        sql(primary, "SELECT pg_create_logical_replication_slot('idle', 'test_decoding')")
        earlier = pair.stored_keys()
        for change_primary in (move, fail_over, move):
            run.step(change_primary.__name__)
            primary = change_primary(pair)
            await_delivery(pair, query)
            pair.wait("the slots' copies", lambda: not pair.copy(pair.settle())["uncopied"])
        if options:
            pair.wait("subscribers to wait for the replica", lambda: sql(primary, "SHOW synchronized_standby_slots"))

        run.step("a new copy of the data lacks the idle slot's WAL")
        pair.copy_command(pair.other(primary), "rebuild")
        primary = move(pair)
        await_delivery(pair, query)
        wanted = pair.promised_keys() - earlier
        changes = sql(primary, "SELECT data FROM pg_logical_slot_get_changes('idle', NULL, NULL)")
        run.expect(wanted <= set(map(int, re.findall(r"key\[bigint\]:(\d+)", changes))), "the idle slot has missed writes")
        sql(primary, "SELECT pg_drop_replication_slot('idle')")
        pair.wait("the replica to drop the slot", lambda: sql(pair.other(primary), LOGICAL_SLOTS) == "shop")


@scenario(daemons=False, fresh=True)
def postgres_logical_slots_survive(run):
    """A subscriber and an unread slot miss nothing in moves, a failover and a rebuild. A dropped slot disappears on both nodes."""
    play_subscription(run, "", "WITH (failover)" if int(PostgresAdapter().version) >= 17 else "")


@scenario(daemons=False, fresh=True)
def postgres_failover_slots_survive(run):
    """The same holds if PostgreSQL synchronizes the subscriber's slot itself."""
    if int(PostgresAdapter().version) < 17:
        raise Skip("PostgreSQL 17 or later, which has failover slots")
    play_subscription(run, "sync_replication_slots=on hot_standby_feedback=on", "WITH (failover)")


@scenario(daemons=False, fresh=True)
def postgres_bad_setting_causes_no_rebuild(run):
    """A replica that cannot load a library keeps its data, and returns when the setting is corrected on the primary."""
    with Pair(run, PostgresAdapter(), write_interval_s=0.3) as pair:
        primary = pair.settle()
        replica = pair.other(primary)
        before = id_of(pair, replica)
        sql(primary, "ALTER SYSTEM SET shared_preload_libraries = 'mistyped'")
        primary.ctl("reload", "db", check=True)
        signal_process(pair.server(replica)[0], signal.SIGINT)
        pair.wait("five failed starts",
                  lambda: int(shell(pair, replica, "grep -c 'FATAL.*mistyped' $PGDATA.clusterd/server.log")) >= 5)
        run.step(primary.ctl("status").stdout)
        sql(primary, "ALTER SYSTEM RESET shared_preload_libraries")
        pair.settle(primary.name)
        run.expect(id_of(pair, replica) == before, "the replica was rebuilt")
