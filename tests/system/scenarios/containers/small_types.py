"""The types script, dummy and zfs, each through a move and a power cut."""
import pathlib
import shutil

import pytest

from scenarios.containers.web_group import cluster_with
from tools import PATH, Skip, wait_for

JOB = """#!/bin/sh
options="--pidfile /var/tmp/job.pid --name sleep"
case $1 in
  start) echo "start $(id -un) $SECRET" >>/var/tmp/job.log
         /sbin/start-stop-daemon --start $options --background --make-pidfile --startas /bin/sleep 3001 ;;
  stop) echo stop >>/var/tmp/job.log; /sbin/start-stop-daemon --stop $options --oknodo --remove-pidfile ;;
  status) /sbin/start-stop-daemon --status $options || exit 3 ;;
esac
"""
PRACTICE = """<group name="practice" preferred="alpha">
    <dummy name="disk"/>
    <script name="job" start="/opt/ctl start" stop="/opt/ctl stop" status="/opt/ctl status" user="nobody" status-every="1s"
            environment-file="/etc/job.env" depends="disk"/>
  </group>
  <group name="crashing" preferred="alpha" start="manual"> <dummy name="server" crash-after="10s"/> </group>"""
POOL = """
  <fence name="fence-alpha" node="alpha" agent="fence_dummy" action="off">
    <param name="status_file" value="/srv/site/alpha"/>
  </fence>
  <fence name="fence-beta" node="beta" agent="fence_dummy" action="off">
    <param name="status_file" value="/srv/site/beta"/>
  </fence>
  <group name="files" preferred="alpha">
    <zfs name="tank" pool="tank" device-directory="/srv/site/disks" protection="fence"/>
  </group>"""


def expect_practice_on(pair, owner):
    pair.await_online("practice", on=owner)
    for node in filter(lambda node: node.on(), pair.both):
        assert len(node.pids("sleep")) == (node is owner)
        assert ("online" in node.sh("cat /run/clusterd/dummy/disk || true")) == (node is owner)


def await_restart(node, group):
    wait_for("a restart", lambda: any(each["restarts_in_window"] for each in node.group(group)["resources"]), 60, 0.5)


@pytest.mark.pair(release="trixie")
def test_script_and_dummy(pair):
    alpha, beta = pair.both
    for node in pair.both:
        node.write("/opt/ctl", JOB, 0o755)
        node.write("/etc/job.env", "SECRET=example\n", 0o600)
    pair.start(cluster_with(PRACTICE), "system")
    expect_practice_on(pair, alpha)
    alpha.clusterctl("move practice")
    expect_practice_on(pair, beta)
    assert alpha.sh("cat /var/tmp/job.log") == "start nobody example\nstop\n"

    with pair.expecting("restarted"):
        alpha.clusterctl("online crashing")
        beta.sh("kill $(cat /var/tmp/job.pid)")
        await_restart(beta, "practice")
        await_restart(alpha, "crashing")
        alpha.clusterctl("offline crashing")
    expect_practice_on(pair, beta)

    beta.power_cut()
    expect_practice_on(pair, alpha)


@pytest.mark.pair(stage="off")
def test_zfs(pair):
    """The pool's disk is a file that both nodes see. A power cut loses what zfs-fuse has not written to it."""
    if not shutil.which("zfs-fuse", path=PATH):
        raise Skip("zfs-fuse is missing; run 'sudo packaging/install-deps --guests'")
    alpha, beta = pair.both
    site = pathlib.Path(pair.base, "site")
    (site / "disks").mkdir(parents=True)
    for node in pair.both:
        (site / node.name).write_text("on")
        node.devices |= {"/dev/fuse": "/dev/fuse", "/srv/site": str(site)}
    pair.install_and_boot()
    for node in pair.both:
        node.sh("systemd-run zfs-fuse --no-daemon")
        wait_for("zfs-fuse", lambda: node.sh("zpool list"), 60, 0.5)
    alpha.sh("truncate -s 128M /srv/site/disks/one; zpool create -m /srv/tank tank /srv/site/disks/one; zpool export tank")
    pair.start(cluster_with(POOL), "system")
    pair.await_online("files", on=alpha)
    alpha.sh("echo first >/srv/tank/file")

    alpha.clusterctl("move files")
    assert "tank" not in alpha.sh("zpool list")
    beta.sh("echo second >>/srv/tank/file; zfs snapshot tank@flushed")  # In zfs-fuse, fsync is not enough.

    beta.power_cut()
    pair.await_online("files", on=alpha)
    assert (site / "beta").read_text() == "off"
    assert alpha.sh("cat /srv/tank/file") == "first\nsecond\n"
