"""PostgreSQL with real layouts and loads: several volumes, reports, an archive, full connection tables and slow recoveries."""
import contextlib
import os
import signal
import subprocess
import time

from replication import Pair
from replication.postgres_adapter import PostgresAdapter, sql
from replication.postgres_client import Connection
from replication.postgres_steps import (
    await_copy,
    await_finding,
    expect_verified,
    findings,
    id_of,
    move_away,
    outage_of,
    rebuild,
    shell,
    signal_titled,
    start_with,
    was_rewound,
)
from replication.writer import ADDRESSES
from runner import scenario
from tools import LabError, alive, signal_process


class SeveralVolumes(PostgresAdapter):
    """Each bind mount stands for a volume, because no file can be renamed across it. On beta, pg_wal itself may be one."""

    def __init__(self, mounts_wal):
        super().__init__()
        self.mounts_wal = mounts_wal

    def boot_commands(self, node):
        volumes = ["/run/data/a=b", f"{self.data}/pg_wal" if self.mounts_wal and node.name == "beta" else "/run/data/wal"]
        return super().boot_commands(node) + [f"install -d -o postgres -m 700 {path}; mount --bind {path} {path}"
                                              for path in volumes]


def play_volumes(run, mounts_wal):
    with Pair(run, SeveralVolumes(mounts_wal), start=False) as pair:
        alpha, beta = pair.nodes
        shell(pair, alpha, "cd $PGDATA; mv pg_wal/* ../wal; rmdir pg_wal; ln -s /run/data/wal pg_wal; "
              "pg_ctl -l /run/lab/postgres.log start")
        sql(alpha, "CREATE TABLESPACE s LOCATION '/run/data/a=b'")
        sql(alpha, "CREATE TABLE written (key bigint PRIMARY KEY) TABLESPACE s")
        shell(pair, alpha, "pg_ctl stop")

        def expect_layout():
            pair.compare_copies()
            shell(pair, beta, "mountpoint $PGDATA/pg_wal/; mountpoint $PGDATA/pg_tblspc/*/")
            pair.wait("the old parts to be removed",
                      lambda: not shell(pair, beta, "find $PGDATA/pg_wal/ /run/data/a=b -name 'clusterd.*'"))
        pair.start()
        expect_layout()

        run.step("copy rebuild")
        rebuild(pair, beta)
        expect_layout()

        run.step("a rewind")
        move_away(pair.settle("alpha"))
        pair.settle("beta")
        identity = "stat -c '%i %w' $PGDATA/" + sql(beta, "SELECT pg_relation_filepath('written')")
        before = shell(pair, beta, identity)
        beta.power_cut()
        pair.wait_for_write()
        beta.power_on()
        pair.settle("alpha")
        run.expect(was_rewound(pair, beta) and shell(pair, beta, identity) == before, "the copy was not rewound in place")
        expect_layout()
        expect_verified(pair)

        run.step("an emptied data directory")
        beta.terminate()
        shell(pair, beta, "rm -rf $PGDATA/* || true")
        beta.start()
        pair.settle("alpha")
        expect_layout()
        run.expect(not pair.counts["discards"], "a copy was preserved without need")


@scenario(daemons=False, fresh=True)
def postgres_tablespace_and_linked_wal(run):
    """A tablespace and a linked WAL volume survive the first copy, a rebuild, a rewind in place and an emptied data directory."""
    play_volumes(run, mounts_wal=False)


@scenario(daemons=False, fresh=True)
def postgres_tablespace_and_mounted_wal(run):
    """Every kind of rebuild also works if pg_wal is a mount point."""
    play_volumes(run, mounts_wal=True)


def block_replay(pair, primary, change):
    replica = pair.other(primary)
    sql(primary, "INSERT INTO ballast VALUES (1)")
    pair.wait("the row", lambda: sql(replica, "TABLE ballast"))
    replica.background("runuser -u postgres -- psql -h /run/postgresql -c 'SELECT pg_sleep(600) FROM ballast'", "report.log")
    pair.wait("the report", lambda: sql(replica, "SELECT 1 FROM pg_stat_activity WHERE wait_event = 'PgSleep'"))
    for statement in change:
        sql(primary, statement)
    pair.wait("the replay to wait", lambda: sql(replica, "SELECT 1 FROM pg_stat_activity WHERE backend_type = 'startup' AND "
                                                         "wait_event ~ 'relation|Conflict|BufferPin'"))


