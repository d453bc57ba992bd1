"""A MariaDB pair's routine: settings, scheduled events, reports on the replica, slow starts, and the return after a failover."""
import os
import signal

from replication import Pair
from replication.adapter import DATA
from replication.mariadb_adapter import MariadbAdapter
from replication.mariadb_samples import expect_verdict
from replication.routine import await_pending, fail_over, move, reload_servers
from runner import scenario
from scenarios.mariadb import mark_data, was_rebuilt
from tools import alive

EVENTS = """USE shop; CREATE TABLE ticks (name TEXT, server BIGINT); SET NAMES latin1, sql_mode = 'ANSI_QUOTES';
CREATE DEFINER = clerk EVENT `it's ``on` ON SCHEDULE EVERY 1 SECOND DO INSERT INTO "ticks" VALUES ('on', @@server_id);
CREATE EVENT paused ON SCHEDULE EVERY 1 SECOND DISABLE DO INSERT INTO ticks VALUES ('paused', 0);
CREATE EVENT daily ON SCHEDULE EVERY 1 DAY STARTS NOW() + INTERVAL 3 SECOND DO INSERT INTO ticks VALUES ('daily', 0);
CREATE EVENT once ON SCHEDULE AT NOW() + INTERVAL 3 SECOND ON COMPLETION PRESERVE DO INSERT INTO ticks VALUES ('once', 0);
CREATE EVENT gone ON SCHEDULE AT NOW() + INTERVAL 3 SECOND DO INSERT INTO ticks VALUES ('gone', 0);
"""
DEFINITIONS = "SELECT name, status, definer, sql_mode, character_set_client, collation_connection FROM mysql.event"


def configure(pair, lines):
    for node in pair.nodes:
        node.run(["tee", "-a", f"{DATA}/my.cnf"], input=lines + "\n")


def await_answer(pair, node, query, answer):
    pair.wait(f"'{query}' to give {answer!r} on {node.name}", lambda: pair.adapter.sql(node, query) == answer)


def await_session(pair, node, condition):
    await_answer(pair, node, f"SELECT COUNT(*) > 0 FROM information_schema.PROCESSLIST WHERE {condition}", "1")


@scenario(daemons=False, fresh=True)
def mariadb_events_follow_the_primary(run):
    """Enabled events run after a move and a power cut. Disabled and finished ones do not, and no definition changes (MXS-3158)."""
    others = "SELECT GROUP_CONCAT(name ORDER BY name) FROM shop.ticks WHERE name <> 'on'"
    with Pair(run, MariadbAdapter()) as pair:
        primary = pair.settle()
        pair.adapter.sql(primary, "SET GLOBAL event_scheduler = ON;" + EVENTS)
        await_answer(pair, primary, others, "daily,gone,once")
        await_answer(pair, primary, "SELECT COUNT(*) FROM mysql.event WHERE status = 'ENABLED'", "2")
        await_answer(pair, primary, "SELECT COUNT(*) FROM mysql.event", "4")
        definitions = pair.adapter.sql(primary, DEFINITIONS + " ORDER BY name")
        for change in (move, fail_over):
            await_answer(pair, pair.other(primary), DEFINITIONS + " ORDER BY name", definitions)
            primary = change(pair)
            await_answer(pair, primary, "SELECT COUNT(*) > 2 FROM shop.ticks WHERE server = @@server_id", "1")
            await_answer(pair, primary, DEFINITIONS + " ORDER BY name", definitions)
            await_answer(pair, primary, others, "daily,gone,once")
        expect_verdict(pair)
        run.expect(not pair.counts["discards"], "an event wrote to the replica")


