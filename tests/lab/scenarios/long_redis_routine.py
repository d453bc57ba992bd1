"""A Redis pair's routine: saved settings, ACL users, TLS, and data that takes long to save and load."""
import contextlib

import config
from replication import Pair
from replication.redis_adapter import PASSWORD, RedisAdapter, RedisConnection, debian_module
from replication.redis_data import await_status, copy_command
from replication.routine import await_pending, fail_over, move, reload_servers
from runner import scenario
from scenarios.long_redis import offline
from scenarios.redis_pair import UnconfirmedWrites, is_silent
from tools import run as run_program

RELAXED = 'accept-loss="no" max-loss="20s"'
USERS = "user default off ~* +@all\nuser shop on >secret ~* &* +@all\n"
TLS = "tls-cert-file /etc/redis/tls.pem\ntls-key-file /etc/redis/tls.pem\ntls-ca-cert-file /etc/redis/tls.pem"


def install(node, name, text):
    node.run(["install", "-o", "redis", "-m", "600", "/dev/stdin", f"/etc/redis/{name}"], input=text)


class WithTls:
    """One certificate serves as the authority, the servers and the client."""
    certificate = None

    def prepare_tls(self, node):
        if not self.certificate:
            self.certificate = f"{node.lab.base}/tls.pem"
            run_program(["openssl", "req", "-x509", "-newkey", "ed25519", "-nodes", "-subj", "/CN=redis",
                         "-keyout", self.certificate, "-out", self.certificate])
        with open(self.certificate) as file:
            install(node, "tls.pem", file.read())
        self.configure(node, TLS)

    def connect_with_tls(self, address, **options):
        return RedisConnection(address, kind="SSLConnection", ssl_certfile=self.certificate, ssl_ca_certs=self.certificate,
                               **options)


class Hardened(WithTls, RedisAdapter):
    def __init__(self):
        super().__init__(RELAXED + ' password-for="clusterd" reach="all"')

    def prepare(self, node):
        super().prepare(node)
        self.prepare_tls(node)
        install(node, "users.acl", USERS)
        self.configure(node, "port 0\ntls-port 6379\naclfile /etc/redis/users.acl")

    def connect(self, address):
        return self.connect_with_tls(address, username="shop", password="secret")


class TwoPorts(WithTls, UnconfirmedWrites):
    def prepare(self, node):
        super().prepare(node)
        self.prepare_tls(node)
        self.configure(node, "tls-port 6380")

    def connect(self, address):
        return self.connect_with_tls(address, port=6380)


class WithoutPasswordFile(RedisAdapter):
    def resource_xml(self):
        return '<redis name="db" data="/var/lib/redis" reach="all"/>'


def send(pair, *commands):
    pair.ask(lambda connection: [connection(*command) for command in commands])


def await_on_both(pair, command, answer):
    for node in pair.nodes:
        pair.wait(f"{command} to give {answer} on {node.name}",
                  lambda node=node: pair.ask(lambda connection: connection(*command.split()), node.name) == answer)


def restart_both(pair):
    with offline(pair):
        pass
    pair.settle()


@scenario(daemons=False, fresh=True)
def redis_settings_last(run):
    """CONFIG REWRITE and new users hold after a failover and a restart. A reload applies the file, and names what it cannot."""
    settings = {"maxmemory": "40000000", "save": "77 1 88 2", "appendonly": "yes", "notify-keyspace-events": "xE"}
    with Pair(run, RedisAdapter(RELAXED, append_only=())) as pair:
        send(pair, *(("CONFIG", "SET", *each) for each in settings.items()),
             ("ACL", "SETUSER", "saved", "on", ">a b", '~it"s:*', "+get", "(~other +set)"), ("CONFIG", "REWRITE"))
        for change in (move, fail_over, restart_both):
            change(pair)
            for name, value in settings.items():
                await_on_both(pair, f"CONFIG GET {name}", [name, value])
            await_on_both(pair, "ACL DRYRUN saved SET other 1", "OK")
        texts = {node.run(["cat", "/etc/redis/redis.conf"]).stdout for node in pair.nodes}
        run.expect(len(texts) == 1, "the nodes' files differ")
        run.expect(all("clusterd" not in text and "\nreplicaof" not in text for text in texts), "clusterd's settings were saved")
        for node in pair.nodes:
            pair.adapter.configure(node, "maxmemory 50000000\ndatabases 20\nreplica-read-only no")
        reload_servers(pair)
        await_on_both(pair, "CONFIG GET maxmemory", ["maxmemory", "50000000"])
        await_on_both(pair, "CONFIG GET replica-read-only", ["replica-read-only", "yes"])
        await_pending(pair, run.alpha, "databases")
        pair.adapter.configure(run.alpha, "maxmemory-policy nonsense")
        reload_servers(pair, refusal="maxmemory-policy")


