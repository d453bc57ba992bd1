"""MariaDB copies that something other than clusterd has changed, and the less usual ways to rebuild or compare a copy."""
import ctypes
import os
import signal

from replication import Pair
from replication.adapter import DATA
from replication.mariadb_adapter import MariadbAdapter, RecipeAdapter
from replication.mariadb_samples import SAMPLES, copy_command, expect_equal_samples, expect_verdict
from runner import scenario
from tools import alive, end_process

PTRACE_DETACH, PTRACE_SEIZE, PTRACE_INTERRUPT = 17, 0x4206, 0x4207


def has_finding(node, code):
    return f'"{code}"' in node.ctl("status", "--json").stdout


def await_finding(pair, node, code):
    pair.wait(f"the finding {code}", lambda: has_finding(node, code))
    pair.run.step(node.ctl("status").stdout.partition("\n! ")[2])


def start_without_writer(pair):
    for node in pair.nodes:
        node.start(wait=False)
    primary = pair.settle()
    pair.adapter.sql(primary, "CREATE DATABASE shop; CREATE TABLE shop.state SELECT 1 AS n")
    return primary, pair.other(primary)


def begin_rebuild(pair, node):
    server = pair.server(node)
    copy_command(node, "rebuild")
    pair.wait("the rebuild", lambda: not alive(server))


def take_offline(pair):
    pair.nodes[0].ctl("offline", "data", check=True, timeout=180)
    pair.wait("both servers to stop", lambda: all(pair.copy(each)["role"] == "stopped" for each in pair.nodes))


def expect_state(pair, node, value):
    pair.wait(f"the value {value} on {node.name}", lambda: pair.adapter.sql(node, "SELECT n FROM shop.state") == str(value))


def write_with_own_server(pair, node, value):
    socket = "--socket=/run/mariadb-tmp/manual.sock"
    node.background(f"mariadbd --defaults-file={DATA}/my.cnf --user=mysql --datadir={pair.adapter.data} --skip-networking {socket}",
                    "manual.log")
    pair.wait("the write", lambda: node.run(["mariadb", socket, "-e", f"UPDATE shop.state SET n = {value}; SHUTDOWN"]))
    pair.wait("the server to exit", lambda: pair.server(node) is None)


def choose_copy(pair, node, value, other_value):
    await_finding(pair, node, "copy-unknown")
    copy_command(node, "use")
    pair.wait("the promotion", lambda: pair.copy(node)["role"] == "primary" and pair.copy(pair.other(node))["kept"])
    expect_state(pair, pair.other(node), other_value)
    pair.settle(node.name)
    for each in pair.nodes:
        expect_state(pair, each, value)


@scenario(daemons=False, fresh=True)
def mariadb_restore_is_kept(run):
    """A backup of the primary's own files is restored, and later a server is started by hand. Each time the status asks, and
    both copies end up with the chosen data. A change of the files' owner causes no question."""
    adapter = MariadbAdapter()
    with Pair(run, adapter, start=False) as pair:
        node, _ = start_without_writer(pair)
        take_offline(pair)
        node.run(["sh", "-ec", f"cp -a {adapter.data} {DATA}/backup; chown -R mysql: {adapter.data}"])
        node.ctl("online", "data", check=True, timeout=180)
        adapter.sql(pair.settle(), "UPDATE shop.state SET n = 2")
        run.expect(not pair.counts["discards"], "an unchanged copy was taken for foreign")
        take_offline(pair)
        node.run(["cp", "-a", f"{DATA}/backup/.", adapter.data])
        node.ctl("online", "data", "--no-wait")
        choose_copy(pair, node, 1, 2)
        take_offline(pair)
        write_with_own_server(pair, node, 3)
        node.ctl("online", "data", "--no-wait")
        choose_copy(pair, node, 3, 1)


