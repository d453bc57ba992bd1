"""A podman container, a Docker container and a virtual machine fail over between two nodes that run the unit of the package.

containers.py --guests plays these steps in the world of guest_world.py. Each step begins and ends with all guests on alpha. The
clients' downtimes are printed, but not checked, because they depend on the machine's load.
"""
import contextlib
import os

from harness.container_world import say, wait_active
from harness.guest_world import GUESTS, SERVERS, VOLUMES, Clients
from harness.machine import BRIDGE
from harness.probe import expect
from tools import LabError, run, wait_for

PROCESSES = {"podman": "^/bin/bash /serve podman", "docker": "^/bin/bash /serve docker",
             "machine": "^/usr/bin/qemu-system-x86_64 -name guest=counter,"}
DROP_IN = "/etc/systemd/system/clusterd.service.d/test.conf"


def guest_pids(node):
    return [pid for pattern in PROCESSES.values() for pid in node.run(["pgrep", "-f", pattern], check=False).stdout.split()]


def wait_until_online(node, owner):
    def look():
        groups = {group["name"]: (group["state"], group["owner"]) for group in (node.status() or {}).get("groups", [])}
        if set(groups.values()) != {("online", owner)}:
            raise LabError(f"{node.name} sees {groups}")
        return True
    wait_for(f"all groups to be online on {owner}", look, limit=120, every=0.3)


def wait_until_served_by(world, owner):
    wait_until_online(world[owner], owner)
    for guest in SERVERS:
        wait_for(f"{guest} to respond from {owner}", lambda: world.response(guest, limit=5) == owner, limit=120, every=0.2)
    counter = world.counter()
    wait_for("the virtual machine to write to its disk", lambda: world.counter() > counter, limit=120, every=0.1)


def expect_only_on(world, owner):
    standby = world[world.other(owner)]
    wait_until_served_by(world, owner)
    wait_until_online(standby, owner)
    for node in world.nodes.values():
        wait_for(f"{node.name} to see both nodes up", lambda: [each["state"] for each in node.status()["nodes"]] == ["up", "up"],
                 limit=60, every=0.3)
    on_disk = world[owner].run(["cat", "/srv/data/starts"]).stdout.split()
    expect(len(on_disk) == world.noted("starts").count("podman"), "a line on the shared disk for each start of podman", on_disk)
    expect(not guest_pids(standby), f"no guest on {standby.name}", guest_pids(standby))
    expect(not world.noted("overlaps"), "no guest on both nodes at once", world.noted("overlaps"))


def failures(world):
    return [entry["MESSAGE"] for node in world.nodes.values() for entry in node.journal_objects()
            if entry.get("CLUSTER_KIND") in ("restarted", "restarts-used-up", "not-stopped", "not-killed")]


@contextlib.contextmanager
def watched(world, restarted=GUESTS, failing=()):
    """Checks that the block starts each of the guests `restarted` once, and that only the guests `failing` count as failed."""
    starts, failed = len(world.noted("starts")), failures(world)
    with Clients(world) as clients:
        yield
    say("longest gap: " + ", ".join(f"{guest} {gap:.2f} s" for guest, gap in clients.gaps.items()))
    started = world.noted("starts")[starts:]
    expect(sorted(started) == sorted(restarted), f"one start of each of {restarted}", started)
    new_failures = failures(world)
    for each in failed:
        new_failures.remove(each)
    expect(len(new_failures) == len(failing), f"one failure of each of {failing}", new_failures)
    expect(not world.noted("overlaps"), "no guest on both nodes at once", world.noted("overlaps"))


def move_to(world, name):
    with watched(world):
        for guest in GUESTS:
            world[name].run(["clusterctl", "move", f"{guest}-group", name], timeout=180)
        expect_only_on(world, name)


def come_back(world):
    wait_active(world["alpha"])
    expect_only_on(world, "beta")
    say("and a planned move back:")
    move_to(world, "alpha")


def change_unit(node, settings):
    node.write(DROP_IN, f"[Service]\n{settings}\n")
    node.systemctl("daemon-reload")


def start(world):
    for node in world.nodes.values():
        node.boot()
        node.run(["sh", "-ec", f"""systemctl enable -q --now docker libvirtd libvirt-guests
            podman import -q /srv/shared/image.tar localhost/tiny; docker import /srv/shared/image.tar localhost/tiny
            docker create --name web --publish {SERVERS["docker"][0]}:8080:80 {VOLUMES} localhost/tiny /serve docker
            virsh define /srv/counter.xml"""], timeout=300)
    say(" / ".join(world["alpha"].run([tool, "--version"]).stdout.strip() for tool in ("podman", "docker", "libvirtd")))
    world["alpha"].run(["clusterctl", "quorum", "init", "/dev/quorum", "--cluster", "system"])
    for node in world.nodes.values():
        node.systemctl("enable", "-q", "--now", "clusterd")
    expect_only_on(world, "alpha")
    world["alpha"].run(["clusterctl", "check-standby"], timeout=180)


def planned_move(world):
    move_to(world, "beta")
    move_to(world, "alpha")


