"""Plays the faults of faults.py one after the other, and judges each by what the clients saw.

After each fault, every row that a database has acknowledged must exist, and no resource may be counted as failed."""
import json
import time

import pytest

from harness.output import announce, say
from harness.probe import expect
from scenarios.classic.first_week import faults
from scenarios.classic.first_week.clients import RESPONSE_TIMEOUT, start_clients
from scenarios.classic.first_week.installation import install
from scenarios.classic.first_week.office import Office, unit_property
from tools import wait_for

# The title, the fault, whether the short form plays it, and the incidents that it causes.
WEEK = [
    ("The owner's network is reloaded", faults.reload_network, True),
    ("The switch restarts", faults.restart_switch, True),
    ("The managed units are started on the standby", faults.start_unit_on_standby, True),
    ("The servers' packages are upgraded on both nodes", faults.upgrade_packages, False),
    ("The standby reboots", faults.reboot_standby, False),
    ("The owner reboots", faults.reboot_owner, True),
    ("The other node, now the owner, reboots", faults.reboot_owner, False),
    ("Both nodes reboot", faults.reboot_both, False, "takeover"),
    ("The owner's cable is pulled", faults.pull_cable, True, "failover"),
    ("All of clusterd is killed on the owner", faults.kill_clusterd, True, "crash", "takeover"),
    ("The owner loses power", faults.cut_power, True),
]
# A client notices the end of a fault late if it is still waiting for the response to an earlier request.
CLIENT_DELAY = RESPONSE_TIMEOUT + 0.5


def wait_until_served(office):
    now = time.monotonic()
    for name, client in office.clients.items():
        wait_for(f"the client of {name} to be served", lambda: client.served_since(now), limit=120, every=0.5)


def first_day(office):
    install(office)
    office.clients = start_clients(slowdown=5 if office.is_short else 1)
    for client in office.clients.values():
        office.pair.callback(client.stop)
    wait_until_served(office)
    office.pair.alpha.clusterctl("status")


def failovers(node):
    return list(map(json.loads, node.sh("clusterctl --json failovers").splitlines()))


def own_time(office, owner, group, known, since):
    """The seconds that the group's own resources took to stop and start, from its new failover records or else from systemd."""
    phases = [phase for record in failovers(owner) if record["group"] == group and record["id"] not in known
              for phase in record["phases"] if phase["name"].startswith(("offline ", "online "))]
    if phases or group not in office.units:
        return sum(phase["ms"] for phase in phases) / 1000
    began, ended = (int(unit_property(owner, office.units[group], name + "TimestampMonotonic")) / 1e6
                    for name in ("InactiveExit", "ActiveEnter"))
    return ended - began if began > since else 0.0


def expect_no_counted_failure(node):
    events = map(json.loads, node.sh("clusterctl --json events").splitlines())
    counted = [each["message"] for each in events if each["kind"] in ("restarted", "restarts-used-up", "not-stopped", "not-killed")]
    expect(not counted, "no resource to be counted as failed", counted)


def play(fault, office):
    owner, standby = office.roles()
    known = {record["id"] for node in (owner, standby) for record in failovers(node)}
    began = time.monotonic()
    lasted = fault(office, owner, standby)
    owner, standby = office.roles()
    wait_until_served(office)
    for name, client in office.clients.items():
        gap, own = client.longest_gap_since(began), own_time(office, owner, name, known, began)
        say(f"{name}: longest gap {gap:.1f} s; the fault took {lasted:.1f} s, and its own stop and start {own:.1f} s")
        lost = wait_for(f"the rows of {name}", lambda: [client.lost_rows()])[0]
        expect(not lost, f"every acknowledged row of {name}", f"these are missing: {lost}")
        expect(office.is_short or gap <= lasted + own + CLIENT_DELAY, f"no longer gap for {name} than those two", f"{gap:.1f} s")
    for node in (owner, standby):
        expect_no_counted_failure(node)


def play_week(office):
    first_day(office)
    for title, fault, is_short, *incidents in WEEK:
        if is_short or not office.is_short:
            announce(title)
            with office.pair.expecting(*incidents):
                play(fault, office)


@pytest.mark.load(1)
@pytest.mark.pair(stage="off")
def test_short(pair):
    play_week(Office(pair, is_short=True))


@pytest.mark.load(2)
@pytest.mark.pair(stage="off", release="bare", alike=True,
                  installed=("e2fsprogs", "nginx-light", "mariadb-server", "postgresql", "samba"))
def test_whole(pair):
    """It has the default timing, and limits the clients' gaps, so it needs a quiet machine."""
    play_week(Office(pair, is_short=False))
