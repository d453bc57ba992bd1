"""Restarts and drills as operations of the daemon: interrupted, beside an older build, and with databases."""
import json

import config
from replication import Pair
from replication.mariadb_adapter import MariadbAdapter
from replication.postgres_adapter import PostgresAdapter, sql
from replication.redis_adapter import RedisAdapter
from runner import scenario
from tools import wait_for

# Its stop lasts while /run/hold exists.
SLOW_GROUP = """<group name="slow" preferred="alpha"><script name="job" start="/bin/touch /run/job"
  status="/bin/sh -c 'test -e /run/job || exit 3'"
  stop="/bin/sh -c 'touch /run/stopping; while [ -e /run/hold ]; do sleep 0.1; done; rm -f /run/job'" offline-timeout="2min"/>
</group></cluster>"""


def has_file(node, path):
    return node.run(["test", "-e", path], check=False).returncode == 0


def begin_held_restart(run):
    run.alpha.run(["sh", "-c", "rm -f /run/stopping; touch /run/hold"])
    run.expect(run.alpha.ctl("restart", "job", "--timeout", "2s").returncode == 4, "the restart did not time out")
    wait_for("the stop", lambda: has_file(run.alpha, "/run/stopping"))
    return json.loads(run.beta.ctl("--json", "operations", check=True).stdout)["operations"][-1]["id"]


@scenario(fresh=True, **config.PATIENT)
def restart_outlives_its_node(run):
    """A restart ends with the service online although clusterctl, the worker or the whole node ends during the stop."""
    run.start_both()
    xml = run.alpha.ctl("show", "config").stdout.replace("</cluster>", SLOW_GROUP)
    run.alpha.ctl("apply", "--yes", "-", input=xml, check=True)
    restart = begin_held_restart(run)
    run.alpha.kill_worker()
    run.alpha.run(["rm", "/run/hold"])
    run.step(run.beta.ctl("operations", restart, check=True).stdout)
    run.expect(has_file(run.alpha, "/run/job"), "the job does not run")

    restart = begin_held_restart(run)
    run.alpha.power_cut()
    said = run.beta.ctl("operations", restart).stderr
    run.expect("alpha was lost" in said and has_file(run.beta, "/run/job"), f"beta has not started the job: {said}")
    run.lab.baseline = None
    run.alpha.power_on()
    run.settled("beta")


@scenario(fresh=True, older=True, **config.PATIENT)
def operations_beside_an_older_build(run):
    """Restarts and drills work on both nodes of a mixed pair, and an update is not refused."""
    run.beta.install(run.older)
    run.start_both()
    for node in (run.alpha, run.beta):
        for command in (["restart", "web"], ["drill", "web", "--yes"]):
            run.step(node.run([run.lab.program("clusterctl"), *command], timeout=120).stdout)
            run.settled("alpha")
    run.alpha.ctl("drill", "web", "--yes", "--hard", check=True)
    run.settled("alpha")
    run.expect("has not reported" not in run.alpha.ctl("update", "--dry-run").stderr, "the peer's operations are missing")
    run.lab.baseline = None


def roll(run, pair, moves):
    primary = pair.settle()
    servers = [pair.server(node) for node in pair.nodes]
    run.step(primary.ctl("restart", "--rolling", pair.adapter.group, check=True, timeout=300).stdout)
    pair.settle((pair.other(primary) if moves else primary).name)
    run.expect(not any(pair.server(node) in servers for node in pair.nodes), "a server was not restarted")


def drill(run, pair):
    primary = pair.settle()
    run.step(primary.ctl("drill", pair.adapter.group, "--yes", check=True, timeout=300).stdout)
    pair.settle(primary.name)


@scenario(daemons=False, fresh=True)
def postgres_drilled_and_rolled(run):
    """A drill waits for the replica, and rolling restarts raise and lower max_connections. No write is lost."""
    with Pair(run, PostgresAdapter()) as pair:
        drill(run, pair)
        for limit, moves in (("150", True), ("50", False)):
            sql(pair.settle(), f"ALTER SYSTEM SET max_connections = {limit}")
            roll(run, pair, moves)
            run.expect([sql(node, "SHOW max_connections") for node in pair.nodes] == [limit] * 2, f"the limit is not {limit}")


@scenario(daemons=False, fresh=True)
def postgres_restart_with_a_typo(run):
    """A restart is refused while the primary could not read its configuration, and works after the correction."""
    with Pair(run, PostgresAdapter()) as pair:
        primary = pair.settle()
        settings = f"{pair.adapter.data}/postgresql.conf"
        primary.run(["sed", "-i", "$a mistyped = 1", settings])
        refused = primary.ctl("restart", "db")
        run.step(refused.stderr)
        run.expect(refused.returncode == 5 and "mistyped" in refused.stderr, "the restart was not refused")
        primary.run(["sed", "-i", "/^mistyped/d", settings])
        primary.ctl("restart", "db", check=True, timeout=300)
        pair.settle()


@scenario(daemons=False, fresh=True)
def mariadb_drilled_and_rolled(run):
    """A drill and a rolling restart of MariaDB lose no write."""
    with Pair(run, MariadbAdapter()) as pair:
        drill(run, pair)
        roll(run, pair, moves=True)


@scenario(daemons=False, fresh=True)
def redis_drilled_and_rolled(run):
    """A drill and a rolling restart of Redis lose no write."""
    with Pair(run, RedisAdapter()) as pair:
        drill(run, pair)
        roll(run, pair, moves=True)