@scenario(daemons=False, fresh=True)
def mariadb_changed_replica_is_kept(run):
    """A server is started by hand after a power cut and before clusterd. Later, root writes to the running replica."""
    with Pair(run, MariadbAdapter(), start=False) as pair:
        primary, replica = start_without_writer(pair)
        expect_state(pair, replica, 1)
        replica.power_cut()
        replica.boot()
        write_with_own_server(pair, replica, 2)
        replica.start()
        await_finding(pair, primary, "copy-kept")
        expect_state(pair, replica, 2)
        pair.wait("the replica's report", lambda: pair.copy(replica, primary)["role"] == "replica")
        expect_verdict(pair, "`shop`.`state`")
        pair.settle(primary.name)
        expect_state(pair, replica, 1)
        logged = pair.adapter.sql(replica, "SELECT @@gtid_binlog_pos")
        replica.run(["mariadb-dump", "--single-transaction", "--all-databases", "--routines", "--result-file=/dev/null"])
        run.expect(pair.adapter.sql(replica, "SELECT @@gtid_binlog_pos") == logged, "a backup counts as a write to the replica")
        pair.adapter.sql(replica, "UPDATE shop.state SET n = 3")
        await_finding(pair, primary, "copy-kept")
        expect_state(pair, replica, 3)


@scenario(daemons=False, fresh=True)
def mariadb_emptied_primary_is_rebuilt(run):
    """With accept-loss="auto" and no current copy, a new server with a directory of its own does not replace the full copy."""
    adapter = MariadbAdapter()
    adapter.layout += ' accept-loss="auto"'
    adapter.accepts_loss = True
    with Pair(run, adapter, start=False) as pair:
        primary, replica = start_without_writer(pair)
        expect_state(pair, replica, 1)
        for node in (replica, primary):
            node.power_cut()
        for node in pair.nodes:
            node.boot()
        primary.run(["find", adapter.data, "-mindepth", "1", "-delete"])
        primary.start(wait=False)
        replica.start(wait=False)
        pair.settle(replica.name)
        expect_state(pair, primary, 1)
        run.expect(not pair.counts["discards"], "the empty copy was preserved")


@scenario(daemons=False, fresh=True)
def mariadb_unreadable_primary_fails_over(run):
    """Files that cannot be read are no sign of a restore, so the replica is promoted without a question."""
    with Pair(run, MariadbAdapter(), start=False) as pair:
        primary, replica = start_without_writer(pair)
        primary.run(["chmod", "0", pair.adapter.data])
        end_process(pair.server(primary), signal.SIGKILL)
        pair.wait("the promotion", lambda: pair.copy(replica)["role"] == "primary")
        primary.run(["chmod", "700", pair.adapter.data])
        expect_state(pair, pair.settle(replica.name), 1)
        run.expect(not pair.counts["discards"], "the copy was taken for foreign")


@scenario(daemons=False, fresh=True)
def mariadb_strict_rebuild_is_exact(run):
    """The replica is rebuilt while commits wait for it, beside directories that are no databases."""
    adapter = MariadbAdapter("strict")
    with Pair(run, adapter) as pair:
        primary = pair.settle()
        primary.run(["sh", "-ec", f"install -d -o mysql {adapter.data}/.cache; install -d -m 700 {adapter.data}/lost+found"])
        take_offline(pair)
        primary.ctl("online", "data", check=True, timeout=180)
        adapter.sql(pair.settle(primary.name), SAMPLES)
        begin_rebuild(pair, pair.other(primary))
        expect_equal_samples(pair)
        expect_verdict(pair)


@scenario(daemons=False, fresh=True)
def mariadb_running_servers_are_adopted(run):
    """Both nodes run the package's server, as in the recipe. One `copy use` makes them a pair."""
    with Pair(run, RecipeAdapter(), start=False) as pair:
        for node in pair.nodes:
            node.run(["install", "-d", "-o", "mysql", "/run/mysqld"])
            node.background("/usr/sbin/mariadbd --user=mysql", "mariadb.log")
        pair.wait("the servers", lambda: all(pair.adapter.sql(each, "SELECT 1") for each in pair.nodes))
        for node in pair.nodes:
            node.start(wait=False)
        pair.wait("the reports", lambda: all("did not start" in pair.copy(each, run.beta)["progress"] for each in pair.nodes))
        pair.adapter.sql(run.beta, SAMPLES)
        copy_command(run.beta, "use")
        pair.wait("a current replica", lambda: pair.copy(run.alpha)["current"])
        expect_equal_samples(pair)


