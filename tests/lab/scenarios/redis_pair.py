"""A Redis primary and its replica: the example, the failures that users of Redis Sentinel have reported, and the stated limits."""
import contextlib
import os
import signal

import config
from replication import Pair
from replication.redis_adapter import RedisAdapter, RedisConnection, example_xml
from runner import scenario
from tools import LabError, signal_process

READ_ADDRESS = f"{config.SERVICE_NET}.101"


class ExampleAdapter(RedisAdapter):
    resource, group = "cache-db", "cache"
    accepts_loss = True

    def __init__(self):
        super().__init__(append_only=("beta",))

    def cluster_xml(self, quorum):
        return example_xml("redis", quorum, self.permit_s)


class UnconfirmedWrites(RedisAdapter):
    """The client does not use WAIT. In strict mode the replica is never marked as outdated, so only the gate limits the loss."""
    may_lose = strict = True
    max_loss_ms = 1500

    def __init__(self):
        super().__init__(f'replication="strict" accept-loss="no" max-loss="{self.max_loss_ms}ms"')

    def write(self, connection, key):
        connection("SADD", "keys", key)
        return False


def wait_for_reader(pair, node, role):
    def look():
        try:
            with pair.in_client(), contextlib.closing(RedisConnection(READ_ADDRESS, timeout=1)) as connection:
                return node.has_address(READ_ADDRESS) and connection("ROLE")[0] == role and connection("SCARD", "keys") > 0
        except Exception as error:  # The client library has its own exceptions.
            raise LabError(str(error)) from error
    pair.wait(f"the read address to reach a {role} on {node.name}", look)


def full_syncs_of_beta(pair):
    return int(pair.ask(lambda connection: connection.info("stats")["sync_full"], "beta"))


def data_files(node):
    return os.listdir(node.data_disk.path("redis"))


def move_loses_nothing(run, pair):
    run.step("a move loses no write, even without WAIT, and the old primary follows without a full resynchronisation")
    full_syncs = full_syncs_of_beta(pair)
    run.alpha.ctl("move", "cache", "--to", "beta", check=True)
    pair.settle("beta")
    run.expect(pair.check() == [], "acknowledged writes were lost in a move")
    run.expect(full_syncs_of_beta(pair) == full_syncs, "the old primary needed a full resynchronisation")
    wait_for_reader(pair, run.alpha, "slave")


def empty_restart_wipes_nothing(run, pair):
    run.step("a primary that restarts empty after kill -9 does not wipe its replica")
    run.beta.run(["sh", "-c", "rm -rf /var/lib/redis/dump.rdb /var/lib/redis/appendonlydir"])
    signal_process(pair.server(run.beta)[0], signal.SIGKILL)
    pair.settle("alpha")
    pair.check()


def stale_primary_is_refused(run, pair):
    run.step("after a power cut, the replica takes over both addresses")
    pair.ask(lambda connection: connection("SAVE"))
    run.alpha.power_cut()
    pair.wait_for_write(target="beta")
    pair.wait_for_write()
    pair.check()
    wait_for_reader(pair, run.beta, "master")
    run.step("the new primary loses power too, which leaves zeros in its AOF; the old primary returns, and is not promoted")
    pair.wait("beta's append-only file to be complete",
              lambda: pair.ask(lambda connection: connection.info("persistence"))["aof_rewrite_in_progress"] == "0")
    saved = pair.ask(pair.adapter.keys)
    pair.wait("beta to write these keys to the file",  # Redis postpones the write while an fsync is in progress.
              lambda: pair.ask(lambda connection: connection.info("persistence"))["aof_buffer_length"] == "0")
    signal_process(pair.server(run.beta)[0], signal.SIGSTOP)
    run.beta.run(["sh", "-c", "cd /var/lib/redis/appendonlydir; truncate -s +70000 $(ls -v *.incr.aof | tail -1); sync -f ."])
    run.beta.power_cut()
    run.alpha.power_on()
    pair.wait("alpha to have quorum", lambda: run.view(run.alpha)["role"] == "alone")
    pair.wait("the refusal", lambda: pair.refuses([run.alpha]))
    run.expect(pair.ask(lambda connection: connection("ROLE")[0], "alpha") == "slave", "alpha's old data is writable")
    return saved


def blackout_ends_by_itself(run, pair, saved):
    run.step('the last primary returns, and accept-loss="auto" promotes its saved data')
    pair.adapter.may_lose = True
    run.beta.power_on()
    pair.settle("beta")
    run.expect(set(saved) <= set(pair.ask(pair.adapter.keys)), "saved writes are missing after the blackout")
    events = "".join(node.ctl("--json", "events", "-n", "1000").stdout for node in pair.nodes)
    run.expect("loss-accepted" in events, "no event reports the accepted loss")
    pair.wait("alpha's old files to be removed", lambda: "clusterd-old" not in data_files(run.alpha))


@scenario(daemons=False, fresh=True)
def redis_example(run):
    """config/examples/redis.xml survives a move, kill -9, a power cut and a blackout. An empty or old copy is never promoted."""
    with Pair(run, ExampleAdapter(), write_interval_s=0.005) as pair:
        pair.begin_on_alpha()
        wait_for_reader(pair, run.beta, "slave")
        move_loses_nothing(run, pair)
        empty_restart_wipes_nothing(run, pair)
        blackout_ends_by_itself(run, pair, stale_primary_is_refused(run, pair))


def is_silent(pair):
    with contextlib.suppress(LabError):
        pair.ask(lambda connection: connection("PING"))
        return False
    return True


