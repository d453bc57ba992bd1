"""A current MariaDB replica is equal and usable, also with other time zones, with MyISAM after a crash, and after a dump."""
import signal

from replication import Pair
from replication.mariadb_adapter import MariadbAdapter
from replication.mariadb_samples import SAMPLES, copy_command, expect_equal_samples, expect_verdict
from replication.routine import move
from runner import scenario
from scenarios.long_mariadb import await_finding, begin_rebuild, has_finding, start_without_writer, take_offline
from scenarios.long_mariadb_routine import await_answer
from scenarios.mariadb import mark_data, was_rebuilt
from tools import alive, end_process

ROWS = "SELECT COUNT(*) FROM shop.plain"
ODD_TABLES = """SET sql_mode = 'NO_AUTO_VALUE_ON_ZERO';
CREATE TABLE odd (id SERIAL, f FLOAT, e ENUM('2', '1'), twice DOUBLE AS (2 * f) STORED, t TIMESTAMP NULL,
  c VARCHAR(3) CHARSET latin1);
INSERT INTO odd (id, f, e, t, c) VALUES (0, 3.4028234e38, 'none', FROM_UNIXTIME(1603585800), 0x81FF), (7, 1e-40, '1', 0, '');
CREATE TABLE aria ENGINE Aria SELECT * FROM odd; CREATE TABLE csv (f FLOAT NOT NULL, t TIMESTAMP NOT NULL) ENGINE CSV;
INSERT INTO csv VALUES (1.5, NOW()); CREATE TABLE computed (n INT AS (1));  INSERT INTO computed VALUES ();
CREATE TABLE spans (f FLOAT, a TIMESTAMP(6) AS ROW START, z TIMESTAMP(6) AS ROW END, PERIOD FOR SYSTEM_TIME (a, z))
  WITH SYSTEM VERSIONING;
INSERT INTO spans (f) VALUES (1234567.75); UPDATE spans SET f = f + 0.125;
"""


class ZonedAdapter(MariadbAdapter):
    """The nodes have different time zones."""

    def boot_commands(self, node):
        zone = "Asia/Kolkata" if node.name == "alpha" else "America/New_York"
        return [*super().boot_commands(node), "mkdir -p /run/etc/upper /run/etc/work",
                "mount -t overlay -o lowerdir=/etc,upperdir=/run/etc/upper,workdir=/run/etc/work etc /etc",
                f"ln -sf /usr/share/zoneinfo/{zone} /etc/localtime"]


def expect_same(pair, query):
    primary = pair.settle()
    await_answer(pair, pair.other(primary), "SELECT @@gtid_slave_pos", pair.adapter.sql(primary, "SELECT @@gtid_binlog_pos"))
    answers = {pair.adapter.sql(node, query) for node in pair.nodes}
    pair.run.expect(len(answers) == 1, f"'{query}' gives {answers}")


@scenario(daemons=False, fresh=True)
def mariadb_time_zones_are_aligned(run):
    """The replica takes the primary's zone, when it is built and when it returns with another. An unsafe statement is reported,
    and so is a copy with MyISAM tables that an earlier version has kept."""
    insert = "INSERT INTO shop.times () VALUES ()"
    with Pair(run, ZonedAdapter(), start=False) as pair:
        first, second = start_without_writer(pair)
        sql = pair.adapter.sql
        sql(first, f"CREATE TABLE shop.times (made DATETIME DEFAULT CURRENT_TIMESTAMP); {insert}")
        expect_same(pair, "SELECT * FROM shop.times")
        sql(move(pair), insert)
        expect_same(pair, "SELECT * FROM shop.times")
        run.expect(not has_finding(first, "copy-unverified"), "a new pair is unverified")
        run.step("the replica's machine gets another zone")
        first.run(["ln", "-sf", "/usr/share/zoneinfo/Europe/Berlin", "/etc/localtime"])
        server = pair.server(first)
        sql(first, "SHUTDOWN")
        pair.wait("the server to exit", lambda: not alive(server))
        sql(second, insert)
        await_finding(pair, second, "copy-unverified")
        expect_same(pair, "SELECT * FROM shop.times")
        expect_verdict(pair)
        pair.wait("a verified copy", lambda: not has_finding(second, "copy-unverified"))
        sql(second, "SET binlog_format = STATEMENT; UPDATE shop.state SET n = LENGTH(UUID())")
        await_finding(pair, second, "copy-unverified")
        run.expect("Unsafe statement" in pair.copy(second)["warning"], "the cause is not named")
        sql(second, "ALTER TABLE shop.state ENGINE = MyISAM")
        expect_verdict(pair)
        pair.wait("a verified copy", lambda: not has_finding(second, "copy-unverified"))
        take_offline(pair)
        first.run(["rm", f"{pair.adapter.data}/.clusterd/time-zone"])
        second.ctl("online", "data", check=True, timeout=180)
        await_finding(pair, second, "copy-unverified")


