"""What an administrator sees and does while groups are frozen, and beside the last node."""
import time

import pytest

from harness.advice import first_screen
from harness.output import announce
from harness.protect_steps import findings
from scenarios.matrix.clients import request
from scenarios.matrix.faults import between_nodes, one_cable
from scenarios.matrix.judge import await_redundancy, await_service
from scenarios.matrix.sites import GROUP, Containers
from tools import wait_for

WATCHDOG_S = 8


class WithWatchdog(Containers):
    """Its server forks, and nothing in its environment says that it is the process which systemd watches."""
    settings = (f"WatchdogSec={WATCHDOG_S}\nType=forking\nExecStart=\n"
                "ExecStart=/bin/sh -c 'env -u WATCHDOG_PID /opt/notes/server &'")


def the_switch_reboots(site, owner):
    server = request("files/0")
    assert "WITHOUT QUORUM" in owner.clusterctl("status", "--verbose") and owner.group(GROUP)["failover"]["freezes"]
    with one_cable(site, owner), one_cable(site, site.pair.other(owner)):
        wait_for("the freeze", lambda: findings(owner, "groups-frozen"))
        assert "groups are frozen" in first_screen(owner)
        time.sleep(2 * WATCHDOG_S)
        assert "has frozen notes" in first_screen(owner)
    await_service(site, 30)
    assert request("files/0") == server
    assert await_redundancy(site) is owner


def only_the_outdated_node_remains(site, owner):
    pair, standby = site.pair, site.pair.other(owner)
    standby.power_cut(at_once=True)
    wait_for("the only vote", lambda: findings(owner, "only-vote"), limit=60)
    wait_for("the mark of the files", lambda: owner.status().get("old_copies"), limit=90, every=1)
    with between_nodes(site, owner), between_nodes(site, standby):
        pair.boot(standby)
        wait_for("the owner's sign of life", lambda: standby.status()["facts"]["peer_writes_slot"])
        for command in ("online --alone", "copy accept-loss notes-data"):
            assert "is running" in standby.clusterctl(command, code=5, input="notes-data\n")
        await_service(site, 30)
        owner.power_cut(at_once=True)
        wait_for("the advice", lambda: "online --alone" in str(findings(standby, "vote-returned")), limit=60, every=1)
        assert "has the only vote" in first_screen(standby)
        assert "is powered off" in standby.sh("echo notes-data | clusterctl copy accept-loss notes-data 2>&1")
        standby.sh("echo postgres-db | clusterctl copy accept-loss postgres-db")
        await_service(site, 60)
        pair.boot(owner)
        wait_for("the former owner to notice its peer", lambda: owner.status()["facts"]["peer_writes_slot"])
        assert owner.systemctl("is-active", "notes", check=False).returncode != 0


@pytest.mark.pair(stage="off", **Containers.options)
def test_administrator(pair):
    site = WithWatchdog(pair)
    owner = await_redundancy(site, 300)
    await_service(site, 60)
    for event in (the_switch_reboots, only_the_outdated_node_remains):
        announce(event.__name__.replace("_", " "))
        with pair.expecting("permit-ended", "takeover"):
            event(site, owner)
