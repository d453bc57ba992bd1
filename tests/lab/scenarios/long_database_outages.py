"""A database that cannot start, takes no writes or has damaged files is named in the status, and a sound replica serves."""
import contextlib
import threading
import time

from replication import Pair
from replication.mariadb_adapter import MariadbAdapter, execute
from replication.pair import is_outvoted
from replication.postgres_adapter import PASSWORD_FILE, PostgresAdapter, sql
from replication.postgres_steps import await_copy, await_finding, await_kept, findings, order, outage_of, shell
from replication.redis_adapter import RedisAdapter, RedisConnection, debian_module
from replication.writer import ADDRESSES, FLOATING
from runner import scenario
from tools import LabError, alive, end_process, wait_for

LIBRARY = "/run/lab/needed.so"


class PreloadingAdapter(PostgresAdapter):
    def prepare(self, node):
        node.run(["cp", f"{self.bin}/../lib/auto_explain.so", LIBRARY])
        super().prepare(node)

    def configure(self, node, directory):
        super().configure(node, directory)
        node.run(["tee", "-a", f"{directory}/postgresql.conf"], input=f"shared_preload_libraries = '{LIBRARY}'\n")


def with_usual_restarts(adapter):
    xml = adapter.resource_xml()
    adapter.resource_xml = lambda: xml[:xml.index("<restart")] + xml[xml.rindex("</"):]
    return adapter


def headline(node):
    return node.status()["diagnosis"]["headline"]


def await_headline(pair, node, *phrases):
    def look():
        if not all(each in (line := headline(node)) for each in phrases):
            raise LabError(line)
        return line
    pair.run.step("  " + pair.wait(f"the headline {phrases}", look, limit=60, every=0.5))


def await_primary(pair, node):
    pair.wait(f"a primary on {node.name}", lambda: pair.replication(node)["primary"] == node.name, limit=60)


def expect_to_stay(pair, node, seconds):
    server, end = pair.server(node), time.monotonic() + seconds
    while time.monotonic() < end:
        if not alive(server) or pair.replication(node)["primary"] != node.name:
            raise LabError("the primary has ended")
        time.sleep(0.5)


@contextlib.contextmanager
def in_background(work):
    """The work may fail. It must end by itself once the block has ended."""
    def attempt():
        with contextlib.suppress(LabError):
            work()
    thread = threading.Thread(target=attempt)
    thread.start()
    try:
        yield
    finally:
        thread.join(60)


@contextlib.contextmanager
def client_of(pair):
    with pair.in_client():
        connection = pair.adapter.connect(ADDRESSES[FLOATING])
        pair.adapter.keys(connection)
    with contextlib.closing(connection):
        yield connection


def fails(pair, statement):
    try:
        pair.ask(statement)
    except LabError as error:
        return str(error)
    return ""


def fail_every_start(run, adapter, spoil, error):
    with Pair(run, with_usual_restarts(adapter)) as pair:
        primary = pair.settle()
        replica = pair.other(primary)

        def crash():
            spoil(pair, primary)
            end_process(pair.server(primary))
            await_primary(pair, replica)
        run.expect(outage_of(pair, "failover", crash) < 30000, "the failover has come late")
        pair.wait("the server's error in the status", lambda: error in " ".join(replica.ctl("status").stdout.split()),
                  limit=60, every=1)


@scenario(daemons=False, fresh=True)
def postgres_exits_at_every_start(run):
    """The primary's node lacks a library, so its server exits at once. The replica takes over, and the status has the error."""
    fail_every_start(run, PreloadingAdapter(), lambda pair, node: node.run(["rm", LIBRARY]), "needed.so")


@scenario(daemons=False, fresh=True)
def mariadb_exits_at_every_start(run):
    """The same with MariaDB's folder for temporary files."""
    fail_every_start(run, MariadbAdapter(), lambda pair, node: node.run(["chmod", "0", "/run/mariadb-tmp"]), "mariadb-tmp")


@scenario(daemons=False, fresh=True)
def redis_exits_at_every_start(run):
    """The same with a module of Redis."""
    fail_every_start(run, RedisAdapter(), lambda pair, node: pair.adapter.configure(node, "loadmodule /absent.so"), "absent.so")


