"""Redis with a replica on a third machine, and with a primary that keeps dropping the peer's replica."""
import contextlib
import os
import subprocess
import tempfile
import threading

import config
from replication import Pair
from replication.postgres_steps import await_copy, await_finding, findings
from replication.redis_adapter import PASSWORD, SERVER, RedisAdapter, RedisConnection
from runner import scenario
from tools import LabError


class PatientRedis(RedisAdapter):
    permit_s = 5


@contextlib.contextmanager
def outside_replica(pair):
    """Runs a replica of the virtual IP address in the client's network, and yields a function that sends it a command."""
    with tempfile.TemporaryDirectory() as data:
        with pair.in_client():
            server = subprocess.Popen([SERVER, "--dir", data, "--port", "6390", "--bind", "127.0.0.1", "--logfile", "log",
                                       "--replicaof", config.ADDRESS, "6379", "--masterauth", PASSWORD,
                                       "--bind-source-addr", f"{config.SERVICE_NET}.9"])

        def ask(*command):
            try:
                with pair.in_client(), contextlib.closing(RedisConnection("127.0.0.1", 6390, password=None)) as connection:
                    return connection(*command)
            except Exception as error:  # The client library has its own exceptions.
                raise LabError(f"the outside replica: {error}") from error
        try:
            yield ask
        finally:
            server.kill()
            server.wait()


def await_outside_write(pair, ask):
    primary = pair.settle()
    number = pair.ask(lambda connection: connection("INCR", "counter"))
    pair.wait("the outside replica to have the write", lambda: ask("GET", "counter") == str(number))
    await_copy(pair, primary, "to list it", lambda copy: [each["state"] for each in copy["outside_replicas"]] == ["streaming"])
    return primary


@scenario(daemons=False, fresh=True)
def redis_outside_replica_continues(run):
    """A third replica follows a move and a failover, does not keep the peer's copy current, and causes a warning about WAIT."""
    with Pair(run, PatientRedis(), start=False) as pair, outside_replica(pair) as ask:
        for node in pair.nodes:
            node.start(wait=False)
        primary = await_outside_write(pair, ask)
        run.expect(not findings(primary, "outside-replica"), findings(primary, "outside-replica"))
        pair.ask(lambda connection: connection("WAIT", 1, 100))
        await_finding(pair, primary, "outside-replica", "wait for 2 replicas")
        run.expect("Clients use WAIT" in primary.ctl("status").stdout, "the screen lacks the warning")
        primary.ctl("move", "data", check=True, timeout=180)
        lost = await_outside_write(pair, ask)
        lost.power_cut()
        await_copy(pair, primary, "to be promoted", lambda copy: copy["role"] == "primary")
        lost.power_on()
        await_outside_write(pair, ask)
        lost.power_cut()
        await_copy(pair, lost, "to be outdated", lambda copy: not copy["current"], seen_by=primary)


@contextlib.contextmanager
def heavy_writes(pair):
    ending = threading.Event()

    def write(connection):
        while not ending.wait(0.02):
            connection("SET", "ballast", os.urandom(50_000))
    thread = threading.Thread(target=pair.ask, args=(write,))
    thread.start()
    try:
        yield
    finally:
        ending.set()
        thread.join()


@scenario(daemons=False, fresh=True)
def redis_names_an_overflowing_buffer(run):
    """If the writes during a full copy overflow the replica's output buffer, the status names that setting, which cures it."""
    with Pair(run, PatientRedis(append_only=()), start=False) as pair:
        for node in pair.nodes:
            node.start(wait=False)
        primary = pair.settle()
        replica = pair.other(primary)

        def configure(*settings):
            pair.ask(lambda connection: connection("CONFIG", "SET", *settings))
        pair.ask(lambda connection: connection("MSET", *range(40)))
        configure("repl-backlog-size", "64kb", "client-output-buffer-limit", "replica 1mb 0 0", "rdb-key-save-delay", 100_000)
        with heavy_writes(pair):
            pair.copy_command(replica, "rebuild", "--no-wait")
            pair.wait("the cause", lambda: "client-output-buffer-limit" in findings(primary, "replica-not-current"), limit=90)
            await_finding(pair, primary, "server-warning", "client-output-buffer-limit replica 256mb 0 0")
            run.step(primary.ctl("status").stdout)
            configure("client-output-buffer-limit", "replica 256mb 0 0")
            pair.settle(primary.name)
        pair.wait("the warning to end", lambda: not findings(primary, "server-warning"))
