"""An administrator's change of the ACL takes clusterd's account on the Redis primary away, or its rights."""
import os
import signal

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
        super().__init__('password-for="clusterd"', append_only=())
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
            primary, server = lock_out(pair, change)
            send(pair, ("ACL", "SETUSER", ACCOUNT, "on", ">" + PASSWORD, "~*", "&*", "+@all"))
            pair.settle(primary.name)
            run.expect(alive(server) and pair.check() == [], "the primary was restarted")


def restart_clusterd(node):
    node.terminate()
    node.start(wait=False)


def restart_agent_hosts(node):
    for process in node.processes("cluster-agent"):
        os.kill(process.pid, signal.SIGKILL)


@scenario(daemons=False, fresh=True)
def redis_locked_primary_saves_its_data(run):
    """A primary that clusterd cannot control has the only current copy, so it must save before it ends."""
    with Pair(run, WithoutDefaultUser()) as pair:
        for restart in (restart_clusterd, restart_agent_hosts):
            primary, server = lock_out(pair, CHANGES[0])
            restart(primary)
            pair.wait("the server to exit", lambda server=server: not alive(server), limit=60)
            pair.settle()
            run.expect(pair.check() == [], "acknowledged writes were lost")
