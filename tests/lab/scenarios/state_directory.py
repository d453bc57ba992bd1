"""A state directory that is full or can't be written: what runs goes on, status says what is wrong, a node that keeps the other one from
serving gives way, and nothing that was decided is lost."""
import os
import shutil

from runner import PERMIT_MS, scenario
from scenarios.hostile import complains, complaints, refused
from tools import Skip, boot_ms, environment, wait_for


def mount_state(node, *arguments):
    state = "/run/lab/state"
    node.run(["mount", *arguments, state])
    node.run(["chmod", "700", state])
    node.mounts_at_boot = node.mounts()
    return state


def state_on_ext4(node):
    """A filesystem of its own until the node's next boot. Where it is mounted in the node, and its image here."""
    if not shutil.which("mkfs.ext4", path=environment()["PATH"]):
        raise Skip("mkfs.ext4 (sudo packaging/install-deps)")
    node.run(["sh", "-ec", "truncate -s 16M /run/lab/state.ext4; mkfs.ext4 -q /run/lab/state.ext4"])
    return mount_state(node, "-o", "loop", "/run/lab/state.ext4"), os.path.join(node.directory, "state.ext4")


def fill(node, directory):
    """Not a byte is left."""
    node.run(["python3", "-c", "import sys\nfile = open(sys.argv[1], 'wb', 0)\nfor size in (65536, 1):\n  try:\n    while file.write(b'x' * size): pass\n"
              "  except OSError: pass", os.path.join(directory, "fill")])


@scenario(fresh=True)
def state_directory_full(run):
    """No byte is left in both state directories: status says so, nothing goes offline, and even a failover works, since the room for it was
    taken at the first start. With room again it is said no more."""
    for node in (run.alpha, run.beta):
        mount_state(node, "-t", "tmpfs", "-o", "size=4m,mode=700", "tmpfs")
    run.start_both()
    with run.watching() as probe:
        for node in (run.alpha, run.beta):
            fill(node, "/run/lab/state")

        def told_by_both():
            for verb in ("pause", "resume"):  # decided and recorded, until the last block of the history is full, too
                run.alpha.ctl(verb, "beta", check=True)
            return all("events and failovers cannot be saved" in complaints(run, node) for node in (run.alpha, run.beta))
        wait_for("both nodes to complain of no room", told_by_both, limit=90)
        when = run.alpha.power_cut()
        probe.wait_served(by="beta", since=when)
        run.beta.run(["rm", "/run/lab/state/fill"])
        run.alpha.power_on()
        run.settled("beta")
        wait_for("beta to complain no more", lambda: "cannot be saved" not in complaints(run, run.beta))
        run.judge(probe, blackout_below=3 * PERMIT_MS)


@scenario(fresh=True)
def state_directory_read_only(run):
    """The active node's state directory turns read-only, as ext4 does after an error: what runs goes on, new decisions are refused or wait and
    status says why. Once the group could only run on the other node, this one lets go of it, and comes back with a new disk."""
    state, image = state_on_ext4(run.alpha)
    run.start_both()
    with run.watching() as probe:
        run.alpha.run(["mount", "-o", "remount,abort", state])  # what an error in its journal would do
        run.expect(run.alpha.run(["touch", f"{state}/x"], check=False).returncode != 0, "the state directory can still be written")
        asked = run.alpha.ctl("pause", "beta", "--timeout", "3s")
        run.expect(asked.returncode != 0, "a decision that its leader can't store was committed")
        complains(run, run.alpha, "the state directory can't be written", "Read-only file system")
        probe.hold(2 * PERMIT_MS / 1000)
        run.judge(probe, lost=0, only_by="alpha")
    with run.watching() as probe:
        run.alpha.plug(0, up=False)  # now the group could only run on the other node, and nothing can be decided
        probe.wait_served(by="beta", since=boot_ms())
        complains(run, run.beta, "alpha released its permit")
        complains(run, run.alpha, "released its permit to run resources, because this node's state directory can't be written")
        run.alpha.plug(0)
        probe.hold(2, run.alpha.runs_nothing)
        run.alpha.power_cut()
        run.alpha.power_on()  # on an empty directory
        run.settled("beta")
        run.judge(probe)
    os.unlink(image)


@scenario(fresh=True)
def forced_decision_is_handed_down(run):
    """Only one node's state directory has what an operator ordered under `quorum force`, and takes no more decisions: that node puts it on the
    quorum disk and gives way. The other one serves, and the order stands."""
    state, image = state_on_ext4(run.alpha)
    run.start_both()
    run.lab.disk("both", "eio")
    run.beta.power_cut()
    wait_for("alpha to have no permit", lambda: run.permit(run.alpha) == "none")
    run.alpha.ctl("quorum", "force", input="alpha\n", check=True)
    wait_for("web to be online by force", lambda: run.web(run.alpha)["state"] == "online")
    run.alpha.ctl("pause", "alpha", check=True)
    run.alpha.kill_guard_and_worker()
    wait_for("alpha's processes to end", lambda: not run.alpha.ours())
    run.alpha.start()  # without quorum, so it decides nothing before its files are shut
    run.alpha.run(["chattr", "+i", f"{state}/decision.0", f"{state}/decision.1"])  # ext4 refuses also who has them open
    run.lab.disk("both", "ok")
    wait_for("alpha to win the disk", lambda: run.permit(run.alpha) == "alone")
    with run.client.probe() as probe:
        run.beta.power_on()
        complains(run, run.alpha, "released its permit to run resources, because this node's state directory can't be written", limit=60)
        probe.wait_served(by="beta")
        run.judge(probe, only_by="beta")
    run.expect(next(each["paused"] for each in run.view(run.beta)["nodes"] if each["name"] == "alpha"), "beta doesn't know what was ordered on the forced node")
    run.alpha.power_cut()
    run.alpha.power_on()  # on an empty directory
    wait_for("both to be joined", lambda: "joined" == run.permit(run.alpha) == run.permit(run.beta), limit=60)
    run.beta.ctl("resume", "alpha", check=True)
    run.settled("beta")
    os.unlink(image)


@scenario(fresh=True)
def starts_that_are_refused(run):
    """A configuration without end, a state directory that is full or read-only from the start: clusterd says which and why, and exits with 1;
    the other node serves meanwhile."""
    run.beta.start()
    with run.client.probe() as first:
        first.wait_served(by="beta")
    with run.watching() as probe:
        xml = os.path.join(run.alpha.directory, "cluster.xml")
        os.rename(xml, xml + ".right")
        os.symlink("/dev/zero", xml)
        refused(run, run.alpha, "cluster.xml", "at most 4194304")
        os.unlink(xml)
        os.rename(xml + ".right", xml)
        state = mount_state(run.alpha, "-t", "tmpfs", "-o", "size=64k,mode=700", "tmpfs")
        refused(run, run.alpha, state, "No space left on device")
        run.alpha.run(["umount", state])
        mount_state(run.alpha, "-t", "tmpfs", "-o", "size=4m,mode=700", "tmpfs")
        run.alpha.run(["mount", "-o", "remount,ro", state])
        refused(run, run.alpha, state, "Read-only file system")
        run.alpha.run(["umount", state])
        run.alpha.start()
        run.settled("beta")
        run.judge(probe, lost=0, only_by="beta")
