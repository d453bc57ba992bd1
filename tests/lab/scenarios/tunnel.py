"""The encrypted tunnel below the databases' replication. wireguard-go stands in for the kernel's WireGuard."""
import contextlib
import signal

import config
from replication import Pair
from replication.mariadb_adapter import MariadbAdapter
from replication.postgres_adapter import PostgresAdapter
from replication.redis_adapter import RedisAdapter
from replication.writer import in_network_of
from runner import scenario
from tools import boot_ms, signal_process
from wire_tap import WireTap

START_WIREGUARD = "wireguard-go clusterd0 >/dev/null 2>&1"
SECRET = "a-planted-secret"
MARIADB, POSTGRES, REDIS = 3306, 5432, 6379


def provide_wireguard(run):
    """Strict filtering of the reverse path is Red Hat's default."""
    run.declares_private_links = False
    commands = ["echo 1 >/proc/sys/net/ipv4/conf/all/rp_filter", START_WIREGUARD]
    for node in (run.alpha, run.beta):
        node.boot_commands += commands
        node.run(["sh", "-ec", "\n".join(commands)])


def tap_of(run):
    with in_network_of(run.lab.hub[0]):
        return WireTap([f"{net}.{host}" for net in (config.SERVICE_NET, config.HEARTBEAT_NET) for host in (1, 2, 31, 32)]
                       + [f"{config.SERVICE_NET6}:{host}" for host in (1, 2)])


def await_path(pair, tap, network):
    """Confirmed writes continue, and only that network carries them."""
    def is_only_path():
        tap.forget()
        for _ in range(5):
            pair.wait_for_write(confirmed=True)
        return set(tap.tunnelled) == {network} and not tap.clear[POSTGRES] and not tap.clear[REDIS]
    pair.wait(f"the tunnel on {network}", is_only_path)


def findings_of(node, code):
    return [each["message"] for each in Pair.status(node)["diagnosis"]["findings"] if each["code"] == code]


def await_finding(pair, node, words, code="tunnel-failing"):
    pair.wait(f"the finding '{words}'", lambda: any(words in each for each in findings_of(node, code)))


def plant_secret(pair):
    statements = f"CREATE TABLE IF NOT EXISTS secrets (word text); INSERT INTO secrets VALUES ('{SECRET}')"
    pair.ask(lambda connection: connection.query(statements))


def declare_private(pair):
    node = pair.nodes[0]
    xml = node.ctl("show", "config", check=True).stdout
    for host in (1, 2):
        xml = xml.replace(f'address="{config.HEARTBEAT_NET}.{host}"', f'address="{config.HEARTBEAT_NET}.{host}" private="yes"')
    node.run(["tee", "/run/lab/next.xml"], input=xml)
    node.ctl("apply", "/run/lab/next.xml", "--yes", check=True)


@contextlib.contextmanager
def short_pause(pair, replica):
    """The replica must be current while the fault lasts."""
    began = boot_ms()
    yield
    pair.run.step(f"confirmed writes after {pair.wait_for_write(confirmed=True).ended - began:.0f} ms")
    pair.settle(pair.other(replica).name)


@scenario(daemons=False, fresh=True)
def tunnel_hides_postgres(run):
    """From the first copy on, through a key rotation, a dead daemon and a power cut, the switch sees no replication."""
    provide_wireguard(run)
    with tap_of(run) as tap, Pair(run, PostgresAdapter()) as pair:
        owner = pair.settle()
        plant_secret(pair)
        owner.ctl("key", "rotate", check=True)
        pair.settle()
        pair.other(owner).kill_worker()
        pair.settle()
        owner.power_cut()
        pair.wait_for_write()
        plant_secret(pair)
        owner.power_on()
        pair.settle(pair.other(owner).name)
        run.expect(sum(tap.tunnelled.values()) > 20e6, f"the tunnel has not carried the first copy: {tap.tunnelled}")
        run.expect(POSTGRES not in tap.clear, f"{len(tap.clear[POSTGRES])} bytes were sent in clear text")

        run.step("a private cable")
        declare_private(pair)
        pair.wait("the secret to be visible", lambda: plant_secret(pair) or SECRET.encode() in tap.clear[POSTGRES])
        pair.settle()
        run.lab.cut(links=(1,))
        await_path(pair, tap, config.SERVICE_NET)
        run.lab.heal()
        pair.settle()


@scenario(daemons=False, fresh=True)
def tunnel_hides_mariadb(run):
    """The switch sees neither the first copy, nor the replication's account, nor a row, also after a move."""
    provide_wireguard(run)
    with tap_of(run) as tap, Pair(run, MariadbAdapter()) as pair:
        target = pair.other(pair.settle())
        target.ctl("move", "data", "--to", target.name, check=True, timeout=180)
        pair.settle(target.name)
        run.expect(tap.tunnelled and MARIADB not in tap.clear, f"{len(tap.clear[MARIADB])} bytes were sent in clear text")


