"""An administrator starts a database server by hand on the data of a replicated resource. No application reaches it, and it
does not remain as a second primary when the cluster takes the resource back."""
import socket

from replication import Pair
from replication.adapter import DATA
from replication.mariadb_adapter import MariadbAdapter
from replication.postgres_adapter import PostgresAdapter, as_postgres, sql
from replication.redis_adapter import SERVER, RedisAdapter
from replication.writer import ADDRESSES
from routing import socket_in
from runner import scenario
from tools import alive

AS_NOBODY = ["setpriv", "--reuid=nobody", "--regid=nogroup", "--clear-groups"]
CONNECT = "import socket, sys; client = socket.socket(socket.AF_UNIX); client.connect(sys.argv[1]); "


def await_notice(pair, node):
    """Returns the server that the status reports."""
    pair.wait("the status to name the server", lambda: "clusterd did not start" in pair.copy(node)["progress"])
    return pair.wait("the server's process", lambda: pair.server(node))


def expect_isolated(pair, node, port, path):
    """The server listens on the port and on the Unix socket, but only an administrator gets through."""
    def connects(pid, address):
        with socket_in(pid, socket.AF_INET) as client:
            client.settimeout(10)
            return client.connect_ex((address, port)) == 0

    def refuses_nobody():
        return "PermissionError" in node.run([*AS_NOBODY, "/usr/bin/python3", "-Sc", CONNECT, path], check=False).stderr
    pair.wait("the server to listen", lambda: node.run(["ss", "-Hltn", f"sport = :{port}"]).stdout)
    pair.run.expect(not connects(pair.lab.client_holder[0], ADDRESSES[node.name]), "a remote client reaches the server")
    pair.run.expect(not connects(node.init[0], "127.0.0.1"), "a local client reaches the server's port")
    node.run([*AS_NOBODY, "test", "-S", path])
    pair.wait("the Unix socket to refuse other users", refuses_nobody, limit=20)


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
        directory = sql(node, "SHOW unix_socket_directories").split(",")[0]
        expect_isolated(pair, node, 5432, f"{directory}/.s.PGSQL.5432")
        sql(node, "SET synchronous_commit = local; CREATE TABLE by_hand AS SELECT 7")
        status = node.ctl("status").stdout
        run.expect("clusterctl online" not in status, f"the status advises a command that maintenance refuses:\n{status}")
        node.ctl("maintenance", "off", adapter.group, check=True)
        expect_replaced(pair, node, server)
        run.expect(sql(node, "TABLE by_hand") == "7", "the table is lost")


def start_while_offline(pair, command, write):
    """Returns the last primary's node, and the server that was started there."""
    node = pair.settle()
    node.ctl("offline", pair.adapter.group, check=True, timeout=180)
    pair.wait("both servers to stop", lambda: all(pair.copy(each)["role"] == "stopped" for each in pair.nodes))
    node.run(["sh", "-c", f"mkdir -m 777 /run/manual; setsid -f {command} >/dev/null 2>&1"])
    pair.wait("the administrator's write", lambda: node.run(write))
    return node, await_notice(pair, node)


def choose_changed_copy(pair, node, server):
    """Nothing is promoted until the operator has chosen a copy, and both copies are readable meanwhile."""
    node.ctl("online", pair.adapter.group, "--no-wait", check=True)
    pair.wait("two read-only servers", lambda: all(pair.copy(each)["role"] == "replica" for each in pair.nodes))
    pair.wait("the status to ask", lambda: "copy use" in " ".join(node.ctl("status").stdout.split()))
    for each in pair.nodes:
        pair.wait(f"a client to read on {each.name}", lambda each=each: pair.ask(pair.adapter.keys, each.name))
    node.ctl("copy", "use", pair.adapter.resource, "--node", node.name, input=pair.adapter.resource + "\n", check=True, timeout=180)
    expect_replaced(pair, node, server)


@scenario(daemons=False, fresh=True)
def mariadb_started_by_hand(run):
    """MariaDB is started while the group is offline. After `copy use`, the replica has the administrator's write too."""
    adapter, path = MariadbAdapter(), "/run/manual/socket"
    command = f"mariadbd --defaults-file={DATA}/my.cnf --user=mysql --datadir={adapter.data} --bind-address=0.0.0.0 --socket={path}"
    with Pair(run, adapter) as pair:
        node, server = start_while_offline(pair, command, ["mariadb", "-S", path, "-e", "CREATE DATABASE by_hand"])
        expect_isolated(pair, node, 3306, path)
        choose_changed_copy(pair, node, server)
        pair.other(node).run(["test", "-d", f"{adapter.data}/by_hand"])


@scenario(daemons=False, fresh=True)
def redis_started_by_hand(run):
    """Redis is started while the group is offline. A local application that has got through is disconnected."""
    path = "/run/manual/socket"
    command = (f"setpriv --reuid=redis --regid=redis --clear-groups {SERVER} /etc/redis/redis.conf --pidfile '' "
               f"--unixsocket {path} --unixsocketperm 777 --bind 0.0.0.0")
    with Pair(run, RedisAdapter()) as pair:
        node, server = start_while_offline(pair, command, ["redis-cli", "-s", path, "-e", "set", "by-hand", "yes"])
        expect_isolated(pair, node, 6379, path)
        ignore_mode = ["--inh-caps=+dac_override", "--ambient-caps=+dac_override"]  # as if it had connected before the mode changed
        node.run([*AS_NOBODY, *ignore_mode, "/usr/bin/python3", "-Sc", CONNECT + "assert not client.recv(1)", path], timeout=60)
        choose_changed_copy(pair, node, server)
        value = pair.ask(lambda connection: connection("GET", "by-hand"), pair.other(node).name)
        run.expect(value == "yes", f"the replica has {value} instead of the administrator's write")