@scenario(daemons=False, fresh=True)
def postgres_loses_its_wal_beside_an_outdated_replica(run):
    """The only current copy cannot start. Nothing is promoted, and the step that the status prints works."""
    with Pair(run, with_usual_restarts(PostgresAdapter())) as pair:
        lost = pair.settle()
        primary = pair.other(lost)
        lost.power_cut()
        await_primary(pair, primary)
        pair.wait_for_write()
        shell(pair, primary, "rm $PGDATA/pg_wal/0*")
        end_process(pair.server(primary))
        lost.power_on()
        step = f"clusterctl copy use db --node {lost.name}"
        for node in pair.nodes:
            pair.wait("the step", lambda node=node: step in findings(node, "no-current-copy"), limit=60)
            screen = " ".join(node.ctl("status").stdout.split())
            run.step("  " + screen)
            run.expect(all(each in screen for each in (step, "would lose", "checkpoint")) and "is gone" not in screen, screen)
        run.expect(not pair.replication(lost)["primary"], "the outdated copy was promoted")
        pair.accept_loss(lost, "use")
        await_primary(pair, lost)
        run.expect(pair.copy(primary)["kept"], "the newer copy is not preserved")
        pair.settle(lost.name)


@scenario(daemons=False, fresh=True)
def postgres_waits_for_locks(run):
    """Locks hold up all logins, and then all inserts. The headline says so, and the server is left alone."""
    with Pair(run, PostgresAdapter()) as pair:
        primary = pair.settle()
        with client_of(pair) as report, client_of(pair) as upkeep, client_of(pair) as steady:
            pair.writer.stop()
            server = pair.server(primary)
            report.query("BEGIN; SELECT FROM pg_authid")
            with in_background(lambda: upkeep.query("VACUUM FULL pg_authid")):
                expect_to_stay(pair, primary, 25)
                await_headline(pair, primary, "REQUESTS FAIL", "lock")
                pair.adapter.write(steady, -1)
                report.query("COMMIT")
            await_headline(pair, primary, "all well")
            report.query("BEGIN; SELECT FROM written")
            with in_background(lambda: upkeep.query("ALTER TABLE written ADD note text")):
                wait_for("the queue", lambda: sql(primary, "SELECT 1 FROM pg_locks WHERE NOT granted"), 30)
                with in_background(lambda: pair.adapter.write(steady, -2)):
                    await_headline(pair, pair.other(primary), "WRITES WAIT", f"process {report.pid}")
                    report.query("COMMIT")
            await_headline(pair, primary, "all well")
            run.expect(alive(server), "the server was restarted")


@scenario(daemons=False, fresh=True)
def mariadb_takes_no_writes(run):
    """A forgotten lock holds up all inserts, and then transactions are read-only. The headline has each reason."""
    with Pair(run, MariadbAdapter()) as pair:
        primary = pair.settle()
        with client_of(pair) as backup:
            execute(backup, "LOCK TABLES orders READ")
            await_headline(pair, primary, "WRITES WAIT", "metadata lock")
        await_headline(pair, primary, "all well")
        pair.adapter.sql(primary, "SET GLOBAL tx_read_only = 1")
        await_headline(pair, primary, "WRITES FAIL", "tx_read_only")
        pair.adapter.sql(primary, "SET GLOBAL tx_read_only = 0")
        await_headline(pair, primary, "all well")
        run.expect(pair.settle() is primary, "the group has moved")


@scenario(daemons=False, fresh=True)
def redis_takes_no_writes(run):
    """Full memory and a lack of replicas are in the headline. A primary that cannot save hands over, unless neither node can."""
    with Pair(run, RedisAdapter(append_only=())) as pair:
        primary = pair.settle()
        replica = pair.other(primary)

        def tell(node, *command):
            with pair.in_client(), contextlib.closing(RedisConnection(ADDRESSES[node.name])) as connection:
                connection(*command)

        def forbid_saving(node):
            node.run(["chmod", "550", "/var/lib/redis"])
            tell(node, "BGSAVE")
        for setting, value, code in (("maxmemory", "1", "OOM"), ("min-replicas-to-write", "2", "NOREPLICAS")):
            tell(primary, "CONFIG", "SET", setting, value)
            await_headline(pair, primary, "WRITES FAIL", code)
            tell(primary, "CONFIG", "SET", setting, "0")
            run.expect(pair.settle() is primary, "the group has moved")
        run.step("the server fills up by itself")
        tell(primary, "CONFIG", "SET", "maxmemory", "8mb")
        with pair.in_client(), contextlib.closing(RedisConnection(ADDRESSES[primary.name])) as filler:
            with contextlib.suppress(debian_module("redis").ResponseError):
                for number in range(10_000):
                    filler("SET", f"filler{number}", "x" * 10_000)
        await_headline(pair, primary, "WRITES FAIL", "OOM")
        expect_to_stay(pair, primary, 5)
        run.expect("WRITES FAIL" in primary.ctl("status").stdout, "the headline has not lasted")
        tell(primary, "CONFIG", "SET", "maxmemory", "0")
        run.expect(pair.settle() is primary, "the group has moved")
        tell(replica, "CONFIG", "SET", "replica-ignore-disk-write-errors", "yes")  # Otherwise a late write would end it.
        for node in (replica, primary):
            forbid_saving(node)
        await_headline(pair, primary, "WRITES FAIL", "MISCONF")
        expect_to_stay(pair, primary, 12)
        replica.run(["chmod", "750", "/var/lib/redis"])
        tell(replica, "SAVE")
        await_primary(pair, replica)
        pair.wait_for_write()
        primary.run(["chmod", "750", "/var/lib/redis"])
        pair.settle(replica.name)
        run.expect(not pair.check() and not pair.counts["discards"], f"writes are missing, or a copy was kept: {pair.counts}")


