"""A systemd unit that runs on both nodes (runs="both")."""
import signal

from harness.probe import expect
from scenarios.containers.stray_units import apply
from scenarios.containers.web_group import FROZEN, start_idle
from tools import wait_for

UNIT = "twin.service"
GROUP = f"""<group name="twins" preferred="alpha">
    <service name="twin" unit="{UNIT}" runs="both"/>
    <dummy name="twin-user" depends="twin"/>
    <files name="twin-config" path="/etc/twin.conf" reload="twin"/>
  </group>"""


def main_pid(node):
    return int(node.systemctl("show", UNIT, "--value", "-p", "MainPID").stdout)


def running(pair):
    def pids():
        found = [main_pid(node) for node in pair.both]
        return all(found) and found
    return wait_for("the unit to run on both nodes", pids, limit=120, every=0.5)


def owner_and_standby(pair):
    owner = pair.await_online("twins")
    return owner, pair.other(owner)


def add_and_move(pair):
    for node in pair.both:
        node.write("/etc/twin.conf", "first")
        node.write(f"/etc/systemd/system/{UNIT}",
                   "[Service]\nExecStart=/bin/sleep 2001\nExecReload=/bin/cp /etc/twin.conf /run/twin.loaded\nRestart=always\n")
    apply(pair.alpha, GROUP)
    before = running(pair)
    owner, standby = owner_and_standby(pair)
    owner.run(["clusterctl", "move", "twins", "--to", standby.name], timeout=120)
    expect(running(pair) == before, "a move restarts neither unit", (before, running(pair)))


def reload_on_standby(pair):
    owner, standby = owner_and_standby(pair)
    owner.run(["clusterctl", "files", "diff"])
    owner.write("/etc/twin.conf", "second")
    wait_for("the standby's unit to load the change",
             lambda: standby.run(["cat", "/run/twin.loaded"], check=False).stdout == "second", limit=60, every=0.5)


def crash_on_standby(pair):
    owner, standby = owner_and_standby(pair)
    kept, killed = main_pid(owner), main_pid(standby)
    standby.systemctl("kill", "--signal=KILL", UNIT)
    wait_for("a new process on the standby", lambda: main_pid(standby) not in (0, killed), limit=60, every=0.5)
    restarts = standby.systemctl("show", UNIT, "--value", "-p", "NRestarts").stdout.strip()
    expect((restarts, main_pid(owner)) == ("0", kept), "clusterd restarts it, and only there", (restarts, main_pid(owner)))


def standby_loses_its_permit(pair):
    _, standby = owner_and_standby(pair)
    (worker,) = standby.pids("clusterd-worker")
    standby.signal(worker, signal.SIGSTOP)
    wait_for("the guard to kill the standby's unit", lambda: main_pid(standby) == 0, limit=60, every=0.5)
    standby.signal(worker, signal.SIGCONT)
    running(pair)


def remove(pair):
    pair.await_online("twins")
    apply(pair.alpha, "")
    wait_for("the unit to stop on both nodes", lambda: not any(main_pid(node) for node in pair.both), limit=60)


STEPS = [
    ("a cloned unit runs on both nodes, and a move leaves it alone", add_and_move),
    ("the standby's cloned unit is reloaded when its file arrives", reload_on_standby),
    ("the standby's cloned unit crashes", crash_on_standby, "restarted"),
    ("the standby's cloned unit ends with the permit and starts again", standby_loses_its_permit, *FROZEN),
    ("the clone is removed", remove),
]


def test_clone(pair):
    start_idle(pair)
    pair.play(STEPS)
