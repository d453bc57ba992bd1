"""An administrator starts a database server by hand on the data of a replicated resource. That server must not remain as a second
primary when the cluster takes the resource back."""
from replication import Pair
from replication.adapter import DATA
from replication.mariadb_adapter import MariadbAdapter
from replication.postgres_adapter import PostgresAdapter, as_postgres, sql
from replication.redis_adapter import SERVER, RedisAdapter
from runner import scenario
from tools import alive


def await_notice(pair, node):
    """Returns the server that the status reports."""
    pair.wait("the status to name the server", lambda: "clusterd did not start" in pair.copy(node)["progress"])
    return pair.wait("the server's process", lambda: pair.server(node))


def expect_replaced(pair, node, server):
    pair.settle()
    pair.run.expect(not alive(server), "the server that was started by hand is still running")
    pair.wait("the event", lambda: "clusterd did not start" in " ".join(node.ctl("events", "-n", "1000").stdout.split()))


@scenario(daemons=False, fresh=True)
def postgres_restarted_by_hand(run):
    """`pg_ctl restart` replaces the primary during maintenance. When the maintenance ends, clusterd restarts the server on the same
    node, and a table that only that server has survives."""
    adapter = PostgresAdapter()
    with Pair(run, adapter) as pair:
        node = pair.settle()
        node.ctl("maintenance", "on", adapter.group, check=True)
        as_postgres(node, f"{adapter.bin}/pg_ctl", "-D", adapter.data, "-l", f"{adapter.data}.clusterd/manual.log", "restart")
        server = await_notice(pair, node)
        sql(node, "SET synchronous_commit = local; CREATE TABLE by_hand AS SELECT 7")
        status = node.ctl("status").stdout
        run.expect("clusterctl online" not in status, f"the status advises a command that maintenance refuses:\n{status}")
        node.ctl("maintenance", "off", adapter.group, check=True)
        expect_replaced(pair, node, server)
        run.expect(sql(node, "TABLE by_hand") == "7", "the table is lost")


def started_while_offline(run, adapter, command, answers):
    with Pair(run, adapter) as pair:
        node = pair.settle()
        node.ctl("offline", adapter.group, check=True, timeout=180)
        pair.wait("both servers to stop", lambda: all(pair.copy(each)["role"] == "stopped" for each in pair.nodes))
        node.run(["sh", "-c", f"setsid -f {command} >/dev/null 2>&1"])
        pair.wait("the server to answer", lambda: node.run(answers))
        server = await_notice(pair, node)
        node.ctl("online", adapter.group, "--no-wait", check=True)
        expect_replaced(pair, node, server)
    return node


@scenario(daemons=False, fresh=True)
def mariadb_started_by_hand(run):
    """MariaDB is started while the group is offline, and is stopped when the group is brought online."""
    adapter, socket = MariadbAdapter(), "--socket=/run/mariadb-tmp/manual.sock"
    command = f"mariadbd --defaults-file={DATA}/my.cnf --user=mysql --datadir={adapter.data} --skip-networking {socket}"
    started_while_offline(run, adapter, command, ["mariadb-admin", socket, "ping"])


@scenario(daemons=False, fresh=True)
def redis_started_by_hand(run):
    """Redis is started while the group is offline, and is stopped when the group is brought online. Its files are kept."""
    command = f"setpriv --reuid=redis --regid=redis --clear-groups {SERVER} --dir /var/lib/redis --bind 127.0.0.1"
    node = started_while_offline(run, RedisAdapter(), command, ["redis-cli", "-e", "set", "by-hand", "yes"])
    kept = node.run(["sh", "-c", "grep by-hand /var/lib/redis/clusterd-old-*/dump.rdb"], check=False)
    run.expect(kept.returncode == 0, f"the write of the manual server was not kept: {kept.stderr}")
