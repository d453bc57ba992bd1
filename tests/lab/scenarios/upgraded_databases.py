"""A pair that runs a replicated database is upgraded from version 0.2.0 or later, one node at a time and under a writer. Each node
is reloaded, which leaves its server running, and later restarted. In between, each version is the primary for the other one."""
import json
import os
import signal

import config
import tools
from replication import Pair
from replication.mariadb_adapter import MariadbAdapter
from replication.postgres_adapter import PostgresAdapter
from replication.redis_adapter import PASSWORD, RedisAdapter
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


class WithOwnPassword(RedisAdapter):
    """Its XML does not show that clients need a password, so only the older version publishes it by default."""

    def __init__(self):
        super().__init__('accept-loss="no" password-for="clusterd"')

    def prepare(self, node):
        super().prepare(node)
        self.configure(node, f"requirepass {json.dumps(PASSWORD)}")


def access_findings(node):
    return [each for each in node.status()["diagnosis"]["findings"] if each["code"].startswith(("access-", "config-"))]


def apply_reach(pair, node, attribute, **options):
    xml = pair.adapter.cluster_xml(config.quorum_of(pair.lab.disk_kind)).replace("<redis ", f"<redis {attribute} ")
    return node.ctl("apply", "/dev/stdin", "--yes", input=xml, **options)


def is_open_at(pair, node):
    try:
        return pair.ask(lambda connection: connection("PING"), node.name) == "PONG"
    except tools.LabError:
        return False


def mixed_pair(run):
    for node in (run.alpha, run.beta):
        node.install(run.older)
    return Pair(run, WithOwnPassword())


@scenario(daemons=False, fresh=True, older=True)
def upgrade_keeps_access(run):
    """A database that was open by default stays open on both nodes, with a finding until its `reach` is written."""
    with mixed_pair(run) as pair:
        last = pair.settle()
        first = pair.other(last)
        reload_with_new_programs(pair, first)
        move(pair, first)
        run.expect(all(is_open_at(pair, node) for node in pair.nodes), "a node has closed the port")
        run.expect("Every host can connect" in str(access_findings(first)), f"no finding: {access_findings(first)}")
        reload_with_new_programs(pair, last)
        for node in pair.nodes:
            pair.wait("the former value", lambda node=node: "reach = 'all'" in node.run(["cat", "/run/lab/cluster.xml"]).stdout)
        refused = apply_reach(pair, first, "")
        run.expect(refused.returncode == 5 and "'reach'" in refused.stderr, f"the omission was not refused: {refused.stderr}")
        run.expect(all(is_open_at(pair, node) and access_findings(node) for node in pair.nodes), "something was decided")
        apply_reach(pair, first, 'reach="all"', check=True)
        pair.wait("the finding to end", lambda: not any(map(access_findings, pair.nodes)))


@scenario(daemons=False, fresh=True, older=True)
def private_beside_an_older_node(run):
    """The older node reads the new default in the stored text, while users see their own text."""
    with mixed_pair(run) as pair:
        newer = pair.other(pair.settle())
        reload_with_new_programs(pair, newer)
        for attribute in ('reach="nodes"', ""):
            apply_reach(pair, newer, attribute, check=True)
        run.expect("reach" not in newer.ctl("show", "config", check=True).stdout, "the user's text was changed")
        pair.wait("the older node's text", lambda: "reach = 'nodes'" in pair.other(newer).ctl("show", "config").stdout)
        run.expect(not any(is_open_at(pair, node) for node in pair.nodes), "a node has opened the port")
        apply_reach(pair, newer, 'reach="all"', check=True)
        pair.settle()
