"""`clusterctl setup` when something is wrong: it must name the step and the cause, and leave the machines as they were."""
import os
import signal

import pytest

from harness import votes
from harness.network import CLIENT, THIRD, switch_drops
from harness.probe import expect
from harness.setup_steps import CUT_OFF, FAILED_START, QUICK, enter, start_again, unchanged
from harness.terminal import Terminal
from harness.votes import QUORUM
from tools import wait_for

pytestmark = pytest.mark.usefixtures("site")
WITH_DISK = [*QUICK, "--quorum-disk", QUORUM]


def replaced(option, value, command=WITH_DISK):
    changed = list(command)
    changed[changed.index(option) + 1] = value
    return changed


def fails(pair, command, code, *phrases):
    output = enter(pair.alpha, command, code)
    for phrase in phrases:
        expect(phrase in output, f"'{phrase}' in the output", output)


@pytest.mark.pair(storage="shared-disk")
def test_refusals(pair):
    """Faults that setup finds before it changes anything."""
    beta = pair.beta
    with unchanged(pair):
        fails(pair, QUICK, 2, "the third vote is missing")
        fails(pair, replaced("--peer", "10.0.0.12;touch /etc/clusterd/x"), 2, "--peer")
        fails(pair, replaced("--peer", "10.0.0.11"), 1, "names this machine")
        for name in ("key", "cluster.xml"):  # As if alpha had been reinstalled.
            beta.write("/etc/clusterd/" + name, "ab" * 32 + "\n")
            os.chmod(f"{beta.root}/etc/clusterd/{name}", 0o600)
        fails(pair, WITH_DISK, 5, "Delete nothing on beta")
        beta.run(["rm", "/etc/clusterd/key", "/etc/clusterd/cluster.xml"])
        fails(pair, replaced("--service", "ngnix"), 1, "check the service", "not installed on alpha")
        fails(pair, replaced("--address", CLIENT), 1, "another host")
        fails(pair, replaced("--quorum-disk", "/dev/$(touch /etc/clusterd/x)"), 1, "check the third vote")
        fails(pair, [*QUICK, "--gateway", "10.0.0.2", "--shares-data", "no"], 1, "does not respond to ping")
        fails(pair, [*QUICK, "--witness", "10.0.0.12"], 1, "must be a third machine")
        with switch_drops("ip saddr 10.0.0.12 udp dport 7780"):
            fails(pair, WITH_DISK, 1, "test the links", "UDP packets from 10.0.0.12 to 10.0.0.11")
        with switch_drops("ip saddr 10.0.0.11 tcp dport 7780"):
            fails(pair, WITH_DISK, 1, "a TCP connection from 10.0.0.11 to 10.0.0.12")
        with switch_drops("ip saddr 10.0.0.12 ip protocol udp ip length > 1400"):
            fails(pair, WITH_DISK, 1, "larger than 1400 bytes")
        fails(pair, replaced("--quorum-disk", pair.unused_disks[0]), 5, "ext4")
        os.rename(beta.root + "/usr/bin/clusterctl", beta.root + "/usr/bin/clusterctl.away")
        fails(pair, WITH_DISK, 1, "Install the clusterd package there")
        os.rename(beta.root + "/usr/bin/clusterctl.away", beta.root + "/usr/bin/clusterctl")
        fails(pair, replaced("--quorum-disk", "/srv/quorum"), 1, "the disk is not shared", "All changes were undone")
        expect(not os.path.exists(pair.alpha.root + "/srv/quorum"), "no quorum file", "it is left")


def install_shop(pair):
    """A service with a socket and its own user. It cannot start on beta, where that user also has another uid."""
    for uid, node in enumerate(pair.both, 2001):
        node.run(["useradd", "--uid", uid, "shop"], check=False)
        program = "/bin/sleep infinity" if node.name == "alpha" else "/usr/bin/no-such-sleep infinity"
        node.write("/etc/systemd/system/shop.service", f"[Service]\nType=exec\nUser=shop\nExecStart={program}\n"
                   "[Install]\nWantedBy=multi-user.target\nAlias=store.service\n")
        # The drill's emergency stop exhausts the trigger limit, and the group can return within the default interval of 2 s.
        node.write("/etc/systemd/system/shop.socket",
                   "[Socket]\nListenStream=8080\nTriggerLimitIntervalSec=500ms\n[Install]\nWantedBy=sockets.target\n")
        node.systemctl("daemon-reload")
        node.systemctl("enable", "--now", "shop.socket")
    pair.alpha.systemctl("enable", "--now", "shop.service")


def test_failed_test(pair):
    """The last step fails, so every change must be undone. The same command succeeds when the cause is fixed."""
    install_shop(pair)
    with unchanged(pair), pair.expecting(*CUT_OFF, *FAILED_START):
        fails(pair, replaced("--service", "shop"), 1, "user shop has the uid", "shop.socket, shop.service", "test a failover",
              "failed on beta", "All changes were undone")
    pair.beta.run(["ln", "-s", "sleep", "/usr/bin/no-such-sleep"])
    with pair.expecting(*CUT_OFF):
        enter(pair.alpha, replaced("--service", "shop"))
    for node in pair.both:
        states = node.systemctl("is-enabled", "shop.socket", "shop.service", check=False).stdout.split()
        expect(states == ["enabled", "disabled"], "only the resource's unit to be enabled", states)


