"""The cluster's own stop of a database's unit is no hold, and an administrator's stop still is one."""
import re

from harness.output import announce
from harness.protect_steps import await_all_well, findings, settle
from tools import wait_for

from .replicated import REDIS, SERVERS, on_machines, pid_of, protect

# systemd finds this program first. As on a busy machine, the order arrives when the next driver is already there.
LATE_ORDERS = """#!/bin/sh
test "$1 $2" = "__unit stop" || exec /usr/bin/clusterctl "$@"
sleep 8
/usr/bin/clusterctl "$@"
echo >>/root/orders
"""
HELPER = '<group name="helper" preferred="alpha"><service name="helper-unit" unit="helper.service"/></group>'


def apply(pair, change):
    before = pair.alpha.sh("clusterctl show config")
    assert change(before) != before
    pair.alpha.clusterctl("apply - --yes", input=change(before), timeout=300)


def expect_no_hold(pair, nodes, orders):
    for node in nodes:
        wait_for("the units' orders", lambda node=node: int(node.sh("wc -l </root/orders")) >= orders, 120, 1)
        node.sh(": >/root/orders")
    assert not findings(pair.alpha, "unit-held")
    for server in SERVERS:
        pair.await_online(server.name)
    for unit in ("redis-server", "'clusterd-hold-redis*.service'"):
        wait_for(unit, lambda unit=unit: pair.alpha.sh(f"systemctl is-active {unit}"), 60, 1)


def replace_each_database(xml):
    xml = re.sub(r"<redis [^>]*", lambda found: re.sub(r'\s(password-file|password-for)="[^"]*"', "", found[0]), xml)
    return re.sub("<(postgres|mariadb) ", r'\g<0>hang-timeout="11s" ', xml)


@on_machines(SERVERS)
def test_own_stops(pair):
    alpha = pair.alpha
    for number, server in enumerate(SERVERS):
        protect(pair, server, f"10.0.0.{101 + number}")
    await_all_well(pair)
    for node in pair.both:
        node.write("/usr/local/bin/clusterctl", LATE_ORDERS, 0o755)
        node.write("/usr/lib/systemd/system/helper.service", "[Service]\nExecStart=/bin/sleep infinity\n")
        node.sh(": >/root/orders; systemctl daemon-reload")

    announce("A new configuration replaces the drivers")
    apply(pair, replace_each_database)
    expect_no_hold(pair, pair.both, len(SERVERS))
    settle(alpha)

    announce("The cluster stops a unit that the database's unit is part of")
    apply(pair, lambda xml: xml.replace("</cluster>", HELPER + "</cluster>"))
    pair.await_online("helper", on=alpha)
    server = pid_of(alpha, REDIS)
    for node in pair.both:
        node.write("/etc/systemd/system/redis-server.service.d/part.conf", "[Unit]\nPartOf=helper.service\n")
    alpha.sh("systemctl daemon-reload; clusterctl offline helper")
    expect_no_hold(pair, [alpha], 1)
    assert pid_of(alpha, REDIS) == server

    announce("An administrator stops the unit")
    alpha.sh("rm /usr/local/bin/clusterctl; systemctl stop redis-server")
    assert findings(alpha, "unit-held")
