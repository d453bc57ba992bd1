"""Commands warn before they cause an outage that can be foreseen."""
import os
import pty
import subprocess

import config
from runner import scenario
from scenarios.diagnosis import BLOCK_TCP, diagnosed
from scenarios.networks import write
from scenarios.reservations import begin, data, online_on
from tools import wait_for

NEEDS_A_FILE = """  <group name="job" preferred="alpha">
    <process name="job-runner" command="/bin/sleep infinity"><health type="exec" command="/run/lab/only-alpha"/></process>
  </group>
"""


def on_a_terminal(node, arguments, answer, directory="/"):
    """Runs clusterctl with a terminal as its input, and types the answer."""
    ours, theirs = pty.openpty()
    try:
        os.write(ours, answer.encode())
        command = ["nsenter", "-t", str(node.init[0]), "-m", "--", "env", "-C", directory, node.program("clusterctl"), *arguments]
        return subprocess.run(command, stdin=theirs, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, timeout=60)
    finally:
        os.close(ours)
        os.close(theirs)


def moves(node):
    return node.ctl("--json", "failovers", check=True).stdout


@scenario(fresh=True, extra=NEEDS_A_FILE, **config.PATIENT)
def move_to_a_standby_that_is_not_ready(run):
    """`move` names what the standby is missing, and is refused until that is fixed. It does not ask about a group that can move."""
    os.symlink("/bin/true", os.path.join(run.alpha.directory, "only-alpha"))
    run.start_both()
    wait_for("the standby's inspection", lambda: "only-alpha" in run.alpha.ctl("check-standby").stdout, limit=60)
    done = on_a_terminal(run.alpha, ["move", "job"], "n\n")
    run.expect(done.returncode == 5 and "beta is not ready to start job-runner" in done.stdout, done.stdout)
    run.expect(not moves(run.alpha), "the group was moved")
    done = on_a_terminal(run.alpha, ["move", "web"], "n\n")
    run.expect(done.returncode == 0 and "anyway" not in done.stdout, done.stdout)
    run.settled("beta")
    os.symlink("/bin/true", os.path.join(run.beta.directory, "only-alpha"))
    run.alpha.ctl("move", "job", check=True)
    run.alpha.ctl("offline", "job", check=True)


@scenario(shared=True, extra=data("permit"), **config.PATIENT)
def move_from_inside_the_filesystem(run):
    """On a terminal, `move` warns a user whose working directory is on the filesystem that it will unmount."""
    begin(run)
    done = on_a_terminal(run.alpha, ["move", "data"], "n\n", directory="/run/data")
    run.expect(done.returncode == 1 and "Your working directory is on /run/data" in done.stdout, done.stdout)
    online_on(run, "alpha", run.alpha)


@scenario(fresh=True)
def hard_drill_without_the_quorum_disk(run):
    """A hard drill is refused while the quorum disk is unusable, because it would stop the groups of both nodes."""
    run.start_both()
    for node in ("alpha", "beta"):
        run.lab.disk(node, "eio")
    wait_for("the disk's failure", lambda: run.view(run.alpha)["quorum"]["state"] == "failed", limit=60)
    done = run.alpha.ctl("drill", "web", "--hard", "--yes", "--timeout", "10s")
    run.expect(done.returncode == 5 and "needs a working quorum disk" in done.stderr, f"{done.returncode}: {done.stderr}")
    run.lab.heal()
    run.settled("alpha")


@scenario(fresh=True)
def apply_of_a_mistyped_interface(run):
    """`apply` warns about an interface that does not exist before it asks."""
    run.start_both()
    path = write(run.alpha, "next.xml", config.cluster_xml().replace('interface="eth0"', 'interface="eht0"'))
    done = on_a_terminal(run.alpha, ["apply", path], "n\n")
    for node in config.NODES:
        run.expect(f"{node} is not ready to start web-ip: there is no interface eht0" in done.stdout, done.stdout)
    run.expect(done.returncode == 1 and "Apply it anyway?" in done.stdout, done.stdout)
    run.settled("alpha")


@scenario(fresh=True)
def restart_behind_a_new_firewall(run):
    """A node is stopped, and starts again behind a closed TCP port. Status names the port, and not the stop that is over."""
    run.start_both()
    run.expect(run.beta.terminate() == 0, "clusterd did not exit with 0")
    run.lab.add_faults(BLOCK_TCP)
    run.beta.start()
    text = diagnosed(run, run.alpha, "sync-blocked")
    run.expect("leaving" not in text, text)
    run.lab.heal()
    run.settled()
