"""The commands that begin a replication: nothing crosses the switch in clear text, unless somebody has declared that safe."""
import pytest

from harness.application import options_for
from harness.network import ADDRESSES, SERVICE, switch_drops
from harness.protect_steps import audit, await_all_well, install, protect, replace_standby, store
from harness.votes import QUORUM
from scenarios.stacks.applications import Gunicorn, Lemp
from wire_tap import WireTap

SECRET = "a-planted-secret"
SETUP = f"setup --peer {ADDRESSES['beta']} --address {SERVICE} --quorum-disk {QUORUM} --timing 3s --database redis --yes --no-test"
REDIS = {"release": "bare", "short_timers": True, "installed": ("redis-server",)}


def screen_of(node, command, code=0):
    return " ".join(node.clusterctl(command, code=code).split())


@pytest.mark.pair(**REDIS, wireguard=False)
def test_without_wireguard(pair):
    alpha = pair.alpha
    refusal = screen_of(alpha, SETUP, 5)
    assert "its kernel has no WireGuard" in refusal and f"'--private-link {alpha.address}'" in refusal
    assert "no address of a working link" in screen_of(alpha, SETUP + " --private-link 10.0.0.99", 2)
    assert "replication is not encrypted there" in screen_of(alpha, f"{SETUP} --private-link {alpha.address} --dry-run")
    pair.setup()
    assert "would cross the network in clear text" in screen_of(alpha, "add database redis --yes", 5)
    alpha.sh("""clusterctl show config | sed 's/<link /&private="yes" /' | clusterctl apply - --yes""")
    alpha.clusterctl("add database redis --yes")
    await_all_well(pair)


@pytest.mark.pair(**REDIS)
def test_closed_port(pair):
    with switch_drops("udp dport 7784"):
        assert "on port 7784 are lost" in screen_of(pair.alpha, SETUP, 1)
    pair.alpha.clusterctl(SETUP)
    await_all_well(pair)
    beta = pair.replace("beta")
    beta.boot()
    beta.install_clusterd()
    pair.alpha.sh("rm /root/.ssh/known_hosts")
    with switch_drops("udp dport 7784"):
        assert "on port 7784 are lost" in screen_of(pair.alpha, "replace-node beta --yes", 1)
    pair.alpha.clusterctl("replace-node beta --yes")
    await_all_well(pair)


@pytest.mark.parametrize("enabling", [
    pytest.param("ufw logging off; ufw allow 22/tcp; ufw --force enable", id="ufw",
                 marks=pytest.mark.pair(**REDIS | {"installed": ("redis-server", "ufw")})),
    pytest.param("firewall-cmd --permanent --zone=work --add-interface=eth0; firewall-cmd --reload", id="firewalld",
                 marks=pytest.mark.pair(**REDIS | {"installed": ("redis-server", "firewalld"), "release": "trixie"}))])
def test_offered_ports(pair, enabling):
    for node in pair.both:
        node.sh(enabling)
    with WireTap(ADDRESSES.values()) as tap:
        assert "allow UDP port 7784" in screen_of(pair.alpha, SETUP + " --open-ports")
        await_all_well(pair)
        pair.alpha.sh(f"redis-cli set word {SECRET}; redis-cli wait 1 0")
        assert pair.beta.sh("redis-cli get word").strip() == SECRET and tap.tunnelled and 6379 not in tap.clear


@pytest.mark.parametrize("kind", [
    pytest.param(kind, id=kind.__name__, marks=pytest.mark.pair(**options_for(kind) | {"release": release}))
    for kind, release in ((Lemp, "bookworm"), (Gunicorn, "trixie"))])
@pytest.mark.pair(stage="paired", short_timers=True)
def test_capture(pair, kind):
    """A database, copied directories and files, through `protect`, writes, a failover and a new machine's first copy."""
    app = kind(pair, "10.0.0.101")
    install(app)
    store(app, SECRET + "-1")
    pair.alpha.sh(f"echo '# {SECRET}' >>/etc/nginx/nginx.conf")
    with WireTap(ADDRESSES.values()) as tap:
        protect(app, "--storage", "copy", "--yes")
        app.address = app.service_address
        store(app, SECRET + "-2")
        await_all_well(pair)
        app.words.pop()  # A failover may lose the last upload.
        pair.alpha.power_cut()
        pair.await_online(app.group, on=pair.beta)
        audit(app)
        replace_standby(pair, pair.beta)
        assert sum(tap.tunnelled.values()) > 1e6
        assert not [port for port, sent in tap.clear.items() if SECRET.encode() in sent or port in (3306, 5432)]
