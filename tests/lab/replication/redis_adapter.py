"""Redis for the harness, in the layout of Debian's package, with Debian's python3-redis as the client.

The environment variable LAB_REDIS_SERVER names another server program, such as a valkey-server.
"""
import importlib
import os
import re
import sys

import config
from replication.adapter import DATA, Adapter, timing_element

SERVER = os.environ.get("LAB_REDIS_SERVER", "/usr/bin/redis-server")
PASSWORD = "a \"quoted\" pass\\word #1"
PASSWORD_FILE = "/run/lab/redis-password"
REPOSITORY = os.path.join(os.path.dirname(os.path.abspath(__file__)), "../../..")


def debian_module(name):
    """Imports a pure Python module that Debian has installed, even if the lab runs under another interpreter."""
    if "/usr/lib/python3/dist-packages" not in sys.path:
        sys.path.append("/usr/lib/python3/dist-packages")
    return importlib.import_module(name)


def in_lab(text):
    """The text of an example or a recipe, with the lab's addresses and paths."""
    for there, here in (('10.0.0.11"', f'{config.SERVICE_NET}.1"'), ('10.0.0.12"', f'{config.SERVICE_NET}.2"'),
                        ("10.0.0.", f"{config.SERVICE_NET}."), ("192.168.50.", f"{config.HEARTBEAT_NET}."),
                        ("/etc/clusterd/secrets/redis", PASSWORD_FILE), ('name="shop"', 'name="lab"')):
        text = text.replace(there, here)
    return text


def example_xml(name, quorum, permit_s):
    """An example for a busy machine: the permit is longer, and a slow replica is not marked as outdated so soon."""
    with open(f"{REPOSITORY}/config/examples/{name}.xml") as file:
        text = in_lab(file.read())
    text = re.sub(r"<quorum [^>]*>", f'<quorum disk="{quorum}"/> {timing_element(permit_s)}', text)
    return text.replace("<redis ", f'<redis max-loss="20s" program="{SERVER}" ')


class RedisConnection:
    """One connection that neither reconnects nor repeats a command."""

    def __init__(self, address, port=6379, timeout=10, password=PASSWORD, kind="Connection", **options):
        self._connection = getattr(debian_module("redis"), kind)(host=address, port=port, password=password, socket_timeout=timeout,
                                                                 socket_connect_timeout=1, decode_responses=True, **options)
        self._connection.connect()

    def send(self, *command):
        self._connection.send_command(*command)

    def __call__(self, *command):
        self.send(*command)
        return self._connection.read_response()

    def info(self, section):
        return dict(line.split(":", 1) for line in self("INFO", section).splitlines() if ":" in line)

    def close(self):
        self._connection.disconnect()


class RedisAdapter(Adapter):
    programs = (os.path.basename(os.path.realpath(SERVER)),)
    copy_ends_with_process = True
    disk_mib = 64

    def __init__(self, attributes='accept-loss="no"', append_only=("alpha",)):
        """By default one node has an append-only file and the other has only snapshots, so that one run covers both."""
        self.attributes, self.append_only = attributes, append_only
        debian_module("redis")

    def resource_xml(self):
        return (f'<redis name="{self.resource}" data="/var/lib/redis" config="/etc/redis/redis.conf" program="{SERVER}" '
                f'password-file="{PASSWORD_FILE}" hang-timeout="4s" {self.attributes}> <restart limit="100"/> </redis>')

    def boot_commands(self, node):
        return [f"install -d -m 750 -o redis -g redis {DATA}/redis /run/lab/redis-log",
                "test -d /run/lab/etc-redis || cp -a /etc/redis /run/lab/etc-redis",
                f"mount --bind {DATA}/redis /var/lib/redis",
                "mount --bind /run/lab/redis-log /var/log/redis",
                "mount --bind /run/lab/etc-redis /etc/redis"]

    def prepare(self, node):
        node.run(["sh", "-c", f"umask 077; cat > {PASSWORD_FILE}"], input=PASSWORD + "\n")
        if node.name in self.append_only:
            self.configure(node, "appendonly yes")

    @staticmethod
    def configure(node, line):
        node.run(["tee", "-a", "/etc/redis/redis.conf"], input=line + "\n")

    def connect(self, address):
        return RedisConnection(address)

    def create_schema(self, connection):
        connection("SET", "created", "yes")

    def write(self, connection, key):
        connection("SADD", "keys", key)
        return connection("WAIT", 1, 200) >= 1

    def contains(self, connection, key):
        return connection("SISMEMBER", "keys", key) == 1

    def keys(self, connection):
        return [int(key) for key in connection("SMEMBERS", "keys")]

    def repair(self, node, message):
        """A power cut can leave a hole in the part of the append-only file that was not flushed yet."""
        if "redis-check-aof" not in message:
            return False
        manifest = "/var/lib/redis/appendonlydir/appendonly.aof.manifest"
        checked = node.run(["redis-check-aof", "--fix", manifest], input="y\n", check=False)
        print(checked.stdout)
        return "truncated" in checked.stdout

    def use_disk_space(self, connection):
        connection("SET", "ballast", os.urandom(100_000))
        connection("BGSAVE")
