"""MariaDB for the benchmark `databases`: under clusterd, and with the same settings by hand.

By hand, the replica is promoted at the moment of the power cut, so that figure includes no time to detect the failure.
"""
import contextlib
import subprocess

import config
from database_load import MIB, bytes_written, running
from database_managers import DISK_MIB, LIMIT_S, OWN_ADDRESSES, Clusterd, Setup
from replication.adapter import DATA
from replication.mariadb_adapter import MariadbAdapter
from tools import alive, boot_ms, wait_for

SERVER = """[mariadbd]
innodb_buffer_pool_size = 512M
skip_name_resolve
tmpdir = /run/mariadb-tmp
log_error = /run/lab/mariadb.log
"""
BY_HAND = ("--user=mysql --read-only --log-bin=bin --log-slave-updates --sync-binlog=1 --gtid-strict-mode "
           "--slave-parallel-mode=conservative --rpl-semi-sync-slave-enabled --rpl-semi-sync-master-wait-point=AFTER_SYNC "
           "--rpl-semi-sync-slave-kill-conn-timeout=1 --slave-parallel-threads=8")
TABLES = """USE shop; CREATE OR REPLACE TABLE history (id SERIAL, account INT);
CREATE OR REPLACE TABLE accounts (id INT PRIMARY KEY, balance INT, filler VARBINARY(1000))
  SELECT seq AS id, 0 AS balance, REPEAT('x', 1000) AS filler FROM seq_1_to_1;
INSERT INTO accounts SELECT seq, 0, REPEAT('x', 1000) FROM seq_2_to_{rows};
DELIMITER //
CREATE OR REPLACE PROCEDURE transfer() SQL SECURITY INVOKER BEGIN
  DECLARE chosen INT DEFAULT CEIL(RAND() * {rows});
  START TRANSACTION; UPDATE accounts SET balance = balance + 1 WHERE id = chosen; INSERT INTO history VALUES (NULL, chosen); COMMIT;
END//
"""


def sql(node, statements):
    return node.run(["mariadb", "--no-defaults", "-BN"], input=statements, timeout=3600).stdout.strip()


def replica_status(node):
    names, values = node.run(["mariadb", "--no-defaults", "-Be", "SHOW SLAVE STATUS"]).stdout.splitlines()
    return dict(zip(names.split("\t"), values.split("\t")))


def await_replay(primary, replica):
    sql(replica, f"DO MASTER_GTID_WAIT('{sql(primary, 'SELECT @@gtid_binlog_pos')}')")


class LargeMariadb(MariadbAdapter):
    disk_mib = DISK_MIB

    def prepare(self, node):
        super().prepare(node)
        node.run(["tee", f"{DATA}/my.cnf"], input=SERVER)


class Managed(Clusterd):
    def __init__(self, bin_dir, permit_s):
        super().__init__(bin_dir, LargeMariadb(), permit_s)

    def connect_directly(self, address):
        return self.client.connect(address)

    def rebuild(self, node):
        server = self.pair.server(node)
        self.pair.copy_command(node, "rebuild")
        wait_for("the rebuild", lambda: not alive(server), LIMIT_S)


