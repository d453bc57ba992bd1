"""The profiles, and setup's offer to open ports, with the real ufw and firewalld. Played by `fleet`."""
import socket

from harness.container_world import say
from harness.package_world import ADDRESSES, CLIENT, ROUTER
from harness.probe import expect
from harness.setup_world import BASIC, QUICK, THIRD, TIMING, Terminal
from tools import wait_for


def admits_client(address, port):
    try:
        socket.create_connection((address, port), timeout=2, source_address=(CLIENT, 0)).close()
        return True
    except ConnectionRefusedError:
        return True  # Only one node listens. Neither firewall responds in this way.
    except OSError:
        return False


def expect_text(text, output):
    expect(text in output, text, output)


def unfinished_setups(world, list_rules):
    def rules():
        return [world.type(name, list_rules) for name in world.nodes]
    before = rules()
    command = [*QUICK, "--witness", THIRD]
    expect_text("With --open-ports, setup adds these rules.", world.setup(command, code=1))
    expect_text("A dry run adds no firewall rules", world.setup([*command, "--open-ports", "--dry-run"]))
    for answer, ending in (("no", "Nothing was changed."), ("yes", "The new firewall rules were removed.")):
        terminal = Terminal(world["alpha"], [*BASIC, "--gateway", ROUTER, "--shares-data", "no", "--port", "80", "--name", "shop",
                                             "--timing", TIMING, "--no-files"])
        terminal.answer("Add these rules now", answer)
        if answer == "yes":
            terminal.answer("Make these changes", "no")
        expect_text(ending, terminal.finish(1))
    for node in world.pair():
        node.write("/etc/systemd/system/broken.service", "[Service]\nType=exec\nExecStart=/usr/bin/no-such-program\n")
    output = world.setup([*command, "--open-ports", "--service", "broken"], code=1)
    expect_text("on gamma: allow TCP port 7781", output)
    expect_text("All changes were undone.", output)
    after = rules()
    expect(after == before, before, after)
    say("the rules are as they were")


def play(world, list_rules, reload, forget_peer, allow_profile):
    for name in world.nodes:
        world.type(name, "dpkg --install clusterd.deb")
    unfinished_setups(world, list_rules)
    expect_text("opens no port for the service's clients", world.setup([*QUICK, "--witness", THIRD, "--open-ports"]))
    for name in world.nodes:
        rules = world.type(name, f"{reload}; {list_rules}")
        expect_text(ADDRESSES["beta" if name == "alpha" else "alpha"], rules)

    world.type("beta", "systemctl stop clusterd; rm -rf /etc/clusterd/* /var/lib/clusterd /run/clusterd\n"
                       f"for protocol in tcp udp; do {forget_peer}; done")
    world.setup(["clusterctl", "replace-node", "beta", "--yes", "--open-ports"])
    expect_text(ADDRESSES["alpha"], world.type("beta", list_rules))

    for name, profile, port in (("beta", "clusterd", 7780), ("gamma", "clusterd-witness", 7781)):
        expect(not admits_client(world[name].address, port), f"port {port} is open only for the nodes", "a connection")
        world.type(name, allow_profile + profile)
        wait_for(f"the profile {profile} to admit a client", lambda: admits_client(world[name].address, port))
    world.type("alpha", allow_profile + "clusterd-remote")


def with_ufw(world):
    for name in world.nodes:
        world.type(name, "ufw logging off; ufw allow 22,80/tcp; ufw deny 7000:8000/udp; ufw --force enable")
    # An undo must leave this rule.
    world.type("alpha", "ufw allow proto tcp from 10.0.0.12 to any port 7780 comment mine")
    play(world, "ufw status", "ufw reload", "ufw delete allow proto $protocol from 10.0.0.11 to any port 7780", "ufw allow ")


def with_firewalld(world):
    def rule(source, protocol):
        return f'"rule family=ipv4 source address={source} port port=7780 protocol={protocol} accept"'
    zones = {"alpha": "--zone=work --add-source=10.0.0.12/30", "beta": "--add-interface=eth0",
             "gamma": "--zone=dmz --add-interface=eth0"}
    for name, zone in zones.items():
        world.install(name, "firewalld")
        world.type(name, f"systemctl start firewalld; firewall-cmd --permanent {zone}; firewall-cmd --reload")
    # An undo must leave this rule, which is not permanent.
    world.type("alpha", f"firewall-cmd --zone=work --add-rich-rule={rule('10.0.0.12', 'tcp')}")
    play(world, "firewall-cmd --list-all-zones; grep -rh 778 /etc/firewalld --include '*.xml' || true", "firewall-cmd --reload",
         f"firewall-cmd --permanent --remove-rich-rule={rule('10.0.0.11', '$protocol')}; firewall-cmd --reload",
         "firewall-cmd --zone=$(firewall-cmd --get-zone-of-interface=eth0) --add-service=")
