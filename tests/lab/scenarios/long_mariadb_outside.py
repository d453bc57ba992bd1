"""A MariaDB replica outside the pair, which follows the database from before its adoption."""
import contextlib
import shutil
import subprocess
import tempfile

import config
from replication import Pair
from replication.adapter import DATA
from replication.mariadb_adapter import RecipeAdapter
from replication.mariadb_samples import copy_command
from replication.routine import move
from runner import scenario
from scenarios.long_mariadb import await_finding, has_finding

SMALL = ["--innodb-buffer-pool-size=16M", "--innodb-log-file-size=8M", "--innodb-use-native-aio=OFF"]
OWN_LOG = f"[mariadbd]\nlog_bin = {DATA}/logs/mysql-bin.log\nserver_id = 1\ngtid_domain_id = 5\nbind_address = *\n"


@contextlib.contextmanager
def outside_server(pair):
    """Yields a function that runs statements on a server in the client's network."""
    with tempfile.TemporaryDirectory() as folder:
        shutil.chown(folder, "mysql")
        options = ["--no-defaults", "--user=mysql", f"--datadir={folder}/data", f"--tmpdir={folder}", *SMALL]
        client = pair.lab.client
        client.run(["mariadb-install-db", *options, "--skip-test-db"], timeout=180)
        command = ["mariadbd", *options, f"--socket={folder}/socket", "--skip-networking", "--server-id=9", "--gtid-strict-mode",
                   "--slave-net-timeout=3", "--log-error=errors"]

        def sql(statements):
            return client.run(["mariadb", "--no-defaults", f"--socket={folder}/socket", "-BN"], input=statements).stdout.strip()
        with subprocess.Popen(client.command(command), stderr=subprocess.DEVNULL) as server:
            try:
                pair.wait("the outside server", lambda: sql("SELECT 1"))
                yield sql
            finally:
                server.kill()


@scenario(daemons=False, fresh=True)
def mariadb_outside_replica_continues(run):
    """The replica is behind at the adoption, and continues by file position and then by GTID, through a move and a failover.
    The status shows it, and warns while it is semi-synchronous."""
    with Pair(run, RecipeAdapter(), start=False) as pair, outside_server(pair) as outside:
        alpha, sql = run.alpha, pair.adapter.sql
        rows = []

        def write(node):
            rows.append(len(rows))
            sql(node, f"INSERT INTO shop.rows VALUES ({rows[-1]})")

        def expect_rows(node):
            write(node)
            pair.wait(f"{len(rows)} rows outside", lambda: outside("SELECT COUNT(*) FROM shop.rows") == str(len(rows)), limit=60)
        alpha.run(["install", "-d", "-o", "mysql", "/run/mysqld", f"{DATA}/logs"])
        alpha.run(["install", "-m", "644", "/dev/stdin", "/etc/mysql/mariadb.conf.d/95-log.cnf"], input=OWN_LOG)
        alpha.background("/usr/sbin/mariadbd --user=mysql", "mariadb.log")
        pair.wait("the standalone server", lambda: sql(alpha, "SELECT 1"))
        sql(alpha, "GRANT REPLICATION SLAVE ON *.* TO offsite IDENTIFIED BY 'x'; "
                   "CREATE DATABASE shop; CREATE TABLE shop.rows (n INT)")
        outside(f"CHANGE MASTER TO MASTER_HOST = '{config.SERVICE_NET}.{alpha.host}', MASTER_USER = 'offsite', "
                "MASTER_PASSWORD = 'x', MASTER_CONNECT_RETRY = 1, MASTER_SSL = 0, MASTER_USE_GTID = no, "
                "MASTER_LOG_FILE = 'mysql-bin.000001', MASTER_LOG_POS = 4; START SLAVE")
        expect_rows(alpha)
        outside("STOP SLAVE")
        write(alpha)
        for node in pair.nodes:
            node.start(wait=False)
        pair.wait("alpha's report", lambda: "did not start" in pair.copy(alpha)["progress"])
        pair.wait("beta's report", lambda: pair.copy(run.beta, alpha)["role"] == "replica")
        copy_command(alpha, "use")
        pair.settle("alpha")
        outside("START SLAVE")
        expect_rows(alpha)
        outside(f"STOP SLAVE; CHANGE MASTER TO MASTER_HOST = '{config.ADDRESS}', MASTER_USE_GTID = slave_pos; START SLAVE")
        expect_rows(alpha)
        expect_rows(move(pair))
        run.beta.power_cut()
        pair.wait("the promotion", lambda: pair.copy(alpha)["role"] == "primary")
        expect_rows(alpha)
        run.beta.power_on()
        pair.settle("alpha")
        pair.wait("the replica in the status",
                  lambda: [each["state"] for each in pair.copy(alpha)["outside_replicas"]] == ["streaming"])
        run.expect(not has_finding(alpha, "outside-replica"), "an asynchronous replica is warned of")
        outside("STOP SLAVE; SET GLOBAL rpl_semi_sync_slave_enabled = ON; START SLAVE")
        await_finding(pair, alpha, "outside-replica")
        outside("STOP SLAVE; SET GLOBAL rpl_semi_sync_slave_enabled = OFF; START SLAVE")
        pair.wait("the warning to end", lambda: not has_finding(alpha, "outside-replica"))
        expect_rows(pair.settle("alpha"))
