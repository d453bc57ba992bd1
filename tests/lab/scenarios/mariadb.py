"""A MariaDB primary and its replica, with a client that records every acknowledged write."""
import signal

from replication import Pair
from replication.mariadb_adapter import MariadbAdapter, RecipeAdapter
from replication.mariadb_samples import ROW, SAMPLES, expect_equal_samples, expect_verdict
from runner import scenario
from tools import end_process

STORED_OBJECTS = """CREATE DATABASE `odd name`; USE `odd name`;
CREATE TABLE notes (id INT PRIMARY KEY, body BLOB, title TEXT) WITH SYSTEM VERSIONING;
CREATE TRIGGER shout BEFORE INSERT ON notes FOR EACH ROW SET NEW.title = UPPER(NEW.title);
CREATE FUNCTION twice(n INT) RETURNS INT DETERMINISTIC RETURN 2 * n;
CREATE VIEW doubled AS SELECT twice(id) AS id, HEX(body) AS body, title FROM notes FOR SYSTEM_TIME ALL;
INSERT INTO notes VALUES (1, 0x00ff0d0a5c, 'old');
UPDATE notes SET title = 'new';
"""


def was_rebuilt(pair, node, marker):
    """A rebuild removes a file that the test has put into the data directory."""
    return node.run(["test", "-e", f"{pair.adapter.data}/{marker}"], check=False).returncode != 0


def mark_data(pair, marker):
    for node in pair.nodes:
        node.run(["sh", "-c", f"touch {pair.adapter.data}/{marker} && sync {pair.adapter.data}"])


def start_with_existing_data(pair, node):
    """The node's server has run by itself, without a binary log. The other node has only the package's empty database."""
    node.run(["install", "-d", "-o", "mysql", "/run/mysqld"])
    node.background("/usr/sbin/mariadbd --user=mysql", "mariadb.log")
    pair.wait("the standalone server", lambda: pair.adapter.sql(node, "SELECT 1"))
    pair.adapter.sql(node, STORED_OBJECTS + SAMPLES + "SHUTDOWN;")
    pair.wait("the standalone server to exit", lambda: pair.server(node) is None)
    pair.start()


@scenario(daemons=False, fresh=True)
def mariadb_recipe(run):
    """The example file in Debian's layout: the existing data is copied to the other node, and survives a move, a kill -9 and a
    power cut. The move needs no rebuild, and leaves no password in the general log. The copies stay equal for every type, and a
    difference in the last bit of a FLOAT is found and repaired."""
    with Pair(run, RecipeAdapter(), start=False) as pair:
        start_with_existing_data(pair, run.beta)
        first = pair.settle()
        for node in pair.nodes:
            rows = pair.adapter.sql(node, "SELECT * FROM `odd name`.doubled ORDER BY BINARY title")
            run.expect(rows == "2\t00FF0D0A5C\tOLD\n2\t00FF0D0A5C\tnew", f"{node.name} has {rows!r}")
            run.expect(not was_rebuilt(pair, node, "debian-10.11.flag"), f"{node.name} has lost the package's flag file")
        expect_equal_samples(pair)
        expect_verdict(pair)
        pair.adapter.sql(first, f"INSERT INTO samples.typed VALUES {ROW}")
        mark_data(pair, "before-move")
        for node in pair.nodes:
            pair.adapter.sql(node, "SET GLOBAL general_log_file = '/run/mysqld/general.log', GLOBAL general_log = ON")
        first.ctl("move", "data", "--to", pair.other(first).name, check=True, timeout=180)
        second = pair.settle(pair.other(first).name)
        logged = "".join(node.run(["cat", "/run/mysqld/general.log"], check=False).stdout for node in pair.nodes)
        run.expect("Connect" in logged, "the general log is empty")
        run.expect("MASTER_PASSWORD" not in logged and "SHA1(" not in logged, "the replication password is in the general log")
        run.expect(not was_rebuilt(pair, first, "before-move"), "the old primary was rebuilt after a move")
        end_process(pair.server(second), signal.SIGKILL)
        third = pair.settle()
        pair.check()
        third.power_cut()
        pair.wait_for_write()
        third.power_on()
        pair.settle(pair.other(third).name)
        run.expect(not pair.counts["refusals"], "the cluster refused to promote")
        run.expect(not pair.counts["discards"], "a crash made a copy foreign")
        expect_equal_samples(pair)
        expect_verdict(pair)
        pair.adapter.sql(third, "SET sql_log_bin = 0; UPDATE samples.typed SET f = f + 0.125")
        expect_verdict(pair, "`samples`.`typed`")
        pair.wait("the copy to be preserved", lambda: pair.copy(third, pair.nodes[0])["kept"])
        expect_equal_samples(pair)
        expect_verdict(pair)


def write_without_applying(pair, replica):
    """Afterwards, an acknowledged write is in the replica's relay log and not in its tables."""
    pair.adapter.sql(replica, "STOP SLAVE SQL_THREAD")
    key = pair.wait_for_write().key
    pair.run.expect(pair.adapter.sql(replica, f"SELECT COUNT(*) FROM shop.orders WHERE id = {key}") == "0", "it was applied")


def drop_acknowledgements(node):
    """The node receives the primary's log, and the primary gets no acknowledgement. Packets without data still pass."""
    port = node.run(["sh", "-c", "ss -Htn state established dport = :3306"]).stdout.split()[2].rpartition(":")[2]
    node.run(["nft", "-f", "-"], input="table inet acks { chain out { type filter hook output priority 0; "
                                       f"tcp sport {port} tcp flags & psh != 0 drop; }}; }}")


@scenario(daemons=False, fresh=True)
def mariadb_restarts_lose_nothing(run):
    """A crashed primary keeps a transaction that only waited for its acknowledgement (MDEV-33465). A restarted replica, which
    discards its relay log, is not promoted (MDEV-4698). A lost acknowledgement does not block commits in strict mode."""
    adapter = MariadbAdapter("strict")
    waiting = "SELECT COUNT(*) FROM information_schema.PROCESSLIST WHERE STATE LIKE 'Waiting for semi-sync ACK%'"
    with Pair(run, adapter) as pair:
        primary = pair.settle()
        replica = pair.other(primary)
        mark_data(pair, "before-crash")
        drop_acknowledgements(replica)
        pair.wait_for_write()
        pair.wait("a commit to wait", lambda: adapter.sql(primary, waiting) != "0")
        received = set(adapter.sql(replica, "SELECT id FROM shop.orders").split())
        end_process(pair.server(primary), signal.SIGKILL)
        pair.settle(primary.name)
        replica.run(["nft", "delete", "table", "inet", "acks"])
        run.expect(received <= set(adapter.sql(primary, "SELECT id FROM shop.orders").split()), "the binary log was truncated")
        run.expect(not was_rebuilt(pair, replica, "before-crash"), "the replica was ahead of the restarted primary")

        write_without_applying(pair, replica)
        replica.freeze()
        primary.power_cut()
        end_process(pair.server(replica), signal.SIGKILL)
        replica.thaw()
        pair.wait("the refusal to promote", lambda: pair.refuses([replica]))
        primary.power_on()
        pair.settle(primary.name)
        pair.check()

        write_without_applying(pair, replica)
        primary.power_cut()
        pair.wait("the promotion", lambda: pair.copy(replica)["role"] == "primary")
        primary.power_on()
        pair.settle(replica.name)
        run.expect(not pair.counts["losses_accepted"], "no copy was current")
