"""`clusterctl setup --from` and `--undo` with Debian's keepalived and Pacemaker. The client's gaps are printed, and not judged."""
import os

from harness.network import ADDRESSES, SERVICE
from harness.old_managers import KEEPALIVED, is_served, watched
from harness.probe import expect
from harness.setup_steps import FAILED_START, enter, unchanged
from harness.terminal import Terminal
from harness.votes import QUORUM
from tools import wait_for

UNDO = ["clusterctl", "setup", "--undo", "--yes"]
LEFTOVERS = """find /etc/clusterd /var/lib/clusterd* /run/clusterd* /etc/systemd/system /run/systemd/system -name '*clusterd*' \
    -o -path '/etc/clusterd/*' -o -path '/run/clusterd/*'
nft list tables | grep clusterd; ip -brief address show dev lo to 10.0.0.0/8"""
OF_THE_PACKAGE = ["/etc/clusterd", "/run/clusterd", "/run/clusterd/exports", "/run/clusterd/exports/all.exports"]


def command(manager, *more):
    return ["clusterctl", "setup", "--from", manager, "--peer", ADDRESSES["beta"], "--quorum-disk", QUORUM, "--timing", "vm",
            "--yes", *more]


def expect_only(pair, running, stopped):
    wait_for("the site", is_served, limit=180, every=0.5)
    for node in pair.both:
        states = [node.systemctl(verb, running, stopped, check=False).stdout.split() for verb in ("is-active", "is-enabled")]
        expect(states == [["active", "inactive"], ["enabled", "disabled"]], f"only {running} on {node.name}", states)
        if stopped == "clusterd":
            left = node.run(["sh", "-c", LEFTOVERS], check=False).stdout.split()
            expect(left == OF_THE_PACKAGE, f"no leftovers on {node.name}", left)
    wait_for("one address", lambda: sum(SERVICE in node.run(["ip", "address"]).stdout for node in pair.both) == 1, every=0.5)
    if "pacemaker" in (running, stopped):
        for job in ("/usr/bin/sleep 7777", "/usr/bin/sleep 8888"):
            wait_for(f"one {job}", lambda job=job: processes(pair, job) == 1, limit=60, every=1)


def processes(pair, line):
    return sum(int(node.run(["pgrep", "-cxf", line], check=False).stdout) for node in pair.both)


def test_there_and_back(pair, manager):
    with unchanged(pair):
        expect("<ip-address" in enter(pair.alpha, command(manager, "--dry-run")), "the configuration", "none")
    with watched("cut-over"):
        enter(pair.alpha, command(manager, "--no-test"))
    expect_only(pair, "clusterd", manager)
    expect("already" in enter(pair.alpha, command(manager)), "a repetition to do nothing", "another output")
    with watched("way back"):
        enter(pair.alpha, UNDO)
    expect_only(pair, manager, "clusterd")


def test_reboots(pair, manager):
    test_there_and_back(pair, manager)
    with watched("second cut-over, with the test moves"):
        enter(pair.alpha, command(manager))
    expect_only(pair, "clusterd", manager)
    with watched("reboots"):
        for node in pair.both:
            node.power_off()
            node.boot()
            node.systemctl("start", manager, "clusterd")
            wait_for("the pair", lambda node=node: [each["state"] for each in node.status()["nodes"]] == ["up", "up"],
                     limit=60, every=1)
    expect_only(pair, "clusterd", manager)
    with watched("way back, typed on the other node"):
        enter(pair.beta, UNDO)
    expect_only(pair, manager, "clusterd")


def test_undo_without_a_pair(pair, manager):
    """No daemon sees the groups leave the configuration, so the command itself must lift the seals of their mount points."""
    enter(pair.alpha, command(manager, "--no-test"))
    for node in reversed(pair.both):
        node.systemctl("stop", "clusterd")
    if manager == "pacemaker":
        expect(" /srv/site proc " in pair.beta.sh("cat /proc/mounts"), "a seal on beta", "none")
    enter(pair.alpha, UNDO)
    expect_only(pair, manager, "clusterd")
    for node in pair.both:
        expect(" /srv/site proc " not in node.sh("cat /proc/mounts"), f"no seal on {node.name}", "a seal")


