"""PostgreSQL as a replicated resource, with the real server and a client that records each acknowledged commit."""
import concurrent.futures
import contextlib
import signal

import config
from replication import Pair
from replication.postgres_adapter import PASSWORD_FILE, DebianPostgresAdapter, PostgresAdapter, as_postgres, sql
from replication.postgres_steps import await_copy, id_of
from runner import scenario
from tools import LabError, alive, boot_ms, signal_process

CHECKPOINT_TIMELINE = "SELECT timeline_id FROM pg_control_checkpoint()"
WAITING_COMMITS = "SELECT count(*) FROM pg_stat_activity WHERE wait_event = 'SyncRep'"


def await_outdated(pair, replica):
    await_copy(pair, replica, "to be outdated", lambda copy: not copy["current"], seen_by=pair.other(replica))


def signal_server(pair, node, number, title=""):
    found = [each for each in pair.adapter.server_processes(node) if title in " ".join(each.arguments)]
    for each in found:
        signal_process(each.pid, number)
    return found


def connect(pair, node, **options):
    with pair.in_client():
        return contextlib.closing(pair.adapter.connect(f"{config.SERVICE_NET}.{node.host}", **options))


def move(pair, target):
    """The demoted primary must follow with the data that it has."""
    source = pair.other(target)
    before = id_of(pair, source)
    source.ctl("move", "data", "--to", target.name, check=True, timeout=180)
    pair.settle(target.name)
    pair.run.expect(id_of(pair, source) == before, f"{source.name} was rebuilt after a clean demotion")
    pair.check()


def expect_warning(pair, old, new, phrase):
    """The plan for this change of the configuration must warn about the data."""
    node = pair.nodes[0]
    node.run(["tee", "/run/lab/next.xml"], input=node.ctl("show", "config", check=True).stdout.replace(old, new))
    plan = node.ctl("plan", "apply", "/run/lab/next.xml")
    pair.run.expect(phrase in " ".join(plan.stdout.split()), f"the plan lacks '{phrase}': {plan.stdout}{plan.stderr}")


@scenario(daemons=False, fresh=True)
def postgres_with_debians_layout(run):
    """Two empty clusters of Debian become a pair that survives a move, kill -9 and a power cut, and rewinds the old primary."""
    adapter = DebianPostgresAdapter()
    with Pair(run, adapter, start=False) as pair:
        alpha, beta = pair.nodes
        adapter.leave_to_clusterd(alpha)
        alpha.start()
        beta.start()
        await_copy(pair, beta, "to be refused", lambda copy: "echo manual" in (copy["progress"] or ""))
        adapter.leave_to_clusterd(beta)
        pair.start_writer()
        pair.settle("alpha")
        run.expect("online,recovery" in beta.run(["pg_lsclusters"]).stdout, "pg_lsclusters does not show the replica")
        run.expect(sql(alpha, "SHOW max_slot_wal_keep_size") == "-1", "the user's slots have got a limit")

        expect_warning(pair, '"db"', '"renamed"', "forgets which copy is current")
        expect_warning(pair, '/main"', '/other"', "does not move the data")

        run.step("move")
        move(pair, beta)
        run.expect(sql(alpha, "SELECT count(*) FROM pg_replication_slots") == "0", "the old primary has kept its slot")

        run.step("kill -9 of the postmaster")
        before, server = id_of(pair, alpha), pair.server(beta)
        signal_process(server[0], signal.SIGKILL)
        pair.wait_for_write()
        pair.settle("beta")
        run.expect(id_of(pair, alpha) == before, "the replica was rebuilt after a promotion in place")
        pair.check()

        run.step("power cut; the old primary returns before the new primary's first checkpoint")
        sql(beta, "ALTER SYSTEM SET work_mem = '6MB'")
        pair.wait("the setting to reach the replica", lambda: sql(alpha, "SHOW work_mem") == "6MB")
        timeline = sql(beta, "SELECT left(pg_walfile_name(pg_current_wal_lsn()), 8)")
        signal_server(pair, alpha, signal.SIGSTOP, "checkpointer")
        beta.power_cut()
        pair.wait_for_write()
        beta.power_on()
        await_copy(pair, beta, "to be rebuilt", lambda copy: copy["role"] == "rebuilding")
        pair.wait("the rewind to wait for a checkpoint", lambda: sql(
            alpha, "SELECT 1 FROM pg_stat_activity WHERE query = 'CHECKPOINT' AND usename = 'clusterd_replication'"))
        run.expect(int(sql(alpha, CHECKPOINT_TIMELINE)) <= int(timeline, 16), "the checkpoint was not delayed")
        signal_server(pair, alpha, signal.SIGCONT, "checkpointer")
        pair.settle("alpha")
        label = beta.run(["cat", f"{adapter.data}/backup_label.old"]).stdout
        run.expect("pg_rewind" in label, f"the old primary was not rewound: {label}")
        run.expect(sql(beta, "SHOW work_mem") == "6MB", "the rewind has lost a setting")


