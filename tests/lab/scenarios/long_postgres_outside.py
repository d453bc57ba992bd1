"""PostgreSQL as it is after years of use: outside replicas, unlogged tables, and nodes that were installed differently."""
import contextlib
import os
import shutil
import signal
import subprocess
import tempfile

import config
from replication import Pair
from replication.adapter import DATA
from replication.postgres_adapter import DebianPostgresAdapter, PostgresAdapter, sql
from replication.postgres_steps import (
    await_copy,
    await_finding,
    findings,
    order,
    rebuild,
    shell,
    signal_titled,
    start_without_writer,
    take_offline,
)
from runner import scenario
from tools import run as run_program

AS_POSTGRES = ["setpriv", "--reuid=postgres", "--regid=postgres", "--init-groups", "--pdeathsig=QUIT", "env", "-C", "/"]
# The old server has only alpha's address.
SOURCE = (f"host={config.ADDRESS},{config.SERVICE_NET}.1 user=postgres connect_timeout=2 target_session_attrs=primary "
          "tcp_user_timeout=5000")
UNLOGGED = """
CREATE UNLOGGED TABLE scratch (n serial PRIMARY KEY, place point, note text); CREATE INDEX ON scratch USING gist (place);
INSERT INTO scratch (place, note) SELECT point(random(), random()), 'x' FROM generate_series(1, 5000)"""
FOUND_BY_INDEX = """SET enable_seqscan = off; SET enable_bitmapscan = off;
SELECT count(*) FROM scratch WHERE place <@ box '0,0,1,1'"""
USERS_SLOTS = "SELECT string_agg(slot_name, ' ' ORDER BY slot_name) FROM pg_replication_slots WHERE slot_name !~ '^clusterd_'"


class PatientAdapter(PostgresAdapter):
    permit_s = 5


class Site:
    """A third machine, in the client's network."""

    def __init__(self, pair, stack):
        self.pair, self.stack, self.bin = pair, stack, pair.adapter.bin
        self.directory = stack.enter_context(tempfile.TemporaryDirectory(dir="/tmp"))
        shutil.chown(self.directory, "postgres")

    def run(self, program, *arguments):
        with self.pair.in_client():
            return run_program([*AS_POSTGRES, f"{self.bin}/{program}", *arguments], timeout=180).stdout.strip()

    def spawn(self, program, *arguments):
        with self.pair.in_client():
            process = subprocess.Popen([*AS_POSTGRES, f"{self.bin}/{program}", *arguments], stderr=subprocess.DEVNULL)
        self.stack.callback(process.wait)
        self.stack.callback(process.send_signal, signal.SIGQUIT)
        return process

    def folder(self, name):
        os.mkdir(path := f"{self.directory}/{name}")
        shutil.chown(path, "postgres")
        return path

    def start_replica(self):
        data = f"{self.directory}/replica"
        self.run("pg_basebackup", "-d", SOURCE, "-D", data, "--checkpoint=fast", "--no-sync", "-R", "-C", "--slot=offsite")
        self.spawn("postgres", "-F", "-D", data, "-k", self.directory, "-h", "", "--wal_retrieve_retry_interval=1s",
                   "--wal_receiver_status_interval=1s", "--hot_standby_feedback=on")

    def query(self, statement):
        return self.run("psql", "-h", self.directory, "-XqAtc", statement)


def outside_replicas(pair, node):
    return {each["name"]: each["state"] for each in pair.copy(node)["outside_replicas"]}


def await_receivers(pair, site):
    """Both receivers get a new write through their slots."""
    primary = pair.settle()
    number = sql(primary, "INSERT INTO log DEFAULT VALUES RETURNING n")
    pair.wait("the outside replica to have the write", lambda: site.query("SELECT max(n) FROM log") == number, limit=60)
    wanted = {"offsite": "streaming", "vault": "streaming", "weekly": "disconnected"}
    pair.wait("the status to show the receivers", lambda: outside_replicas(pair, primary) == wanted)
    return primary


def move_to_other(pair, *options):
    target = pair.other(pair.settle())
    target.ctl("move", "data", "--to", target.name, *options, check=True, timeout=180)
    return pair.settle(target.name)


def cut_power(pair, lost):
    lost.power_cut()
    await_copy(pair, pair.other(lost), "to be promoted", lambda copy: copy["role"] == "primary")
    lost.power_on()
    return pair.settle()


