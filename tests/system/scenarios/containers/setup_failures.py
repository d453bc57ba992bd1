"""`clusterctl setup` when something is wrong: it must name the step and the cause, and leave the machines as they were. Played by
containers.py --setup."""
import os
import signal

from harness.package_world import ANOTHER, CLIENT, QUORUM
from harness.probe import expect
from harness.setup_world import QUICK, THIRD, Terminal
from tools import run, wait_for

WITH_DISK = [*QUICK, "--quorum-disk", QUORUM]


def replaced(option, value, command=WITH_DISK):
    changed = list(command)
    changed[changed.index(option) + 1] = value
    return changed


def fails(world, command, code, *phrases):
    output = world.setup(command, code)
    for phrase in phrases:
        expect(phrase in output, f"'{phrase}' in the output", output)


def refusals(world):
    """Faults that setup finds before it changes anything."""
    beta = world["beta"]
    with world.unchanged():
        fails(world, QUICK, 2, "the third vote is missing")
        fails(world, replaced("--peer", "10.0.0.12;touch /etc/clusterd/x"), 2, "--peer")
        fails(world, replaced("--peer", "10.0.0.11"), 1, "names this machine")
        for name in ("key", "cluster.xml"):  # As if alpha had been reinstalled.
            beta.write("/etc/clusterd/" + name, "ab" * 32 + "\n")
            os.chmod(f"{beta.root}/etc/clusterd/{name}", 0o600)
        fails(world, WITH_DISK, 5, "Delete nothing on beta")
        beta.run(["rm", "/etc/clusterd/key", "/etc/clusterd/cluster.xml"])
        fails(world, replaced("--service", "ngnix"), 1, "check the service", "not installed on alpha")
        fails(world, replaced("--address", CLIENT), 1, "another host")
        fails(world, replaced("--quorum-disk", "/dev/$(touch /etc/clusterd/x)"), 1, "check the third vote")
        fails(world, [*QUICK, "--gateway", "10.0.0.2", "--shares-data", "no"], 1, "does not respond to ping")
        fails(world, [*QUICK, "--witness", "10.0.0.12"], 1, "must be a third machine")
        with world.switch_drops("ip saddr 10.0.0.12 udp dport 7780"):
            fails(world, WITH_DISK, 1, "test the links", "UDP packets from 10.0.0.12 to 10.0.0.11")
        with world.switch_drops("ip saddr 10.0.0.11 tcp dport 7780"):
            fails(world, WITH_DISK, 1, "a TCP connection from 10.0.0.11 to 10.0.0.12")
        with world.switch_drops("ip saddr 10.0.0.12 ip protocol udp ip length > 1400"):
            fails(world, WITH_DISK, 1, "larger than 1400 bytes")
        run(["mkfs.ext4", "-q", os.path.join(world.base, os.path.basename(ANOTHER))])
        fails(world, replaced("--quorum-disk", ANOTHER), 5, "ext4")
        os.rename(beta.root + "/usr/bin/clusterctl", beta.root + "/usr/bin/clusterctl.away")
        fails(world, WITH_DISK, 1, "Install the clusterd package there")
        os.rename(beta.root + "/usr/bin/clusterctl.away", beta.root + "/usr/bin/clusterctl")
        fails(world, replaced("--quorum-disk", "/srv/quorum"), 1, "the disk is not shared", "All changes were undone")
        expect(not os.path.exists(world["alpha"].root + "/srv/quorum"), "no quorum file", "it is left")


def install_shop(world):
    """A service with a socket and its own user. It cannot start on beta, where that user also has another uid."""
    for uid, node in enumerate(world.pair(), 2001):
        node.run(["useradd", "--uid", uid, "shop"], check=False)
        program = "/bin/sleep infinity" if node.name == "alpha" else "/usr/bin/no-such-sleep infinity"
        node.write("/etc/systemd/system/shop.service", f"[Service]\nType=exec\nUser=shop\nExecStart={program}\n"
                   "[Install]\nWantedBy=multi-user.target\nAlias=store.service\n")
        # The drill's emergency stop exhausts the trigger limit, and the group can return within the default interval of 2 s.
        node.write("/etc/systemd/system/shop.socket",
                   "[Socket]\nListenStream=8080\nTriggerLimitIntervalSec=500ms\n[Install]\nWantedBy=sockets.target\n")
        node.systemctl("daemon-reload")
        node.systemctl("enable", "--now", "shop.socket")
    world["alpha"].systemctl("enable", "--now", "shop.service")


def failed_test(world):
    """The last step fails, so every change must be undone. The same command succeeds when the cause is fixed."""
    install_shop(world)
    with world.unchanged():
        fails(world, replaced("--service", "shop"), 1, "user shop has the uid", "shop.socket, shop.service", "test a failover",
              "failed on beta", "All changes were undone")
    world["beta"].run(["ln", "-s", "sleep", "/usr/bin/no-such-sleep"])
    world.setup(replaced("--service", "shop"))
    for node in world.pair():
        states = node.systemctl("is-enabled", "shop.socket", "shop.service", check=False).stdout.split()
        expect(states == ["disabled", "disabled"], "the service and its socket to be disabled", states)
    world.start_again()


