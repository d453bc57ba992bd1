"""The setups that the benchmark `databases` compares. Each runs a primary and a replica on the lab's two nodes."""
import contextlib
import json
import os

import config
from database_clients import (PASSWORD, SENTINEL_PORT, PatroniClient, PostgresClient, RedisClient, RedisConnection,
                              SentinelClient, query)
from replication import Adapter, Pair
from replication.adapter import DATA
from replication.data_disk import DataDisk
from replication.writer import ADDRESSES, FLOATING, in_network_of
from runner import Run
from tools import LabError, wait_for
from world import Lab

DISK_MIB = 16384  # The image is sparse.
LIMIT_S = 120
THIRD_MACHINE = f"{config.SERVICE_NET}.{config.CLIENT_HOST}"
OWN_ADDRESSES = {name: ADDRESSES[name] for name in config.NODES}
FIRST_LINK_OF_ALPHA = f"{config.HEARTBEAT_NET}.1"
AS_POSTGRES = "setpriv --reuid=postgres --regid=postgres --init-groups env -C /"
TRUSTED = ["local all all trust", "host all all 10.0.0.0/8 trust", "host replication all 10.0.0.0/8 trust"]
REDIS_BOOT = [f"install -d -o redis -g redis {DATA}/redis"]
POSTGRES_BOOT = [f"install -d -o postgres -g postgres -m 700 {DATA}/pg", f"chown postgres {DATA}",
                 "install -d -o postgres -g postgres /run/postgresql", "mount -t tmpfs tmpfs /dev/shm"]


def postgres_bin():
    return f"/usr/lib/postgresql/{max(os.listdir('/usr/lib/postgresql'), key=int)}/bin"


def write_file(path, text, mode=0o644):
    with open(path, "w", opener=lambda name, flags: os.open(name, flags, mode)) as file:
        file.write(text)


def create_database(node):
    node.run(["sh", "-ec", f"{AS_POSTGRES} {postgres_bin()}/initdb --no-sync --locale=C {DATA}/pg"])
    write_file(node.data_disk.path("pg/pg_hba.conf"), "\n".join(TRUSTED) + "\n")


class Setup:
    """A subclass provides start(), find_primary() and, if it can fail over, switch_over()."""

    client = None
    addresses = {"alpha": ADDRESSES["alpha"]}  # Where the client connects to.
    boot_commands = ()
    quorum = "none"

    def __init__(self, bin_dir):
        self.lab = Lab(bin_dir, disk=self.quorum, xml="<none/>")
        self.nodes = list(self.lab.nodes.values())

    def up(self):
        self.lab.up()
        self.prepare()
        for node in self.nodes:
            self.start(node)
        primary = self.primary()
        wait_for("the schema to be created", lambda: self.ask(self.client.create_schema, primary) or True, LIMIT_S, every=0.2)
        for node in self.nodes:
            node.run(["sync", "--file-system", DATA], timeout=LIMIT_S)

    def prepare(self):
        for node in self.nodes:
            node.data_disk = DataDisk(node, DISK_MIB, self.boot_commands)
            node.run(["sh", "-ec", "\n".join(node.data_disk.boot_commands)])

    def primary(self):
        """Waits until the pair could fail over, and returns the primary's node."""
        return wait_for("a primary with a healthy replica", self.find_primary, LIMIT_S, every=0.3)

    def other(self, node):
        return next(each for each in self.nodes if each is not node)

    def after_power_cut(self, survivor):
        """A setup without a manager promotes its replica here."""

    def on_third_machine(self, *command):
        self.lab.start_holder(self.lab.client.command(command), lambda who: None)

    def ask(self, function, node, connect=None):
        """Calls function(connection) with a connection from the client to the node's own address."""
        try:
            with in_network_of(self.lab.client_holder[0]):
                with contextlib.closing((connect or self.connect_directly)(OWN_ADDRESSES[node.name])) as connection:
                    return function(connection)
        except Exception as error:  # Each client library has its own exceptions.
            raise LabError(f"{node.name}: {error}") from error

    def connect_directly(self, address):
        return (RedisClient() if isinstance(self.client, RedisClient) else PostgresClient()).connect(address)