def add_rows(pair, primary, total):
    """The rows are not flushed."""
    pair.adapter.sql(primary, "INSERT INTO shop.plain SELECT seq FROM shop.seq_1_to_100")
    await_answer(pair, pair.other(primary), ROWS, str(total))


def cut_power(*nodes):
    for node in nodes:
        node.power_cut()
    for node in nodes:
        node.boot()
        node.start(wait=False)


@scenario(daemons=False, fresh=True)
def mariadb_crash_loses_no_myisam_rows(run):
    """A crashed copy of InnoDB tables rejoins in place, unless its accounts differ. With a MyISAM table it is rebuilt, and a
    crashed primary hands over first. If both have crashed, equal copies go on, and different copies are kept."""
    adapter = MariadbAdapter()
    adapter.layout += ' binlog-format="row"'
    with Pair(run, adapter, start=False) as pair:
        primary, replica = start_without_writer(pair)
        await_answer(pair, replica, "SELECT @@binlog_format", "ROW")
        for change, rebuilt in (("DO 1", False), ("CREATE USER stray", True)):
            mark_data(pair, "before")
            adapter.sql(replica, f"SET sql_log_bin = 0; {change}")
            cut_power(replica)
            pair.settle(primary.name)
            run.expect(was_rebuilt(pair, replica, "before") == rebuilt, f"after '{change}', rebuilt is not {rebuilt}")
        run.step("the primary loses power")
        adapter.sql(primary, "CREATE TABLE shop.plain (n INT) ENGINE = MyISAM")
        add_rows(pair, primary, 100)
        primary.power_cut()
        pair.wait("the promotion", lambda: pair.copy(replica)["role"] == "primary")
        primary.power_on()
        primary, replica = pair.settle(replica.name), primary
        run.expect(adapter.sql(replica, ROWS) == "100", "the current replica lacks rows")
        run.step("the primary's server is killed")
        add_rows(pair, primary, 200)
        end_process(pair.server(primary), signal.SIGKILL)
        primary, replica = pair.settle(replica.name), primary
        expect_same(pair, ROWS)
        run.step("both nodes lose power, with the table on their disks")
        for node in pair.nodes:
            adapter.sql(node, "FLUSH LOCAL TABLES")
            node.run(["sync", "--file-system", adapter.data])
        mark_data(pair, "before")
        cut_power(*pair.nodes)
        pair.settle(primary.name)
        run.expect(not was_rebuilt(pair, replica, "before") and not pair.counts["discards"], "equal copies did not go on")
        run.step("both nodes lose power, and only the replica has flushed the rows")
        add_rows(pair, primary, 300)
        replica.run(["sync", "--file-system", adapter.data])
        cut_power(*pair.nodes)
        await_finding(pair, primary, "copy-kept")
        run.expect("`shop`.`plain`" in primary.ctl("status").stdout, "the table is not named")
        run.expect([adapter.sql(node, ROWS) for node in (primary, replica)] == ["200", "300"], "a copy was changed")
        copy_command(replica, "use")
        pair.settle(replica.name)
        run.expect(adapter.sql(primary, ROWS) == "300", "the chosen rows are missing")


@scenario(daemons=False, fresh=True)
def mariadb_dump_is_exact(run):
    """Without mariadb-backup, a rebuilt copy has the same values. If it cannot have them, it does not become current."""
    with Pair(run, ZonedAdapter()) as pair:
        primary = pair.settle()
        replica = pair.other(primary)
        primary.run(["mount", "--bind", "/dev/null", "/usr/bin/mariadb-backup"])
        pair.adapter.sql(primary, SAMPLES + ODD_TABLES)
        begin_rebuild(pair, replica)
        expect_equal_samples(pair)
        expect_verdict(pair)
        run.expect(not has_finding(primary, "copy-unverified"), "the exact copy is unverified")
        run.step("a stored column depends on the time zone of the session that wrote it")
        pair.adapter.sql(primary, "SET time_zone = '+09:00'; CREATE TABLE shop.local (t TIMESTAMP, d DATETIME AS (t) STORED); "
                                  "INSERT INTO shop.local (t) VALUES (NOW())")
        begin_rebuild(pair, replica)
        pair.wait("the refusal", lambda: "`shop`.`local` exactly" in " ".join(primary.ctl("status").stdout.split()))
        run.step(primary.ctl("status").stdout)
        run.expect(not pair.copy(replica)["current"], "the copy is current")


