"""A data disk fails, hangs or fills. Status names it, and the healthy node serves with the promised data."""
import random
import time

from copied_data import faults as copy_faults
from copied_data.pair import StoresPair
from replication import random_faults as database_faults
from replication.adapter import DATA
from replication.disk_faults import storage_findings
from replication.mariadb_adapter import MariadbAdapter
from replication.pair import Pair
from replication.postgres_adapter import DebianPostgresAdapter, PostgresAdapter
from replication.redis_adapter import RedisAdapter
from runner import scenario

BACKUP_FREEZE_S = 45  # It outlasts a copy's max-loss, and a server's hang-timeout with the kill that would follow.


def play(pair, new_fault, of_owner=(), of_standby=()):
    for number, kind in enumerate([*of_owner, *of_standby]):
        owner = pair.settle()
        fault = new_fault(pair, random.Random(number + (pair.run.seed or 0)), owner)
        fault.victim = owner if number < len(of_owner) else pair.other(owner)
        pair.run.step(f"{time.strftime('%T')} {kind} on {fault.victim.name}, while {owner.name} is the owner")
        getattr(fault, kind)()
        pair.run.expect(pair.settle() is not fault.victim, "the group is on the node whose disk was ill")
        fault.judge()


def shorten_timeout(pair):
    owner = pair.settle()
    owner.run(["sh", "-c", """sed 's/<group /<group storage-timeout="10s" /' /run/lab/cluster.xml > /run/lab/short.xml"""])
    owner.ctl("apply", "/run/lab/short.xml", "--yes", check=True)


def freeze_for_a_backup(pair):
    owner = pair.settle()
    started = [each["since"] for each in pair.group(owner)["resources"]]
    owner.data_disk.hang()
    thaw_at = time.monotonic() + BACKUP_FREEZE_S
    pair.wait("status to name the disk", lambda: storage_findings(pair.other(owner), owner))
    time.sleep(max(0, thaw_at - time.monotonic()))
    owner.data_disk.repair()
    pair.run.expect(pair.settle() is owner, "a brief freeze has moved the group")
    pair.run.expect([each["since"] for each in pair.group(owner)["resources"]] == started, "a brief freeze has caused a restart")
    pair.wait("the warning to end", lambda: not storage_findings(owner, owner))
    pair.check()


@scenario(daemons=False, fresh=True)
def copies_leave_an_ill_disk(run):
    """The standby takes over from a failed, full or hung disk, but not during a backup's freeze. An ill standby stops nothing."""
    with StoresPair(run) as pair:
        play(pair, copy_faults.Fault, ["failing_disk", "failing_disk", "lasting_full_disk"], ["failing_disk"])
        freeze_for_a_backup(pair)
        shorten_timeout(pair)
        play(pair, copy_faults.Fault, ["hanging_disk"], ["hanging_disk"])


def play_on_database(run, adapter):
    with Pair(run, adapter) as pair:
        play(pair, database_faults.Fault, ["lasting_full_disk", "failing_disk", "failing_disk"], ["failing_disk"])
        freeze_for_a_backup(pair)
        shorten_timeout(pair)
        play(pair, database_faults.Fault, ["hanging_disk"], ["hanging_disk", "lasting_full_disk"])


@scenario(daemons=False, fresh=True)
def mariadb_leaves_an_ill_disk(run):
    """The replica takes over from a full, failed or hung disk with every commit, but not during a backup's freeze."""
    play_on_database(run, MariadbAdapter())


class ManualDebianCluster(DebianPostgresAdapter):
    def prepare(self, node):
        super().prepare(node)
        self.leave_to_clusterd(node)


@scenario(daemons=False, fresh=True)
def postgres_leaves_an_ill_disk(run):
    """The replica takes over from a full, failed or hung disk with every commit, but not during a backup's freeze."""
    play_on_database(run, ManualDebianCluster())


@scenario(daemons=False, fresh=True)
def redis_leaves_an_ill_disk(run):
    """The replica takes over from a full, failed or hung disk with every confirmed write, but not during a backup's freeze."""
    play_on_database(run, RedisAdapter())


class PostgresOnOneDisk(PostgresAdapter):
    """The database and the state directory share a block device, whose requests stay pending while the data disk is frozen."""

    disk_mib = 512

    def prepare(self, node):
        node.run(["sh", "-ec", f"""mkfs.ext4 -q {DATA}/inner.img 400M
            mkdir /run/inner
            mount -o loop,noinit_itable {DATA}/inner.img /run/inner
            cp -a /run/lab/state /run/inner
            mount --bind /run/inner/state /run/lab/state"""])
        super().prepare(node)
        node.run(["sh", "-ec", f"mv {DATA}/pg /run/inner; ln -s /run/inner/pg {DATA}/pg"])


@scenario(daemons=False, fresh=True)
def postgres_and_state_on_a_hung_disk(run):
    """The primary's node can neither stop its server nor store a decision. After the default timeout, it releases its permit."""
    with Pair(run, PostgresOnOneDisk()) as pair:
        play(pair, database_faults.Fault, ["hanging_disk"])


def share_disk_with_state(node):
    commands = [f"test -d {DATA}/state || cp -a /run/lab/state {DATA}", f"mount --bind {DATA}/state /run/lab/state"]
    node.run(["sh", "-ec", "\n".join(commands)])
    node.data_disk.boot_commands += commands


class StoresBesideState(StoresPair):
    def prepare(self, node):
        super().prepare(node)
        share_disk_with_state(node)


class MariadbBesideState(MariadbAdapter):
    def prepare(self, node):
        super().prepare(node)
        share_disk_with_state(node)


@scenario(daemons=False, fresh=True)
def copies_and_state_on_an_ill_disk(run):
    """The ill node cannot store the decision that moves the group or marks its copy, so it releases its permit."""
    with StoresBesideState(run) as pair:
        play(pair, copy_faults.Fault, ["failing_disk", "lasting_full_disk"], ["failing_disk"])


@scenario(daemons=False, fresh=True)
def mariadb_and_state_on_an_ill_disk(run):
    """Commits do not keep waiting for a replica whose node cannot store its own mark."""
    with Pair(run, MariadbBesideState()) as pair:
        play(pair, database_faults.Fault, ["failing_disk"], ["failing_disk", "hanging_disk"])
