"""Real servers fail beside a standby that could serve them, each time with a circumstance that looks like an excuse."""
import time

import pytest

from harness.output import announce
from harness.protect_steps import await_all_well, findings
from tools import wait_for

from .catalogue import AGEING, with_servers
from .changes import ADDRESS, protect_servers
from .servers import HTTP, SETS, Server

APACHE = Server("apache2", "apache2", "/etc/apache2/apache2.conf", 80, HTTP, b" 200 ")
BIND = next(each for each in SETS["bookworm-1"] if each.name == "named")
FAILOVER = ("restarted", "restarts-used-up", "failover")
LIBRARY = "/usr/lib/x86_64-linux-gnu/libaprutil-1.so.0"
ALERT = '<alert command="sh -c \'echo $CLUSTERD_EVENT_KIND $CLUSTERD_EVENT_CODE >>/root/alerts\'"/>'


def each_release(*servers):
    return pytest.mark.parametrize(
        "release", [pytest.param(each, marks=with_servers(each, servers)) for each in ("bookworm", "trixie")])


def fails_over(pair, owner, command):
    with pair.expecting(*FAILOVER):
        began = time.time()
        owner.sh(command)
        pair.await_online("apache2", on=pair.other(owner))
        wait_for("the site", lambda: APACHE.answers_at(ADDRESS))
    announce(f"The other node has served after {time.time() - began:.1f} s")
    owner.clusterctl("status", code=None)


def protect(pair, server):
    protect_servers(pair, server)
    wait_for("the end of the probation", lambda: "probation" not in str(pair.alpha.group(server.name)["resources"]), 90, 1)


def start_again(pair):
    pair.alpha.clusterctl("reset apache2")
    wait_for("the move", lambda: pair.alpha.clusterctl("move apache2 alpha --force") or True, 90, 2)
    await_all_well(pair)


def stay(node):
    return next(each for each in node.group("apache2")["resources"] if each["type"] == "service").get("stay")


def crash_after_an_edit(pair):
    pair.alpha.sh("echo '# A new page' >/etc/apache2/conf-enabled/page.conf")
    wait_for("the copy", lambda: pair.beta.sh("cat /etc/apache2/conf-enabled/page.conf"))
    fails_over(pair, pair.alpha, "mount --bind -o ro /var/log/apache2 /var/log/apache2; systemctl kill --signal SEGV apache2")
    pair.alpha.sh("umount /var/log/apache2")


def upgrade_breaks_one_node(pair):
    pair.alpha.sh("apt-get -qq update; " + AGEING.format("'libaprutil1*'") + "; apt-get -y upgrade")
    wait_for("the end of the maintenance", lambda: not findings(pair.alpha, "maintenance"))
    fails_over(pair, pair.alpha, f"mv {LIBRARY} /root/library; ! systemctl restart apache2")
    pair.alpha.sh(f"mv /root/library {LIBRARY}")


def typo_on_both_nodes(pair):
    """Apache's test of its settings does not try the ports."""
    with pair.expecting("restarts-used-up"):
        pair.alpha.sh("echo 'Listen 192.0.2.77:81' >/etc/apache2/conf-enabled/typo.conf; ! systemctl restart apache2")
        wait_for("the excuse", lambda: stay(pair.beta) == "shared-change", 50, 1)
        assert "has the same change, so the group stays until" in " ".join(pair.beta.clusterctl("status", code=None).split())
        pair.alpha.sh("rm /etc/apache2/conf-enabled/typo.conf; systemctl restart apache2")


def typo_that_the_standby_lacks(pair):
    alpha, beta = pair.both
    with pair.expecting(*FAILOVER):
        alpha.sh("echo 'Timeuot 100' >/etc/apache2/conf-enabled/own.conf; ! systemctl restart apache2")
        wait_for("the deadline", lambda: stay(beta) == "short-outage")
        alpha.clusterctl("status", code=None)
        wait_for("the failover", lambda: beta.group("apache2")["owner"] == "beta" and APACHE.answers_at(ADDRESS), 120, 1)
    alpha.sh("sed -i s/Timeuot/Timeout/ /etc/apache2/conf-enabled/own.conf; systemctl restart apache2")
    found = wait_for("the advice", lambda: [each for each in alpha.status()["diagnosis"]["findings"]
                                            if "files push" in each["next"]], 60, 1)[0]
    alpha.clusterctl("status", code=None)
    alpha.sh(found["next"][found["next"].rindex("clusterctl files push"):] + " --yes")
    assert beta.sh("cat /etc/apache2/conf-enabled/own.conf") == "Timeout 100\n"


@each_release(APACHE)
def test_excuses(pair, release):
    protect(pair, APACHE)
    for step in (typo_on_both_nodes, crash_after_an_edit, typo_that_the_standby_lacks, upgrade_breaks_one_node):
        announce(f"{release}: {step.__name__.replace('_', ' ')}")
        step(pair)
        start_again(pair)


@with_servers("bookworm", (APACHE,))
def test_fault_of_both_nodes(pair):
    protect(pair, APACHE)
    pair.alpha.clusterctl("apply - --yes", input=pair.alpha.sh("clusterctl show config").replace("<group ", ALERT + "<group ", 1))
    await_all_well(pair)
    with pair.expecting(*FAILOVER):
        for node in (pair.beta, pair.alpha):
            node.sh("mount --bind -o ro /var/log/apache2 /var/log/apache2")
        pair.alpha.sh("systemctl kill --signal SEGV apache2")
        wait_for("the return", lambda: pair.alpha.group("apache2")["failovers_in_window"] >= 2, 90, 1)
        wait_for("the lasting problem", lambda: "problem fault-follows" in pair.alpha.sh("cat alerts"), 90, 1)
        pair.alpha.clusterctl("status", code=None)
        alerts = [line for node in pair.both for line in node.sh("touch alerts; cat alerts").splitlines()]
        announce(", ".join(alerts))
        kinds = [line.split()[0] for line in alerts]
        assert kinds.count("restarted") == kinds.count("failover") == 1 and pair.alpha.group("apache2")["failovers_in_window"] == 2
        pair.alpha.sh("umount /var/log/apache2")
        pair.await_online("apache2", on=pair.alpha)


@with_servers("bookworm", (BIND,))
def test_stop_with_the_servers_own_tool(pair):
    protect(pair, BIND)
    with pair.expecting("restarted"):
        pair.alpha.sh("rndc stop")
        found = wait_for("the restart", lambda: findings(pair.alpha, "resource-restarted"), 60, 1)[0]
        assert "exited cleanly" in found["message"] and "systemctl stop named" in found["message"]
        pair.alpha.clusterctl("status", code=None)
        wait_for("the server", lambda: BIND.answers_at(ADDRESS))
