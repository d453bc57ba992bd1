"""Real servers fail beside a standby that could serve them, each time with a circumstance that looks like an excuse."""
import time

import pytest

from harness.output import announce
from harness.protect_steps import await_all_well, findings, settle
from tools import wait_for

from .catalogue import AGEING, with_servers
from .changes import ADDRESS, protect_servers
from .comparison import side_by_side
from .servers import HTTP, SETS, Server

APACHE = Server("apache2", "apache2", "/etc/apache2/apache2.conf", 80, HTTP, b" 200 ")
BIND = next(each for each in SETS["bookworm-1"] if each.name == "named")
FAILOVER = ("restarted", "restarts-used-up", "failover")
LIBRARY = "/usr/lib/x86_64-linux-gnu/libaprutil-1.so.0"
# Each start is logged. It fails while /root/NAME.fault exists, and waits idly for two minutes while /root/NAME.waits does.
SERVER = """#!/bin/sh
echo >>/root/$1.starts
test ! -e /root/$1.fault || exit 1
test ! -e /root/$1.waits || sleep 120
systemd-notify --ready
exec systemd-socket-activate --listen $2 --accept /bin/true
"""
UNITS = {"silent": ("simple", 8001), "unready": ("notify", 8002), "repaired": ("simple", 8003)}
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


def add_servers(pair):
    groups = ""
    for name, (kind, port) in UNITS.items():
        for node in pair.both:
            node.write("/usr/local/bin/server", SERVER, 0o755)
            node.write(f"/usr/lib/systemd/system/{name}.service",
                       f"[Service]\nType={kind}\nNotifyAccess=all\nTimeoutStartSec=180\nExecStart=server {name} {port}\n")
        groups += (f'<group name="{name}" preferred="alpha"><service name="{name}-server" unit="{name}.service">'
                   f'<health type="tcp" address="127.0.0.1" port="{port}"/></service></group>')
    xml = pair.alpha.sh("clusterctl show config").replace("</cluster>", groups + "</cluster>")
    pair.alpha.clusterctl("apply - --yes", input=xml)
    for name in UNITS:
        await_server(pair.alpha, name)
    settle(pair.alpha)


def await_server(node, name, limit=180):
    def serves():
        resource = node.group(name)["resources"][0]
        return node.group(name)["owner"] == node.name and resource["health"] == "ok" and "probation" not in resource
    wait_for(f"{name} to serve on {node.name}", serves, limit, 2)


def crash(node, name):
    node.sh(f"systemctl kill --signal KILL {name}")
    return time.monotonic()


def idle_start_is_cut_off_once(pair, name):
    for node in pair.both:
        node.sh(f"touch /root/{name}.waits; : >/root/{name}.starts")
    began = crash(pair.alpha, name)
    await_server(pair.beta, name, 300)
    announce(f"{name} has served after {time.monotonic() - began:.0f} s")
    assert [node.sh(f"wc -l </root/{name}.starts") for node in pair.both] == ["1\n", "1\n"]


def own_fault_after_a_repair(pair, name):
    alpha, beta = pair.both
    for node in pair.both:
        node.sh(f"touch /root/{name}.fault")
    crash(alpha, name)
    wait_for("the return", lambda: [each for each in findings(alpha, "fault-follows") if name in each["message"]], 180, 1)
    for node in pair.both:
        node.sh(f"rm /root/{name}.fault")
    await_server(alpha, name)
    alpha.sh(f"touch /root/{name}.fault")
    began = crash(alpha, name)
    wait_for("the deadline", lambda: "the group is tried on beta" in str(findings(beta, "fault-follows")), 60, 1)
    beta.clusterctl("status", code=None)
    await_server(beta, name, 300)
    announce(f"{name} has served after {time.monotonic() - began:.0f} s")
    assert time.monotonic() - began > 115 and beta.group(name)["failovers_in_window"] == 3


@pytest.mark.load(0.1)
@pytest.mark.pair(release="bare", stage="paired")
def test_bounds(pair):
    add_servers(pair)
    steps = {"silent": idle_start_is_cut_off_once, "unready": idle_start_is_cut_off_once, "repaired": own_fault_after_a_repair}
    with pair.expecting(*FAILOVER):
        side_by_side(lambda name: steps[name](pair, name), UNITS)