def test_failed_step(pair, manager):
    alpha, beta = pair.both
    if manager == "keepalived":
        alpha.write("/etc/keepalived/keepalived.conf", KEEPALIVED + "static_routes {\n192.0.2.0/24 dev eth0\n}\n")
        with unchanged(pair):
            expect("--accept-differences" in enter(pair.alpha, command(manager), code=5), "a refusal", "another output")
        alpha.write("/etc/keepalived/keepalived.conf", KEEPALIVED)
        beta.systemctl("stop", "haproxy")
    for node, step in [(beta, "test a move"), (alpha, "take over")][:1 if manager == "keepalived" else 2]:
        node.write("/root/break", "")
        with watched(f"failure on {node.name}"), pair.expecting(*FAILED_START):
            output = enter(pair.alpha, command(manager), code=1)
        expect(step in output and "has the services again" in output, f"a way back from '{step}'", output)
        os.remove(node.root + "/root/break")
        expect_only(pair, manager, "clusterd")


def test_interruption(pair, manager):
    with watched("Ctrl-C"):
        terminal = Terminal(pair.alpha, command(manager))
        terminal.wait("Taking over")
        terminal.type("\x03")
        terminal.finish(130)
    expect_only(pair, manager, "clusterd")


def test_power_cuts(pair, manager):
    alpha, beta = pair.both
    with watched("power cut of the peer"):
        terminal = Terminal(alpha, command(manager))
        terminal.wait("Taking over")
        beta.power_cut(at_once=True)
        beta.boot()
        terminal.finish(1)
    expect_only(pair, manager, "clusterd")
    with watched("power cuts of the command's node"):
        for arguments, moment in ((command(manager), "Testing a move"), (UNDO, "Starting")):
            terminal = Terminal(alpha, arguments)
            terminal.wait(moment)
            alpha.power_cut(at_once=True)
            terminal.process.wait(timeout=30)
            os.close(terminal.master)
            alpha.boot()
            active = [unit for unit in (manager, "clusterd") for node in pair.both
                      if node.systemctl("is-active", unit, check=False).returncode == 0]
            expect(len(set(active)) <= 1, "at most one manager", active)
            output = enter(pair.alpha, command(manager, "--dry-run"), code=5)
            expect("has not finished" in output, "the advice to repeat the command", output)
            beta.run(["flock", "/etc/clusterd", "true"], timeout=90)
        enter(pair.alpha, UNDO)
    expect_only(pair, manager, "clusterd")


def test_stopped_by_the_manager(pair, manager):
    """A virtual MAC address and a promotable clone are left to the old manager's own stop."""
    if manager == "keepalived":
        for node in pair.both:
            node.write("/etc/keepalived/keepalived.conf", KEEPALIVED.replace("notify /etc/keepalived/notify", "use_vmac"))
            node.systemctl("restart", "keepalived")
        for node in pair.both:
            node.systemctl("restart", "haproxy")
        wait_for("the site", is_served, limit=60, every=0.5)
    else:
        pair.alpha.run(["crm", "--force", "--wait", "configure", "load", "update", "-"], timeout=180,
                       input="primitive role ocf:pacemaker:Stateful\nclone roles role meta promotable=true\n")
    with watched("slow cut-over"):
        expect("SEVERAL SECONDS" in enter(pair.alpha, command(manager, "--accept-differences")), "a warning", "none")
    expect_only(pair, "clusterd", manager)
    expect(bool(pair.alpha.mounted_shared_disks()) == (manager == "pacemaker"), "the filesystem to stay on its node", "a move")
    with watched("slow way back"):
        enter(pair.alpha, UNDO)
    expect_only(pair, manager, "clusterd")