@scenario(daemons=False, fresh=True)
def mariadb_move_repeats_no_event(run):
    """A move within the second of a daily event's first or later execution does not run it again."""
    with Pair(run, MariadbAdapter()) as pair:
        pair.adapter.sql(pair.settle(), "SET GLOBAL event_scheduler = ON; CREATE TABLE shop.ticks (name TEXT)")
        for number in range(1, 4):
            primary = pair.settle()
            events = (f"CREATE EVENT shop.e{number}_{days} ON SCHEDULE EVERY 1 DAY STARTS @due - INTERVAL {days} DAY "
                      f"DO INSERT INTO ticks VALUES ('{number}_{days}');" for days in (0, 1))
            pair.adapter.sql(primary, "SET @due = NOW() + INTERVAL 3 SECOND;" + "".join(events))
            await_answer(pair, primary, "SELECT COUNT(DISTINCT name) FROM shop.ticks", str(2 * number))
            primary.ctl("move", "data", check=True)
        repeated = pair.adapter.sql(pair.settle(), "DO SLEEP(1); SELECT name FROM shop.ticks GROUP BY name HAVING COUNT(*) > 1")
        run.expect(not repeated, f"these events ran twice: {repeated.split()}")


@scenario(daemons=False, fresh=True)
def mariadb_settings_are_reloaded(run):
    """A reload applies what can change, names what needs a restart or is wrong, and leaves clusterd's own settings alone."""
    query = "SELECT @@max_connections, @@global.sort_buffer_size, @@global.long_query_time, @@sync_binlog, @@server_id = 7"
    with Pair(run, MariadbAdapter()) as pair:
        configure(pair, "max_connections = 88\nsort-buffer-size = 1M\nlong_query_time = 0.5\nsync_binlog = 0\nserver_id = 7\n"
                        "read_only = OFF\nback_log = 66")
        reload_servers(pair)
        for node in pair.nodes:
            await_answer(pair, node, query, "88\t1048576\t0.500000\t1\t0")
            await_pending(pair, node, "back_log")
        configure(pair, "sql_mode = NONSENSE")
        reload_servers(pair, refusal="sql_mode")
        configure(pair, "sql_mode = ANSI_QUOTES\nmax_connections = 99")
        primary = fail_over(pair)
        await_answer(pair, primary, "SELECT @@max_connections", "99")
        await_pending(pair, pair.other(primary), None)
        run.step("root gets a password, and the servers restart")
        pair.adapter.sql(primary, "ALTER USER root@localhost IDENTIFIED BY 'secret'")
        fail_over(pair)
        move(pair)


def crash_with_unsent_commit(pair, statement):
    """Returns whether the old primary came back without a rebuild. In strict mode, the commit waits until the power is cut."""
    primary = pair.settle()
    mark_data(pair, "before")
    pair.lab.cut(links=(1,))
    primary.background(f"mariadb --no-defaults shop -e '{statement}'", "unsent.log")
    await_session(pair, primary, "STATE LIKE 'Waiting for semi-sync ACK%'")
    primary.power_cut()
    pair.lab.heal()
    pair.wait("the promotion", lambda: pair.copy(pair.other(primary))["role"] == "primary")
    primary.power_on()
    pair.settle(pair.other(primary).name)
    expect_verdict(pair)
    await_answer(pair, primary, "SELECT SUM(n) FROM shop.safe", "1")
    return not was_rebuilt(pair, primary, "before")


@scenario(daemons=False, fresh=True)
def mariadb_crashed_primary_is_rewound(run):
    """A commit that the replica never got is taken back in place. A write that cannot be rolled back causes a rebuild."""
    with Pair(run, MariadbAdapter("strict"), start=False) as pair:
        for node in pair.nodes:
            node.start(wait=False)
        pair.adapter.sql(pair.settle(), "CREATE DATABASE shop; CREATE TABLE shop.safe SELECT 1 AS n")
        run.expect(crash_with_unsent_commit(pair, "INSERT INTO safe VALUES (2)"), "the whole copy was replaced")
        pair.adapter.sql(pair.settle(), "ALTER TABLE shop.safe ENGINE = Aria")
        run.expect(not crash_with_unsent_commit(pair, "INSERT INTO safe VALUES (2)"), "the Aria table was trusted")


