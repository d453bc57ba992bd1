"""Redis data that clusterd did not write, every kind of difference between the copies, and settings that endanger a failover."""
import contextlib

import config
from replication import Pair
from replication.redis_adapter import RedisConnection
from replication.redis_data import (
    InspectedAdapter,
    await_status,
    await_value,
    copy_command,
    expect_equal_copies,
    knows,
    plant_difference,
    start_by_hand,
    store_every_type,
    write_by_hand,
)
from runner import scenario
from tools import alive, end_process


def start_without_writer(pair):
    for node in pair.nodes:
        node.start(wait=False)
    pair.begin_on_alpha()


def store(pair, value):
    pair.ask(lambda connection: (connection("SET", "state", value), connection("WAIT", 1, 5000)))


@contextlib.contextmanager
def offline(pair):
    pair.run.alpha.ctl("offline", "data", check=True, timeout=180)
    pair.wait("both servers to stop", lambda: all(pair.copy(each)["role"] == "stopped" for each in pair.nodes))
    yield
    pair.run.alpha.ctl("online", "data", "--no-wait", check=True)


@scenario(daemons=False, fresh=True)
def redis_restore(run):
    """A restored backup is preserved until `copy use`, and must be loadable. chown and an emptied disk raise no question."""
    with Pair(run, InspectedAdapter(), start=False) as pair:
        start_without_writer(pair)
        store(pair, "old")
        with offline(pair):
            run.alpha.run(["sh", "-ec", "cp -a /var/lib/redis /run/data/backup; chown -R redis: /var/lib/redis"])
            run.beta.run(["find", "/var/lib/redis", "-mindepth", "1", "-delete"])
        pair.settle("alpha")
        run.expect(pair.counts["discards"] == 0, "a copy was preserved without a reason")
        store(pair, "new")
        run.step("only the snapshot is restored, which the server would not load")
        with offline(pair):
            run.alpha.run(["cp", "/run/data/backup/dump.rdb", "/var/lib/redis"])
        await_status(pair, "would not load the data")
        run.step("the whole directory is restored, with clusterd's own files")
        with offline(pair):
            run.alpha.run(["cp", "-a", "/run/data/backup/.", "/var/lib/redis"])
        await_status(pair, "copy-unknown")
        await_value(pair, run.alpha, "state", "old")
        copy_command(pair, "use", run.alpha)
        await_value(pair, run.beta, "state", "new")
        pair.settle("alpha")
        await_value(pair, run.beta, "state", "old")
        expect_equal_copies(pair)
        run.step("the replica's files return with their inodes, as from a filesystem's snapshot")
        with offline(pair):
            run.beta.run(["cp", "-al", "/run/data/redis", "/run/data/snapshot"])
        pair.settle("alpha")
        with offline(pair):
            run.beta.run(["cp", "-alf", "/run/data/snapshot/.", "/run/data/redis"])
        await_status(pair, "changed outside clusterd")


@scenario(daemons=False, fresh=True)
def redis_written_while_off(run):
    """A start by hand is noticed although clusterd was stopped, was killed, or had not started after a power cut."""
    def cut_power():
        run.beta.power_cut()
        run.beta.boot()

    def kill_everything():
        server = pair.server(run.beta)
        run.beta.kill_guard_and_worker()
        end_process(server)
        pair.wait("the server to exit", lambda: not alive(server))

    with Pair(run, InspectedAdapter(), start=False) as pair:
        start_without_writer(pair)
        for end in (run.beta.terminate, kill_everything, cut_power):
            run.step(end.__name__)
            store(pair, "ours")
            end()
            write_by_hand(pair, run.beta, "SET", "state", "by hand")
            run.beta.start(wait=False)
            pair.wait("the copy to be preserved", lambda: pair.copy(run.beta)["kept"])
            await_value(pair, run.beta, "state", "by hand")
            pair.settle("alpha")
            await_value(pair, run.beta, "state", "ours")


@scenario(daemons=False, fresh=True)
def redis_in_production(run):
    """`copy use` adopts a running server that has its data only in memory."""
    with Pair(run, InspectedAdapter(append_only=()), start=False) as pair:
        pair.adapter.configure(run.beta, 'save ""')
        start_by_hand(pair, run.beta)("SET", "state", "unsaved")
        for node in pair.nodes:
            node.start(wait=False)
        await_status(pair, "clusterd did not start")
        pair.wait("the adoption", lambda: copy_command(pair, "use", run.beta))
        pair.settle("beta")
        await_value(pair, run.alpha, "state", "unsaved")


@scenario(daemons=False, fresh=True)
def redis_differences(run):
    """`copy verify` finds a small difference in each data type, and none while keys change and expire all the time."""
    changes = [("LSET", "list", 1200, "x"), ("SREM", "set", "member 9"), ("HSET", "hash", "field 9", "x"), ("PERSIST", "expiring"),
               ("ZINCRBY", "scores", 1e-12, 1299), ("XDEL", "stream", 1200), ("XACK", "stream", "readers", 590),
               ("SET", "extra", 1), ("DEL", "bits"), ("FUNCTION", "FLUSH")]
    churn = "redis.call('INCR', 'counter' .. ARGV[1]) redis.call('SET', 'brief' .. ARGV[1], 1, 'PX', 20)"
    with Pair(run, InspectedAdapter(), start=False) as pair:
        start_without_writer(pair)
        pair.ask(store_every_type)
        optional = [("HPERSIST", "hash", "FIELDS", 1, "field 7"), ("VSETATTR", "vectors", 7, "{}")]
        for change in changes + pair.ask(lambda connection: [each for each in optional if knows(connection, each[0])]):
            copy_command(pair, "verify")
            plant_difference(pair, run.beta, *change)
            run.expect(copy_command(pair, "verify", check=False).returncode != 0, f"{change} was not found")
            pair.wait("the replica to be preserved", lambda: pair.copy(run.beta)["kept"])
            pair.settle("alpha")
        run.step("a client writes as fast as it can")
        run.alpha.background('redis-benchmark -a "$(cat /run/lab/redis-password)" -c 1 -l -q -r 200 '
                             f'EVAL "{churn}" 0 __rand_int__', "churn.log")
        pair.wait("the client's keys", lambda: pair.ask(lambda connection: connection("DBSIZE")) > 200)
        copy_command(pair, "verify")


@scenario(daemons=False, fresh=True)
def redis_checkup(run):
    """Settings that endanger a failover are reported. A full connection table is no hang, but a closed listener is."""
    with Pair(run, InspectedAdapter(), start=False) as pair:
        start_without_writer(pair)
        server = pair.server(run.alpha)
        pair.ask(lambda connection: connection("CONFIG", "SET", "min-replicas-to-write", 1), "beta")
        await_status(pair, "min-replicas-to-write")
        pair.ask(lambda connection: connection("CONFIG", "SET", "min-replicas-to-write", 0), "beta")
        with pair.in_client():
            primary = RedisConnection(config.ADDRESS)
        with contextlib.closing(primary):
            primary("CONFIG", "SET", "maxclients", 1)
            primary("CLIENT", "KILL", "TYPE", "normal")
            await_status(pair, "reached 'maxclients'")
            # clusterd tries ten times a second, so this takes longer than hang-timeout.
            pair.wait("many refused connections", lambda: int(primary.info("stats")["rejected_connections"]) > 120)
            primary("CONFIG", "SET", "maxclients", 100)
            pair.settle("alpha")
            run.expect(alive(server), "the full server was killed")
            primary("CONFIG", "SET", "port", 6390)
        pair.settle("beta")