@scenario(daemons=False, fresh=True)
def postgres_report_blocks_replay(run):
    """A report on the replica has a snapshot or a lock that the replay waits for. That delays neither a move nor a failover."""
    with Pair(run, PostgresAdapter(), start=False) as pair:
        alpha, beta = start_with(pair, "max_standby_streaming_delay = 60s")
        block_replay(pair, alpha, ["DELETE FROM ballast", "VACUUM (TRUNCATE off) ballast"])
        run.expect(outage_of(pair, "move", lambda: move_away(alpha)) < 15000, "the move has waited for the report")
        block_replay(pair, pair.settle("beta"), ["TRUNCATE ballast"])
        await_copy(pair, alpha, "to show its replay lag", lambda copy: copy["replay_bytes"] and copy["replay_lag_ms"])
        run.expect(outage_of(pair, "power_cut", beta.power_cut) < 15000, "the failover has waited for the report")


@scenario(daemons=False, fresh=True)
def postgres_checkpoint_before_move(run):
    """A primary with many changed pages writes them before a move, and serves its clients meanwhile."""
    with Pair(run, PostgresAdapter(), start=False) as pair:
        alpha, _ = start_with(pair, "max_wal_size = 1GB")
        sql(alpha, "INSERT INTO ballast SELECT generate_series(1, 300000)")
        pair.settle("alpha")
        signal_titled(pair, alpha, "checkpointer", signal.SIGSTOP)
        alpha.ctl("move", "data", "--no-wait", check=True)
        pair.wait("the checkpoint", lambda: sql(alpha, "SELECT 1 FROM pg_stat_activity WHERE query = 'CHECKPOINT'"), limit=30)
        pair.wait_for_write()
        outage_of(pair, "move", lambda: signal_titled(pair, alpha, "checkpointer", signal.SIGCONT) and pair.settle("beta"))
        timeline = alpha.ctl("--json", "failovers").stdout
        run.expect("prepare on alpha" in timeline, f"the timeline does not show the preparation: {timeline}")


class Archive:
    """One directory for both nodes. The command refuses a file that exists, and is slow while the node has the file `slow`."""

    def __init__(self, pair):
        self.pair, self.path = pair, os.path.join(pair.lab.base, "archive")
        os.chmod(pair.lab.base, 0o755)
        os.mkdir(self.path)
        os.chmod(self.path, 0o777)
        file = f"{self.path}/%f"
        self.command = f"test ! -f {file} && touch {file} && (test ! -f /run/lab/slow || sleep 8) && cp %p {file}"

    def close_segments(self, primary, count):
        switch = "INSERT INTO ballast VALUES (1); SELECT pg_walfile_name(pg_switch_wal());"
        return sql(primary, switch * count).split()

    def expect(self, names):
        def look():
            sizes = {entry.name: entry.stat().st_size for entry in os.scandir(self.path) if len(entry.name) == 24}
            numbers = {int(name[16:], 16) for name in sizes}
            if not set(names) <= set(sizes) or len(numbers) != max(numbers) - min(numbers) + 1:
                raise LabError(f"the archive has {sorted(sizes)}, and should have {names}")
            return all(sizes[name] == 1 << 20 for name in names)
        self.pair.wait("a complete archive", look, limit=90)


@contextlib.contextmanager
def late_driver(node):
    """The node's driver sees only the result of what happens meanwhile."""
    hosts = node.processes("cluster-agent")
    for host in hosts:
        signal_process(host.pid, signal.SIGSTOP)
    try:
        yield
        time.sleep(0.5)
    finally:
        for host in hosts:
            signal_process(host.pid, signal.SIGCONT)


