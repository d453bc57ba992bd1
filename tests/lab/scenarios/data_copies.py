"""Directories with `<data storage="copy">`, under a writer that uses SQLite, OpenLDAP and a Maildir at once."""
import contextlib
import math
import pathlib
import signal
import time

from copied_data.pair import GROUP, LIMIT_S, ROOT, StoresPair, copying_jobs, stores_xml
from replication.redis_adapter import RedisAdapter, RedisConnection
from replication.writer import ADDRESSES, in_network_of
from runner import scenario
from tools import LabError, Skip, signal_process, wait_for
from var_lib import inside

PATIENT_S = 300  # With this max-loss, a busy machine does not outdate the standby.
LAST_WORDS = f"""while test -e /run/lab/hold; do touch /run/lab/stopping; sleep 0.05; done
head -c 4M /dev/urandom | tee /run/lab/last > {ROOT}/mail/last
kill $(cat /run/lab/idle.pid)
"""
SLOW_STOPPER = ('<process name="idle" command="/bin/sh -c \'echo $$ > /run/lab/idle.pid; exec sleep infinity\'" '
                'ready="file:/run/lab/idle.pid" stop-command="/bin/sh /run/lab/last-words" stop-timeout="60s" depends="mail"/>')


@scenario(daemons=False)
def copy_moves_and_fails_over(run):
    """A move loses nothing. A power cut returns all three stores to one moment, and the old owner preserves the later writes."""
    with StoresPair(run, PATIENT_S) as pair:
        pair.move(run.beta)
        run.expect([start.host for start in pair.check()] == ["beta"], "the move did not start the writer exactly once")
        pair.wait_for_write(run.beta)
        run.beta.power_cut()
        pair.wait_for_write(run.alpha)
        start = pair.check(PATIENT_S)[0]
        run.beta.power_on()
        pair.settle(run.alpha)
        if start.lost >= 3:  # Each store has then changed.
            pair.check_preserved(run.beta)
        pair.move(run.beta)
        pair.check()


@scenario(daemons=False)
def outdated_copy_needs_accept_loss(run):
    """A copy that has fallen behind is not started until the operator accepts the loss. The newer data is then preserved."""
    with StoresPair(run, max_loss_s=10) as pair:
        run.beta.power_cut()
        pair.wait("beta's copy to be marked", lambda: "beta" in pair.marks(run.alpha).values())
        pair.wait_for_write(run.alpha)
        run.alpha.power_cut()
        run.beta.power_on()
        pair.wait("beta to refuse", lambda: pair.refuses(run.beta))
        run.expect(run.beta.ctl("online", GROUP, timeout=LIMIT_S).returncode != 0, "the group was started on the outdated copy")
        run.expect(all(start.host == "alpha" for start in pair.check()), "the writer was started on the outdated copy")
        pair.accept_loss(run.beta)
        pair.wait_for_write(run.beta)
        run.expect(pair.check(math.inf)[0].lost > 0, "nothing was lost, so the copy was not outdated")
        run.alpha.power_on()
        pair.settle(run.beta)
        pair.check_preserved(run.alpha)


@scenario(daemons=False)
def failed_last_copy_cancels_the_move(run):
    """The target's disk fills up while the services stop. The group starts again on its owner, and a later move has every byte."""
    for node in (run.alpha, run.beta):
        pathlib.Path(node.directory, "last-words").write_text(LAST_WORDS)
    hold, stopping, last, log = (pathlib.Path(run.alpha.directory, name) for name in ("hold", "stopping", "last", "move.log"))
    with StoresPair(run, PATIENT_S, stores_xml(PATIENT_S) + SLOW_STOPPER) as pair:
        hold.touch()
        run.alpha.background(f"sh -c '{run.alpha.program('clusterctl')} move {GROUP} --to beta; echo exit $?'", log.name)
        pair.wait("the services to stop", stopping.exists)
        run.beta.data_disk.fill()
        hold.unlink()
        outcome = pair.wait("the move to end", lambda: log.read_text().partition("\nexit ")[2])
        print(log.read_text())
        run.expect(outcome.strip() != "0", "the move succeeded without its last copy")
        pair.wait_for_write(run.alpha)
        run.expect({start.host for start in pair.check()} == {"alpha"}, "the writer did not stay on alpha")
        run.beta.data_disk.free()
        pair.settle(run.alpha)
        pair.move(run.beta)
        pair.check()
        run.expect(inside(run.beta, f"{ROOT}/mail/last").read_bytes() == last.read_bytes(), "the last file did not arrive")


