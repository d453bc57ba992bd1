"""What an administrator, or the distribution's unit, does with each kind of server without clusterd."""
import glob
import os
import shlex
import signal

from replication.postgres_adapter import sql
from replication.redis_adapter import PASSWORD, SERVER
from tools import run


class ByHand:
    user = ""
    folder = ""  # The data directory's name on the data disk.
    id_file = ""
    stop_signal = signal.SIGTERM

    def __init__(self, adapter):
        self.adapter = adapter

    def command(self, public):
        """A public server listens on all addresses. Otherwise it listens on the loopback address, as Debian's units do."""
        raise NotImplementedError

    def ping(self, node):
        """Raises a LabError until the server answers on its Unix socket."""
        raise NotImplementedError

    def write(self, node, key):
        raise NotImplementedError

    def start(self, node, public):
        """Returns a function that tells whether the server has exited."""
        exited = os.path.join(node.directory, "by-hand.exited")
        run(["rm", "-f", exited])
        server = shlex.join(["setpriv", f"--reuid={self.user}", f"--regid={self.user}", "--init-groups", *self.command(public)])
        node.background(shlex.join(["sh", "-c", f"{server}; touch /run/lab/by-hand.exited"]), "by-hand.log")
        return lambda: os.path.exists(exited)

    def empty(self, node):
        run(["find", node.data_disk.path(self.folder), "-mindepth", "1", "-delete"])
        run(["sync", "--file-system", node.data_disk.path()])

    def remove_old_copies(self, node):
        """clusterd never deletes the data that it has set aside, and the disk is small. Returns the number of copies."""
        data = node.data_disk.path(self.folder)
        old = glob.glob(f"{data}.clusterd/replaced-[0-9]*") + glob.glob(f"{data}/.clusterd/replaced-[0-9]*")
        if old:
            run(["rm", "-rf", *old])
        return len(old)

    def back_up(self, node):
        run(["rm", "-rf", f"{node.directory}/backup"])
        run(["cp", "-a", node.data_disk.path(self.folder), f"{node.directory}/backup"], timeout=180)

    def restore(self, node, with_id):
        self.empty(node)
        run(["cp", "-a", f"{node.directory}/backup/.", node.data_disk.path(self.folder)], timeout=180)
        if not with_id:
            run(["rm", "-f", node.data_disk.path(f"{self.folder}/{self.id_file}")])
        run(["sync", "--file-system", node.data_disk.path()])


class PostgresByHand(ByHand):
    user, folder, id_file = "postgres", "pg", "clusterd.id"
    stop_signal = signal.SIGINT

    def command(self, public):
        return [f"{self.adapter.bin}/postgres", "-D", self.adapter.data, "-h", "*" if public else "127.0.0.1"]

    def ping(self, node):
        sql(node, "SELECT 1")

    def write(self, node, key):
        sql(node, "SELECT pg_promote() WHERE pg_is_in_recovery()")
        sql(node, f"SET synchronous_commit = local; INSERT INTO written VALUES ({key})")


class MariadbByHand(ByHand):
    """For the layout of Debian's package."""

    user, folder, id_file = "mysql", "mysql", "clusterd-copy.id"

    def command(self, public):
        return ["mariadbd", f"--bind-address={'0.0.0.0' if public else '127.0.0.1'}"]

    def start(self, node, public):
        node.run(["install", "-d", "-o", "mysql", "/run/mysqld"])
        return super().start(node, public)

    def ping(self, node):
        self.adapter.sql(node, "SELECT 1")

    def write(self, node, key):
        self.adapter.sql(node, f"INSERT INTO shop.orders VALUES ({key})")


class RedisByHand(ByHand):
    user, folder, id_file = "redis", "redis", "clusterd.stopped"
    socket = "/var/log/redis/by-hand.sock"

    def command(self, public):
        return [SERVER, "/etc/redis/redis.conf", "--daemonize", "no", "--unixsocket", self.socket,
                *(("--bind", "0.0.0.0", "--requirepass", PASSWORD) if public else ())]

    def _send(self, node, *command):
        node.run(["redis-cli", "-e", "-s", self.socket, *command], env={"REDISCLI_AUTH": PASSWORD})

    def ping(self, node):
        self._send(node, "DBSIZE")

    def write(self, node, key):
        self._send(node, "SADD", "keys", key)
