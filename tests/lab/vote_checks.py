"""Steps that the scenarios about a full, absent or restored third vote share."""
import os
import shutil

from tools import run as run_program
from tools import wait_for


def screen(node, command="status"):
    return " ".join(node.ctl(command).stdout.split())


def wait_for_text(node, text):
    wait_for(f"{node.name} to say '{text}'", lambda: text in screen(node), limit=40, every=0.3)


def takes_over(run):
    with run.watching(interval_ms=20) as probe:
        probe.wait_served(by="beta", since=run.alpha.power_cut())
    run.alpha.power_on()


def pair_directory(run):
    return os.path.join(run.lab.base, "own-witness/pairs/lab")


def serve_from_small_disk(run, witness, program):
    """Restarts the witness with its data on a tmpfs that only the witness sees. Returns the path of a file that may fill it."""
    server, data = witness.most_important(), pair_directory(run)
    server.kill()
    script = 'cd "$0" && mount -t tmpfs -o size=4m witness "$0" && cp ./* "$0" && exec "$@"'
    server.arguments = ["unshare", "--mount", "sh", "-c", script, data, program, *server.arguments[1:]]
    server.start()
    return f"/proc/{server.process[0]}/root{data}/filler"


def fill(run, path):
    failure = run_program(["dd", "if=/dev/zero", f"of={path}", "bs=4k", "count=2k"], check=False).stderr
    run.expect("No space left" in failure, f"the witness's disk is not full: {failure}")


def back_up(run, witness):
    witness.most_important().freeze()
    shutil.copytree(pair_directory(run), os.path.join(run.lab.base, "backup"))
    witness.repair()


def restore(run, witness, keep_times):
    """Without the original times, the witness cannot tell that its files are copies, as after a snapshot of its machine."""
    witness.most_important().kill()
    shutil.rmtree(pair_directory(run))
    copy = shutil.copy2 if keep_times else shutil.copy
    shutil.copytree(os.path.join(run.lab.base, "backup"), pair_directory(run), copy_function=copy)
    witness.repair()