@scenario(daemons=False, fresh=True)
def postgres_slow_archiver(run):
    """A move does not wait for the archiver. No segment is missing after it, nor after a failover whose old primary stays away."""
    with Pair(run, PostgresAdapter(), start=False) as pair:
        archive = Archive(pair)
        alpha, beta = start_with(pair, "archive_mode = on", f"archive_command = '{archive.command}'")
        archive.expect(archive.close_segments(alpha, 1))
        before = id_of(pair, alpha)
        alpha.run(["touch", "/run/lab/slow"])
        names = archive.close_segments(alpha, 5)
        run.expect(outage_of(pair, "move", lambda: move_away(alpha)) < 15000, "the move has waited for the archiver")
        with late_driver(beta):
            pair.wait("the new replica", lambda: sql(beta, "SELECT 1 FROM pg_stat_replication WHERE state = 'streaming'"))
        archive.expect(names + archive.close_segments(beta, 1))
        pair.settle("beta")
        run.expect(id_of(pair, alpha) == before, "the old primary was rebuilt")
        run.expect(sql(beta, "SELECT failed_count FROM pg_stat_archiver") == "0", "a segment was archived twice")

        run.step("a power cut in the middle of a file, after the replica could have recycled the segments")
        alpha.run(["rm", "/run/lab/slow"])
        pair.wait("the archiver to stop", lambda: signal_titled(pair, beta, "archiver", signal.SIGSTOP))
        begun, *names = archive.close_segments(beta, 5)
        shell(pair, beta, f"touch {archive.path}/{begun}")
        for node in (beta, alpha, beta, alpha):
            sql(node, "CHECKPOINT")
        pair.settle("beta").power_cut()
        pair.wait_for_write()
        archive.expect(names)
        pair.wait("the refused file to be reported", every=3,
                  condition=lambda: archive.close_segments(alpha, 1) and f"refuses {begun}" in alpha.ctl("events").stdout)
        shell(pair, alpha, f"mv $PGDATA.clusterd/refused-{begun} {archive.path}/{begun}")
        archive.expect([begun, *archive.close_segments(alpha, 1)])


@scenario(daemons=False, fresh=True)
def postgres_archive_gap_is_reported(run):
    """A new replica starts with the primary's settings, but lacks segments that were unarchived. A failover reports that gap."""
    with Pair(run, PostgresAdapter(), start=False) as pair:
        archive = Archive(pair)
        alpha, beta = start_with(pair, "archive_mode = on", "archive_command = 'false'")
        archive.close_segments(alpha, 3)
        sql(alpha, "ALTER SYSTEM SET max_files_per_process = 999")
        rebuild(pair, beta)
        run.expect(sql(beta, "SHOW max_files_per_process") == "999", "the new replica needs a restart")
        await_finding(pair, beta, "server-warning", "WAL is not being archived")
        run.step("the gap cannot be recorded at first")
        shell(pair, beta, "chmod u-w $PGDATA.clusterd")
        alpha.power_cut()
        pair.wait("the new primary's archiver", lambda: sql(beta, "SELECT failed_count > 2 FROM pg_stat_archiver") == "t")
        shell(pair, beta, "chmod u+w $PGDATA.clusterd")
        await_finding(pair, beta, "server-warning", "may have a gap")
        run.step(beta.ctl("status").stdout)
        shell(pair, beta, "rm $PGDATA.clusterd/gap-*")
        pair.wait("the warning to end", lambda: "may have a gap" not in findings(beta, "server-warning"))


@contextlib.contextmanager
def no_ordinary_connection(pair, node):
    """The superuser's connections also fill the places that another client could free."""
    with contextlib.ExitStack() as stack:
        with pair.in_client():
            for _ in range(10):
                stack.enter_context(contextlib.closing(Connection(host=ADDRESSES[node.name], user="postgres", sslmode="disable")))
        yield


