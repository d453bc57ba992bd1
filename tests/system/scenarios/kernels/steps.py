"""A pair with kernels that is set up by hand, and the steps that its scenarios share."""
import re

import pytest

from harness.output import show
from harness.protect_steps import settle
from harness.votes import QUORUM
from tools import wait_for

SPARE, COMMON = "/dev/spare", "/dev/common"  # A disk that each node has for itself, and one that both have.
CONFIGURATION = """<cluster name="site"{attributes}>
  <node name="alpha"><link address="10.0.0.11"/></node>
  <node name="beta"><link address="10.0.0.12"/></node>
  <quorum disk="{quorum}"/>
  <timing heartbeat="{heartbeat}ms" suspect="{suspect}ms" permit="{permit}ms" kill="{kill}ms"/>
  {elements}
</cluster>
"""
DENIED_HANDLER = """#!/bin/sh
[ "$1" = fence-peer ] || exec drbdadm "$@"
DRBD_RESOURCE=any exec setpriv --reuid nobody clusterctl --socket /run/denied/clusterd.sock mirror fence-peer
"""


def with_kernels(*packages, **options):
    """The marks of a scenario that prepares its machines before it boots them."""
    return [pytest.mark.load(1),
            pytest.mark.pair(**{"machines": "uml", "release": "bare", "stage": "off", "installed": packages, **options})]


def app(resources='<dummy name="idle"/>', order="depends"):
    return f'<group name="app" preferred="alpha" order="{order}">{resources}</group>'


def start(pair, elements, permit_s=15, attributes=""):
    """A busy host can stop a machine for many seconds, so the permit is long."""
    if not pair.alpha.on():
        pair.install_and_boot()
    permit = permit_s * 1000
    pair.start(CONFIGURATION.format(quorum=QUORUM, heartbeat=permit // 16, suspect=permit // 3, permit=permit, kill=permit // 8,
                                    elements=elements, attributes=attributes and f" {attributes}"), "site")
    for group in re.findall(r'<group name="(.*?)"', elements):
        pair.await_online(group, on=pair.alpha, limit=300)


def deny_handler(node):
    """Until the next boot, the handler that the kernel runs may not open the daemon's socket, as under LINBIT's SELinux policy."""
    (node.shared / "denied").write_text(DENIED_HANDLER)
    node.sh("install /host/denied /usr/local/sbin; mkdir -p -m 700 /run/denied; "
            "printf /usr/local/sbin/denied >/sys/module/drbd/parameters/usermode_helper")


def await_owner(node, name="app"):
    """A mirror without its peer is degraded."""
    def is_owner():
        group = node.group(name)
        return group["owner"] == node.name and group["state"] in ("online", "degraded")
    wait_for(f"{name} to run on {node.name}", is_owner, 300, 2)


def await_mirror(pair, count=1):
    wait_for("DRBD", lambda: all(node.sh("cat /proc/drbd").count("UpToDate/UpToDate") == count for node in pair.both), 400, 2)
    wait_for("the end of the mark", lambda: not any("old_copies" in node.status() for node in pair.both), 120, 2)


def await_status(node, text):
    def screen():
        shown = output_of(node, "clusterctl status")
        return text in " ".join(shown.split()) and shown
    show(wait_for(f"'{text}' in the status of {node.name}", screen, 180, 3))


def move(node, group="app"):
    settle(node)
    node.clusterctl(f"--timeout 5min move {group} {node.name}")


def succeeds(node, script):
    return node.run(["bash", "-ec", script], check=False, timeout=300).returncode == 0


def output_of(node, script):
    """Also of a script that fails."""
    return node.run(["bash", "-c", f"exec 2>&1; {script}"], check=False, timeout=300).stdout


def refuses(node, arguments, text):
    screen = node.sh(f"! clusterctl {arguments} 2>&1")
    show(screen)
    assert text in " ".join(screen.split()), f"clusterctl {arguments} should refuse with '{text}'"


def with_join(node, arguments, other):
    """Runs a command with --join, and on the other node the command that it prints."""
    screen = node.shared / "screen"
    screen.write_text("")
    node.sh(f'{{ set +e; clusterctl {arguments} --join --yes; echo "exit $?"; }} &>/host/screen &')
    command = wait_for("the command to join", lambda: re.search(r"clusterctl join .*|exit \d+", screen.read_text()), 300, 1)[0]
    assert command.startswith("clusterctl"), screen.read_text()
    other.sh(f"{command} &>/host/joining &")
    status = wait_for("the command's end", lambda: re.search(r"^exit (\d+)", screen.read_text(), re.MULTILINE), 900, 1)[1]
    show(screen.read_text())
    assert status == "0"
