"""What a promotion waits for: a transaction that the replica applies slowly, and restored files that are not on the disk."""
import os
import re

from replication import Pair
from replication.adapter import DATA
from replication.mariadb_adapter import MariadbAdapter
from runner import scenario
from scenarios.long_mariadb import await_finding, expect_state, start_without_writer, take_offline

SLOW_UPDATE = "SET binlog_format = ROW; UPDATE shop.keyless SET b = uuid(); UPDATE shop.state SET n = 2"
RESTORED_TABLES = 20


@scenario(daemons=False, fresh=True)
def mariadb_way_back_from_a_long_backlog(run):
    """The primary loses its power after it has changed each row of a table without a key. The replica shows its progress, and
    the group can return to the old primary with every write."""
    adapter = MariadbAdapter()
    with Pair(run, adapter, start=False) as pair:
        primary, replica = start_without_writer(pair)
        adapter.sql(primary, "USE shop; CREATE TABLE keyless (a INT, b CHAR(36)); "
                             "INSERT INTO keyless SELECT seq, '' FROM seq_1_to_100000; UPDATE state SET n = 0")
        expect_state(pair, replica, 0)
        adapter.sql(primary, SLOW_UPDATE)
        primary.power_cut()

        def progress():
            screen = replica.ctl("status").stdout
            return re.search(r"\d+ % of the backlog is read", screen) and re.search(r"at least \d+ s", screen) and screen
        run.step(pair.wait("the progress within the transaction", progress, every=2))
        run.expect(pair.copy(primary, replica)["current"], "the old primary is outdated, although the new one has never served")
        primary.boot()
        primary.start()
        pair.wait("the old primary's server", lambda: pair.copy(primary, replica)["role"] == "replica")
        replica.ctl("move", adapter.group, "--to", primary.name, check=True, timeout=180)
        expect_state(pair, primary, 2)
        run.expect(adapter.sql(primary, "SELECT @@read_only, COUNT(DISTINCT b) FROM shop.keyless").split() in
                   (["0", "100000"], ["OFF", "100000"]), "the old primary does not serve the whole update")
        run.step(primary.ctl("status").stdout)


@scenario(daemons=False, fresh=True)
def mariadb_restore_survives_a_power_cut(run):
    """Restored files are only in the page cache. The power fails as soon as `copy use` has returned and one write has succeeded."""
    adapter = MariadbAdapter()
    with Pair(run, adapter, start=False) as pair:
        node, _ = start_without_writer(pair)
        tables = [f"shop.old{number}" for number in range(RESTORED_TABLES)]
        adapter.sql(node, "".join(f"CREATE TABLE {table} SELECT 1 AS n;" for table in tables))
        take_offline(pair)
        node.run(["sh", "-ec", f"cp -a {adapter.data} {DATA}/backup; rm -r {adapter.data}/*; sync -f {DATA}; "
                               f"cp -a {DATA}/backup/. {adapter.data}"])
        node.ctl("online", "data", "--no-wait")
        await_finding(pair, node, "copy-unknown")
        pair.copy_command(node, "use")
        pair.wait("the promotion", lambda: pair.copy(node)["role"] == "primary")
        adapter.sql(node, "UPDATE shop.state SET n = 2")
        node.power_cut()
        node.boot()
        empty = [file for file in os.scandir(node.data_disk.path("mysql/shop")) if file.stat().st_size == 0]
        run.expect(not empty, f"the power cut has emptied {len(empty)} restored files")
        node.start()
        expect_state(pair, node, 2)
        run.expect(adapter.sql(node, "".join(f"SELECT n FROM {table};" for table in tables)).split() == ["1"] * len(tables),
                   "restored rows are missing")