def start_by_hand(pair, node):
    shell(pair, node, "pg_ctl start -w -o '-h 0.0.0.0' -l /run/lab/postgres.log")


def adopt(pair, node):
    for each in pair.nodes:
        each.start(wait=False)
    await_finding(pair, node, "foreign-server")
    pair.wait("the choice to be accepted", lambda: order(node, "use") or True)
    return pair.settle(node.name)


@scenario(daemons=False, fresh=True)
def postgres_outside_replicas_continue(run):
    """A replica, pg_receivewal and an idle slot outlast an adoption, moves, a failover and a rebuild, or status says why."""
    with Pair(run, PatientAdapter(), start=False) as pair, contextlib.ExitStack() as stack:
        alpha, site = run.alpha, Site(pair, stack)
        shell(pair, alpha, "echo \"synchronous_standby_names = 'vault'\" >>$PGDATA/postgresql.conf")
        start_by_hand(pair, alpha)
        sql(alpha, "SELECT pg_create_physical_replication_slot(name, true) FROM unnest(ARRAY['vault', 'weekly']) name")
        site.spawn("pg_receivewal", "-d", f"{SOURCE} application_name=vault", "-D", site.folder("vault"), "--slot=vault",
                   "--synchronous", "--status-interval=1")
        sql(alpha, "CREATE TABLE log (n serial)")
        site.start_replica()
        adopt(pair, alpha)
        run.expect("replication timeout" not in shell(pair, alpha, "cat /run/lab/postgres.log"), "the shutdown was delayed")
        await_finding(pair, alpha, "outside-replica", "synchronous_standby_names")
        shell(pair, alpha, "sed -i /^synchronous_standby_names/d $PGDATA/postgresql.conf")
        run.expect(sql(alpha, "SELECT count(*) FROM pg_stat_replication WHERE sync_priority > 0") == "1", "an outsider can confirm")

        run.step("a move")
        primary = move_to_other(pair)
        run.expect(sql(primary, USERS_SLOTS) == "offsite vault weekly", "the move has lost a slot")
        await_receivers(pair, site)
        run.step(primary.ctl("status").stdout)
        run.step("a failover")
        pair.wait("the slots' copies", lambda: not pair.copy(primary)["uncopied"])
        cut_power(pair, primary)
        primary = await_receivers(pair, site)
        run.step("a rebuild, which lacks the idle slot's WAL, and a move")
        rebuild(pair, pair.other(primary))
        move_to_other(pair)
        primary = await_receivers(pair, site)
        await_finding(pair, primary, "outside-replica", "slot weekly has not continued")
        weekly, end = site.folder("weekly"), sql(primary, "SELECT pg_current_wal_flush_lsn() - 8")
        site.run("pg_receivewal", "-d", SOURCE, "-D", weekly, "--slot=weekly", "--no-loop", f"--endpos={end}")
        run.expect(any(name.startswith("00000001") for name in os.listdir(weekly)), f"the slot gave only {os.listdir(weekly)}")
        sql(primary, "SELECT pg_drop_replication_slot('weekly')")
        pair.wait("the replica to drop the slot", lambda: sql(pair.other(primary), USERS_SLOTS) == "offsite vault")
        pair.wait("no warning", lambda: not findings(primary, "outside-replica"))
        run.expect(sql(pair.other(primary), "SELECT count(xmin) FROM pg_replication_slots") == "0", "a copied slot holds rows")

        run.step("a receiver with the peer's name, and a peer that lags")
        name = sql(primary, "SHOW synchronous_standby_names")
        impostor = site.spawn("pg_receivewal", "-d", f"{SOURCE} application_name={name}", "-D", site.folder("impostor"))
        await_finding(pair, primary, "outside-replica", "could confirm commits in its place")
        impostor.kill()
        pair.settle(primary.name)
        signal_titled(pair, primary, "walsender clusterd_replication", signal.SIGSTOP)
        sql(primary, "SET synchronous_commit = local; INSERT INTO log DEFAULT VALUES")
        await_finding(pair, primary, "outside-replica", "offsite receives the log sooner")
        signal_titled(pair, primary, "walsender clusterd_replication", signal.SIGCONT)
        pair.settle(primary.name)

        run.step("only the outside replica receives the last write")
        signal_titled(pair, primary, "walsender clusterd_replication", signal.SIGSTOP)
        number = sql(primary, "SET synchronous_commit = local; INSERT INTO log DEFAULT VALUES RETURNING n")
        pair.wait("the outside replica to have the write", lambda: site.query("SELECT max(n) FROM log") == number, every=0.02)
        primary = cut_power(pair, primary)
        await_finding(pair, primary, "outside-replica", "offsite cannot continue, because it is ahead")
        run.step(primary.ctl("status").stdout)


