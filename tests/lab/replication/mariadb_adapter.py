"""MariaDB for the replication harness, in a directory of its own or in the layout of Debian's package."""
import importlib
import os
import shutil
import sys

import config
from replication.adapter import DATA, Adapter, timing_element
from tools import Skip

DEBIAN_MODULES = "/usr/lib/python3/dist-packages"
PASSWORD_FILE = f"{DATA}/password"
PASSWORD = "it's a \\ \"test\" #1; $x"
SMALL_SERVER = """[mariadbd]
innodb_buffer_pool_size = 16M
innodb_log_file_size = 8M
innodb_log_buffer_size = 2M
innodb_use_native_aio = OFF
aria_pagecache_buffer_size = 4M
key_buffer_size = 1M
open_files_limit = 1024
tmpdir = /run/mariadb-tmp
log_error = /run/lab/mariadb.log
"""
SCHEMA = """CREATE DATABASE IF NOT EXISTS shop;
CREATE TABLE IF NOT EXISTS shop.orders (id BIGINT PRIMARY KEY);
CREATE TABLE IF NOT EXISTS shop.ballast (content LONGBLOB);
CREATE USER IF NOT EXISTS clerk IDENTIFIED BY 'clerk';
GRANT ALL ON shop.* TO clerk;
"""


def load_client():
    """PyMySQL is pure Python, so Debian's package also works with another interpreter."""
    if not shutil.which("mariadbd", path="/usr/sbin:/usr/libexec"):
        raise Skip("MariaDB")
    if DEBIAN_MODULES not in sys.path:
        sys.path.append(DEBIAN_MODULES)
    try:
        return importlib.import_module("pymysql")
    except ImportError as error:
        raise Skip("PyMySQL") from error


def execute(connection, statement, *values):
    with connection.cursor() as cursor:
        cursor.execute(statement, values or None)
        return cursor.fetchall()


class MariadbAdapter(Adapter):
    """Both nodes begin with an empty data directory."""

    programs = ("mariadbd",)
    copy_ends_with_process = True
    data = f"{DATA}/mysql"
    layout = f'data="{data}" config="{DATA}/my.cnf"'

    def __init__(self, replication="sync"):
        self.client = load_client()
        self.replication = replication
        self.strict, self.may_lose = replication == "strict", replication == "async"
        self.nodes = []

    def resource_xml(self):
        return (f'<mariadb name="db" {self.layout} password-file="{PASSWORD_FILE}" replication="{self.replication}" '
                'hang-timeout="8s"> <restart limit="100" delay="100ms"/> </mariadb>')

    def boot_commands(self, node):
        return ["touch /run/lab/mariadb.log", "chown mysql /run/lab/mariadb.log", "chmod o+x /run/lab",
                "install -d -o mysql /run/mariadb-tmp"]

    def prepare(self, node):
        self.nodes.append(node)
        node.run(["sh", "-c", f"umask 077; cat > {PASSWORD_FILE}"], input=PASSWORD + "\n")
        node.run(["sh", "-c", f"umask 022; cat > {DATA}/my.cnf"], input=SMALL_SERVER)
        node.run(["install", "-d", "-o", "mysql", "-g", "mysql", f"{DATA}/mysql"])

    def sql(self, node, statements):
        """Runs the statements as root through the node's socket, and returns the output."""
        return node.run(["mariadb", "--no-defaults", "--batch", "--skip-column-names"], input=statements).stdout.strip()

    def connect(self, address):
        return Connection(self.client, address)

    def create_schema(self, connection):
        """Only root can create the first account, so the statements run on the primary's node once it has a replica."""
        replicas = "SELECT COUNT(*) FROM information_schema.PROCESSLIST WHERE COMMAND = 'Binlog Dump'"
        for node in self.nodes:
            if os.path.exists(f"/proc/{node.init[0]}/root/run/mysqld/mysqld.sock") and self.sql(node, replicas) != "0":
                self.sql(node, SCHEMA)
        self.keys(connection)

    def write(self, connection, key):
        execute(connection, "INSERT INTO orders VALUES (%s)", key)
        return True

    def contains(self, connection, key):
        return bool(execute(connection, "SELECT 1 FROM orders WHERE id = %s", key))

    def keys(self, connection):
        return [key for (key,) in execute(connection, "SELECT id FROM orders")]

    def use_disk_space(self, connection):
        execute(connection, "INSERT INTO ballast VALUES (REPEAT('x', 200000))")
        execute(connection, "DELETE FROM ballast")


class Connection:
    """Logs in at its first use, because the harness opens a connection before the account exists."""

    def __init__(self, client, address):
        self._connection = client.connect(host=address, user="clerk", password="clerk", database="shop", autocommit=True,
                                          connect_timeout=3, read_timeout=15, write_timeout=15, defer_connect=True)
        self._used = False

    def cursor(self):
        if not self._used:
            self._used = True
            self._connection.connect()
        return self._connection.cursor()

    def close(self):
        if self._connection.open:
            self._connection.close()


class DebianAdapter(MariadbAdapter):
    """The resource has no attribute for the layout. Both nodes begin with the database that Debian's package creates."""

    data = "/var/lib/mysql"
    layout = ""

    def boot_commands(self, node):
        return super().boot_commands(node) + [
            f"mkdir -p {DATA}/mysql", f"test -d {DATA}/etc || cp -a /etc/mysql {DATA}/etc",
            f"mount --bind {DATA}/mysql /var/lib/mysql", f"mount --bind {DATA}/etc /etc/mysql"]

    def prepare(self, node):
        super().prepare(node)
        node.run(["cp", f"{DATA}/my.cnf", "/etc/mysql/mariadb.conf.d/90-small.cnf"])
        node.run(["mariadb-install-db", "--rpm", "--cross-bootstrap", "--user=mysql", "--disable-log-bin", "--skip-test-db"],
                 timeout=120)
        node.run(["touch", "/var/lib/mysql/debian-10.11.flag"])


class RecipeAdapter(DebianAdapter):
    """The example file with the lab's addresses, quorum disk and permit."""

    def cluster_xml(self, quorum):
        with open(os.path.join(os.path.dirname(__file__), "../../../config/examples/mariadb-replicated.xml")) as file:
            text = file.read()
        for old, new in (("192.168.50.", f"{config.HEARTBEAT_NET}."), ("10.0.0.100", config.ADDRESS),
                         ("10.0.0.1", f"{config.SERVICE_NET}."), ('name="shop"', 'name="lab"'),
                         ("/etc/clusterd/secrets/mariadb", PASSWORD_FILE),
                         ('/dev/disk/by-id/scsi-36001405a"/>', f'{quorum}"/> {timing_element(self.permit_s)}')):
            text = text.replace(old, new)
        return text
