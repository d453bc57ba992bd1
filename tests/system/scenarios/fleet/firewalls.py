"""The profiles, and setup's offer to open ports, with the real ufw and firewalld."""
import socket

import pytest

from harness.network import ADDRESSES, CLIENT, ROUTER, THIRD
from harness.output import say
from harness.probe import expect
from harness.setup_steps import BASIC, CUT_OFF, FAILED_START, QUICK, TIMING, enter, start_site
from harness.terminal import Terminal
from tools import wait_for

pytestmark = pytest.mark.pair(stage="booted", vote="witness")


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


def unfinished_setups(pair, list_rules):
    def rules():
        return [pair[name].sh(list_rules) for name in pair.machines]
    before = rules()
    command = [*QUICK, "--witness", THIRD]
    expect_text("With --open-ports, setup adds these rules.", enter(pair.alpha, command, code=1))
    expect_text("A dry run adds no firewall rules", enter(pair.alpha, [*command, "--open-ports", "--dry-run"]))
    for answer, ending in (("no", "Nothing was changed."), ("yes", "The new firewall rules were removed.")):
        terminal = Terminal(pair.alpha, [*BASIC, "--gateway", ROUTER, "--shares-data", "no", "--port", "80", "--name", "shop",
                                         "--timing", TIMING, "--no-files"])
        terminal.answer("Add these rules now", answer)
        if answer == "yes":
            terminal.answer("Make these changes", "no")
        expect_text(ending, terminal.finish(1))
    with pair.expecting(*FAILED_START):
        output = enter(pair.alpha, [*command, "--open-ports", "--service", "broken"], code=1)
    expect_text("on workstation: allow TCP port 7781", output)
    expect_text("All changes were undone.", output)
    after = rules()
    expect(after == before, before, after)
    say("the rules are as they were")


def play(pair, list_rules, reload, forget_peer, allow_profile):
    start_site(*pair.both)
    for name in pair.machines:
        pair[name].sh("dpkg --install clusterd.deb")
    unfinished_setups(pair, list_rules)
    with pair.expecting(*CUT_OFF):
        expect_text("opens no port for the service's clients", enter(pair.alpha, [*QUICK, "--witness", THIRD, "--open-ports"]))
    for name in pair.machines:
        rules = pair[name].sh(f"{reload}; {list_rules}")
        expect_text(ADDRESSES["beta" if name == "alpha" else "alpha"], rules)

    pair.beta.sh("systemctl stop clusterd; rm -rf /etc/clusterd/* /var/lib/clusterd /run/clusterd\n"
                 f"for protocol in tcp udp; do {forget_peer}; done")
    enter(pair.alpha, ["clusterctl", "replace-node", "beta", "--yes", "--open-ports"])
    expect_text(ADDRESSES["alpha"], pair.beta.sh(list_rules))

    for name, profile, port in (("beta", "clusterd", 7780), ("workstation", "clusterd-witness", 7781)):
        expect(not admits_client(pair[name].address, port), f"port {port} is open only for the nodes", "a connection")
        pair[name].sh(allow_profile + profile)
        wait_for(f"the profile {profile} to admit a client", lambda: admits_client(pair[name].address, port))
    pair.alpha.sh(allow_profile + "clusterd-remote")


def test_ufw(pair):
    for machine in (*pair.both, pair.workstation):
        machine.sh("ufw logging off; ufw allow 22,80/tcp; ufw deny 7000:8000/udp; ufw --force enable")
    # An undo must leave this rule.
    pair.alpha.sh("ufw allow proto tcp from 10.0.0.12 to any port 7780 comment mine")
    play(pair, "ufw status", "ufw reload", "ufw delete allow proto $protocol from 10.0.0.11 to any port 7780", "ufw allow ")


@pytest.mark.pair(release="bare", installed=("nginx", "firewalld"), on_workstation=("firewalld",))
def test_firewalld(pair):
    def rule(source, protocol):
        return f'"rule family=ipv4 source address={source} port port=7780 protocol={protocol} accept"'
    zones = {pair.alpha: "--zone=work --add-source=10.0.0.12/30", pair.beta: "--add-interface=eth0",
             pair.workstation: "--zone=dmz --add-interface=eth0"}
    for machine, zone in zones.items():
        machine.sh(f"systemctl start firewalld; firewall-cmd --permanent {zone}; firewall-cmd --reload")
    # An undo must leave this rule, which is not permanent.
    pair.alpha.sh(f"firewall-cmd --zone=work --add-rich-rule={rule('10.0.0.12', 'tcp')}")
    play(pair, "firewall-cmd --list-all-zones; grep -rh 778 /etc/firewalld --include '*.xml' || true", "firewall-cmd --reload",
         f"firewall-cmd --permanent --remove-rich-rule={rule('10.0.0.11', '$protocol')}; firewall-cmd --reload",
         "firewall-cmd --zone=$(firewall-cmd --get-zone-of-interface=eth0) --add-service=")