@scenario(daemons=False, fresh=True)
def redis_cannot_append(run):
    """The primary's append-only file takes no more writes. The replica takes over, and has every write."""
    with Pair(run, RedisAdapter(append_only=("alpha", "beta"))) as pair:
        primary = pair.settle()
        replica = pair.other(primary)
        pair.wait("a finished log", lambda: pair.ask(lambda each: each.info("persistence"))["aof_rewrite_in_progress"] == "0")

        def forbid_appending():
            primary.run(["chattr", "-R", "+i", "/var/lib/redis/appendonlydir"])
            await_primary(pair, replica)
        run.expect(outage_of(pair, "switchover", forbid_appending) < 30000, "the switchover has come late")
        run.expect(not pair.check(), "writes are missing")
        primary.run(["chattr", "-R", "-i", "/var/lib/redis"])
        pair.settle(replica.name)


def overwrite(node, path, offset):
    node.run(["sh", "-ec", f"yes | dd of={path} bs=512 seek={offset // 512} count=8 conv=notrunc,fsync iflag=fullblock"])


def expect_switchover(pair, damaged, insert, error):
    """The sound copy serves, and the damaged one is preserved until the operator discards it."""
    sound = pair.other(damaged)
    began = time.monotonic()
    pair.wait("a successful insert", lambda: not fails(pair, insert), limit=90, every=1)
    pair.run.numbers[f"served_on_{sound.name}_ms"] = round((time.monotonic() - began) * 1000)
    pair.run.expect(pair.replication(sound)["primary"] == sound.name, "the damaged copy still serves")
    await_kept(pair, damaged)
    pair.run.expect(not pair.copy(damaged)["current"], "the damaged copy is current")
    await_finding(pair, sound, "copy-kept", error)
    pair.run.step("  " + findings(sound, "copy-kept"))
    pair.check()
    order(damaged, "discard")
    pair.settle(sound.name)


@scenario(daemons=False, fresh=True)
def postgres_files_are_damaged(run):
    """A page of an index is overwritten on both nodes, which moves nothing. Damage on only the primary moves the group."""
    def insert(connection):
        connection.query("INSERT INTO fragile VALUES (nextval('numbers'))")

    def file_of(relation):
        """A new index is not in the server's memory."""
        sql(primary, "REINDEX TABLE fragile; CHECKPOINT")
        return pair.adapter.data + "/" + sql(primary, f"SELECT pg_relation_filepath('{relation}')")
    with Pair(run, PostgresAdapter()) as pair:
        primary = pair.settle()
        replica = pair.other(primary)
        sql(primary, "CREATE SEQUENCE numbers START 2; CREATE TABLE fragile (n int PRIMARY KEY); INSERT INTO fragile VALUES (1)")
        run.step("errors of a client")
        for statement in ("INSERT INTO fragile VALUES (1)", f"SELECT '{file_of('fragile')} fragile_pkey'::int"):
            run.expect(fails(pair, lambda connection, statement=statement: connection.query(statement)), "no error")
        expect_to_stay(pair, primary, 8)
        run.expect(headline(primary) == "all well", headline(primary))

        run.step("both copies are damaged")
        index = file_of("fragile_pkey")
        pair.wait("the replica's index", lambda: replica.run(["test", "-e", index]))
        for node in (replica, primary):
            node.run(["rm", index])
        run.expect(fails(pair, insert), "the damage has no effect")
        await_headline(pair, replica, "WRITES FAIL", "could not open file")
        expect_to_stay(pair, primary, 10)
        sql(primary, "REINDEX INDEX fragile_pkey")
        await_headline(pair, replica, "all well")

        run.step("a page of the primary")
        overwrite(primary, file_of("fragile_pkey"), 8192)
        expect_switchover(pair, primary, insert, "invalid page")
        run.step("a table's file of the new primary, which now has a collector for its log")
        primary = replica
        sql(primary, "ALTER SYSTEM SET logging_collector = on")
        primary.ctl("restart", "db", check=True, timeout=180)
        pair.settle(primary.name)
        primary.run(["test", "-e", f"{pair.adapter.data}/current_logfiles"])
        primary.run(["rm", file_of("fragile")])
        expect_switchover(pair, primary, insert, "could not open file")