def a_predecessor_cannot_stop_the_waiting(pair, primary):
    """The connection stands for one in which a killed agent host has left a statement."""
    with connect(pair, primary, application_name="clusterd-control") as stale:
        for host in primary.processes("cluster-agent"):
            signal_process(host.pid, signal.SIGKILL)
        replica = pair.other(primary)
        signal_server(pair, replica, signal.SIGSTOP)  # A killed replica could be current again before the first look.
        await_outdated(pair, replica)
        signal_server(pair, replica, signal.SIGKILL)
        pair.settle(primary.name)
        with contextlib.suppress(LabError):
            stale.query("ALTER SYSTEM SET synchronous_standby_names = ''")
            pair.run.expect(False, "the connection of the earlier agent host could still turn the waiting off")


def a_slow_checkpointer_delays_sync(pair, primary):
    """The setting is shown, and the replica streams, but commits do not wait until the checkpointer has read the setting."""
    replica = pair.other(primary)
    replica.terminate()
    await_outdated(pair, replica)
    pair.wait_for_write()
    signal_server(pair, primary, signal.SIGSTOP, "checkpointer")
    replica.start()
    pair.wait("the proof to fail", lambda: "checkpointer is busy" in primary.ctl("events").stdout or pair.copy(replica)["current"])
    pair.run.expect(not pair.copy(replica)["current"], "the replica became current although commits did not wait")
    signal_server(pair, primary, signal.SIGCONT, "checkpointer")
    pair.settle(primary.name)


def another_standby_does_not_count(pair, primary):
    name = sql(primary, "SHOW synchronous_standby_names")
    with connect(pair, primary, application_name=name, replication="true") as other:
        _, timeline, position, _ = other.query("IDENTIFY_SYSTEM")[0]
        with contextlib.suppress(LabError):
            other.query(f"START_REPLICATION {position} TIMELINE {timeline}")
        connected = f"SELECT 1 FROM pg_stat_activity WHERE pid = {other.pid}"
        pair.wait("the other standby to be disconnected", lambda: not sql(primary, connected))
    pair.settle(primary.name)


@scenario(daemons=False, fresh=True)
def postgres_commits_wait_for_the_peer(run):
    """The replica is current only while commits provably wait for it. Nothing else can end or satisfy that wait unnoticed."""
    with Pair(run, PostgresAdapter()) as pair:
        primary = pair.settle()
        for part in (a_slow_checkpointer_delays_sync, a_predecessor_cannot_stop_the_waiting, another_standby_does_not_count):
            run.step(part.__name__.replace("_", " "))
            part(pair, primary)
        run.step("an administrator resets the setting")
        sql(primary, "ALTER SYSTEM RESET synchronous_standby_names")
        sql(primary, "SELECT pg_reload_conf()")
        pair.wait("the setting to return", lambda: sql(primary, "SELECT 1 FROM pg_stat_replication WHERE sync_state = 'sync'"))


@scenario(daemons=False, fresh=True)
def postgres_strict(run):
    """In strict mode nothing is acknowledged without the replica. The stated exception: a cancelled commit succeeds and is lost."""
    with Pair(run, PostgresAdapter("strict")) as pair:
        alpha, beta = pair.nodes
        pair.settle("alpha")
        with connect(pair, alpha) as connection, concurrent.futures.ThreadPoolExecutor() as pool:
            beta.power_cut()
            since = boot_ms()
            commit = pool.submit(pair.adapter.write, connection, 0)
            waiting = f"{WAITING_COMMITS} AND pid = {connection.pid}"
            pair.wait("the commit to wait", lambda: sql(alpha, waiting) == "1")
            sql(alpha, f"SELECT pg_cancel_backend({connection.pid})")
            run.expect(commit.result() and connection.notices, "a cancelled commit no longer succeeds with a warning")
            run.expect(pair.adapter.contains(connection, 0), "a cancelled commit is no longer visible")
        pair.wait("alpha to continue alone", lambda: run.permit(alpha) == "alone")
        run.expect(not [ack for ack in pair.writer.acks() if ack.began > since], "a commit was acknowledged without the replica")

        run.step("both nodes are off, and the replica returns first")
        alpha.power_cut()
        beta.power_on()
        await_copy(pair, beta, "to be promoted", lambda copy: copy["role"] == "primary")
        pair.wait("commits to wait on the new primary", lambda: sql(beta, WAITING_COMMITS) != "0")
        run.expect(not [ack for ack in pair.writer.acks() if ack.began > since], "the new primary did not wait")
        alpha.power_on()
        pair.settle("beta")
        run.expect(not pair.ask(lambda connection: pair.adapter.contains(connection, 0)), "the cancelled commit has survived")


