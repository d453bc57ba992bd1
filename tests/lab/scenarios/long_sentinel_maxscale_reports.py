"""Losses and outages that users of Redis Sentinel and MaxScale have reported. Each scenario names its report."""
import contextlib
import os

from replication import Pair
from replication.mariadb_adapter import MariadbAdapter
from replication.redis_adapter import RedisAdapter
from replication.routine import move
from runner import scenario
from scenarios.mariadb import mark_data, was_rebuilt
from scenarios.sentinel import Clients, redis_with_sentinel, start_sentinel


@scenario(daemons=False, fresh=True)
def report_manual_failover_loses_writes(run):
    """github.com/redis/redis/issues/6062: a Sentinel client's counter, written without WAIT, never goes back in a move."""
    with Pair(run, redis_with_sentinel()) as pair:
        pair.begin_on_alpha()
        for node in pair.nodes:
            start_sentinel(node)
        clients, counts = Clients(pair), []
        clients.write_on(run.alpha)

        def count_until_moved():
            has_moved = pair.replication(run.beta)["primary"] == "beta"
            with pair.in_client(), contextlib.suppress(clients.redis.RedisError):
                counts.extend(clients.primary.incr("counter") for _ in range(50))
                return has_moved
        count_until_moved()
        run.alpha.background(f"{run.lab.program('clusterctl')} move data --to beta", "move.log")
        pair.wait("writes after the move", count_until_moved, every=0)
        run.expect(counts == sorted(set(counts)), "the counter went back")
        pair.settle("beta")


@scenario(daemons=False, fresh=True)
def report_failover_causes_full_resync(run):
    """github.com/redis/redis/issues/13483: with min-replicas-to-write, a move under load needs no full resynchronisation."""
    def full_syncs():
        return [pair.ask(lambda connection: connection.info("stats")["sync_full"], node.name) for node in pair.nodes]

    with Pair(run, RedisAdapter('replication="strict" max-loss="20s"'), write_interval_s=0.001) as pair:
        for node in pair.nodes:
            pair.ask(lambda connection: connection("CONFIG", "SET", "min-replicas-to-write", 1), node.name)
        before = full_syncs()
        for _ in range(3):
            move(pair)
        run.expect(full_syncs() == before and pair.check() == [], "a move cost a full resynchronisation or a write")


@scenario(daemons=False, fresh=True)
def report_unsynced_replica_is_promoted(run):
    """github.com/redis/redis/issues/13533: a replica that is connected, but has overrun its output buffer, is not promoted."""
    with Pair(run, RedisAdapter('max-loss="20s"')) as pair:
        pair.adapter.accepts_loss = pair.adapter.may_lose = True
        pair.begin_on_alpha()
        pair.ask(lambda each: (each("CONFIG", "SET", "client-output-buffer-limit", "replica 20000 0 0", "repl-backlog-size", 16384,
                                    "appendfsync", "always", "rdb-key-save-delay", 600_000_000),
                               each("EVAL", "for n = 1, 40 do redis.call('SET', 'ballast', ARGV[1]) end", 0, os.urandom(50_000))))
        pair.wait("the resynchronisation", lambda: pair.copy(run.beta)["role"] == "rebuilding")
        pair.wait_for_write()
        run.alpha.power_cut()
        pair.wait("the refusal", lambda: pair.refuses([run.beta]))
        run.alpha.power_on()
        pair.settle("alpha")
        run.expect(pair.check() == [], "writes were lost")


@scenario(daemons=False, fresh=True)
def report_old_primary_returns_first(run):
    """github.com/mariadb-operator/mariadb-operator/issues/622: after both primaries have failed, the older one is not promoted."""
    with Pair(run, MariadbAdapter()) as pair:
        first = pair.settle()
        first.power_cut()
        pair.wait_for_write()
        pair.other(first).power_cut()
        first.power_on()
        pair.wait("the refusal", lambda: pair.refuses([first]))
        pair.other(first).power_on()
        pair.settle(pair.other(first).name)
        pair.compare_copies()
        run.expect(not pair.counts["losses_accepted"], "no copy was current")


@scenario(daemons=False, fresh=True)
def report_demoted_primary_has_stale_position(run):
    """github.com/mariadb-operator/mariadb-operator/issues/1821: a demoted primary follows, although the logs of its last time as a
    replica have been purged."""
    def purge(node):
        newest = pair.adapter.sql(node, "SHOW MASTER STATUS").split()[0]
        return len(pair.adapter.sql(node, f"PURGE BINARY LOGS TO '{newest}'; SHOW BINARY LOGS").splitlines()) == 1

    with Pair(run, MariadbAdapter()) as pair:
        mark_data(pair, "before")
        for _ in range(3):
            for node in pair.nodes:
                pair.adapter.sql(node, "FLUSH BINARY LOGS")
                pair.wait("the purge", lambda node=node: purge(node))
            move(pair)
        run.expect(not any(was_rebuilt(pair, node, "before") for node in pair.nodes), "a move cost a rebuild")
