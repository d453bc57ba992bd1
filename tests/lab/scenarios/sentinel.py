"""Unchanged clients of Redis Sentinel find the servers through clusterd-sentinel."""
import contextlib

from planned_moves import move_when_possible
from replication import Pair
from replication.writer import ADDRESSES
from runner import scenario
from tools import LabError

SENTINEL_PASSWORD = "for sentinel clients"


def start_sentinel(node, options=""):
    """The program runs as nobody in the group clusterd, much as its unit would start it."""
    node.run(["install", "-o", "nobody", "-m", "600", "/dev/stdin", "/run/sentinel-password"], input=SENTINEL_PASSWORD + "\n")
    node.background(f"setpriv --reuid=nobody --regid=nogroup --groups=clusterd {node.lab.program('clusterd-sentinel')} "
                    f"--password-file /run/sentinel-password --alias mymaster=db {options}", "sentinel.log")


def redis_with_sentinel():
    from replication.redis_adapter import RedisAdapter

    class WithGroup(RedisAdapter):
        def boot_commands(self, node):
            return [*super().boot_commands(node), "(grep -v ^clusterd: /etc/group; echo clusterd:x:64990:) >/run/group",
                    "mount --bind /run/group /etc/group"]
    return WithGroup('accept-loss="no" max-loss="20s"', append_only=())


class Clients:
    def __init__(self, pair, password=SENTINEL_PASSWORD):
        import redis.sentinel
        from replication.redis_adapter import PASSWORD
        self.pair, self.redis = pair, redis
        self.sentinel = redis.sentinel.Sentinel([(ADDRESSES[node.name], 26379) for node in pair.nodes], password=PASSWORD,
                                                socket_timeout=2,
                                                sentinel_kwargs={"password": password, "socket_timeout": 1})
        self.primary = self.sentinel.master_for("mymaster")

    def wait(self, what, condition):
        def attempt():
            try:
                with self.pair.in_client():
                    return condition()
            except self.redis.RedisError as error:
                raise LabError(repr(error)) from error
        return self.pair.wait(what, attempt)

    def direct(self, node, password=SENTINEL_PASSWORD):
        return self.redis.Redis(ADDRESSES[node.name], 26379, password=password, socket_timeout=10, decode_responses=True)

    def write_on(self, node):
        address = ADDRESSES[node.name]
        self.wait(f"python3-redis to write on {node.name}",
                  lambda: self.primary.incr("python") and self.primary.client_info()["laddr"] == f"{address}:6379")

    def read_on(self, node):
        address = ADDRESSES[node.name]
        self.wait(f"the replica to be {node.name}", lambda: self.sentinel.discover_slaves("db") == [(address, 6379)])
        self.wait("python3-redis to read from the replica", lambda: self.sentinel.slave_for("db").role()[0] == b"slave")

    def names_no_primary(self, node):
        return self.direct(node).sentinel_get_master_addr_by_name("db") is None and not self.direct(node).sentinel_masters()


def next_switch(subscription):
    message = subscription.get_message(ignore_subscribe_messages=True)
    return message and message["data"].startswith("db ") and message["data"].split()[1:]


@scenario(daemons=False, fresh=True)
def sentinel_clients_follow_the_primary(run):
    """Clients find the primary and the replica, and follow a move and a power cut. A node without quorum names no primary."""
    alpha, beta = ([ADDRESSES[name], "6379"] for name in ("alpha", "beta"))
    with Pair(run, redis_with_sentinel()) as pair:
        pair.begin_on_alpha()
        for node in pair.nodes:
            start_sentinel(node)
        clients = Clients(pair)
        clients.wait("alpha to name the primary", lambda: clients.direct(run.alpha).sentinel_masters())
        clients.write_on(run.alpha)
        clients.read_on(run.beta)
        for password in (None, "wrong"):
            with pair.in_client(), contextlib.suppress(clients.redis.AuthenticationError, clients.redis.ResponseError):
                run.expect(False, f"with the password {password}: {clients.direct(run.alpha, password).sentinel_masters()}")

        subscription = clients.direct(run.alpha).pubsub()
        clients.wait("the subscription", lambda: subscription.subscribe("+switch-master") or subscription.get_message(timeout=10))
        move_when_possible(run.alpha, "data", run.beta)
        run.expect(clients.wait("+switch-master", lambda: next_switch(subscription)) == alpha + beta, "wrong move message")
        clients.write_on(run.beta)

        pair.settle("beta")
        run.beta.power_cut()
        run.expect(clients.wait("+switch-master", lambda: next_switch(subscription)) == beta + alpha, "wrong failover message")
        clients.write_on(run.alpha)
        run.beta.power_on()
        start_sentinel(run.beta)

        pair.settle("alpha")
        run.alpha.freeze()
        pair.wait_for_write(target="beta")
        with pair.in_client():
            run.expect(clients.names_no_primary(run.alpha), "alpha names a primary although its clusterd is frozen")
        clients.write_on(run.beta)
        run.alpha.thaw()

        pair.settle("beta")
        run.lab.disk("beta", "eio")
        run.lab.cut()
        pair.wait_for_write(target="alpha")
        with pair.in_client():
            run.expect(clients.names_no_primary(run.beta), "beta names a primary although it has no quorum")
        clients.write_on(run.alpha)
        run.lab.heal()
        pair.settle("alpha")