@scenario(daemons=False, fresh=True)
def postgres_async(run):
    """In async mode commits do not wait, a move loses nothing, and a power cut loses at most the writes of max-loss."""
    with Pair(run, PostgresAdapter("async")) as pair:
        alpha, beta = pair.nodes
        run.expect(sql(alpha, "SELECT sync_state FROM pg_stat_replication WHERE state = 'streaming'") == "async", "commits wait")
        move(pair, beta)
        run.expect(pair.counts["lost"] == 0, "the move has lost writes")
        pair.settle("beta")
        cut = beta.power_cut()
        pair.wait_for_write()
        run.expect(all(ack.ended >= cut - 2000 for ack in pair.check()), "writes older than max-loss are lost")


@scenario(daemons=False, fresh=True)
def postgres_operator_chooses(run):
    """If both nodes have data, or only an outdated copy is left, nothing is promoted or overwritten until the operator decides."""
    adapter = PostgresAdapter(initialized=("alpha", "beta"))
    with Pair(run, adapter, start=False) as pair:
        alpha, beta = pair.nodes
        # A node that runs alone would promote its copy, so no server may start before the nodes have joined.
        for node in pair.nodes:
            node.run(["chmod", "644", PASSWORD_FILE])
            node.start(wait=False)
        for node in pair.nodes:
            await_copy(pair, node, "to be refused", lambda copy: "chmod 600" in copy["progress"], seen_by=alpha)
        for node in pair.nodes:
            node.run(["chmod", "600", PASSWORD_FILE])
        for node in pair.nodes:
            await_copy(pair, node, "to start", lambda copy: copy["role"] == "replica" and copy["has_data"], seen_by=alpha)
        run.expect(not pair.replication(alpha)["primary"], "a copy was promoted although both have data")
        refused = alpha.ctl("online", "data")
        run.expect("until you choose a copy" in refused.stderr, f"online answered: {refused.stdout}{refused.stderr}")
        pair.accept_loss(alpha)
        pair.start_writer()
        pair.wait_for_write()
        await_copy(pair, beta, "to be kept", lambda copy: copy["role"] == "replica" and copy["kept"])
        run.expect(sql(beta, "SELECT to_regclass('made_on_beta')"), "the other database was not kept")
        pair.settle("alpha")
        pair.check()
        run.expect("replaced-" in beta.run(["ls", f"{adapter.data}.clusterd"]).stdout, "the other database was deleted")

        run.step("alpha begins a timeline that beta never sees")
        beta.power_cut()
        await_outdated(pair, beta)
        server = pair.server(alpha)
        signal_server(pair, alpha, signal.SIGKILL)
        pair.wait("the server to end", lambda: not alive(server))
        unseen = pair.wait_for_write()
        first = as_postgres(alpha, "tail", "-1", f"{adapter.data}/clusterd.promotions").stdout.split()
        alpha.power_cut()

        run.step("the outdated copy is refused, until the operator accepts the loss")
        beta.power_on()
        pair.wait("a refusal", lambda: pair.refuses([beta]) and pair.copy(beta)["role"] == "replica")
        pair.accept_loss(beta)
        pair.wait_for_write()
        second = as_postgres(beta, "tail", "-1", f"{adapter.data}/clusterd.promotions").stdout.split()
        run.expect(first[0] == second[0] and first != second, f"expected one timeline number with two names: {first}, {second}")
        alpha.power_on()
        await_copy(pair, alpha, "to be kept", lambda copy: copy["role"] == "replica" and copy["kept"])
        run.expect(sql(alpha, f"SELECT 1 FROM written WHERE key = {unseen.key}"), "the kept copy lacks its last write")
        pair.settle("beta")
        run.expect(not sql(alpha, f"SELECT 1 FROM written WHERE key = {unseen.key}"), "the replica has a discarded write")
