"""An administrator's change of the ACL takes clusterd's account on the Redis primary away, or its rights."""
import os
import signal
import time

from replication import Pair
from replication.redis_adapter import PASSWORD, RedisAdapter, RedisConnection
from runner import scenario
from scenarios.long_redis_routine import USERS, send
from tools import alive

ACCOUNT = "clusterd_replication"
CHANGES = (("ACL", "DELUSER", ACCOUNT), ("ACL", "SETUSER", ACCOUNT, "-@all"), ("ACL", "SETUSER", ACCOUNT, "-@admin"))


class WithoutDefaultUser(RedisAdapter):
    """The data is only in memory, so a kill loses it."""

    def __init__(self):
        super().__init__('password-for="clusterd" reach="all"', append_only=())
        self.accepts_loss = True

    def prepare(self, node):
        super().prepare(node)
        self.configure(node, USERS + 'save ""')

    def connect(self, address):
        return RedisConnection(address, username="shop", password="secret")


def lock_out(pair, change):
    primary = pair.settle()
    server = pair.server(primary)
    pair.run.step(" ".join(change))
    send(pair, change)
    pair.wait("the warning", lambda: "cannot control" in primary.ctl("--json", "status").stdout or not alive(server), limit=30)
    pair.run.expect(alive(server), "the primary was killed")
    pair.wait("an outdated replica", lambda: not pair.copy(pair.other(primary))["current"])
    pair.wait_for_write()
    return primary, server


def restore_account(pair, primary, server):
    send(pair, ("ACL", "SETUSER", ACCOUNT, "on", ">" + PASSWORD, "~*", "&*", "+@all"))
    pair.settle(primary.name)
    pair.run.expect(alive(server) and pair.check() == [], "the primary was restarted")


@scenario(daemons=False, fresh=True)
def redis_account_is_restored(run):
    """clusterd restores its account as the user `default`, and the primary keeps running."""
    with Pair(run, RedisAdapter(append_only=())) as pair:
        server = pair.server(pair.settle())
        for change in CHANGES:
            send(pair, change)
            pair.wait("the account", lambda: pair.ask(lambda each: each("ACL", "DRYRUN", ACCOUNT, "ROLE")) == "OK", limit=30)
            pair.settle()
            run.expect(alive(server), f"the primary was killed after {change}")


@scenario(daemons=False, fresh=True)
def redis_locked_primary_keeps_serving(run):
    """Without another login, the primary serves, and the status says how to restore the account."""
    with Pair(run, WithoutDefaultUser()) as pair:
        for change in CHANGES:
            restore_account(pair, *lock_out(pair, change))


@scenario(daemons=False, fresh=True)
def redis_locked_primary_outlives_its_driver(run):
    """A new agent host cannot log in either, and also lets the primary serve."""
    with Pair(run, WithoutDefaultUser()) as pair:
        primary, server = lock_out(pair, CHANGES[0])
        for process in primary.processes("cluster-agent"):
            os.kill(process.pid, signal.SIGKILL)
        time.sleep(8)  # This is twice the hang-timeout.
        run.expect(alive(server), "the primary was stopped")
        restore_account(pair, primary, server)


def restart_clusterd(node):
    node.terminate()
    node.start(wait=False)


def restart_group(node):
    node.ctl("offline", "data")
    node.ctl("online", "data", "--no-wait", check=True)


def slow_down_saving(pair):
    """A snapshot then takes 20 s."""
    for number in range(100):
        send(pair, ("SET", f"ballast-{number}", os.urandom(20_000).hex()))
    send(pair, ("CONFIG", "SET", "rdb-key-save-delay", 200_000))


@scenario(daemons=False, fresh=True)
def redis_locked_primary_saves_its_data(run):
    """A primary that clusterd cannot control has the only current copy, so it saves before it ends, even beyond its timeout."""
    adapter = WithoutDefaultUser()
    adapter.attributes += ' offline-timeout="6s"'
    with Pair(run, adapter) as pair:
        for is_slow, restart in ((False, restart_clusterd), (True, restart_group), (True, restart_clusterd)):
            primary, server = lock_out(pair, CHANGES[0])
            if is_slow:
                slow_down_saving(pair)
            acknowledged = {ack.key for ack in pair.writer.acks()}
            restart(primary)
            pair.wait("the server to exit", lambda server=server: not alive(server), limit=60)
            pair.settle()
            run.expect(acknowledged <= pair.stored_keys() and pair.check() == [], "acknowledged writes were lost")


@scenario(daemons=False, fresh=True)
def redis_saving_primary_admits_nobody(run):
    """The gate no longer guards a server whose save outlasts its demotion, so the server's own port must be closed."""
    adapter = WithoutDefaultUser()
    adapter.attributes += ' offline-timeout="6s"'
    with Pair(run, adapter) as pair:
        primary, server = lock_out(pair, CHANGES[0])
        slow_down_saving(pair)
        primary.ctl("offline", "data", "--no-wait", check=True)
        pair.wait("the demotion", lambda: pair.copy(primary)["role"] != "primary")
        run.step(primary.ctl("status").stdout)
        sockets = primary.run(["ss", "-Htn", "state", "listening", "state", "established", "sport", "6379"]).stdout
        run.expect(alive(server) and not sockets, f"the server was killed, or has sockets: {sockets}")
        primary.ctl("online", "data", "--no-wait", check=True)
        pair.settle()
