"""What an administrator can do to the units of a frozen group, and what ends a freeze early."""
import contextlib
import signal
import time

import pytest

from harness.advice import first_screen
from harness.output import announce
from harness.protect_steps import findings
from scenarios.matrix import work
from scenarios.matrix.clients import request
from scenarios.matrix.faults import one_cable
from scenarios.matrix.judge import await_redundancy, await_service
from scenarios.matrix.sites import GROUP, Workers
from tools import wait_for

SENDER = "notes-sender.service"
ROTATION = "/root/log {\nmissingok\npostrotate\nsystemctl reload notes-sender\nendscript\n}\n"


@contextlib.contextmanager
def frozen(site, owner):
    """Yields the time from which nothing of the group may run."""
    with one_cable(site, owner), one_cable(site, site.pair.other(owner)):
        wait_for("the freeze", lambda: findings(owner, "groups-frozen"))
        since = time.time()
        wait_for("systemd to know of it", lambda: "clusterd has frozen it" in status_of(owner, SENDER))
        await_watchers(owner)
        yield since


def await_watchers(node):
    wait_for("the watchers", lambda: not node.sh("systemctl list-jobs --no-legend 'clusterd-frozen-*'"))


def status_of(node, unit):
    return node.sh(f"systemctl status --full --lines 30 {unit} || true")


def resource_of(node, unit):
    return next(each for each in node.group(GROUP)["resources"] if each["name"].startswith(unit.removesuffix(".service")))


def restarts_and_reloads_fail(site, owner):
    servers = request("files/0"), request("rows/-1")
    owner.write("/root/rotation", ROTATION)
    began = time.time()
    with frozen(site, owner) as since:
        for command in ("restart notes-sender", "reload notes-sender", "try-reload-or-restart notes", "restart notes-sender",
                        "restart notes-job.timer", "restart postgresql", "reload postgresql", "stop postgresql",
                        "restart postgresql@*.service", "stop postgresql@*.service"):
            await_watchers(owner)
            assert owner.systemctl(*command.split(), check=False, timeout=25).returncode != 0, command
        assert owner.run(["sh", "-c", "echo line >/root/log; logrotate --force /root/rotation"], check=False).returncode != 0
        wait_for("the reason", lambda: "The reload of notes-sender.service is refused" in status_of(owner, SENDER))
        owner.systemctl("daemon-reload", timeout=25)
        work.expect_no_work(owner, since)
        ended = time.time()
    await_service(site, 30)
    assert (request("files/0"), request("rows/-2")) == servers
    work.expect_same_workers(owner, began, ended)
    assert owner.sh("pgrep -x aardvark-dns") and "frozen-by-clusterd" not in owner.sh("find /sys/fs/cgroup -type d")
    owner.systemctl("reload", SENDER)
    assert work.seconds_of_work(owner, "reload") and await_redundancy(site) is owner


def a_job_that_passes_the_watchers_thaws_nothing(site, owner):
    began = time.time()
    with frozen(site, owner) as since:
        owner.systemctl("stop", "--job-mode=ignore-dependencies", f"clusterd-frozen-reload@{SENDER}.service")
        owner.systemctl("reload", SENDER, check=False, timeout=25)
        assert all(second <= since for second, _ in work.seconds_of_work(owner, "unit"))
        ended = time.time()
    work.expect_same_workers(owner, began, ended)


def expect_hold(site, owner, since):
    await_service(site, 90)
    wait_for("the hold", lambda: resource_of(owner, SENDER).get("hold"), 60, 1)
    work.await_work(owner, ["timer", "podman"])
    assert all(second <= since for kind in ("unit", "stop") for second, _ in work.seconds_of_work(owner, kind))
    owner.systemctl("start", SENDER)
    work.await_work(owner, ["unit"])
    assert await_redundancy(site) is owner


def a_stop_holds(site, owner):
    server = request("files/0")
    with frozen(site, owner) as since:
        owner.systemctl("stop", SENDER, timeout=25)
        assert owner.sh(f"systemctl show --value -P MainPID {SENDER}").strip() == "0"
    expect_hold(site, owner, since)
    assert request("files/0") == server


def a_stop_outlasts_the_kill_of_its_group(site, owner):
    with frozen(site, owner) as since:
        owner.systemctl("stop", SENDER, timeout=25)
        owner.systemctl("reload", "clusterd")
        wait_for("the kill", lambda: owner.systemctl("is-active", "notes", check=False).returncode != 0)
    expect_hold(site, owner, since)


def a_lock_on_a_network_filesystem_is_released(site, owner):
    """The kernel of the containers has no NFS client, so a FUSE filesystem takes the type of a network filesystem."""
    for node in site.pair.both:
        for unit, command in ((SENDER, "/mnt/far/lock /opt/notes/work unit"), ("notes.service", "/tmp/near /opt/notes/server")):
            node.run(["sh", "-c", f"cat >/run/systemd/system/{unit}.d/lock.conf"],
                     input=f"[Service]\nExecStart=\nExecStart=flock {command}\n")
        node.sh("mkdir -p /mnt/far /srv/far; systemctl daemon-reload")
    owner.sh("""[ -e /dev/fuse ] || mknod /dev/fuse c 10 229
                systemd-run --service-type forking bindfs -o subtype=sshfs /srv/far /mnt/far
                systemctl restart notes notes-sender""")
    await_service(site, 30)
    server = request("files/0")

    def is_free():
        return owner.run(["flock", "--nonblock", "/mnt/far/lock", "true"], check=False).returncode == 0
    wait_for("the lock", lambda: not is_free())
    with frozen(site, owner):
        assert not is_free()
        wait_for("the release of the lock", is_free, 60, 1)
        assert "/mnt/far" in str(findings(owner, "groups-frozen")) and "groups are frozen" in first_screen(owner)
    await_service(site, 30)
    work.await_work(owner, ["unit"])
    assert request("files/0") == server and await_redundancy(site) is owner


def a_stopped_daemon_is_ended(site, owner):
    stopped = time.time()
    for process in (owner.main_pid(), *owner.pids("clusterd-worker")):
        owner.signal(process, signal.SIGSTOP)
    wait_for("the new start of clusterd", lambda: owner.unit("NRestarts")["NRestarts"] != "0", 60, 1)
    work.await_work(site.pair.other(owner), ["unit"])
    announce(f"The unit has run for {work.seconds_of_work(owner, 'unit')[-1][0] - stopped:.0f} s after the SIGSTOP")
    work.expect_no_work(owner, stopped + 30)


@pytest.mark.load(1)
@pytest.mark.pair(stage="off", **Workers.options)
def test_administrator(pair):
    site = Workers(pair)
    owner = await_redundancy(site, 300)
    for event in (restarts_and_reloads_fail, a_job_that_passes_the_watchers_thaws_nothing, a_stop_holds,
                  a_lock_on_a_network_filesystem_is_released, a_stop_outlasts_the_kill_of_its_group):
        announce(event.__name__.replace("_", " "))
        await_service(site, 60)
        work.await_work(owner)
        with pair.expecting("permit-ended"):
            event(site, owner)
    with pair.expecting("permit-ended", "takeover", "crash", "two-owners"):
        a_stopped_daemon_is_ended(site, owner)