def failed_witness(world):
    with world.unchanged():
        fails(world, [*QUICK, "--witness", THIRD, "--service", "broken", "--name", "broken"], 1, "start the pair",
              "All changes were undone")


def closed_witness_port(world):
    with world.unchanged(), world.switch_drops("tcp dport 7781"):
        fails(world, [*QUICK, "--witness", THIRD], 1, "reach the witness", "Allow TCP port 7781", "All changes were undone")


def interruptions(world):
    with world.unchanged():
        terminal = Terminal(world["alpha"], WITH_DISK)
        terminal.wait("Testing a failover")
        terminal.type("\x03")
        terminal.wait("Undoing")
        terminal.type("\x03")
        expect("All changes were undone" in terminal.finish(130), "a complete undo after Ctrl-C", "none")
    with world.unchanged(limit=180):
        terminal = Terminal(world["alpha"], WITH_DISK)
        terminal.wait("Testing a failover")
        world["alpha"].signal(world["alpha"].run(["pgrep", "-xf", " ".join(WITH_DISK)]).stdout.strip(), signal.SIGKILL)
        terminal.finish(-signal.SIGKILL)


def lost_connection(world):
    """The switch drops the packets of ssh, so beta must undo its changes by itself."""
    with world.unchanged(limit=180):
        terminal = Terminal(world["alpha"], WITH_DISK)
        terminal.wait("Testing a failover")
        with world.switch_drops("tcp dport 22", "tcp sport 22"):
            expect("beta cannot be reached" in terminal.finish(1), "a note about beta", "none")


def broken_configuration(world):
    """nginx runs, but could not start again, so setup must not stop it."""
    alpha = world["alpha"]
    alpha.write("/etc/nginx/conf.d/broken.conf", "nonsense;\n")
    processes = alpha.pids("nginx")
    with world.unchanged():
        fails(world, WITH_DISK, 1, "nonsense")
    expect(alpha.pids("nginx") == processes, "the same nginx", "another")
    alpha.run(["rm", "/etc/nginx/conf.d/broken.conf"])


def service_on_the_peer(world):
    """The command is typed on the machine that does not run the service."""
    world["alpha"].systemctl("stop", "nginx")
    world["beta"].write("/etc/nginx/conf.d/site.conf", "# beta's\n")
    world.setup([*WITH_DISK, "--no-test"])
    expect(world["beta"].pids("nginx") and not world["alpha"].pids("nginx"), "nginx to stay on beta", "a move")
    for node in world.pair():
        node.run(["test", "-e", "/etc/nginx/conf.d/site.conf"])
    fails(world, WITH_DISK, 0, "already set up")
    world.start_again()
    for node in world.pair():
        node.run(["rm", "/etc/nginx/conf.d/site.conf"])


def power_cuts(world):
    """No machine comes back as a node by itself, and the same command makes the pair."""
    alpha, beta = world.pair()
    for victims in ([alpha, beta], [beta]):
        terminal = Terminal(alpha, WITH_DISK)
        terminal.wait("Testing a failover")
        for node in victims:
            node.power_cut()
        for node in victims:
            node.boot()
        terminal.finish(-signal.SIGKILL if alpha in victims else 1)
        expect("did not finish" in world.setup(["clusterctl", "status"], 3, on="beta"), "advice from status", "none")
        fails(world, [*WITH_DISK, "--dry-run"], 5, "has not finished")
        fails(world, [*WITH_DISK, "--no-test"], 0, "All changes were undone", "is running")
        world.start_again()


def killed_helpers(world):
    """The daemons stop although nobody is left to undo anything."""
    terminal = Terminal(world["alpha"], WITH_DISK)
    terminal.wait("Testing a failover")
    victims = [(node, pid) for node in world.pair()
               for pid in node.run(["pgrep", "-f", "^[^ ]*clusterctl (--)?setup"]).stdout.split()]
    for number in (signal.SIGSTOP, signal.SIGKILL):
        for node, pid in victims:
            node.run(["kill", f"-{number.value}", pid], check=False)
    terminal.process.send_signal(signal.SIGCONT)
    terminal.finish(-signal.SIGKILL)
    for node in world.pair():
        wait_for("clusterd to stop", lambda node=node: not node.pids("clusterd"), limit=120, every=1)
    fails(world, [*WITH_DISK, "--no-test"], 0, "All changes were undone", "is running")
    world.start_again()


SCENARIOS = [refusals, failed_test, failed_witness, closed_witness_port, interruptions, lost_connection, power_cuts,
             killed_helpers, service_on_the_peer, broken_configuration]