@scenario(daemons=False, fresh=True)
def redis_max_loss(run):
    """Without WAIT, a failover loses at most the writes of max-loss. A replica on a third machine does not count."""
    adapter = UnconfirmedWrites()
    with Pair(run, adapter, write_interval_s=0.01) as pair:
        pair.begin_on_alpha()
        run.alpha.background("redis-server --port 6390 --dir /run --replicaof 127.0.0.1 6379 --masterauth "
                             '"$(cat /run/lab/redis-password)" --replica-announce-port 6379', "third-replica.log")
        pair.wait("the third replica", lambda: "online" in pair.ask(lambda each: each.info("replication")).get("slave1", ""))
        pair.lab.cut(links=(1,))
        pair.wait("the primary to stop admitting clients", lambda: is_silent(pair))
        run.alpha.power_cut()
        pair.lab.heal()
        pair.wait("beta to be promoted", lambda: pair.replication(run.beta)["primary"] == "beta")
        run.alpha.power_on()
        pair.settle("beta")
        lost = pair.check()
        period = max(ack.began for ack in lost) - min(ack.ended for ack in lost) if lost else 0
        run.step(f"{len(lost)} writes of {period:.0f} ms were lost")
        run.expect(period <= adapter.max_loss_ms, f"the lost writes span {period:.0f} ms")


class AsyncWrites(UnconfirmedWrites):
    strict = False

    def __init__(self):
        RedisAdapter.__init__(self, 'replication="async" accept-loss="no" max-loss="10s"')


@scenario(daemons=False, fresh=True)
def redis_async(run):
    """In async mode a move loses nothing, and the primary goes on without its replica."""
    with Pair(run, AsyncWrites()) as pair:
        pair.begin_on_alpha()
        run.alpha.ctl("move", pair.adapter.group, "--to", "beta", check=True, timeout=120)
        pair.settle("beta")
        run.alpha.power_cut()
        pair.wait("alpha's copy to be outdated", lambda: not pair.copy(run.alpha, seen_by=run.beta)["current"])
        pair.wait_for_write()
        run.alpha.power_on()
        pair.settle("beta")
        run.expect(not pair.check(), "writes were lost")


def wait_for_message(pair, node, text):
    pair.wait(f"the status to mention '{text}'", lambda: text in node.ctl("--json", "status").stdout)


def old_files_outlast_failed_transfer(run, pair):
    run.step("beta needs a full resynchronisation, and the first transfer is broken off")
    pair.wait("the files of an earlier rebuild to be removed", lambda: "clusterd-old" not in data_files(run.beta))
    pair.ask(lambda connection: connection("SAVE"), "beta")
    snapshot = os.stat(run.beta.data_disk.path("redis/dump.rdb")).st_ino
    primary, frozen = pair.server(run.alpha)[0], pair.server(run.beta)[0]
    signal_process(frozen, signal.SIGSTOP)
    pair.ask(lambda connection: (connection("CONFIG", "SET", "rdb-key-save-delay", 600_000_000, "repl-backlog-size", 16384),
                                 connection("CLIENT", "KILL", "TYPE", "replica"),
                                 [connection("SET", "ballast", os.urandom(50_000)) for _ in range(20)]))
    signal_process(frozen, signal.SIGCONT)
    pair.wait("the rebuild", lambda: pair.copy(run.beta)["role"] == "rebuilding")
    run.expect(not pair.copy(run.beta)["current"], "a copy that is being replaced counts as current")
    sender = pair.wait("the transfer",
                       lambda: [each for each in pair.adapter.server_processes(run.alpha) if each.parent == primary])
    kept = run.beta.data_disk.path("redis/clusterd-old/dump.rdb")
    pair.wait("the old snapshot to be set aside", lambda: os.path.exists(kept))
    run.expect(os.stat(kept).st_ino == snapshot, "the old snapshot is not kept")
    pair.ask(lambda connection: connection("CONFIG", "SET", "rdb-key-save-delay", 0, "repl-backlog-size", "16mb"))
    signal_process(sender[0].pid, signal.SIGKILL)
    pair.settle("alpha")
    pair.wait("the old files to be removed", lambda: "clusterd-old" not in data_files(run.beta))


def damaged_files_are_replaced(run, pair):
    run.step("the primary is killed, and its append-only file is damaged")
    server = pair.server(run.alpha)[0]
    signal_process(server, signal.SIGSTOP)
    run.alpha.run(["sh", "-c", "echo damage | tee -a /var/lib/redis/appendonlydir/*.incr.aof"])
    signal_process(server, signal.SIGKILL)
    pair.settle("beta")


@scenario(daemons=False, fresh=True)
def redis_files(run):
    """A clean stop keeps both copies current. An empty load is refused. A rebuild keeps old files, and replaces bad ones."""
    adapter = RedisAdapter('accept-loss="no" max-loss="20s"')
    with Pair(run, adapter) as pair:
        pair.begin_on_alpha()
        run.alpha.ctl("offline", adapter.group, check=True)
        pair.wait("both servers to stop", lambda: all("clusterd.stopped" in data_files(node) for node in pair.nodes))
        adapter.configure(run.beta, "dbfilename other.rdb")
        run.alpha.ctl("online", adapter.group, check=True)
        wait_for_message(pair, run.beta, "loaded none of the")
        adapter.configure(run.beta, "dbfilename dump.rdb")
        pair.settle("alpha")
        run.expect(pair.check() == [], "acknowledged writes were lost")
        run.expect(pair.counts["refusals"] == 0, "a copy lost its id in a clean stop")
        old_files_outlast_failed_transfer(run, pair)
        damaged_files_are_replaced(run, pair)