class ManagedRedis(RedisClient, Adapter):
    disk_mib = DISK_MIB

    def resource_xml(self):
        return f'<redis name="db" data="{DATA}/redis" password-file="/run/lab/password"/>'

    def boot_commands(self, node):
        return REDIS_BOOT

    def prepare(self, node):
        write_file(os.path.join(node.directory, "password"), PASSWORD + "\n", 0o600)


class ManagedPostgres(PostgresClient, Adapter):
    disk_mib = DISK_MIB

    def resource_xml(self):
        return f'<postgres name="db" data="{DATA}/pg" password-file="/run/lab/password"/>'

    def boot_commands(self, node):
        return POSTGRES_BOOT

    def prepare(self, node):
        write_file(os.path.join(node.directory, "password"), PASSWORD + "\n", 0o600)
        if node.name == "alpha":
            create_database(node)


class Clusterd(Setup):
    addresses = {FLOATING: config.ADDRESS}
    quorum = "fault"

    def __init__(self, bin_dir, adapter, permit_s):
        super().__init__(bin_dir)
        self.client = adapter
        adapter.permit_s = permit_s
        self.pair = Pair(Run(self.lab, None), adapter, start=False)

    def prepare(self):
        self.pair.prepare()

    def start(self, node):
        node.start(wait=False)

    def find_primary(self):
        return self.pair.settle()

    def switch_over(self, primary):
        primary.ctl("move", self.client.group, check=True)


class RedisByHand(Setup):
    client = RedisClient()
    boot_commands = REDIS_BOOT

    def prepare(self):
        super().prepare()
        for node in self.nodes:
            follows = f"replicaof {self.first_primary()} 6379\n" if node.name == "beta" else ""
            write_file(os.path.join(node.directory, "redis.conf"), f"dir {DATA}/redis\nrequirepass {PASSWORD}\n"
                       f"masterauth {PASSWORD}\nrepl-diskless-sync-delay 0\n{follows}")

    def first_primary(self):
        return FIRST_LINK_OF_ALPHA

    def start(self, node):
        node.background("redis-server /run/lab/redis.conf", "redis.log")

    def find_primary(self):
        infos = [self.ask(lambda connection: connection("INFO", "replication"), node) for node in self.nodes]
        return next((node for node, own, peer in zip(self.nodes, infos, infos[::-1])
                     if "role:master" in own and "state=online" in own and "master_link_status:up" in peer), None)


class RedisSentinel(RedisByHand):
    """One sentinel runs on each node, and the third on the client's machine."""

    client = SentinelClient()
    addresses = {"sentinel": THIRD_MACHINE}

    def __init__(self, bin_dir, settings):
        super().__init__(bin_dir)
        self.settings = settings

    def first_primary(self):
        return ADDRESSES["alpha"]

    def prepare(self):
        super().prepare()
        settings = {"monitor": f"{self.first_primary()} 6379 2", "auth-pass": PASSWORD, **self.settings}
        for directory in (self.lab.base, *(node.directory for node in self.nodes)):
            write_file(os.path.join(directory, "sentinel.conf"),
                       "protected-mode no\n" + "".join(f"sentinel {name} db {value}\n" for name, value in settings.items()))
        # A sentinel that starts before the replica has connected learns of the replica only 10 s later.
        for node in self.nodes:
            super().start(node)
        wait_for("the replica to connect", super().find_primary, LIMIT_S, every=0.1)
        self.redis_runs = set(self.nodes)
        self.on_third_machine("redis-server", os.path.join(self.lab.base, "sentinel.conf"), "--sentinel")

    def start(self, node):
        if node not in self.redis_runs:
            super().start(node)
        self.redis_runs.discard(node)
        node.background("redis-server /run/lab/sentinel.conf --sentinel", "sentinel.log")

    def ask_sentinel(self, address, *command):
        return self.ask(lambda sentinel: sentinel("SENTINEL", *command, "db"), self.nodes[0],
                        lambda _: RedisConnection(address, SENTINEL_PORT, None))

    def find_primary(self):
        primary = super().find_primary()
        for address in (THIRD_MACHINE, *OWN_ADDRESSES.values()) if primary else ():
            entries = [self.ask_sentinel(address, "master"), *self.ask_sentinel(address, "replicas"),
                       *self.ask_sentinel(address, "sentinels")]
            master, *others = [dict(zip(entry[::2], entry[1::2])) for entry in entries]
            flags = [each["flags"] for each in (master, *others)]
            if master["ip"] != OWN_ADDRESSES[primary.name] or flags != ["master", "slave", "sentinel", "sentinel"]:
                raise LabError(f"the sentinel on {address} sees {flags}")
            if others[0]["role-reported"] != "slave" or others[0]["master-link-status"] != "ok":
                raise LabError(f"the sentinel on {address} does not know yet that the replica is connected")
        return primary

    def switch_over(self, primary):
        self.ask_sentinel(THIRD_MACHINE, "failover")