@scenario(daemons=False, fresh=True)
def tunnel_uses_any_link(run):
    """The replica stays usable while its link is cut in one direction, or unplugged and without its address."""
    provide_wireguard(run)
    with tap_of(run) as tap, Pair(run, PostgresAdapter()) as pair:
        pair.begin_on_alpha()
        await_path(pair, tap, config.HEARTBEAT_NET)
        with short_pause(pair, run.beta):
            run.lab.cut(links=(1,), one_way=True)
        await_path(pair, tap, config.SERVICE_NET)
        run.lab.heal()
        await_path(pair, tap, config.HEARTBEAT_NET)

        with short_pause(pair, run.beta):
            for node in pair.nodes:
                node.plug(1, up=False)
                node.run(["ip", "address", "flush", "dev", "eth1"])
        run.alpha.ctl("move", "data", "--to", "beta", check=True, timeout=180)
        pair.settle("beta")
        for node in pair.nodes:
            node.plug(1)
        pair.wait("the missing address to be named", lambda: findings_of(run.alpha, "link-address-missing"), limit=90)
        for node in pair.nodes:
            node.run(["ip", "address", "add", f"{config.HEARTBEAT_NET}.{node.host}/24", "dev", "eth1"])
        await_path(pair, tap, config.HEARTBEAT_NET)
        for node in pair.nodes:
            pair.wait("the address to be returned", lambda: not any("." in each for each in node.addresses("clusterd0")))


@scenario(daemons=False, fresh=True)
def tunnel_is_awaited(run):
    """Without WireGuard, a new database serves alone, and sends nothing until its link is declared private."""
    run.declares_private_links = False
    with tap_of(run) as tap, Pair(run, RedisAdapter(), start=False) as pair:
        for node in pair.nodes:
            node.start(wait=False)
        pair.start_writer()
        await_finding(pair, run.beta, "db cannot replicate, because beta has no encrypted tunnel: its kernel has no WireGuard")
        pair.wait_for_write()
        run.expect(REDIS not in tap.clear, "the replica has connected in clear text")
        run.expect("uses the encrypted tunnel" not in run.beta.ctl("events").stdout, "an event claims a tunnel")
        declare_private(pair)
        pair.settle()
        pair.wait("the finding to end", lambda: not findings_of(run.beta, "tunnel-failing") + findings_of(run.beta, "clear-text"))


@scenario(daemons=False, fresh=True, older=True)
def clear_text_after_an_upgrade(run):
    """A pair of the last release without WireGuard keeps replicating, with a warning until its link is declared private."""
    for node in (run.alpha, run.beta):
        node.install(run.older)
    with Pair(run, RedisAdapter()) as pair:
        for node in pair.nodes:
            node.install(run.lab.bin_dir)
            node.reload()
            pair.settle()
        await_finding(pair, run.alpha, "db replicates in clear text, because alpha", "clear-text")
        pair.wait_for_write(confirmed=True)
        declare_private(pair)
        pair.wait("the finding to end", lambda: not findings_of(run.alpha, "clear-text"))


@scenario(daemons=False, fresh=True, older=True)
def tunnel_after_an_upgrade(run):
    """A pair of the last release changes to the tunnel when it passes its test, and then never returns to clear text."""
    provide_wireguard(run)
    for node in (run.alpha, run.beta):
        node.install(run.older)
    with tap_of(run) as tap, Pair(run, RedisAdapter()) as pair:
        owner = pair.settle()
        standby = pair.other(owner)
        firewall = 'table inet own { chain in { type filter hook input priority 0; iifname "clusterd0" reject; }; }'
        owner.run(["nft", firewall])
        for node in (standby, owner):
            node.install(run.lab.bin_dir)
            node.reload()
            pair.settle(owner.name)
        await_finding(pair, standby, "still replicates in clear text")
        tap.forget()
        pair.wait("replication on the old path", lambda: b"SADD" in tap.clear[REDIS])
        syncs = pair.ask(lambda connection: connection.info("stats"))

        owner.run(["nft", "delete table inet own"])
        await_path(pair, tap, config.HEARTBEAT_NET)
        for node in pair.nodes:
            pair.wait("the end of the trial", lambda: "uses the encrypted tunnel" in node.ctl("events").stdout)
        later = pair.ask(lambda connection: connection.info("stats"))
        run.expect(all(later[name] == syncs[name] for name in ("sync_full", "sync_partial_ok")), "the replica has reconnected")

        run.step("the standby loses WireGuard")
        for process in standby.processes("wireguard-go"):
            signal_process(process.pid, signal.SIGKILL)
        await_finding(pair, standby, "db cannot replicate")
        pair.wait_for_write()
        run.expect(not tap.clear[REDIS], "the replication has fallen back to clear text")
        standby.run(["sh", "-c", START_WIREGUARD])
        pair.settle(owner.name)
