"""The measurements of the benchmark `databases` that need a large database: outages under load, and rejoining."""
import contextlib
import os
import subprocess
import time

from database_clients import query
from database_managers import LIMIT_S, OWN_ADDRESSES, postgres_bin, write_file
from database_runs import Outages
from replication.writer import Pace
from tools import boot_ms, dies_with_us, wait_for

LOADED_PACE = Pace(interval_s=0.01, retry_s=0.01, patience_s=0.2)
MIB = 1 << 20


@contextlib.contextmanager
def running(setup, command):
    """Runs a program on the client's machine. A fault may end it earlier."""
    with open(os.path.join(setup.lab.base, "load.log"), "a") as log:
        process = subprocess.Popen(setup.lab.client.command(command), stdout=log, stderr=log, preexec_fn=dies_with_us)
    try:
        yield
    finally:
        process.kill()
        process.wait()


class Pgbench:
    """The workload for PostgreSQL."""

    MIB_PER_SCALE = 15

    def command(self, node, *options):
        return [f"{postgres_bin()}/pgbench", "-h", OWN_ADDRESSES[node.name], "-U", "postgres", *map(str, options), "postgres"]

    def value(self, setup, node, statement):
        return setup.ask(lambda connection: (query(connection, statement) or [[None]])[0][0], node)

    def fill(self, setup, mib):
        scale = max(1, round(mib / self.MIB_PER_SCALE))
        setup.lab.client.run(self.command(setup.primary(), "-iq", "-s", scale), timeout=3600)

    def checkpoint(self, setup):
        primary = setup.primary()
        self.value(setup, primary, "CHECKPOINT")
        end = self.value(setup, primary, "SELECT pg_current_wal_flush_lsn()")
        wait_for("the replay", lambda: self.value(setup, setup.other(primary), f"SELECT pg_last_wal_replay_lsn() >= '{end}'"),
                 LIMIT_S, every=0.1)
        self.value(setup, setup.other(primary), "CHECKPOINT")

    def change(self, setup):
        setup.lab.client.run(self.command(setup.primary(), "-n", "-c", 4, "-t", 250), timeout=600)

    def load(self, setup, node):
        return running(setup, self.command(node, "-n", "-c", 8, "-T", 600))

    def report(self, setup, node):
        script = os.path.join(setup.lab.base, "report.sql")
        write_file(script, "SELECT bid, sum(abalance) FROM pgbench_accounts GROUP BY bid;\n")
        return running(setup, self.command(node, "-n", "-f", script, "-T", 600))

    def backlog(self, setup, node):
        """The bytes that the replica has received and not applied."""
        return max(0, int(self.value(setup, node, "SELECT pg_last_wal_receive_lsn() - pg_last_wal_replay_lsn()")))

    def size(self, setup):
        return self.value(setup, setup.primary(), "SELECT pg_database_size('postgres')")


def bring_back(setup):
    for node in setup.nodes:
        if not node.on():
            node.boot()
            setup.start(node)


def under_load(setup, workload, given):
    workload.fill(setup, given.mib)
    workload.checkpoint(setup)
    measuring = Outages(setup, LOADED_PACE)
    try:
        for fault in ["switchover"] * given.large_runs + ["power cut"] * given.large_runs:
            bring_back(setup)
            primary = setup.primary()
            with workload.load(setup, primary), workload.report(setup, setup.other(primary)):
                time.sleep(given.load_seconds)
                backlog = workload.backlog(setup, setup.other(primary))
                result = measuring.measure(fault)
            yield {**result, "backlog_mib": round(backlog / MIB, 1)}
    finally:
        measuring.writer.stop()


def bytes_written(node):
    node.run(["sync", "--file-system", "/run/data"], timeout=600)
    device = os.stat(node.data_disk.path()).st_dev
    with open(f"/sys/dev/block/{os.major(device)}:{os.minor(device)}/stat") as file:
        return int(file.read().split()[6]) * 512


def rejoin(setup, workload):
    workload.checkpoint(setup)
    workload.change(setup)
    old = setup.primary()
    old.power_cut()
    wait_for("a new primary", lambda: setup.ask(lambda each: setup.client.write(each, -round(boot_ms())), setup.other(old)),
             LIMIT_S, every=0.2)
    old.boot()
    before, began = bytes_written(old), boot_ms()
    setup.start(old)
    wait_for("the old primary to be a healthy replica", setup.find_primary, 5 * LIMIT_S, every=0.1)
    ended = boot_ms()
    return {"what": "rejoin", "value": round(ended - began), "written_mib": round((bytes_written(old) - before) / MIB),
            "from": began, "to": ended}


def rejoins(setup, workload, given):
    for mib in (given.mib // 10, given.mib):
        workload.fill(setup, mib)
        size = round(workload.size(setup) / MIB)
        for _ in range(given.large_runs):
            yield {**rejoin(setup, workload), "size_mib": size}