@scenario(daemons=False, fresh=True)
def redis_hardened(run):
    """The server has only a TLS port, demands certificates, and has an ACL file in which the user `default` is off."""
    with Pair(run, Hardened()) as pair:
        with pair.in_client(), contextlib.suppress(debian_module("redis").RedisError):
            pair.adapter.connect_with_tls(config.ADDRESS, password=PASSWORD)
            run.expect(False, "clusterd's password opens the user 'default'")
        send(pair, ("ACL", "SETUSER", "saved", "on", ">x"), ("ACL", "SAVE"), ("ACL", "SETUSER", "unsaved", "on", ">y"))
        users = ["clusterd_replication", "default", "saved", "shop"]
        for change in (move, fail_over):
            change(pair)
            await_on_both(pair, "ACL USERS", [*users, "unsaved"])
        copy_command(pair, "verify")
        reload_servers(pair)
        restart_both(pair)
        await_on_both(pair, "ACL USERS", users)
        run.step("the ACL file is replaced by one without clusterd's account")
        install(pair.settle(), "users.acl", USERS)
        reload_servers(pair)
        await_on_both(pair, "ACL USERS", ["clusterd_replication", "default", "shop"])
        fail_over(pair)
        run.expect("server-warning" not in run.alpha.ctl("--json", "status").stdout, "the status has a warning")


@scenario(daemons=False, fresh=True)
def redis_without_login(run):
    """If clusterd cannot log in, the advice is about the login."""
    with Pair(run, WithoutPasswordFile(), start=False) as pair:
        for node in pair.nodes:
            pair.adapter.configure(node, USERS)
            node.start(wait=False)
        await_status(pair, "an account of its own")
        pair.wait("both reports", lambda: all(pair.copy(node, run.alpha)["role"] == "stopped" for node in pair.nodes))
        status = run.alpha.ctl("status").stdout
        run.step(status)
        run.expect("accept-loss" not in status, status)
        for node in pair.nodes:
            node.run(["sed", "-i", "/^user default/d", "/etc/redis/redis.conf"])
        pair.settle()


@scenario(daemons=False, fresh=True)
def redis_second_port_is_gated(run):
    """max-loss also stops the clients of a TLS port beside the resource's port."""
    with Pair(run, TwoPorts()) as pair:
        pair.lab.cut(links=(1,))
        pair.wait("the primary to stop admitting clients", lambda: is_silent(pair))
        pair.lab.heal()
        pair.settle()


@scenario(daemons=False, fresh=True)
def redis_slow_files_are_no_hang(run):
    """Saving and loading take longer than hang-timeout, offline-timeout and online-timeout, and no write is lost."""
    with Pair(run, RedisAdapter(RELAXED + ' online-timeout="6s" offline-timeout="6s"', append_only=())) as pair:
        send(pair, *(("SET", f"ballast {n}", "x" * 10_000) for n in range(150)))
        for node in pair.nodes:
            pair.ask(lambda each: each("CONFIG", "SET", "rdbcompression", "no", "rdb-key-save-delay", 150_000), node.name)
            pair.adapter.configure(node, "key-load-delay 100000")
        restart_both(pair)
        run.expect(pair.check() == [] and not pair.counts["refusals"] and not pair.counts["resets"], f"{pair.counts}")