@scenario(daemons=False, fresh=True)
def mariadb_replica_stays_usable(run):
    """Maintenance on the replica is harmless, also across a restart. A replica that cannot open
    a table is not current until it can."""
    with Pair(run, MariadbAdapter(), start=False) as pair:
        primary, replica = start_without_writer(pair)
        sql = pair.adapter.sql
        sql(primary, "CREATE TABLE shop.cache (n INT) ENGINE = MEMORY; CREATE TABLE shop.plain ENGINE = MyISAM SELECT 1 AS n")
        await_answer(pair, replica, ROWS, "1")
        mark_data(pair, "before")
        for statements in ("DO 1", "UPDATE shop.state SET n = 2"):
            replica.run(["mariadb-check", "--no-defaults", "--analyze", "--all-databases"])
            sql(primary, statements)
            pair.wait("the note of the maintenance", lambda: replica.run(["ls", f"{pair.adapter.data}/.clusterd/excused-gtids"]))
            primary.ctl("restart", "--rolling", "db", check=True, timeout=180)
            primary = pair.settle()
            replica = pair.other(primary)
            sql(replica, "SELECT * FROM shop.cache")
        sql(move(pair), "UPDATE shop.state SET n = 3")
        primary, replica = replica, primary
        await_answer(pair, replica, "SELECT n FROM shop.state", "3")
        run.expect(not pair.counts["discards"] and not any(was_rebuilt(pair, each, "before") for each in pair.nodes), "a rebuild")
        table = f"{pair.adapter.data}/shop/plain"
        for damage, repair, cause in ((f"chown root: {table}.MYD", f"chown mysql: {table}.MYD", "plain.MYD"),
                                      (f"mv {table}.MYI {table}.gone", f"mv {table}.gone {table}.MYI", "`shop`.`plain`")):
            replica.run(["sh", "-c", f"{damage}; mariadb --no-defaults -e 'FLUSH LOCAL TABLES'"])
            pair.wait("the replica to be outdated", lambda: not pair.copy(replica, primary)["current"])
            run.step(primary.ctl("status").stdout)
            run.expect(cause in primary.ctl("status").stdout, "the cause is not named")
            replica.run(["sh", "-c", repair])
            pair.settle(primary.name)


@scenario(daemons=False, fresh=True)
def mariadb_memory_rows_are_copied(run):
    """A MEMORY table that changes all the time is equal after a rebuild, a move and a crash of the replica."""
    adapter = MariadbAdapter()
    adapter.layout += ' binlog-format="row"'
    with Pair(run, adapter, start=False) as pair:
        primary, replica = start_without_writer(pair)
        adapter.sql(primary, "USE shop; CREATE TABLE cache (id INT PRIMARY KEY, f FLOAT) ENGINE = MEMORY; "
                             "INSERT INTO cache SELECT seq, 1234567.75 FROM seq_1_to_50;\nDELIMITER //\nCREATE PROCEDURE churn() "
                             "WHILE (SELECT n FROM state) DO UPDATE cache SET f = f + 0.125; DO SLEEP(0.05); END WHILE//")
        for fault in (lambda: begin_rebuild(pair, replica), lambda: cut_power(replica)):
            adapter.sql(primary, "UPDATE shop.state SET n = 1")
            primary.background("mariadb --no-defaults -e 'CALL shop.churn()'", "churn.log")
            fault()
            pair.wait("an outdated replica", lambda: not pair.copy(replica, primary)["current"])
            pair.settle(primary.name)
            adapter.sql(primary, "UPDATE shop.state SET n = 0")
            pair.wait("the changes to end", lambda: not primary.processes("mariadb"))
            expect_same(pair, "SELECT COUNT(*), SUM(f), @@slave_exec_mode FROM shop.cache")
        move(pair)
        expect_same(pair, "SELECT COUNT(*), SUM(f), @@slave_exec_mode FROM shop.cache")
        run.expect(adapter.sql(primary, "SELECT COUNT(*) FROM shop.cache") == "50", "the rows are gone")
        run.expect(not pair.counts["discards"], "a copy was preserved")
