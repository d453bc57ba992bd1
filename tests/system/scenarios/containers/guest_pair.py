"""A podman container, a Docker container and a virtual machine fail over between two nodes that run the unit of the package.

guest_site.py prepares the machines. Each step begins and ends with all guests on alpha. The
clients' downtimes are printed, but not checked, because they depend on the machine's load.
"""
import contextlib
import os

import pytest

from harness import TOP
from harness.network import BRIDGE
from harness.output import say
from harness.probe import expect
from scenarios.containers import guest_site
from scenarios.containers.guest_site import GUESTS, SERVERS, VOLUMES, Clients, counter, noted, response
from scenarios.containers.web_group import FROZEN, wait_active
from tools import LabError, run, wait_for

pytestmark = pytest.mark.pair(stage="off", storage="shared-disk")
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
    wait_for(f"all groups to be online on {owner}", look, limit=120, every=0.5)


def wait_until_served_by(pair, owner):
    wait_until_online(pair[owner], owner)
    for guest in SERVERS:
        wait_for(f"{guest} to respond from {owner}", lambda: response(pair, guest, limit=5) == owner, limit=120, every=0.5)
    before = counter(pair)
    wait_for("the virtual machine to write to its disk", lambda: counter(pair) > before, limit=120, every=0.5)


def expect_only_on(pair, owner):
    standby = pair[pair.other(owner)]
    wait_until_served_by(pair, owner)
    wait_until_online(standby, owner)
    for node in pair.both:
        wait_for(f"{node.name} to see both nodes up", lambda: [each["state"] for each in node.status()["nodes"]] == ["up", "up"],
                 limit=60, every=0.5)
    on_disk = pair[owner].run(["cat", "/srv/data/starts"]).stdout.split()
    expect(len(on_disk) == noted(pair, "starts").count("podman"), "a line on the shared disk for each start of podman", on_disk)
    expect(not guest_pids(standby), f"no guest on {standby.name}", guest_pids(standby))
    expect(not noted(pair, "overlaps"), "no guest on both nodes at once", noted(pair, "overlaps"))


def failures(pair):
    return [(entry["__REALTIME_TIMESTAMP"], entry["MESSAGE"]) for node in pair.both for entry in node.journal_objects()
            if entry.get("CLUSTER_KIND") in ("restarted", "restarts-used-up", "not-stopped", "not-killed")]


@contextlib.contextmanager
def watched(pair, restarted=GUESTS, failing=()):
    """Checks that the block starts each of the guests `restarted` once, and that only the guests `failing` count as failed."""
    starts, failed = len(noted(pair, "starts")), failures(pair)
    with Clients(pair) as clients:
        yield
    say("longest gap: " + ", ".join(f"{guest} {gap:.2f} s" for guest, gap in clients.gaps.items()))
    started = noted(pair, "starts")[starts:]
    expect(sorted(started) == sorted(restarted), f"one start of each of {restarted}", started)
    new_failures = [each for each in failures(pair) if each not in failed]
    expect(len(new_failures) == len(failing), f"one failure of each of {failing}", new_failures)
    expect(not noted(pair, "overlaps"), "no guest on both nodes at once", noted(pair, "overlaps"))


def move_to(pair, name):
    with watched(pair):
        for guest in GUESTS:
            pair[name].run(["clusterctl", "move", f"{guest}-group", name], timeout=180)
        expect_only_on(pair, name)


def come_back(pair):
    wait_active(pair.alpha)
    expect_only_on(pair, "beta")
    say("and a planned move back:")
    move_to(pair, "alpha")


def change_unit(node, settings):
    node.write(DROP_IN, f"[Service]\n{settings}\n")
    node.systemctl("daemon-reload")


def start(pair):
    guest_site.prepare(pair)
    pair.install_and_boot()
    for node in pair.both:
        node.run(["sh", "-ec", f"""systemctl enable -q --now docker libvirtd libvirt-guests
            podman import -q /srv/shared/image.tar localhost/tiny; docker import /srv/shared/image.tar localhost/tiny
            docker create --name web --publish {SERVERS["docker"][0]}:8080:80 {VOLUMES} localhost/tiny /serve docker
            virsh define /srv/counter.xml"""], timeout=300)
    say(" / ".join(pair.alpha.run([tool, "--version"]).stdout.strip() for tool in ("podman", "docker", "libvirtd")))
    pair.start(guest_site.CLUSTER, "system")
    expect_only_on(pair, "alpha")
    pair.alpha.run(["clusterctl", "check-standby"], timeout=180)


def planned_move(pair):
    move_to(pair, "beta")
    move_to(pair, "alpha")


def killed_guests(pair):
    node, starts = pair.alpha, len(noted(pair, "starts"))
    with watched(pair, failing=GUESTS):
        node.run(["kill", "-KILL", *guest_pids(node)])
        wait_for("the guests to start again", lambda: len(noted(pair, "starts")) >= starts + len(GUESTS), limit=120)
        expect_only_on(pair, "alpha")


def reload_and_killed_agent_hosts(pair):
    node = pair.alpha
    with watched(pair, restarted=()):
        worker = node.pids("clusterd-worker")
        node.systemctl("reload", "clusterd")
        wait_for("a new worker", lambda: (node.pids("clusterd-worker") or worker) != worker)
        expect_only_on(pair, "alpha")
        hosts = node.pids("cluster-agent")
        node.run(["kill", "-KILL", *hosts])
        wait_for("a new agent host", lambda: set(node.pids("cluster-agent")) - set(hosts))
        expect_only_on(pair, "alpha")


