"""A stranger's scan of the pair finds no more than it did on the one machine, and the client keeps its access."""
import pytest

from harness.application import options_for
from harness.network import CLIENT
from harness.output import announce
from harness.protect_steps import audit, await_all_well, findings, install, move, protect, settle, store
from harness.site_firewalls import ADMIN_PORT, STRANGER, Firewalld, Nftables, Ufw, listening_ports, scan
from tools import wait_for

from .applications import Lemp, Tomcat, Webmail
from .catalogue import STACKS
from .receivers import ListServer, TicketSystem

pytestmark = pytest.mark.pair(stage="installed", short_timers=True)
FIREWALLS = {"nftables": Nftables, "ufw": Ufw, "firewalld": Firewalld}
PUBLIC = {Webmail: (22, 25, 80), ListServer: (22, 25), TicketSystem: (22, 25, 80)}


def case(name, kind, firewall, release="bare"):
    options = options_for(kind) | {"installed": FIREWALLS[firewall].packages, "release": release}
    return pytest.param(kind, FIREWALLS[firewall], id=f"{name}-{firewall}", marks=pytest.mark.pair(**options))


def add_admin_port(node):
    installed = node.sh("ls /usr/sbin").split()
    if "nginx" in installed:
        node.write("/etc/nginx/conf.d/admin.conf", f"server {{ listen {ADMIN_PORT}; return 200 admin; }}\n")
        node.sh("systemctl restart nginx")
    elif "apache2" in installed:
        node.sh(f"echo Listen {ADMIN_PORT} >>/etc/apache2/ports.conf; systemctl restart apache2")
    else:
        node.sh(f"postconf -M '{ADMIN_PORT}/inet={ADMIN_PORT} inet n - y - - smtpd'; systemctl restart postfix")
    wait_for("the admin port", lambda: ADMIN_PORT in listening_ports(node))


class Scans:
    def __init__(self, app):
        self.app, ports = app, listening_ports(app.alpha)
        self.before = {source: scan(source, [app.alpha.address], ports) for source in (STRANGER, CLIENT)}
        assert ADMIN_PORT in self.before[CLIENT] - self.before[STRANGER]

    def repeat(self):
        nodes = [node for node in self.app.pair.both if node.on()]
        addresses = [self.app.service_address, *(node.address for node in nodes)]
        for source, ports in self.before.items():
            assert scan(source, addresses, listening_ports(*nodes)) == ports


def await_exposure(node, words):
    return wait_for(f"'{words}'", lambda: [each for each in findings(node, "port-exposed") if words in str(each)], 90, 1)


def protect_behind(app, firewall):
    pair, public = app.pair, PUBLIC.get(type(app), (22, 80))
    for node in pair.both if firewall is Firewalld else ():  # Debian's package starts it.
        node.sh(firewall.opening)
    pair.setup()
    install(app)
    add_admin_port(pair.alpha)
    firewall.enable(pair.alpha, pair.beta, public)
    scans = Scans(app)
    announce("The peer has no firewall")
    configuration = pair.alpha.sh("clusterctl show config")
    refusal = " ".join(protect(app, "--storage", "copy", "--yes", code=5).split())
    assert f"TCP port {ADMIN_PORT}" in refusal and "but beta would admit them" in refusal and firewall.listing in refusal
    assert pair.alpha.sh("clusterctl show config") == configuration

    announce("The peer has the same rules")
    firewall.enable(pair.beta, pair.alpha, public)
    protect(app, "--storage", "copy", "--yes")
    app.address = app.service_address
    await_all_well(pair)
    scans.repeat()
    pair.flush()
    return scans


@pytest.mark.parametrize("kind, firewall", [case(name, kind, firewall, "trixie" if kind is Tomcat else "bare")
                                            for name, kind in STACKS.items() for firewall in FIREWALLS])
def test_scan(pair, kind, firewall):
    app = kind(pair, "10.0.0.101")
    scans = protect_behind(app, firewall)
    store(app, "before-the-move")
    move(app, pair.beta)
    scans.repeat()
    await_all_well(pair)
    pair.beta.power_cut()
    pair.await_online(app.group, on=pair.alpha)
    audit(app)
    scans.repeat()


@pytest.mark.parametrize("kind, firewall", [case("lemp", Lemp, "nftables")])
def test_standby_opens_a_port(pair, kind, firewall):
    alpha, beta = pair.both
    app = kind(pair, "10.0.0.101")
    scans = protect_behind(app, firewall)
    announce("A move is refused at once, and works again as soon as the port is closed")
    beta.sh(firewall.opening)
    assert "but beta would admit them" in " ".join(alpha.clusterctl("move", app.group, code=5).split())
    assert f"closes TCP port {ADMIN_PORT}" in str(await_exposure(beta, "beta would admit"))
    assert "Failover at risk" in alpha.sh("clusterctl status || true")
    firewall.enable(beta, alpha, (22, 80))
    alpha.clusterctl("move", app.group)
    scans.repeat()

    announce("A shutdown moves the group all the same, and the open port does not become the rule")
    await_all_well(pair)
    alpha.sh(firewall.opening)
    await_exposure(beta, "alpha would admit")
    beta.power_off()
    pair.await_online(app.group, on=alpha)
    pair.boot(beta)
    pair.await_online(app.group, on=alpha)
    await_exposure(alpha, "but alpha admits them")
    settle(alpha)
    assert not findings(alpha, "standby-firewall")
    move(app, beta)

    announce("An operator accepts the difference")
    await_exposure(beta, "alpha would admit")
    beta.clusterctl("clients", "accept", app.group)
    move(app, alpha)