@scenario(daemons=False, fresh=True)
def postgres_keeps_unlogged_tables(run):
    """An adoption and a restart in place keep unlogged tables and their indexes. A crash and a forced move empty them."""
    with Pair(run, PatientAdapter(), start=False) as pair:
        alpha = run.alpha
        start_by_hand(pair, alpha)
        sql(alpha, UNLOGGED)
        adopt(pair, alpha)
        run.expect(sql(alpha, "SELECT count(*) FROM scratch") == "5000", "the adoption has emptied the table")
        sql(alpha, "INSERT INTO scratch (place) SELECT point(random(), random()) FROM generate_series(1, 5000)")
        run.expect(sql(alpha, FOUND_BY_INDEX) == "10000", "the GiST index is wrong after the adoption")
        alpha.ctl("restart", "db", check=True, timeout=180)
        pair.settle("alpha")
        run.expect(sql(alpha, FOUND_BY_INDEX) == "10000", "the restart has emptied the table")

        run.step("a crash")
        signal_titled(pair, alpha, "checkpointer", signal.SIGKILL)
        pair.wait("an empty table", lambda: sql(pair.settle(), "SELECT count(*) FROM scratch") == "0")
        sql(pair.settle(), "INSERT INTO scratch (note) VALUES ('stale')")
        run.step("there and back")
        move_to_other(pair, "--force")
        run.expect(sql(move_to_other(pair, "--force"), "SELECT count(*) FROM scratch") == "0", "old rows have returned")
        for node in pair.nodes:
            pair.wait("no saved file", lambda node=node: not shell(pair, node, "find $PGDATA -name 'pgsql_tmp_clusterd*'"))


@scenario(daemons=False, fresh=True)
def postgres_unlogged_tables_outlast_obstacles(run):
    """A start waits until it can save the unlogged tables, and an archive that is slow does not cost their rows."""
    with Pair(run, PatientAdapter(), start=False) as pair:
        alpha = run.alpha
        start_by_hand(pair, alpha)
        sql(alpha, UNLOGGED)
        sql(alpha, "ALTER SYSTEM SET restore_command = 'sleep 1.1; false'")
        adopt(pair, alpha)
        run.expect(sql(alpha, "SELECT count(*) FROM scratch") == "5000", "a slow archive has emptied the table")

        run.step("a file cannot be linked")
        sql(alpha, "ALTER SYSTEM RESET restore_command")
        folder, file = os.path.split(sql(alpha, "SELECT pg_relation_filepath('scratch')"))
        obstacle = f"$PGDATA/{folder}/pgsql_tmp_clusterd_saved_{file}"
        take_offline(pair)
        shell(pair, alpha, f"mkdir {obstacle}")
        alpha.ctl("pause", "beta", check=True)
        alpha.ctl("online", "data", "--no-wait")
        pair.wait("the start to be refused", lambda: "would empty the unlogged tables" in alpha.ctl("status").stdout)
        run.step(alpha.ctl("status").stdout)
        shell(pair, alpha, f"rmdir {obstacle}")
        alpha.ctl("reset", "db")
        await_copy(pair, alpha, "to be promoted", lambda copy: copy["role"] == "primary")
        run.expect(sql(alpha, "SELECT count(*) FROM scratch") == "5000", "the failed link has emptied the table")


class PrivateLocales(PatientAdapter):
    def boot_commands(self, node):
        return [*super().boot_commands(node), f"cp -a /usr/lib/locale {DATA}/; mount --bind {DATA}/locale /usr/lib/locale"]