@scenario(daemons=False, fresh=True)
def mariadb_page_is_damaged(run):
    """The primary's only current copy is damaged, and keeps serving. It hands over once the replica has caught up."""
    def insert(connection):
        execute(connection, "INSERT INTO fragile VALUES (NULL)")
    with Pair(run, MariadbAdapter()) as pair:
        primary = pair.settle()
        replica = pair.other(primary)
        pair.adapter.sql(primary, "USE shop; CREATE TABLE fragile (n SERIAL); INSERT INTO fragile SELECT * FROM seq_1_to_3000; "
                                  "ANALYZE TABLE fragile; SET GLOBAL innodb_fast_shutdown = 0, "
                                  "GLOBAL innodb_buffer_pool_dump_at_shutdown = OFF")
        primary.ctl("offline", "data", check=True, timeout=180)
        pair.wait("both servers to stop", lambda: all(pair.copy(each)["role"] == "stopped" for each in pair.nodes))
        replica.terminate()
        primary.ctl("online", "data", check=True, timeout=180)
        for page in range(4, 12):
            overwrite(primary, f"{pair.adapter.data}/shop/fragile.ibd", page * 16384)
        run.step("  " + pair.wait("a failed insert", lambda: fails(pair, insert), limit=5))
        await_headline(pair, primary, "WRITES FAIL", "fragile")
        pair.wait_for_write()
        expect_to_stay(pair, primary, 8)
        replica.start()
        expect_switchover(pair, primary, insert, "fragile")


@scenario(daemons=False, fresh=True)
def postgres_socket_is_deleted(run):
    """The replica is lost after the primary's socket file was deleted. Commits succeed, so they are not called blocked."""
    with Pair(run, PostgresAdapter()) as pair:
        primary = pair.settle()
        primary.run(["rm", "/run/postgresql/.s.PGSQL.5432"])
        await_finding(pair, primary, "server-warning", "socket")
        pair.other(primary).terminate()
        await_copy(pair, pair.other(primary), "to be outdated", lambda copy: not copy["current"], primary)
        for _ in range(10):
            pair.wait_for_write()
            run.expect(not findings(primary, "commits-blocked"), "the commits are called blocked")
            time.sleep(0.5)


class TwoDatabases(PostgresAdapter):
    def extra_xml(self):
        return (f'<group name="second" preferred="alpha"> <postgres name="other" data="{self.data}2" port="5433" '
                f'password-file="{PASSWORD_FILE}"/> </group>\n')

    def prepare(self, node):
        super().prepare(node)
        node.run(["install", "-d", "-o", "postgres", "-m", "700", f"{self.data}2"])
        if node.name in self.initialized:
            node.run(["cp", "-a", f"{self.data}/.", f"{self.data}2"])


@scenario(daemons=False, fresh=True)
def postgres_copies_discarded_together(run):
    """After `online --alone`, one printed command makes the returned node a replica of both databases."""
    def copies():
        resources = (each for group in beta.status()["groups"] for each in group["resources"])
        return [copy for each in resources for copy in each.get("replication", {}).get("copies", ())]
    with Pair(run, TwoDatabases()) as pair:
        alpha, beta = pair.nodes
        pair.wait("current copies", lambda: all(each["current"] for each in copies()))
        run.expect(alpha.ctl("copy", "discard", "--all", input="alpha\n").returncode == 5, "there was something to discard")
        pair.writer.stop()
        beta.power_cut()
        await_copy(pair, beta, "to be outdated", lambda copy: not copy["current"], alpha)
        pair.wait("both marks", lambda: alpha.ctl("status").stdout.count("outdated since") >= 2, every=1)
        alpha.power_cut()
        beta.power_on()
        pair.wait("both replicas", lambda: sum(each["role"] == "replica" for each in copies()) == 2 and is_outvoted(beta.status()))
        beta.ctl("online", "--alone", input="alpha\n", check=True, timeout=180)
        alpha.power_on()
        pair.wait("the step", lambda: "clusterctl copy discard --all --node alpha" in beta.ctl("status").stdout, limit=60, every=1)
        pair.wait("both copies", lambda: sum(each["kept"] and each["role"] == "replica" for each in copies()) == 2)
        run.step("  " + beta.ctl("status").stdout)
        run.expect(beta.ctl("copy", "discard", "--all", "--node", "alpha", input="db\n").returncode == 5, "a wrong name sufficed")
        beta.ctl("copy", "discard", "--all", "--node", "alpha", input="alpha\n", check=True, timeout=180)
        pair.wait("current copies", lambda: all(each["current"] for each in copies()))
