"""Replays of losses and outages that users of Patroni have reported."""
import contextlib
import signal

from replication import Pair
from replication.pair import is_outvoted
from replication.postgres_adapter import PostgresAdapter, sql
from replication.postgres_steps import (
    await_copy,
    expect_verified,
    id_of,
    move_away,
    order,
    outage_of,
    shell,
    signal_titled,
    start_with,
)
from replication.writer import ADDRESSES
from runner import scenario


# https://github.com/patroni/patroni/issues/3522
@scenario(daemons=False, fresh=True)
def postgres_subscriber_never_confirms(run):
    """A logical subscriber that confirms nothing does not hold up a move."""
    with Pair(run, PostgresAdapter(), start=False) as pair:
        alpha, _ = start_with(pair, "wal_level = logical")
        before = id_of(pair, alpha)
        with pair.in_client():
            subscriber = pair.adapter.connect(ADDRESSES["alpha"], replication="database")
        with contextlib.closing(subscriber):
            subscriber.query("CREATE_REPLICATION_SLOT changes TEMPORARY LOGICAL test_decoding")
            subscriber.query("START_REPLICATION SLOT changes LOGICAL 0/0")
            run.expect(outage_of(pair, "move", lambda: move_away(alpha)) < 15000, "the move has waited for the subscriber")
        pair.settle("beta")
        run.expect(id_of(pair, alpha) == before, "the old primary was rebuilt")


# https://github.com/patroni/patroni/pull/3697
@scenario(daemons=False, fresh=True)
def postgres_restore_command_hangs(run):
    """The backup server fails together with the primary, so restore_command hangs. The replica takes over all the same."""
    with Pair(run, PostgresAdapter(), start=False) as pair:
        alpha, beta = start_with(pair, "restore_command = 'test -f /run/lab/stalled && sleep 600'")
        beta.run(["touch", "/run/lab/stalled"])
        run.expect(outage_of(pair, "power_cut", alpha.power_cut) < 30000, "the failover has waited for restore_command")


# https://github.com/patroni/patroni/issues/2302
@scenario(daemons=False, fresh=True)
def postgres_primary_lost_during_rewind(run):
    """Both nodes fail in the middle of a rewind. That copy can be neither started nor chosen, and is rebuilt later."""
    with Pair(run, PostgresAdapter()) as pair:
        alpha, beta = pair.nodes
        shell(pair, alpha, "cd $PGDATA; echo 'of alpha' >server.key; chmod 400 server.key; sync -f .")
        alpha.power_cut()
        pair.wait_for_write()
        shell(pair, beta, "echo text >$PGDATA/stall")
        # The function stops pg_rewind after it has emptied the files that it is going to fetch.
        sql(beta, "CREATE OR REPLACE FUNCTION pg_catalog.pg_read_binary_file(text, bigint, integer, boolean) RETURNS bytea "
                  "LANGUAGE sql AS $$ SELECT pg_sleep(600) WHERE $1 = 'stall'; "
                  "SELECT pg_read_binary_file($1, $2, $3::bigint, $4) $$")
        alpha.power_on()
        pair.wait("the rewind", lambda: sql(beta, "SELECT 1 FROM pg_stat_activity WHERE wait_event = 'PgSleep'"))
        for node in (beta, alpha):
            node.power_cut()
        alpha.power_on()
        await_copy(pair, alpha, "to be unusable", lambda copy: "half rebuilt" in (copy["progress"] or ""))
        for verb in ("accept-loss", "use"):
            pair.wait("a refusal", lambda: "has not finished" in alpha.ctl("copy", verb, "db", input="db\n").stderr)
        pair.wait("the lost vote", lambda: is_outvoted(alpha.status()))
        refusal = alpha.ctl("online", "--alone", input="beta\n")
        run.expect(refusal.returncode == 5 and "restore a backup" in " ".join(refusal.stderr.split()), f"the refusal: {refusal}")
        run.expect(is_outvoted(alpha.status()), "quorum was forced for nothing")
        by_hand = shell(pair, alpha, "postgres -c config_file=/dev/null 2>&1 || true")
        run.expect("not a valid data directory" in by_hand, f"a manual start was not refused: {by_hand}")
        beta.power_on()
        pair.settle("beta")
        shell(pair, alpha, "grep 'of alpha' $PGDATA/server.key")
        expect_verified(pair)
        run.expect(not pair.counts["discards"], "the operator was needed")


# https://github.com/patroni/patroni/issues/2864
@scenario(daemons=False, fresh=True)
def postgres_rebuild_with_tablespace_interrupted(run):
    """A tablespace is created whose directory only the primary has, and a later rebuild is interrupted. The replica returns."""
    with Pair(run, PostgresAdapter()) as pair:
        alpha, beta = pair.nodes
        create = ["install", "-d", "-o", "postgres", "/run/data/space"]
        alpha.run(create)
        sql(alpha, "CREATE TABLESPACE s LOCATION '/run/data/space'")
        sql(alpha, "ALTER TABLE written SET TABLESPACE s")
        await_copy(pair, beta, "to name the directory", lambda copy: "/run/data/space" in (copy["progress"] or ""))
        pair.wait_for_write()
        beta.run(create)
        pair.settle("alpha")
        order(beta, "rebuild")
        pair.wait("the backup", lambda: signal_titled(pair, alpha, "sending backup", signal.SIGSTOP), every=0.005)
        beta.run(["sync", "--file-system", "/run/data"])
        beta.power_cut()
        signal_titled(pair, alpha, "walsender", signal.SIGCONT)
        beta.power_on()
        pair.settle("alpha")
        expect_verified(pair)


# https://github.com/patroni/patroni/issues/1826
@scenario(daemons=False, fresh=True)
def postgres_data_directory_loses_its_mode(run):
    """A mistaken chmod locks the running primary out of its data directory. The replica takes over."""
    with Pair(run, PostgresAdapter()) as pair:
        alpha, beta = pair.nodes

        def lock_out():
            alpha.run(["chmod", "0", pair.adapter.data])
            await_copy(pair, beta, "to be promoted", lambda copy: copy["role"] == "primary")
        outage_of(pair, "chmod", lock_out)
        alpha.run(["chmod", "700", pair.adapter.data])
        pair.settle("beta")