def killed_guests(world):
    node, starts = world["alpha"], len(world.noted("starts"))
    with watched(world, failing=GUESTS):
        node.run(["kill", "-KILL", *guest_pids(node)])
        wait_for("the guests to start again", lambda: len(world.noted("starts")) >= starts + len(GUESTS), limit=120)
        expect_only_on(world, "alpha")


def reload_and_killed_agent_hosts(world):
    node = world["alpha"]
    with watched(world, restarted=()):
        worker = node.pids("clusterd-worker")
        node.systemctl("reload", "clusterd")
        wait_for("a new worker", lambda: (node.pids("clusterd-worker") or worker) != worker)
        expect_only_on(world, "alpha")
        hosts = node.pids("cluster-agent")
        node.run(["kill", "-KILL", *hosts])
        wait_for("a new agent host", lambda: set(node.pids("cluster-agent")) - set(hosts))
        expect_only_on(world, "alpha")


def frozen_worker(world):
    """The daemons are frozen too, so that only the guard can end the guests."""
    node = world["alpha"]
    frozen = node.pids("clusterd-worker", "cluster-agent", "dockerd", "containerd", "libvirtd")
    with watched(world):
        node.run(["kill", "-STOP", *frozen])
        wait_until_served_by(world, "beta")
    expect(not guest_pids(node), "no guest on the frozen node", guest_pids(node))
    node.run(["kill", "-CONT", *frozen], check=False)  # The guard may have replaced the worker.
    come_back(world)


def frozen_during_starts(world):
    """The engines continue alpha's starts only after beta has started the guests."""
    node = world["alpha"]
    node.run(["touch", "/run/hold", "/run/held"])
    with watched(world, failing=GUESTS):
        node.run(["kill", "-KILL", *guest_pids(node)])
        wait_for("all starts to be held up", lambda: node.run(["cat", "/run/held"]).stdout.count("\n") == len(GUESTS), limit=120,
                 every=0.2)
        frozen = node.pids("clusterd-worker", "cluster-agent")
        node.run(["kill", "-STOP", *frozen])
        wait_until_served_by(world, "beta")
        node.run(["rm", "/run/hold", "/run/held"])
        wait_for("systemd to refuse the late container",
                 lambda: "assert" in node.run(["docker", "inspect", "-f", "{{.State.Error}}", "web"]).stdout, limit=120, every=0.2)
        node.run(["kill", "-CONT", *frozen], check=False)
        expect_only_on(world, "beta")
    come_back(world)


def killed_clusterd(world):
    """Without Restart=no, clusterd could be back before its permit expires, and would keep the groups."""
    node = world["alpha"]
    change_unit(node, "Restart=no")
    with watched(world):
        node.systemctl("kill", "--signal=KILL", "clusterd")
        wait_until_served_by(world, "beta")
    expect(not guest_pids(node), "no guest after the clean-up", guest_pids(node))
    wait_for("the clean-up to report the guests", lambda: "3 containers and virtual machines" in node.journal(), every=0.2)
    change_unit(node, "")
    node.systemctl("start", "clusterd")
    come_back(world)


def power_cut(world):
    with watched(world):
        world["alpha"].power_cut()
        wait_until_served_by(world, "beta")
        world["alpha"].boot()
    come_back(world)


def shutdown(world):
    with watched(world):
        world["alpha"].power_off()
        wait_until_served_by(world, "beta")
        world["alpha"].boot()
    come_back(world)


def frozen_guard(world):
    """This is the documented limit: nothing kills the guests until systemd's watchdog acts. The step proves that the locks detect
    an overlap, and that no client reaches the old containers meanwhile."""
    node = world["alpha"]
    change_unit(node, "WatchdogSec=1h")
    node.systemctl("restart", "clusterd", timeout=180)
    come_back(world)
    node.run(["kill", "-STOP", *node.pids("clusterd", "clusterd-worker", "cluster-agent")])
    wait_until_served_by(world, "beta")
    expect(sorted(world.noted("overlaps")) == sorted(GUESTS), "each guest to notice its overlap", world.noted("overlaps"))
    for guest, (address, _) in SERVERS.items():
        run(["ip", "neighbour", "replace", address, "lladdr", node.mac, "dev", BRIDGE])
        response = world.response(guest, limit=2)
        run(["ip", "neighbour", "delete", address, "dev", BRIDGE])
        expect(response != "alpha", f"no response from {guest} for a client that still sends to the old owner", response)
    os.remove(os.path.join(world.shared, "overlaps"))
    node.systemctl("kill", "--signal=KILL", "clusterd")
    expect_only_on(world, "beta")


STEPS = [
    ("the guests start", start),
    ("a planned move and back", planned_move),
    ("kill -9 of the guests", killed_guests),
    ("a reload, and kill -9 of the agent hosts", reload_and_killed_agent_hosts),
    ("the owner's worker, agent hosts and engines freeze", frozen_worker),
    ("the owner's worker freezes while the guests are starting", frozen_during_starts),
    ("kill -9 of all of the owner's clusterd", killed_clusterd),
    ("a power cut of the owner", power_cut),
    ("an orderly shutdown of the owner", shutdown),
    ("all of the owner's clusterd freezes, including the guard", frozen_guard),
]