class PostgresByHand(Setup):
    client = PostgresClient()
    boot_commands = POSTGRES_BOOT

    def start(self, node):
        if node.name == "alpha":
            create_database(node)
        else:
            wait_for("the primary to start", lambda: self.ask(lambda connection: True, self.other(node)), LIMIT_S, every=0.1)
            node.run(["sh", "-ec", f"{AS_POSTGRES} {postgres_bin()}/pg_basebackup -h {FIRST_LINK_OF_ALPHA} -D {DATA}/pg "
                      "--checkpoint=fast --write-recovery-conf --create-slot --slot=replica"])
        node.background(f"{AS_POSTGRES} {postgres_bin()}/postgres -D {DATA}/pg -c 'listen_addresses=*' -c wal_log_hints=on "
                        "-c 'synchronous_standby_names=*'", "postgres.log")

    def find_primary(self):
        states = self.ask(lambda connection: query(connection, "SELECT sync_state FROM pg_stat_replication"), self.nodes[0])
        return self.nodes[0] if states == [("sync",)] else None


class Patroni(Setup):
    """One etcd runs on the client's machine."""

    addresses = OWN_ADDRESSES
    boot_commands = POSTGRES_BOOT

    def __init__(self, bin_dir, settings):
        super().__init__(bin_dir)
        self.client, self.settings = PatroniClient(), settings

    def prepare(self):
        super().prepare()
        url = f"http://{THIRD_MACHINE}:2379"
        self.on_third_machine("etcd", "--data-dir", os.path.join(self.lab.base, "etcd"), "--listen-client-urls", url,
                              "--advertise-client-urls", url)
        account = {"username": "postgres", "password": PASSWORD}
        for node in self.nodes:
            address = OWN_ADDRESSES[node.name]
            write_file(os.path.join(node.directory, "patroni.json"), json.dumps({
                "scope": "db", "name": node.name, "etcd3": {"host": f"{THIRD_MACHINE}:2379"}, "watchdog": {"mode": "off"},
                "restapi": {"listen": f"{address}:8008", "connect_address": f"{address}:8008"},
                "bootstrap": {"dcs": {**self.settings, "postgresql": {"use_pg_rewind": True}},
                              "initdb": ["no-sync", {"locale": "C"}]},
                "postgresql": {"listen": f"{address}:5432", "connect_address": f"{address}:5432", "data_dir": f"{DATA}/pg",
                               "bin_dir": postgres_bin(), "pgpass": f"{DATA}/pgpass", "pg_hba": TRUSTED,
                               "basebackup": {"checkpoint": "fast"},
                               "authentication": {"superuser": account, "replication": {**account, "username": "replicator"}}}}))

    def start(self, node):
        node.background(f"{AS_POSTGRES} HOME={DATA} patroni /run/lab/patroni.json", "patroni.log")

    def request(self, node, path, *options):
        return self.lab.client.run(["curl", "-fsS", "-m", "60", *options, f"http://{OWN_ADDRESSES[node.name]}:8008/{path}"]).stdout

    def find_primary(self):
        members = {each["role"]: each for each in json.loads(self.request(self.nodes[0], "cluster"))["members"]}
        replica = members.get("sync_standby" if self.settings.get("synchronous_mode") else "replica")
        if not replica or "leader" not in members or replica.get("timeline") != members["leader"].get("timeline"):
            raise LabError(f"Patroni reports {members}")
        primary = self.lab[members["leader"]["name"]]
        states = self.ask(lambda connection: query(connection, "SELECT state FROM pg_stat_replication"), primary)
        return primary if states == [("streaming",)] else None

    def switch_over(self, primary):
        self.request(primary, "switchover", "--data", json.dumps({"leader": primary.name, "candidate": self.other(primary).name}))
