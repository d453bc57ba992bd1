"""PostgreSQL for the replication harness, with a data directory of its own or with Debian's layout."""
import os

from replication.adapter import DATA, Adapter
from replication.postgres_client import Connection
from tools import Skip

PASSWORD_FILE = "/run/lab/pg-password"
PASSWORD = "it's a \\ pass:word"
SMALL_SERVER = """
shared_buffers = 4MB
max_connections = 80
min_wal_size = 2MB
max_wal_size = 8MB
ssl = off
unix_socket_directories = '/run/postgresql'
"""
CLIENTS = "host all postgres 10.77.0.9/32 trust\nhost replication postgres 10.77.0.9/32 trust\n"


def newest_version():
    versions = os.listdir("/usr/lib/postgresql") if os.path.isdir("/usr/lib/postgresql") else []
    versions = [each for each in versions if os.path.exists(f"/usr/lib/postgresql/{each}/bin/postgres")]
    if not versions:
        raise Skip("PostgreSQL")
    return max(versions, key=int)


def as_postgres(node, *arguments, **options):
    return node.run(["setpriv", "--reuid=postgres", "--regid=postgres", "--init-groups", "env", "-C", "/",
                     "PGHOST=/run/postgresql", *arguments], **options)


def sql(node, statement):
    """Runs a statement as the superuser on that node, and returns the output."""
    return as_postgres(node, f"/usr/lib/postgresql/{newest_version()}/bin/psql", "-XqAtc", statement).stdout.strip()


class PostgresAdapter(Adapter):
    """The nodes in `initialized` start with a database that has a user's table. The others start with an empty directory."""

    programs = ("postgres",)
    disk_mib = 384
    permit_s = 2
    data = f"{DATA}/pg"

    def __init__(self, replication="sync", initialized=("alpha",)):
        self.replication, self.initialized = replication, initialized
        self.strict, self.may_lose = replication == "strict", replication == "async"
        self.version = newest_version()
        self.bin = f"/usr/lib/postgresql/{self.version}/bin"

    def location(self):
        return f'data="{self.data}"'

    def resource_xml(self):
        return (f'<postgres name="db" {self.location()} password-file="{PASSWORD_FILE}" replication="{self.replication}" '
                'slot-limit="32" hang-timeout="6s"> <restart limit="20"/> </postgres>')

    def boot_commands(self, node):
        return ["install -d -o postgres -g postgres /run/postgresql", "mount -t tmpfs tmpfs /dev/shm"]

    def prepare(self, node):
        node.run(["sh", "-ec", f"chmod 755 /run/lab; umask 077; cat >{PASSWORD_FILE}"], input=PASSWORD + "\n")
        self.create_database(node)

    def create_database(self, node):
        node.run(["sh", "-ec", f"install -d -o postgres -m 700 {self.data} {self.data}.clusterd; "
                  f"install -o postgres /dev/null /run/lab/postgres.log; "
                  f"ln -s /run/lab/postgres.log {self.data}.clusterd/server.log"])
        if node.name in self.initialized:
            as_postgres(node, f"{self.bin}/initdb", "--no-sync", "--wal-segsize=1", "--locale=C", "--auth=peer", self.data)
            self.configure(node, self.data)
            as_postgres(node, f"{self.bin}/postgres", "--single", "-F", "-D", self.data,
                        input=f"CREATE TABLE made_on_{node.name} ()\n")

    def configure(self, node, directory):
        as_postgres(node, "tee", "-a", f"{directory}/postgresql.conf", input=SMALL_SERVER)
        as_postgres(node, "tee", "-a", f"{directory}/pg_hba.conf", input=CLIENTS)

    def connect(self, address, dbname="postgres", **options):
        return Connection(host=address, user="postgres", dbname=dbname, connect_timeout=5, sslmode="disable",
                          gssencmode="disable", tcp_user_timeout=8000, keepalives_idle=2, keepalives_interval=2, **options)

    def create_schema(self, connection):
        connection.query("CREATE TABLE IF NOT EXISTS written (key bigint PRIMARY KEY); CREATE TABLE IF NOT EXISTS ballast (n int)")

    def write(self, connection, key):
        connection.query(f"INSERT INTO written VALUES ({key})")
        return True

    def contains(self, connection, key):
        return bool(connection.query(f"SELECT 1 FROM written WHERE key = {key}"))

    def keys(self, connection):
        return [int(row[0]) for row in connection.query("SELECT key FROM written")]

    def use_disk_space(self, connection):
        connection.query("SET synchronous_commit = local; TRUNCATE ballast; INSERT INTO ballast SELECT generate_series(1, 100000)")


class DebianPostgresAdapter(PostgresAdapter):
    """Both nodes start with the empty cluster that Debian's package creates."""

    def __init__(self):
        super().__init__()
        self.data = f"/var/lib/postgresql/{self.version}/main"
        self.configuration = f"/etc/postgresql/{self.version}/main"

    def location(self):
        return f'cluster="{self.version}/main"'

    def boot_commands(self, node):
        places = {f"{DATA}/etc": "/etc/postgresql", f"{DATA}/lib": "/var/lib/postgresql", "/run/lab/log": "/var/log/postgresql"}
        return super().boot_commands(node) + [f"install -d -o postgres -g postgres {own}; mount --bind {own} {usual}"
                                              for own, usual in places.items()]

    def create_database(self, node):
        node.run(["pg_createcluster", "--locale=C.UTF-8", "--port=5432", self.version, "main",
                  "--", "--wal-segsize=1", "--no-sync"])
        self.configure(node, self.configuration)

    def leave_to_clusterd(self, node):
        as_postgres(node, "tee", f"{self.configuration}/start.conf", input="manual\n")
