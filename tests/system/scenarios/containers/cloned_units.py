"""A systemd unit that runs on both nodes (runs="both"). The steps need a running pair, and leave its configuration as it was."""
import signal

from harness.probe import expect
from scenarios.containers.stray_units import apply
from tools import wait_for

UNIT = "twin.service"
GROUP = f"""<group name="twins" preferred="alpha">
    <service name="twin" unit="{UNIT}" runs="both"/>
    <dummy name="twin-user" depends="twin"/>
    <files name="twin-config" path="/etc/twin.conf" reload="twin"/>
  </group>"""


def main_pid(node):
    return int(node.systemctl("show", UNIT, "--value", "-p", "MainPID").stdout)


def running(world):
    def pids():
        found = [main_pid(node) for node in world.nodes.values()]
        return all(found) and found
    return wait_for("the unit to run on both nodes", pids, limit=120, every=0.2)


def owner_and_standby(world):
    def online_on():
        group = next(each for each in world["alpha"].status()["groups"] if each["name"] == "twins")
        return group["state"] == "online" and group["owner"]
    owner = wait_for("the group twins to be online", online_on, limit=120, every=0.2)
    return world[owner], world[world.other(owner)]


def add_and_move(world):
    for node in world.nodes.values():
        node.write("/etc/twin.conf", "first")
        node.write(f"/etc/systemd/system/{UNIT}",
                   "[Service]\nExecStart=/bin/sleep 2001\nExecReload=/bin/cp /etc/twin.conf /run/twin.loaded\nRestart=always\n")
    apply(world["alpha"], world, GROUP)
    before = running(world)
    owner, standby = owner_and_standby(world)
    owner.run(["clusterctl", "move", "twins", "--to", standby.name], timeout=120)
    expect(running(world) == before, "a move restarts neither unit", (before, running(world)))


def reload_on_standby(world):
    owner, standby = owner_and_standby(world)
    owner.run(["clusterctl", "files", "diff"])
    owner.write("/etc/twin.conf", "second")
    wait_for("the standby's unit to load the change",
             lambda: standby.run(["cat", "/run/twin.loaded"], check=False).stdout == "second", limit=60, every=0.2)


def crash_on_standby(world):
    owner, standby = owner_and_standby(world)
    kept, killed = main_pid(owner), main_pid(standby)
    standby.systemctl("kill", "--signal=KILL", UNIT)
    wait_for("a new process on the standby", lambda: main_pid(standby) not in (0, killed), limit=60, every=0.2)
    restarts = standby.systemctl("show", UNIT, "--value", "-p", "NRestarts").stdout.strip()
    expect((restarts, main_pid(owner)) == ("0", kept), "clusterd restarts it, and only there", (restarts, main_pid(owner)))


def standby_loses_its_permit(world):
    _, standby = owner_and_standby(world)
    (worker,) = standby.pids("clusterd-worker")
    standby.signal(worker, signal.SIGSTOP)
    wait_for("the guard to kill the standby's unit", lambda: main_pid(standby) == 0, limit=60, every=0.1)
    standby.signal(worker, signal.SIGCONT)
    running(world)


def remove(world):
    def applied():
        apply(world["alpha"], world, "")
        return True
    wait_for("the configuration without the group", applied, limit=120, every=1)
    wait_for("the unit to stop on both nodes", lambda: not any(main_pid(node) for node in world.nodes.values()), limit=60)


STEPS = [
    ("a cloned unit runs on both nodes, and a move leaves it alone", add_and_move),
    ("the standby's cloned unit is reloaded when its file arrives", reload_on_standby),
    ("the standby's cloned unit crashes", crash_on_standby),
    ("the standby's cloned unit ends with the permit and starts again", standby_loses_its_permit),
    ("the clone is removed", remove),
]