class ByHand(Setup):
    addresses = OWN_ADDRESSES

    def __init__(self, bin_dir):
        super().__init__(bin_dir)
        self.client, self.leader = LargeMariadb(), None
        self.boot_commands = [*self.client.boot_commands(None), "install -d -o mysql /run/mysqld"]

    def connect_directly(self, address):
        return self.client.connect(address)

    def prepare(self):
        super().prepare()
        for node in self.nodes:
            self.client.prepare(node)

    def launch(self, node):
        node.background(f"mariadbd --defaults-file={DATA}/my.cnf --datadir={self.client.data} {BY_HAND} "
                        f"--server-id={self.nodes.index(node) + 1}", "mariadb.log")
        wait_for("the server", lambda: sql(node, "SELECT 1"), LIMIT_S, every=0.05)

    def start(self, node):
        if self.leader:
            self.rebuild(node)
            return
        node.run(["mariadb-install-db", "--no-defaults", "--user=mysql", f"--datadir={self.client.data}", "--skip-test-db"],
                 timeout=600)
        self.launch(node)
        sql(node, "GRANT REPLICATION SLAVE ON *.* TO copier IDENTIFIED BY 'copier'; SET GLOBAL read_only = OFF")
        self.leader = node

    def rebuild(self, node):
        """The backup goes through a pipe, without a network or encryption."""
        data = self.client.data
        node.run(["mariadb-admin", "--no-defaults", "shutdown"], check=False, timeout=LIMIT_S)
        node.run(["find", data, "-mindepth", "1", "-delete"])
        pipeline = (f"nsenter -m -p -t {self.leader.init[0]} mariadb-backup --no-defaults --user=root --backup --stream=mbstream "
                    f"--datadir={data} --target-dir=/run/mysqld | nsenter -m -p -t {node.init[0]} mbstream -x -C {data}")
        subprocess.run(["bash", "-o", "pipefail", "-c", pipeline], check=True, capture_output=True)
        position = node.run(["sh", "-ec", f"mariadb-backup --no-defaults --prepare --target-dir={data} >&2; "
                                          f"chown -R mysql: {data}; sync -f {data}; cut -f3 {data}/*_binlog_info"],
                            timeout=3600).stdout.strip()
        self.launch(node)
        self.follow(node, position)

    def follow(self, node, position):
        sql(node, f"SET GLOBAL rpl_semi_sync_master_enabled = OFF, GLOBAL gtid_slave_pos = '{position}'; "
                  f"CHANGE MASTER TO MASTER_HOST = '{config.HEARTBEAT_NET}.{self.nodes.index(self.leader) + 1}', "
                  "MASTER_USER = 'copier', MASTER_PASSWORD = 'copier', MASTER_USE_GTID = slave_pos; START SLAVE")
        sql(self.leader, "SET GLOBAL rpl_semi_sync_master_enabled = ON")

    def promote(self, node, position):
        sql(node, f"DO MASTER_GTID_WAIT('{position}'); STOP SLAVE; RESET SLAVE ALL; SET GLOBAL read_only = OFF")
        self.leader = node

    def after_power_cut(self, survivor):
        sql(survivor, "STOP SLAVE IO_THREAD")
        self.promote(survivor, replica_status(survivor)["Gtid_IO_Pos"])

    def switch_over(self, primary):
        position = sql(primary, "SET GLOBAL read_only = ON; SELECT @@gtid_binlog_pos")
        self.promote(self.other(primary), position)
        self.follow(primary, position)

    def find_primary(self):
        return self.leader if replica_status(self.other(self.leader))["Slave_IO_Running"] == "Yes" else None


class Transfers:
    """The workload. Each transaction updates a random account and inserts a row."""

    ROWS_PER_MIB = 920

    def __init__(self):
        self.until_the_fault = contextlib.ExitStack()

    def repeat(self, setup, node, clients, statement):
        return running(setup, ["mariadb-slap", "--no-defaults", "-h", OWN_ADDRESSES[node.name], "-uclerk", "-pclerk", "--no-drop",
                               "--create-schema=shop", f"--concurrency={clients}", "--number-of-queries=9999999", "-q", statement])

    def fill(self, setup, mib):
        sql(setup.primary(), TABLES.format(rows=mib * self.ROWS_PER_MIB))

    def checkpoint(self, setup):
        self.until_the_fault.close()
        primary = setup.primary()
        await_replay(primary, setup.other(primary))
        for node in setup.nodes:
            sql(node, "FLUSH TABLES shop.accounts FOR EXPORT; UNLOCK TABLES")

    def change(self, setup):
        """The clients continue, so that the power cut leaves commits that the replica lacks."""
        primary = setup.primary()
        count = "SELECT COUNT(*) FROM shop.history"
        wanted = int(sql(primary, count)) + 1000
        self.until_the_fault.enter_context(self.load(setup, primary))
        wait_for("1,000 transactions", lambda: int(sql(primary, count)) >= wanted, LIMIT_S, every=0.05)

    def load(self, setup, node):
        return self.repeat(setup, node, 8, "CALL transfer()")

    def report(self, setup, node):
        return self.repeat(setup, node, 1, "SELECT SUM(balance) FROM accounts")

    def backlog(self, setup, node):
        status = replica_status(node)
        return max(0, int(status["Read_Master_Log_Pos"]) - int(status["Exec_Master_Log_Pos"]))

    def size(self, setup):
        return int(setup.primary().run(["stat", "-c", "%s", f"{setup.client.data}/shop/accounts.ibd"]).stdout)


def whole_copies(setup, given):
    """The time to replace the replica, which is needed if a commit cannot be rolled back."""
    workload = Transfers()
    workload.fill(setup, given.mib)
    for _ in range(given.large_runs):
        workload.checkpoint(setup)
        replica = setup.other(setup.primary())
        before, began = bytes_written(replica), boot_ms()
        setup.rebuild(replica)
        setup.primary()
        ended = boot_ms()
        yield {"what": "rejoin", "value": round(ended - began), "written_mib": round((bytes_written(replica) - before) / MIB),
               "size_mib": round(workload.size(setup) / MIB), "from": began, "to": ended}