@scenario(daemons=False, fresh=True)
def mariadb_unusual_storage_is_copied(run):
    """The servers have encryption, small pages and a table outside the data directory. Failing backups lead to a dump."""
    options = (f"innodb_page_size=8k\nplugin_load_add=file_key_management\nfile_key_management_filename={DATA}/keys\n"
               "innodb_encrypt_tables=ON\ninnodb_encrypt_log=ON\n")
    with Pair(run, MariadbAdapter(), start=False) as pair:
        for node in pair.nodes:
            node.run(["sh", "-ec", f"umask 022; cd {DATA}; cat >>my.cnf; echo '1;{'a' * 64}' >keys; install -d -o mysql far"],
                     input=options)
        primary, replica = start_without_writer(pair)
        pair.adapter.sql(primary, SAMPLES + f"CREATE TABLE shop.far DATA DIRECTORY '{DATA}/far' SELECT 1 AS n")
        begin_rebuild(pair, replica)
        expect_equal_samples(pair)
        expect_verdict(pair)
        pair.adapter.sql(primary, "DROP TABLE shop.far")
        primary.run(["mount", "--bind", "/usr/bin/false", "/usr/bin/mariadb-backup"])
        begin_rebuild(pair, replica)
        expect_equal_samples(pair)
        expect_verdict(pair)


@scenario(daemons=False, fresh=True)
def mariadb_verify_under_changes(run):
    """Changes that no snapshot covers cause no false difference, and real differences of those kinds are found."""
    changes = ("UPDATE plain SET n = n + 1; UPDATE paged SET n = n + 1; UPDATE history SET n = n + 1; DO NEXTVAL(numbers); "
               "CREATE TABLE brief SELECT * FROM plain; CREATE USER brief; DO SLEEP(0.03); DROP TABLE brief; DROP USER brief;")
    with Pair(run, MariadbAdapter()) as pair:
        primary = pair.settle()
        pair.adapter.sql(primary, f"{SAMPLES}DELIMITER //\nCREATE PROCEDURE churn() LOOP {changes} END LOOP//")
        primary.background("mariadb -e 'CALL samples.churn()'", "churn.log")
        for _ in range(3):
            expect_verdict(pair)
        pair.adapter.sql(pair.other(primary), "SET sql_log_bin = 0; ALTER USER reader IDENTIFIED BY 'y'; DROP VIEW samples.floats; "
                                              "ALTER TABLE samples.typed ADD INDEX (f)")
        expect_verdict(pair, "global_priv", "floats", "typed")
        run.expect(primary.processes("mariadb"), "the changes ended early")


@scenario(daemons=False, fresh=True)
def mariadb_stopped_listener_is_noticed(run):
    """A full connection table is only a warning. A server whose accepting thread stands still is killed."""
    with Pair(run, MariadbAdapter(), start=False) as pair:
        primary, _ = start_without_writer(pair)
        server = pair.server(primary)
        pair.adapter.sql(primary, "SET GLOBAL max_connections = 10")
        for _ in range(12):
            primary.background("mariadb -e 'DO SLEEP(25)'", "sleepers.log")
        await_finding(pair, primary, "server-warning")
        pair.wait("free connections", lambda: not has_finding(primary, "server-warning"))
        run.expect(alive(server), "the busy server was killed")
        for request in (PTRACE_SEIZE, PTRACE_INTERRUPT):
            run.expect(ctypes.CDLL(None).ptrace(request, server[0], None, None) == 0, "cannot stop the server's first thread")
        os.waitpid(server[0], 0)
        try:
            pair.wait("the server to be killed", lambda: os.waitpid(server[0], os.WNOHANG)[0])
        finally:
            ctypes.CDLL(None).ptrace(PTRACE_DETACH, server[0], None, None)
        expect_state(pair, pair.settle(), 1)
