"""The encrypted tunnel with IPv6, new addresses, a freeze, Redis Cluster and a path that loses its large packets."""
import socket

import config
from replication import Pair
from replication.postgres_adapter import PostgresAdapter
from replication.redis_adapter import RedisAdapter, debian_module
from replication.writer import in_network_of
from runner import scenario
from scenarios.redis_recipes import CLIENT_OPTIONS, SHARDS, Shards, ShardsAdapter
from scenarios.tunnel import POSTGRES, REDIS, await_finding, await_path, provide_wireguard, tap_of

BUS = 10000


class OverIpv6(PostgresAdapter):
    def cluster_xml(self, quorum):
        return super().cluster_xml(quorum).replace(f'"{config.HEARTBEAT_NET}.', f'"{config.SERVICE_NET6}:')


@scenario(daemons=False, fresh=True)
def tunnel_over_ipv6(run):
    """The first link has IPv6 addresses, and the second has IPv4 addresses."""
    provide_wireguard(run)
    with tap_of(run) as tap, Pair(run, OverIpv6()) as pair:
        owner = pair.settle()
        await_path(pair, tap, "IPv6")
        owner.power_cut()
        pair.wait_for_write()
        owner.power_on()
        pair.settle()
        run.expect(not tap.clear[POSTGRES], "the replica has connected in clear text")


@scenario(daemons=False, fresh=True)
def tunnel_follows_renumber(run):
    """Both nodes get other addresses while clusterd is stopped."""
    provide_wireguard(run)
    with tap_of(run) as tap, Pair(run, RedisAdapter()) as pair:
        xml = pair.settle().ctl("show", "config", check=True).stdout
        for node in pair.nodes:
            node.terminate()
            xml = xml.replace(f'"{config.HEARTBEAT_NET}.{node.host}"', f'"{config.HEARTBEAT_NET}.3{node.host}"')
        for node in pair.nodes:
            node.run(["sh", "-ec", f"ip address flush dev eth1; ip address add {config.HEARTBEAT_NET}.3{node.host}/24 dev eth1"])
            node.run(["tee", "/run/lab/next.xml"], input=xml)
            node.ctl("renumber", "/run/lab/next.xml", "--state-dir", "/run/lab/state", check=True)
        for node in pair.nodes:
            node.start(wait=False)
        pair.settle()
        run.expect(REDIS not in tap.clear, "the replica has connected in clear text")
        await_path(pair, tap, config.HEARTBEAT_NET)


@scenario(daemons=False, fresh=True)
def tunnel_outlives_a_freeze(run):
    """Both nodes lose each other and the vote, and then continue."""
    provide_wireguard(run)
    with tap_of(run) as tap, Pair(run, PostgresAdapter()) as pair:
        owner = pair.settle()
        for node in pair.nodes:
            run.lab.disk(node.name, "eio")
        run.lab.cut()
        pair.wait("the permit to end", lambda: run.permit(owner) == "none")
        run.lab.heal()
        for node in pair.nodes:
            run.lab.disk(node.name, "ok")
        pair.settle()
        run.expect(POSTGRES not in tap.clear, "the replica has connected in clear text")
        await_path(pair, tap, config.HEARTBEAT_NET)


def stranger_connects(run, node, port):
    with in_network_of(run.lab.client_holder[0]), socket.socket() as stranger:
        stranger.settimeout(2)
        return stranger.connect_ex((f"{config.SERVICE_NET}.{node.host}", port)) == 0


@scenario(daemons=False, fresh=True)
def tunnel_hides_redis_cluster(run):
    """The switch sees neither the replication nor the bus, and a third host cannot connect to the bus."""
    provide_wireguard(run)
    cluster = debian_module("redis.cluster")
    nodes = [cluster.ClusterNode(f"{config.SERVICE_NET}.{host}", 7001) for host in (1, 2)]
    with tap_of(run) as tap, Pair(run, ShardsAdapter("redis-cluster"), start=False) as pair:
        shards = Shards(pair, lambda: cluster.RedisCluster(startup_nodes=nodes, require_full_coverage=True, **CLIENT_OPTIONS))
        shards.move()
        ports = {7000 + shard + offset for shard in SHARDS for offset in (0, BUS)}
        run.expect(tap.tunnelled and not ports & set(tap.clear), f"these ports were in clear text: {ports & set(tap.clear)}")
        for node in pair.nodes:
            run.expect(stranger_connects(run, node, 7001), f"a client cannot reach {node.name}")
            run.expect(not stranger_connects(run, node, 7001 + BUS), f"a third host has reached the bus of {node.name}")


@scenario(daemons=False, fresh=True, older=True)
def tunnel_trial_returns(run):
    """The test's small packets pass, but the replication's do not. The pair returns to the old path, and names the cause."""
    provide_wireguard(run)
    for node in (run.alpha, run.beta):
        node.install(run.older)
    with tap_of(run) as tap, Pair(run, PostgresAdapter()) as pair:
        owner = pair.settle()
        run.lab.add_faults(["udp dport 7784 udp length > 200 drop"])
        for node in (pair.other(owner), owner):
            node.install(run.lab.bin_dir)
            node.reload()
        await_finding(pair, owner, "replicates in clear text again")
        pair.settle(owner.name)
        tap.forget()
        pair.wait("replication on the old path", lambda: pair.wait_for_write(confirmed=True) and tap.clear[POSTGRES])