def expect_unready(pair, *phrases):
    alpha, beta = pair.nodes
    for phrase in phrases:
        await_finding(pair, alpha, "standby-not-ready", phrase)
    for command in (("move", "data"), ("check-standby",)):
        result = alpha.ctl(*command, timeout=180)
        output = " ".join((result.stdout + result.stderr).split())
        pair.run.expect(result.returncode != 0 and phrases[0] in output, f"{command[0]} answered: {output}")
    pair.run.expect(pair.copy(beta)["unreadable"] and pair.copy(beta)["current"], str(pair.copy(beta)))
    pair.run.step(alpha.ctl("status").stdout)


def await_ready(pair):
    pair.wait("the replica to be ready", lambda: not findings(pair.nodes[0], "standby-not-ready"))
    pair.settle("alpha")


@scenario(daemons=False, fresh=True)
def postgres_unreadable_replica_is_not_ready(run):
    """A replica that lacks a locale, a library or a tablespace, or may not read a file, gets no planned move."""
    with Pair(run, PrivateLocales(), start=False) as pair:
        alpha, beta = pair.nodes
        install_locale = ["cp", "-a", "/usr/lib/locale/C.utf8", "/usr/lib/locale/xx_YY.utf8"]
        alpha.run(install_locale)
        start_without_writer(pair)

        run.step("a new database, and a move at once")
        sql(alpha, "CREATE DATABASE shop TEMPLATE template0 LOCALE 'xx_YY.utf8' ENCODING 'UTF8'")
        run.expect(alpha.ctl("move", "data", timeout=180).returncode != 0, "the group was moved")
        expect_unready(pair, "the database shop cannot be opened", "xx_YY", "Install that locale on beta")
        beta.run(install_locale)
        await_ready(pair)

        run.step("a library, which then disappears from both nodes")
        alpha.run(["cp", f"{pair.adapter.bin}/../lib/autoinc.so", f"{DATA}/own.so"])
        sql(alpha, f"CREATE FUNCTION own() RETURNS trigger AS '{DATA}/own.so', 'autoinc' LANGUAGE c")
        expect_unready(pair, "the database postgres cannot use the library")
        alpha.run(["rm", f"{DATA}/own.so"])
        await_ready(pair)

        run.step("a file of root, a tablespace that has gone, and an invalid database")
        for node in pair.nodes:
            node.run(["install", "-d", "-o", "postgres", "-m", "700", f"{DATA}/space"])
        sql(alpha, f"CREATE TABLESPACE space LOCATION '{DATA}/space'")
        sql(alpha, "CREATE TABLE far (n int) TABLESPACE space")
        file = pair.adapter.data + "/" + pair.wait("the table", lambda: sql(beta, "SELECT pg_relation_filepath('far')"))
        beta.run(["chown", "root", file])
        expect_unready(pair, "the database postgres cannot be read", "may not read and write")
        beta.run(["sh", "-ec", f"chown postgres {file}; mount -t tmpfs none {DATA}/space"])
        expect_unready(pair, "public.far is missing", "the tablespace space")
        beta.run(["umount", f"{DATA}/space"])
        sql(alpha, "UPDATE pg_database SET datconnlimit = -2 WHERE datname = 'shop'")
        expect_unready(pair, "the database shop is invalid")
        sql(alpha, "DROP DATABASE shop")
        await_ready(pair)
        move_to_other(pair)


@scenario(daemons=False, fresh=True)
def postgres_slow_empty_server_is_not_chosen(run):
    """Of two freshly installed servers, the owner's becomes the primary, although the other is too slow to say that it is empty."""
    adapter = DebianPostgresAdapter()
    adapter.permit_s = 5
    with Pair(run, adapter, start=False) as pair:
        alpha, beta = pair.nodes
        for node in pair.nodes:
            adapter.leave_to_clusterd(node)
        shell(pair, beta, f"echo 'post_auth_delay = 1' >>{adapter.configuration}/postgresql.conf")
        alpha.start()
        await_copy(pair, alpha, "to start", lambda copy: copy["role"] == "replica")
        beta.start()
        primary = pair.wait("a primary", lambda: pair.replication(alpha)["primary"])
        run.expect(primary == "alpha", f"the primary is on {primary}: {alpha.ctl('events').stdout}")
        shell(pair, beta, f"sed -i /^post_auth_delay/d {adapter.configuration}/postgresql.conf")
        pair.settle(primary)
        run.expect(not findings(alpha, "stray-found") + findings(beta, "stray-found"), alpha.ctl("events").stdout)