@scenario(daemons=False, fresh=True)
def mariadb_report_delays_no_failover(run):
    """A report and a backup on the replica hold locks that the relay log needs. The status shows the lag; a promotion ends them."""
    with Pair(run, MariadbAdapter()) as pair:
        for change, lock in ((fail_over, "BEGIN; SELECT 1 FROM ballast"), (move, "FLUSH TABLES WITH READ LOCK")):
            primary = pair.settle()
            replica = pair.other(primary)
            replica.background(f"mariadb --no-defaults shop -e '{lock}; DO SLEEP(900)'", "report.log")
            await_session(pair, replica, "STATE = 'User sleep'")
            pair.adapter.sql(primary, "TRUNCATE shop.ballast")
            pair.wait("the lag in the status", lambda node=replica: pair.copy(node, pair.other(node)).get("replay_ms"))
            run.step(primary.ctl("status").stdout)
            server = pair.server(replica)
            change(pair)
            run.expect(alive(server), "the replica was restarted")


@scenario(daemons=False, fresh=True)
def mariadb_serves_while_replica_catches_up(run):
    """A move waits for the backlog while commits continue with a delay. The user's delay returns, also under a new agent host."""
    brake = "SELECT @@binlog_commit_wait_count > 0, @@binlog_commit_wait_usec"
    with Pair(run, MariadbAdapter()) as pair:
        for replaces_host in (False, True):
            primary = pair.settle()
            replica = pair.other(primary)
            pair.adapter.sql(primary, "SET GLOBAL binlog_commit_wait_usec = 1234")
            # The lock of a prepared transaction outlives its connection, so only this test can end the backlog.
            pair.adapter.sql(primary, "CREATE OR REPLACE TABLE shop.gate (n INT PRIMARY KEY) SELECT 1 AS n")
            await_answer(pair, replica, "SELECT n FROM shop.gate", "1")
            pair.adapter.sql(replica, "SET sql_log_bin = 0; XA START 'x'; DELETE FROM shop.gate; XA END 'x'; XA PREPARE 'x'")
            pair.adapter.sql(primary, "UPDATE shop.gate SET n = 2")
            pair.wait("the lag in the status", lambda node=replica: pair.copy(node, pair.other(node)).get("replay_ms"))
            primary.ctl("move", "data", "--no-wait", check=True)
            await_answer(pair, primary, brake, "1\t50000")
            pair.wait_for_write()
            for process in primary.processes("cluster-agent") if replaces_host else ():
                os.kill(process.pid, signal.SIGKILL)
            # clusterd disconnects the replica's clients meanwhile, so the statement may have to be repeated.
            pair.wait("the lock to end", lambda node=replica: not pair.adapter.sql(node, "XA RECOVER") or
                      pair.adapter.sql(node, "SET sql_log_bin = 0; XA ROLLBACK 'x'"))
            pair.settle(None if replaces_host else replica.name)  # A new agent host may cancel the move.
            await_answer(pair, primary, brake, "0\t1234")


@scenario(daemons=False, fresh=True)
def mariadb_slow_start_is_no_hang(run):
    """A server that works on its files is not killed, although it is silent for longer than hang-timeout and online-timeout."""
    adapter = MariadbAdapter()
    adapter.layout += ' online-timeout="20s"'
    with Pair(run, adapter) as pair:
        primary = pair.settle()
        pair.other(primary).terminate()
        primary.run(["install", "-m", "644", "/dev/stdin", f"{DATA}/slow.sql"],
                    input="DO LOAD_FILE('/usr/bin/bash'), SLEEP(1);\n" * 25)
        primary.run(["tee", "-a", f"{DATA}/my.cnf"], input=f"init_file = {DATA}/slow.sql\n")
        pair.wait_for_write()
        old = pair.server(primary)
        adapter.sql(primary, "SHUTDOWN")
        new = pair.wait("the next server", lambda: not alive(old) and pair.server(primary))
        pair.wait_for_write()
        run.expect(alive(new), "the starting server was killed")
        pair.other(primary).start(wait=False)
        pair.settle()
