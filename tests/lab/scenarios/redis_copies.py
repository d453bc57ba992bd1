"""An existing Redis is adopted with its data and settings, and the two copies are exactly equal."""
import re
import signal

import config
from replication import Pair
from replication.redis_adapter import PASSWORD_FILE, SERVER, RedisAdapter
from replication.redis_data import (
    InspectedAdapter,
    copy_command,
    expect_equal_copies,
    plant_difference,
    store_every_type,
    write_by_hand,
)
from runner import scenario
from tools import signal_process

OWN_SETTINGS = """appendonly yes
save ""
dbfilename shop.rdb
maxmemory 30mb
unixsocket /run/redis/redis-server.sock
user shop on >secret ~* +@read
"""


class NotYetAdded(RedisAdapter):
    def cluster_xml(self, quorum):
        return re.sub(r"<group.*</group>", '<group name="other"> <dummy name="idle"/> </group>', super().cluster_xml(quorum),
                      flags=re.DOTALL)

    def prepare(self, node):
        super().prepare(node)
        node.run(["tee", "/etc/redis/shop.inc"], input=OWN_SETTINGS)
        self.configure(node, "include /etc/redis/*.inc")


@scenario(daemons=False, fresh=True)
def redis_adoption(run):
    """`add database redis` keeps the server's append-only file, ACL users, memory limit and file names."""
    with Pair(run, NotYetAdded(append_only=()), start=False) as pair:
        write_by_hand(pair, run.beta, "MSET", "a", "1", "b", "2", "c", "3")
        for node in pair.nodes:
            node.start(wait=False)
        pair.wait("the nodes to join", lambda: all(run.permit(node) == "joined" for node in pair.nodes))
        pair.wait("the database to be added", lambda: run.alpha.ctl(
            "add", "database", "redis", "--name", "db", "--group", "data", "--address", config.ADDRESS,
            "--password-file", PASSWORD_FILE, "--set", f"program={SERVER}", check=True, timeout=180))
        pair.settle()
        for node in pair.nodes:
            found = pair.ask(lambda each: [each("CONFIG", "GET", name)[1] for name in ("appendonly", "maxmemory", "dbfilename")]
                             + each("MGET", "a", "b", "c") + each("ACL", "USERS"), node.name)
            run.expect(found == ["yes", str(30 << 20), "shop.rdb", "1", "2", "3", "clusterd_replication", "default", "shop"],
                       f"{node.name} has {found}")


@scenario(daemons=False, fresh=True)
def redis_exact_copies(run):
    """Every data type is equal on both nodes after the first copy, a failover and a rebuild. `copy verify` finds a changed byte."""
    with Pair(run, InspectedAdapter(), write_interval_s=0.01) as pair:
        first = pair.settle()
        pair.ask(store_every_type)
        expect_equal_copies(pair)
        run.step("the primary is killed")
        signal_process(pair.server(first)[0], signal.SIGKILL)
        pair.settle(pair.other(first).name)
        expect_equal_copies(pair)
        run.step("the replica is changed, and rebuilt")
        plant_difference(pair, first, "SETRANGE", "large", 1_400_000, "x")
        verdict = copy_command(pair, "verify", check=False)
        run.expect(verdict.returncode != 0 and "database 0" in verdict.stdout + verdict.stderr, f"the verdict is {verdict}")
        copy_command(pair, "rebuild", first)
        pair.settle()
        expect_equal_copies(pair)
