"""Plays the faults of faults.py one after the other, and judges each by what the clients saw. Started by `run`."""
import argparse
import functools
import json
import os
import signal
import sys
import time

HERE = os.path.dirname(os.path.abspath(__file__))
sys.path[:0] = [os.path.join(HERE, "../system"), os.path.join(HERE, "../lab")]

import faults  # noqa: E402
from clients import RESPONSE_TIMEOUT, start_clients  # noqa: E402
from harness import container_world  # noqa: E402
from harness.probe import expect  # noqa: E402
from installation import install  # noqa: E402
from office import Office  # noqa: E402
from tools import wait_for  # noqa: E402

# The title, the fault, and whether the short form plays it.
WEEK = [
    ("The owner's network is reloaded", faults.reload_network, True),
    ("The switch restarts", faults.restart_switch, True),
    ("The managed units are started on the standby", faults.start_unit_on_standby, True),
    ("The servers' packages are upgraded on both nodes", faults.upgrade_packages, False),
    ("The standby reboots", faults.reboot_standby, False),
    ("The owner reboots", faults.reboot_owner, True),
    ("The other node, now the owner, reboots", faults.reboot_owner, False),
    ("Both nodes reboot", faults.reboot_both, False),
    ("The owner's cable is pulled", faults.pull_cable, True),
    ("All of clusterd is killed on the owner", faults.kill_clusterd, True),
    ("The owner loses power", faults.cut_power, True),
]
# A client notices the end of a fault late if it is still waiting for the response to an earlier request.
CLIENT_DELAY = RESPONSE_TIMEOUT + 0.5


def wait_until_served(office):
    now = time.monotonic()
    for name, client in office.clients.items():
        wait_for(f"the client of {name} to be served", lambda: client.served_since(now), limit=120, every=0.1)


def first_day(office):
    install(office)
    office.clients = start_clients()
    wait_until_served(office)
    print(office["alpha"].ctl("status").stdout)


def failovers(node):
    return list(map(json.loads, node.ctl("--json", "failovers").stdout.splitlines()))


def own_time(office, owner, group, known, since):
    """The seconds that the group's own resources took to stop and start, from its new failover records or else from systemd."""
    phases = [phase for record in failovers(owner) if record["group"] == group and record["id"] not in known
              for phase in record["phases"] if phase["name"].startswith(("offline ", "online "))]
    if phases or group not in office.units:
        return sum(phase["ms"] for phase in phases) / 1000
    began, ended = (int(owner.unit_property(office.units[group], name + "TimestampMonotonic")) / 1e6
                    for name in ("InactiveExit", "ActiveEnter"))
    return ended - began if began > since else 0.0


def expect_no_counted_failure(node):
    events = map(json.loads, node.ctl("--json", "events").stdout.splitlines())
    counted = [each["message"] for each in events if each["kind"] in ("restarted", "restarts-used-up", "not-stopped", "not-killed")]
    expect(not counted, "no resource to be counted as failed", counted)


def play(fault, limit_gaps, office):
    owner, standby = office.roles()
    known = {record["id"] for node in (owner, standby) for record in failovers(node)}
    began = time.monotonic()
    lasted = fault(office, owner, standby)
    owner, standby = office.roles()
    wait_until_served(office)
    for name, client in office.clients.items():
        gap, own = client.longest_gap_since(began), own_time(office, owner, name, known, began)
        container_world.say(f"{name}: longest gap {gap:.1f} s; the fault took {lasted:.1f} s, "
                            f"and its own stop and start {own:.1f} s")
        lost = wait_for(f"the rows of {name}", lambda: [client.lost_rows()])[0]
        expect(not lost, f"every acknowledged row of {name}", f"these are missing: {lost}")
        expect(not limit_gaps or gap <= lasted + own + CLIENT_DELAY, f"no longer gap for {name} than those two", f"{gap:.1f} s")
    for node in (owner, standby):
        expect_no_counted_failure(node)


def keep_running(office):
    """Shows how to enter the nodes, and boots a node again whenever it goes down."""
    while True:
        for node in office.nodes.values():
            print(f"{node.name}: nsenter --all --root --wd --target {node.init[0]}", flush=True)
        down = wait_for("a reboot", lambda: [node for node in office.nodes.values() if not node.on()], limit=float("inf"),
                        every=0.5)
        for node in down:
            node.wait_until_off()
            node.boot()


def main():
    parser = argparse.ArgumentParser()
    parser.add_argument("--package", required=True)
    parser.add_argument("--root")
    parser.add_argument("--logs")
    parser.add_argument("--keep", action="store_true")
    options = parser.parse_args()
    for number in (signal.SIGTERM, signal.SIGHUP, signal.SIGINT):
        signal.signal(number, lambda received, _: sys.exit(128 + received))
    container_world.remove_leftovers()
    full = options.root is not None
    steps = [(title, functools.partial(play, fault, full)) for title, fault, short in WEEK if full or short]
    if options.keep:
        steps = [("The pair runs until you press Ctrl-C", keep_running)]
    steps.insert(0, ("The servers and the cluster are set up", first_day))
    return container_world.in_a_world(Office(options.package, options.root), steps, options.logs)


if __name__ == "__main__":
    sys.exit(main())