def stop_job_during_pause(node):
    """Returns the copying job, stopped by a signal at an instant at which it has frozen the writer."""
    freeze = pathlib.Path(dict(node.resource_cgroups())["writer"], "cgroup.freeze")

    def attempt():
        jobs = copying_jobs(node, with_children=False)
        wait_for("a pause", lambda: freeze.read_text() == "1\n", limit=10, every=0.0002)
        for each in jobs:
            signal_process(each.pid, signal.SIGSTOP)
        time.sleep(0.01)
        if freeze.read_text() == "1\n":
            return jobs
        for each in jobs:
            signal_process(each.pid, signal.SIGCONT)
    return wait_for("the copying job to be stopped during a pause", attempt, LIMIT_S)


@scenario(daemons=False)
def application_is_thawed_without_its_copying_job(run):
    """The copying job is killed, and later hangs, while the application is frozen. The application continues both times."""
    if not run.lab.cgroup_root:
        raise Skip("a writable cgroup v2")
    with StoresPair(run, PATIENT_S) as pair:
        for each in stop_job_during_pause(run.alpha):
            signal_process(each.pid, signal.SIGKILL)
        pair.wait_for_write(run.alpha)
        pair.settle(run.alpha)
        run.expect(pair.check() == [], "the writer was restarted")
        stopped = stop_job_during_pause(run.alpha)
        pair.wait_for_write(run.alpha)
        for each in stopped:
            signal_process(each.pid, signal.SIGCONT)
        pair.move(pair.other(pair.settle()))
        pair.check()


class PairWithRedis(StoresPair):
    """Redis keeps its files on another disk than the stores."""
    redis = RedisAdapter('accept-loss="no" reach="all"', append_only=())

    def __init__(self, run):
        super().__init__(run, 10, self.redis.resource_xml() + stores_xml(10))

    def prepare(self, node):
        super().prepare(node)
        commands = ["install -d -m 750 -o redis -g redis /run/lab/redis /var/lib/redis /run/lab/redis-log",
                    "mount --bind /run/lab/redis /var/lib/redis", "mount --bind /run/lab/redis-log /var/log/redis"]
        node.boot_commands += commands
        node.run(["sh", "-ec", "\n".join(commands)])
        self.redis.prepare(node)

    def ask_redis(self, node, function):
        try:
            with in_network_of(self.lab.client_holder[0]), contextlib.closing(RedisConnection(ADDRESSES[node.name])) as connection:
                return function(connection)
        except Exception as error:  # The client library has its own exceptions.
            raise LabError(f"Redis on {node.name}: {error}") from error

    def store_key(self, node, key):
        """Waits until the node is the primary, and the replica has confirmed the key and is current."""
        self.wait("a confirmed write to Redis", lambda: self.ask_redis(node, lambda each: self.redis.write(each, key)))
        self.wait("a current replica", lambda: all(
            copy["current"] for each in self.group(node)["resources"] for copy in each.get("replication", {}).get("copies", [])))


@scenario(daemons=False)
def group_with_a_database_and_data(run):
    """A group with Redis and copied directories moves as one, and does not run on a node where only the database is current."""
    with PairWithRedis(run) as pair:
        pair.store_key(run.alpha, 1)
        pair.move(run.beta)
        pair.check()
        run.alpha.data_disk.fill()
        inside(run.beta, f"{ROOT}/mail/large").write_bytes(b"large" * (1 << 20))
        pair.wait("alpha's files to be marked", lambda: "alpha" in pair.marks(run.beta).values())
        pair.store_key(run.beta, 2)
        run.expect(run.beta.ctl("move", GROUP, "--to", "alpha").returncode != 0, "the group moved to the outdated files")
        run.beta.power_cut()
        run.alpha.data_disk.free()
        pair.wait("alpha to refuse", lambda: pair.refuses(run.alpha))
        run.expect(run.alpha.ctl("online", GROUP, timeout=LIMIT_S).returncode != 0, "the group was started on the outdated files")
        role = pair.wait("Redis to answer", lambda: pair.ask_redis(run.alpha, lambda each: each("ROLE")[0]))
        run.expect(role == "slave", "Redis was promoted beside outdated files")
        run.beta.power_on()
        owner = pair.settle()
        pair.check(unflushed=False)
        pair.store_key(owner, 3)
        run.expect(sorted(pair.ask_redis(owner, pair.redis.keys)) == [1, 2, 3], "Redis has lost a confirmed key")