@pytest.mark.pair(vote="witness")
def test_failed_witness(pair):
    votes.prepare(pair)
    with unchanged(pair), pair.expecting(*FAILED_START):
        fails(pair, [*QUICK, "--witness", THIRD, "--service", "broken", "--name", "broken"], 1, "start the pair",
              "All changes were undone")


@pytest.mark.pair(vote="witness")
def test_closed_witness_port(pair):
    votes.prepare(pair)
    with unchanged(pair), switch_drops("tcp dport 7781"):
        fails(pair, [*QUICK, "--witness", THIRD], 1, "reach the witness", "Allow TCP port 7781", "All changes were undone")


def test_interruptions(pair):
    with pair.expecting(*CUT_OFF), unchanged(pair):
        terminal = Terminal(pair.alpha, WITH_DISK)
        terminal.wait("Testing a failover")
        terminal.type("\x03")
        terminal.wait("Undoing")
        terminal.type("\x03")
        expect("All changes were undone" in terminal.finish(130), "a complete undo after Ctrl-C", "none")
    with pair.expecting(*CUT_OFF), unchanged(pair, limit=180):
        terminal = Terminal(pair.alpha, WITH_DISK)
        terminal.wait("Testing a failover")
        pair.alpha.signal(pair.alpha.run(["pgrep", "-xf", " ".join(WITH_DISK)]).stdout.strip(), signal.SIGKILL)
        terminal.finish(-signal.SIGKILL)


def test_lost_connection(pair):
    """The switch drops the packets of ssh, so beta must undo its changes by itself."""
    with pair.expecting(*CUT_OFF), unchanged(pair, limit=180):
        terminal = Terminal(pair.alpha, WITH_DISK)
        terminal.wait("Testing a failover")
        with switch_drops("tcp dport 22", "tcp sport 22"):
            expect("beta cannot be reached" in terminal.finish(1), "a note about beta", "none")


def test_broken_configuration(pair):
    """nginx runs, but could not start again, so setup must not stop it."""
    alpha = pair.alpha
    alpha.write("/etc/nginx/conf.d/broken.conf", "nonsense;\n")
    processes = alpha.pids("nginx")
    with unchanged(pair):
        fails(pair, WITH_DISK, 1, "nonsense")
    expect(alpha.pids("nginx") == processes, "the same nginx", "another")


def test_service_on_the_peer(pair):
    """The command is typed on the machine that does not run the service."""
    pair.alpha.systemctl("stop", "nginx")
    pair.beta.write("/etc/nginx/conf.d/site.conf", "# beta's\n")
    enter(pair.alpha, [*WITH_DISK, "--no-test"])
    expect(pair.beta.pids("nginx") and not pair.alpha.pids("nginx"), "nginx to stay on beta", "a move")
    for node in pair.both:
        node.run(["test", "-e", "/etc/nginx/conf.d/site.conf"])
    fails(pair, WITH_DISK, 0, "already set up")


def test_power_cuts(pair):
    """No machine comes back as a node by itself, and the same command makes the pair."""
    alpha, beta = pair.both
    for victims in ([alpha, beta], [beta]):
        terminal = Terminal(alpha, WITH_DISK)
        terminal.wait("Testing a failover")
        with pair.expecting(*CUT_OFF):
            for node in victims:
                node.power_cut(at_once=True)
            for node in victims:
                node.boot()
            terminal.finish(-signal.SIGKILL if alpha in victims else 1)
        expect("did not finish" in enter(pair.beta, ["clusterctl", "status"], 3), "advice from status", "none")
        fails(pair, [*WITH_DISK, "--dry-run"], 5, "has not finished")
        fails(pair, [*WITH_DISK, "--no-test"], 0, "All changes were undone", "is running")
        start_again(pair)


def test_killed_helpers(pair):
    """The daemons stop although nobody is left to undo anything."""
    terminal = Terminal(pair.alpha, WITH_DISK)
    terminal.wait("Testing a failover")
    with pair.expecting(*CUT_OFF):
        victims = [(node, pid) for node in pair.both
                   for pid in node.run(["pgrep", "-f", "^[^ ]*clusterctl (--)?setup"]).stdout.split()]
        for number in (signal.SIGSTOP, signal.SIGKILL):
            for node, pid in victims:
                node.run(["kill", f"-{number.value}", pid], check=False)
        terminal.process.send_signal(signal.SIGCONT)
        terminal.finish(-signal.SIGKILL)
        for node in pair.both:
            wait_for("clusterd to stop", lambda node=node: not node.pids("clusterd"), limit=120, every=1)
    fails(pair, [*WITH_DISK, "--no-test"], 0, "All changes were undone", "is running")
