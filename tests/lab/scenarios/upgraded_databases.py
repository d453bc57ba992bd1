"""A pair that runs a replicated database is upgraded from version 0.2.0 or later, one node at a time and under a writer. Each node
is reloaded, which leaves its server running, and later restarted. In between, each version is the primary for the other one."""
import os
import signal

import tools
from replication import Pair
from replication.mariadb_adapter import MariadbAdapter
from replication.postgres_adapter import PostgresAdapter
from replication.redis_adapter import RedisAdapter
from runner import scenario
from scenarios.versions import upgrade


def expect_no_questions(pair, step):
    primary = pair.settle()
    pair.check()
    answers = {name: pair.counts[name] for name in ("discards", "losses_accepted", "resets") if pair.counts[name]}
    pair.run.expect(not answers, f"the pair needed an operator: {answers}")
    pair.run.step(f"{step}: the primary is on {primary.name}")


def reload_with_new_programs(pair, node):
    server = pair.server(node)
    upgrade(pair.run, node, pair.lab.bin_dir)
    expect_no_questions(pair, f"{node.name} is reloaded")
    pair.run.expect(tools.alive(server), f"the reload has ended the server on {node.name}")


def restart(pair, node):
    node.terminate()
    node.start()
    expect_no_questions(pair, f"{node.name} is restarted")


def move(pair, node):
    pair.wait("the move", lambda: node.ctl("move", pair.adapter.group, "--to", node.name, check=True, timeout=180))
    expect_no_questions(pair, "the group is moved")


def upgrade_database(run, adapter):
    if "accept-loss" not in tools.run([os.path.join(run.older, "clusterctl"), "copy", "--help"], check=False).stdout:
        raise tools.Skip("an older build that has replicated resources")
    for node in (run.alpha, run.beta):
        node.install(run.older)
    with Pair(run, adapter) as pair:
        last = pair.settle()
        first = pair.other(last)
        reload_with_new_programs(pair, first)
        restart(pair, first)
        move(pair, first)
        move(pair, last)
        reload_with_new_programs(pair, last)
        hosts = [tools.identity(each.pid) for each in last.processes("cluster-agent")]
        for host in hosts:
            tools.end_process(host, signal.SIGKILL)
        pair.wait("new agent hosts", lambda: not any(map(tools.alive, hosts)) and last.processes("cluster-agent"))
        expect_no_questions(pair, "a new agent host has found the server that the old one started")
        restart(pair, last)


@scenario(daemons=False, fresh=True, older=True)
def postgres_upgraded(run):
    """PostgreSQL loses no acknowledged commit, and the operator is asked nothing."""
    upgrade_database(run, PostgresAdapter())


@scenario(daemons=False, fresh=True, older=True)
def mariadb_upgraded(run):
    """MariaDB loses no acknowledged commit, and the operator is asked nothing."""
    upgrade_database(run, MariadbAdapter())


@scenario(daemons=False, fresh=True, older=True)
def redis_upgraded(run):
    """Redis loses no confirmed write, and the operator is asked nothing."""
    upgrade_database(run, RedisAdapter())
