"""A MariaDB pair whose rewind, rebuild, shutdown or catching up does not go smoothly."""
import os
import pathlib
import signal
import time

from replication import Pair
from replication.adapter import DATA
from replication.mariadb_adapter import MariadbAdapter
from replication.mariadb_samples import expect_verdict
from replication.pair import is_outvoted
from runner import scenario
from scenarios.long_mariadb import begin_rebuild
from scenarios.long_mariadb_routine import await_session
from scenarios.mariadb import mark_data, was_rebuilt
from tools import alive


def server_log(node):
    return pathlib.Path(f"/proc/{node.init[0]}/root/run/lab/mariadb.log").read_text(errors="replace")


@scenario(daemons=False, fresh=True)
def mariadb_half_rewound_copy_is_never_used(run):
    """Both nodes lose power during a rewind. That copy gets no server and cannot be chosen, and is rebuilt from the other."""
    with Pair(run, MariadbAdapter("strict")) as pair:
        old = pair.settle()
        new = pair.other(old)
        # The server answers only after this file, so the rewind stays unfinished.
        old.run(["install", "-m", "644", "/dev/stdin", f"{DATA}/slow.sql"], input="DO LOAD_FILE('/usr/bin/bash'), SLEEP(1);\n" * 99)
        old.run(["sh", "-c", f"echo 'init_file = {DATA}/slow.sql' >>{DATA}/my.cnf; sync -f {DATA}"])
        mark_data(pair, "before")
        pair.lab.cut(links=(1,))
        await_session(pair, old, "STATE LIKE 'Waiting for semi-sync ACK%'")
        old.power_cut()
        pair.lab.heal()
        pair.wait("the promotion", lambda: pair.copy(new)["role"] == "primary")
        old.power_on()
        pair.wait("the rewind", lambda: pair.copy(old)["incomplete"] and "Successfully truncated" in server_log(old))
        old.power_cut()
        new.power_cut()
        old.power_on()
        old.run(["sed", "-i", "/^init_file/d", f"{DATA}/my.cnf"])
        pair.wait("the lost vote", lambda: is_outvoted(pair.status(old)) and pair.copy(old)["incomplete"])
        refusal = old.ctl("online", "--alone", input=f"{new.name}\n")
        run.expect(refusal.returncode == 5 and "half rebuilt" in " ".join(refusal.stderr.split()), f"the refusal: {refusal}")
        for verb in ("accept-loss", "use"):
            done = old.ctl("copy", verb, "db", input="db\n")
            run.step(done.stderr)
            run.expect(done.returncode == 5 and "has not finished" in done.stderr, f"'copy {verb}' was not refused")
        run.expect(pair.server(old) is None, "a server runs on the half-rewound copy")
        new.power_on()
        pair.settle(new.name)
        run.expect(was_rebuilt(pair, old, "before") and not pair.counts["losses_accepted"], "the half-rewound copy was used")
        expect_verdict(pair)


@scenario(daemons=False, fresh=True)
def mariadb_expired_logs_cause_a_rebuild(run):
    """The primary has deleted binary logs that the returning replica needs. No operator is needed."""
    with Pair(run, MariadbAdapter()) as pair:
        primary = pair.settle()
        replica = pair.other(primary)
        mark_data(pair, "before")
        replica.terminate()
        pair.wait_for_write()
        newest = pair.adapter.sql(primary, "FLUSH BINARY LOGS; SHOW MASTER STATUS").split()[0]
        purge = f"PURGE BINARY LOGS TO '{newest}'; SHOW BINARY LOGS"
        pair.wait("the logs to be deleted", lambda: pair.adapter.sql(primary, purge).startswith(newest))
        run.step("the replica returns")
        replica.start(wait=False)
        pair.settle(primary.name)
        run.expect(was_rebuilt(pair, replica, "before") and not pair.counts["discards"], "there was no automatic rebuild")
        expect_verdict(pair)


@scenario(daemons=False, fresh=True)
def mariadb_rebuild_outlives_its_primary(run):
    """The primary loses power while a rebuild waits for a statement, and then for the backup. The rebuild ends, and is repeated."""
    with Pair(run, MariadbAdapter()) as pair:
        primary = pair.settle()
        replica = pair.other(primary)
        for obstacle, waiter in (("CREATE TABLE slow SELECT SLEEP(900) AS n", "SELECT CONCAT(TABLE_SCHEMA%"),
                                 ("BACKUP STAGE START; DO SLEEP(900)", "BACKUP STAGE%")):
            primary.background(f"mariadb --no-defaults shop -e '{obstacle}'", "obstacle.log")
            await_session(pair, primary, "STATE = 'User sleep'")
            begin_rebuild(pair, replica)
            await_session(pair, primary, f"INFO LIKE '{waiter}' AND TIME >= 1")
            run.step(f"the power fails during {waiter}")
            primary.power_cut()
            pair.wait("the rebuild to end", lambda: pair.copy(replica)["role"] != "rebuilding", limit=40)
            run.step("the rebuild has ended")
            primary.power_on()
            pair.settle(primary.name)
        run.expect(not pair.counts["losses_accepted"], "the primary's copy was not current")
        expect_verdict(pair)


def slow_down(process, seconds):
    """Gives the process a hundredth of its usual time."""
    end = time.monotonic() + seconds
    while time.monotonic() < end:
        for number, pause in ((signal.SIGSTOP, 0.3), (signal.SIGCONT, 0.003)):
            if alive(process):
                os.kill(process[0], number)
            time.sleep(pause)


@scenario(daemons=False, fresh=True)
def mariadb_slow_shutdown_is_no_hang(run):
    """A shutdown that purges old rows outlasts offline-timeout and hang-timeout. It finishes, and both copies stay current."""
    adapter = MariadbAdapter()
    adapter.layout += ' offline-timeout="8s"'
    adapter.disk_mib = 512
    with Pair(run, adapter) as pair:
        primary = pair.settle()
        primary.background("mariadb --no-defaults -e 'START TRANSACTION WITH CONSISTENT SNAPSHOT; DO SLEEP(900)'", "report.log")
        await_session(pair, primary, "STATE = 'User sleep'")
        adapter.sql(primary, "USE shop; SET GLOBAL innodb_fast_shutdown = 0; SET sql_log_bin = 0; "
                             "CREATE TABLE old (KEY (hash)) SELECT SHA2(seq, 256) AS hash FROM seq_1_to_35000; DELETE FROM old")
        pair.settle()
        server, start = pair.server(primary), len(server_log(primary))
        primary.ctl("offline", "data", "--no-wait", check=True)
        pair.wait("the shutdown", lambda: "Normal shutdown" in server_log(primary)[start:], every=0.01)
        slow_down(server, 20)
        run.step(primary.ctl("status").stdout)
        run.expect(alive(server), "the server ended early: " + server_log(primary)[start:])
        primary.ctl("online", "data", "--no-wait", check=True)
        pair.wait("the server to exit", lambda: not alive(server))
        pair.settle()
        run.expect("Shutdown complete" in server_log(primary)[start:], "the server was killed")
        run.expect(not any(pair.counts[each] for each in ("refusals", "resets", "discards")), f"{pair.counts}")