@scenario(daemons=False, fresh=True)
def postgres_no_free_connection(run):
    """A restarted replica and a crashed primary both return while the primary has no free ordinary connection."""
    with Pair(run, PostgresAdapter(), start=False) as pair:
        alpha, beta = start_with(pair, "superuser_reserved_connections = 70")
        before = id_of(pair, beta)
        with no_ordinary_connection(pair, alpha):
            beta.terminate()
            beta.start()
            pair.settle("alpha")
        run.expect(id_of(pair, beta) == before, "the replica was rebuilt")
        alpha.power_cut()
        pair.wait_for_write()
        with no_ordinary_connection(pair, beta):
            alpha.power_on()
            pair.settle("beta")


@contextlib.contextmanager
def slow_checkpointer(pair, node):
    """Each flush takes two seconds."""
    (process,) = signal_titled(pair, node, "checkpointer", 0)
    tracer = subprocess.Popen(["strace", "-o", "/dev/null", "-e", "inject=fsync:delay_exit=2s", "-p", str(process.pid)],
                              stderr=subprocess.PIPE)
    with tracer:
        try:
            tracer.stderr.readline()
            yield
        finally:
            tracer.terminate()


class Impatient(PostgresAdapter):
    def resource_xml(self):
        return super().resource_xml().replace("hang-timeout", 'online-timeout="8s" offline-timeout="8s" hang-timeout')


@scenario(daemons=False, fresh=True)
def postgres_slow_shutdown_and_recovery(run):
    """A shutdown and a crash recovery that wait for the disk outlast every timeout, and the server is not killed."""
    with Pair(run, Impatient()) as pair:
        alpha, beta = pair.nodes

        @contextlib.contextmanager
        def stalled_disk(node):
            node.run(["fsfreeze", "--freeze", "/run/data"])
            try:
                yield
                time.sleep(20)
            finally:
                node.run(["fsfreeze", "--unfreeze", "/run/data"])
        server = pair.server(beta)
        sql(alpha, "CHECKPOINT")
        signal_titled(pair, beta, "checkpointer", signal.SIGSTOP)
        signal_process(server[0], signal.SIGINT)
        await_copy(pair, beta, "to shut down", lambda copy: copy["progress"] == "shutting down")
        with stalled_disk(beta):
            signal_titled(pair, beta, "checkpointer", signal.SIGCONT)
        pair.wait("the server to exit", lambda: not alive(server))
        pair.settle("alpha")
        run.expect("was killed" not in beta.ctl("events").stdout, "the shutdown was taken for a hang")

        run.step("a crash without a replica")
        beta.terminate()
        pair.ask(pair.adapter.use_disk_space)
        signal_process(pair.server(alpha)[0], signal.SIGKILL)
        pair.wait("the recovery", lambda: signal_titled(pair, alpha, "--single", signal.SIGSTOP), every=0.002)
        with stalled_disk(alpha):
            signal_titled(pair, alpha, "--single", signal.SIGCONT)
        run.expect("online-timeout" not in alpha.ctl("events").stdout, "the recovery was taken for a hang")
        pair.wait_for_write()

        run.step("the primary's last checkpoint")
        server = pair.server(alpha)
        pair.ask(pair.adapter.use_disk_space)
        with slow_checkpointer(pair, alpha):
            alpha.ctl("offline", "data", "--no-wait", check=True)
            time.sleep(12)
            run.expect(alive(server), "the shutdown was taken for a hang")
        pair.wait("the server to exit", lambda: not alive(server))
        shell(pair, alpha, "pg_controldata | grep 'shut down'")
        alpha.ctl("online", "data", check=True)


@scenario(daemons=False, fresh=True)
def postgres_async_move_outlasts_timeout(run):
    """A move loses no asynchronous commit, although the last checkpoint is unfinished."""
    with Pair(run, Impatient("async"), write_interval_s=0.002) as pair:
        alpha = run.alpha
        pair.ask(pair.adapter.use_disk_space)
        pair.settle("alpha")
        with slow_checkpointer(pair, alpha):
            move_away(alpha)
        pair.settle("beta")
        acknowledged = {ack.key for ack in pair.writer.acks()}
        run.expect(acknowledged <= pair.stored_keys(), "the move has lost a write")
