"""A database's pair heals without a restart, and its standby or a backup costs clients no more than is needed."""
import itertools
import signal
import time

from replication import Pair
from replication.adapter import DATA
from replication.mariadb_adapter import MariadbAdapter
from replication.postgres_adapter import PostgresAdapter, sql
from replication.redis_adapter import RedisAdapter
from replication.routine import move
from replication.writer import FLOATING
from runner import scenario
from tools import boot_ms, signal_process


def heals_after(pair, harm):
    """The replica's restart ends the connection that would hide the harm."""
    primary = pair.settle()
    server, replica = pair.server(primary), pair.other(primary)
    harm(primary)
    replica.terminate()
    pair.wait_for_write()
    replica.start()
    pair.settle(primary.name)
    pair.run.expect(pair.server(primary) == server, "the primary was restarted")
    move(pair)


@scenario(daemons=False, fresh=True)
def postgres_repairs_its_role(run):
    """A restored dump or an administrator changes the role that replicates."""
    with Pair(run, PostgresAdapter()) as pair:
        role = sql(pair.settle(), "SELECT usename FROM pg_stat_replication")
        for change in ("PASSWORD 'another'", "NOLOGIN NOREPLICATION CONNECTION LIMIT 0 VALID UNTIL '2001-01-01'"):
            heals_after(pair, lambda primary: sql(primary, f"ALTER ROLE {role} {change}"))


@scenario(daemons=False, fresh=True)
def mariadb_repairs_its_account(run):
    """A dump from before the cluster is restored with its users, and later the account gets another password."""
    def restore(primary):
        dump = primary.run(["mariadb-dump", "--no-defaults", "--where=User NOT LIKE 'clusterd%'", "mysql", "global_priv"]).stdout
        pair.adapter.sql(primary, f"USE mysql;\n{dump}\nFLUSH PRIVILEGES;")

    def change_password(primary):
        accounts = "SELECT CONCAT(User, '@', QUOTE(Host)) FROM mysql.user WHERE User LIKE 'clusterd%'"
        for account in pair.adapter.sql(primary, accounts).split():
            pair.adapter.sql(primary, f"ALTER USER {account} IDENTIFIED BY 'another'")

    with Pair(run, MariadbAdapter()) as pair:
        for harm in (restore, change_password):
            heals_after(pair, harm)


@scenario(daemons=False, fresh=True)
def mariadb_survives_deleted_logs(run):
    """Somebody frees disk space by deleting the primary's binary logs, first without and then with their index."""
    with Pair(run, MariadbAdapter()) as pair:
        for pattern in ("0*", "*"):
            heals_after(pair, lambda primary: primary.run(["sh", "-c", f"rm {DATA}/mysql/clusterd-bin.{pattern}"]))


class WithLongPermit(MariadbAdapter):
    permit_s = 6


@scenario(daemons=False, fresh=True)
def stalling_replica_is_given_up(run):
    """The replica stalls for 3 s at a time, which is less than the permit. It is named and marked, and rejoins when it is well."""
    def is_given_up():
        for number, seconds in ((signal.SIGSTOP, 3), (signal.SIGCONT, 0.2)):
            signal_process(pair.server(replica)[0], number)
            time.sleep(seconds)
        codes = [each["code"] for each in pair.status(replica)["diagnosis"]["findings"]]
        return "standby-slow" in codes and not pair.copy(replica)["current"]

    with Pair(run, WithLongPermit()) as pair:
        primary = pair.settle()
        replica = pair.other(primary)
        pair.wait("the primary to stop waiting", is_given_up, every=0)
        run.step(primary.ctl("status").stdout)
        pair.settle(primary.name)


class CacheAdapter(RedisAdapter):
    def prepare(self, node):
        super().prepare(node)
        self.configure(node, 'save ""')


@scenario(daemons=False, fresh=True)
def redis_serves_on_a_frozen_filesystem(run):
    """A cache has no append-only file, and needs no disk to answer, also if it begins a snapshot during the freeze."""
    with Pair(run, CacheAdapter(append_only=())) as pair:
        primary = pair.settle()
        began = boot_ms()
        primary.data_disk.hang()
        try:
            time.sleep(10)
            pair.ask(lambda connection: connection("BGSAVE"))
            time.sleep(20)
            times = [began, *(ack.ended for ack in pair.writer.acks() if ack.target == FLOATING and ack.ended > began), boot_ms()]
        finally:
            primary.data_disk.repair()
        pause = max(later - earlier for earlier, later in itertools.pairwise(times))
        run.expect(pause < 5000, f"the clients were blocked for {pause:.0f} ms")
        pair.settle(primary.name)
