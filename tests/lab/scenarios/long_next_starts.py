"""Status names what would keep clusterd, a database or a replica from starting."""
import pathlib
import time

import config
from replication import Pair
from replication.mariadb_adapter import MariadbAdapter
from replication.postgres_adapter import PostgresAdapter, sql
from replication.postgres_steps import start_without_writer, take_offline
from replication.redis_adapter import RedisAdapter
from runner import scenario
from scenarios.next_starts import await_finding, await_no_finding


@scenario(fresh=True, **config.PATIENT)
def own_needs_are_watched(run):
    """Whatever clusterd needs for its next start is taken away. The other node names each loss, until it is repaired."""
    run.beta.install(run.lab.bin_dir)
    run.start_both()
    run.beta.run(["sh", "-ec", "cd /run/lab; mv key key.away; mv state/store store.away; chmod 777 state; "
                  "chmod -x programs/clusterd-worker; umount -l /run/quorum; rm /run/quorum"])
    began = time.monotonic()
    run.step(await_finding(run.alpha, "next-start-at-risk", "key is missing", "store is missing", "chmod 700", "/run/quorum",
                           "clusterd-worker is missing or is not executable"))
    run.numbers["named_s"] = round(time.monotonic() - began)
    run.beta.ctl("key", "new", "/run/lab/key", check=True)
    worker = pathlib.Path(run.beta.program("clusterd-worker"))
    program = worker.read_bytes()
    worker.rename(worker.with_name("worker.away"))
    worker.write_bytes(program.replace(b"libsodium.so", b"libabsent.so"))
    worker.chmod(0o755)
    await_finding(run.alpha, "next-start-at-risk", "does not hold the key that is in use", "libabsent.so")
    run.beta.run(["sh", "-ec", "cd /run/lab; mv key.away key; chmod 644 key; mv store.away state/store; chmod 700 state; "
                  "mv programs/worker.away programs/clusterd-worker; chmod +x programs/*; "
                  f"touch /run/quorum; mount --bind {run.lab.disk_path(run.beta)} /run/quorum"])
    await_finding(run.alpha, "next-start-at-risk", "chmod 0600")
    run.beta.run(["chmod", "600", "/run/lab/key"])
    await_no_finding(run.alpha, "next-start-at-risk", limit=15)


def wait_without_data(pair, nodes):
    """The data directories of these nodes have been renamed. They come back after the growing pauses would have become long."""
    run = pair.run
    await_finding(run.alpha, "resource-waiting", f"{pair.adapter.data} does not exist")
    time.sleep(17)
    refused = run.alpha.ctl("online", "data")
    run.expect(refused.returncode == 1 and "does not exist" in refused.stderr, refused.stderr)
    text = run.alpha.ctl("status").stdout
    run.step(text)
    run.expect(not any(words in text for words in ("have data", "accept-loss", "restarted", "failed over")), text)
    for node in nodes:
        node.run(["mv", "/run/data/away", pair.adapter.data])
    await_no_finding(run.alpha, "resource-waiting", limit=10)
    pair.settle()


def hide_data(pair, nodes):
    for node in nodes:
        node.run(["mv", pair.adapter.data, "/run/data/away"])


def first_start_without_data(pair, nodes):
    hide_data(pair, nodes)
    for node in pair.nodes:
        node.start(wait=False)
    pair.wait("the nodes to join", lambda: pair.run.permit(pair.run.alpha) == "joined")
    wait_without_data(pair, nodes)


@scenario(daemons=False, fresh=True)
def postgres_without_data_directories(run):
    """Both directories are missing, at the first start and later. If only the owner's is missing, the group moves."""
    with Pair(run, PostgresAdapter(), start=False) as pair:
        first_start_without_data(pair, pair.nodes)
        take_offline(pair)
        hide_data(pair, pair.nodes)
        run.alpha.ctl("online", "data", "--no-wait")
        wait_without_data(pair, pair.nodes)
        owner = pair.settle()
        take_offline(pair)
        hide_data(pair, [owner])
        run.alpha.ctl("online", "data", "--no-wait")
        pair.wait("the other copy to be promoted", lambda: pair.replication(owner)["primary"] == pair.other(owner).name)
        run.step(await_finding(owner, "replica-not-current", "cannot catch up", "does not exist"))


@scenario(daemons=False, fresh=True)
def mariadb_without_the_standbys_directory(run):
    """The first start waits for a directory that may have the data, and says so."""
    with Pair(run, MariadbAdapter(), start=False) as pair:
        first_start_without_data(pair, [run.beta])


def cut_replication(pair):
    pair.lab.add_faults([f'iifname "{node.port(1)}" drop' for node in pair.nodes])
    pair.run.step(await_finding(pair.run.alpha, "replica-not-current", "cannot catch up", "A link is down"))
    pair.lab.heal()
    return pair.settle()


@scenario(daemons=False, fresh=True)
def redis_replica_without_its_link(run):
    """Status says that the replica cannot catch up while its link is down."""
    with Pair(run, RedisAdapter(), start=False) as pair:
        start_without_writer(pair)
        cut_replication(pair)


@scenario(daemons=False, fresh=True)
def postgres_replica_that_cannot_catch_up(run):
    """Status names a link that is down, and a rebuild that fails. A tablespace does not keep an old primary from returning."""
    with Pair(run, PostgresAdapter(), start=False) as pair:
        start_without_writer(pair)
        primary = cut_replication(pair)
        replica = pair.other(primary)
        unreadable = f"{pair.adapter.data}/unreadable"
        primary.run(["install", "-m", "600", "/dev/null", unreadable])
        replica.ctl("copy", "rebuild", "db", "--no-wait", input="db\n", check=True)
        run.step(await_finding(primary, "replica-not-current", "cannot catch up", "the last rebuild failed"))
        primary.run(["rm", unreadable])
        pair.settle()
        for node in pair.nodes:
            node.run(["sh", "-ec", "install -d -o postgres -m 700 /run/data/space; sync -f /run/data"])
        sql(primary, "CREATE TABLESPACE space LOCATION '/run/data/space'")
        pair.lab.add_faults(["ip protocol tcp tcp sport 5432 drop"])
        sql(primary, "SET synchronous_commit = local; CREATE TABLE unseen ()")
        primary.power_cut()
        pair.lab.heal()
        pair.wait("the failover", lambda: pair.replication(replica)["primary"] == replica.name)
        primary.power_on()
        pair.settle()