def frozen_worker(pair):
    """The daemons are frozen too, so that only the guard can end the guests."""
    node = pair.alpha
    frozen = node.pids("clusterd-worker", "cluster-agent", "dockerd", "containerd", "libvirtd")
    with watched(pair):
        node.run(["kill", "-STOP", *frozen])
        wait_until_served_by(pair, "beta")
    expect(not guest_pids(node), "no guest on the frozen node", guest_pids(node))
    node.run(["kill", "-CONT", *frozen], check=False)  # The guard may have replaced the worker.
    come_back(pair)


def frozen_during_starts(pair):
    """The engines continue alpha's starts only after beta has started the guests."""
    node = pair.alpha
    node.run(["touch", "/run/hold", "/run/held"])
    with watched(pair, failing=GUESTS):
        node.run(["kill", "-KILL", *guest_pids(node)])
        wait_for("all starts to be held up", lambda: node.run(["cat", "/run/held"]).stdout.count("\n") == len(GUESTS), limit=120,
                 every=0.5)
        frozen = node.pids("clusterd-worker", "cluster-agent")
        node.run(["kill", "-STOP", *frozen])
        wait_until_served_by(pair, "beta")
        node.run(["rm", "/run/hold", "/run/held"])
        wait_for("systemd to refuse the late container",
                 lambda: "assert" in node.run(["docker", "inspect", "-f", "{{.State.Error}}", "web"]).stdout, limit=120, every=0.5)
        node.run(["kill", "-CONT", *frozen], check=False)
        expect_only_on(pair, "beta")
    come_back(pair)


def killed_clusterd(pair):
    """Without Restart=no, clusterd could be back before its permit expires, and would keep the groups."""
    node = pair.alpha
    change_unit(node, "Restart=no")
    with watched(pair):
        node.systemctl("kill", "--signal=KILL", "clusterd")
        wait_until_served_by(pair, "beta")
    expect(not guest_pids(node), "no guest after the clean-up", guest_pids(node))
    wait_for("the clean-up to report the guests", lambda: "3 containers and virtual machines" in node.journal(), every=0.5)
    change_unit(node, "")
    node.systemctl("start", "clusterd")
    come_back(pair)


def power_cut(pair):
    with watched(pair):
        pair.alpha.power_cut()
        wait_until_served_by(pair, "beta")
        pair.alpha.boot()
    come_back(pair)


def shutdown(pair):
    with watched(pair):
        pair.alpha.power_off()
        wait_until_served_by(pair, "beta")
        pair.alpha.boot()
    come_back(pair)


def frozen_guard(pair):
    """This is the documented limit: nothing kills the guests until systemd's watchdog acts. The step proves that the locks detect
    an overlap, and that no client reaches the old containers meanwhile."""
    node = pair.alpha
    change_unit(node, "WatchdogSec=1h")
    node.systemctl("restart", "clusterd", timeout=180)
    come_back(pair)
    node.run(["kill", "-STOP", *node.pids("clusterd", "clusterd-worker", "cluster-agent")])
    wait_until_served_by(pair, "beta")
    expect(sorted(noted(pair, "overlaps")) == sorted(GUESTS), "each guest to notice its overlap", noted(pair, "overlaps"))
    for guest, (address, _) in SERVERS.items():
        run(["ip", "neighbour", "replace", address, "lladdr", node.mac, "dev", BRIDGE])
        answer = response(pair, guest, limit=2)
        run(["ip", "neighbour", "delete", address, "dev", BRIDGE])
        expect(answer != "alpha", f"no response from {guest} for a client that still sends to the old owner", answer)
    os.remove(os.path.join(guest_site.shared(pair), "overlaps"))
    node.systemctl("kill", "--signal=KILL", "clusterd")
    expect_only_on(pair, "beta")


# If a worker stays frozen for long, systemd's watchdog ends clusterd, which counts as a crash.
STEPS = [
    ("a planned move and back", planned_move),
    ("kill -9 of the guests", killed_guests, "restarted"),
    ("a reload, and kill -9 of the agent hosts", reload_and_killed_agent_hosts),
    ("the owner's worker, agent hosts and engines freeze", frozen_worker, "crash", *FROZEN),
    ("the owner's worker freezes while the guests are starting", frozen_during_starts, "restarted", "crash", *FROZEN),
    ("kill -9 of all of the owner's clusterd", killed_clusterd, "crash", "takeover"),
    ("an orderly shutdown of the owner", shutdown),
    ("all of the owner's clusterd freezes, including the guard", frozen_guard, "two-owners", "crash", "takeover"),
]


def test_power_cut_and_move(pair):
    start(pair)
    power_cut(pair)


def test_faults(pair):
    start(pair)
    pair.play(STEPS)


def test_one_node(pair):
    """More kinds of guests, and a ZFS pool. tests/vm/guests.py has the steps, and checks the restarts itself."""
    alpha = pair.alpha
    guest_site.prepare_engines(alpha)
    alpha.devices |= {path: path for path in ("/dev/fuse", str(TOP), pair.bin_dir)}
    alpha.boot()
    with pair.expecting("crash"):
        say(alpha.sh("rm -f /.dockerenv; systemd-run --quiet --wait --pipe -p Delegate=yes -E HOME "
                     f"/usr/bin/python3 -Bu {TOP}/tests/vm/guests.py {pair.bin_dir} 2>&1"))
