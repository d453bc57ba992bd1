"""PostgreSQL with foreign data, with settings that hinder a recovery, and with every data type."""
import contextlib
import signal

import config
from replication import Pair
from replication.postgres_adapter import PostgresAdapter, as_postgres, sql
from replication.postgres_steps import (
    await_copy,
    await_finding,
    await_kept,
    expect_verified,
    findings,
    id_of,
    order,
    restore_and_choose,
    shell,
    start_without_writer,
    take_offline,
    verify,
)
from runner import scenario
from tools import LabError, alive, signal_process

VALUES = {
    "int2": "-32768", "int4": "2147483647", "int8": "-9223372036854775808", "numeric": "1e-300", "float4": "1234567.75",
    "float8": "0.30000000000000004", "money": "12.34", "bool": "t", "char(4)": "é", "varchar": "ß ", "text": "needle", "name": "n",
    "bytea": "\\x00ff", "date": "4713-01-01 BC", "time": "24:00", "timetz": "01:02:03.000004+05:30", "timestamp": "infinity",
    "timestamptz": "2001-02-03 04:05:06.000007+08", "interval": "1 mon -1 us", "point": "(0.1,-0)", "line": "{1,2,3}",
    "lseg": "(0,0),(1,1)", "box": "(0,0),(1,1)", "path": "[(0,0),(1,1)]", "polygon": "(0,0),(1,1),(1,0)", "circle": "<(0,0),1>",
    "inet": "fd00::1/64", "cidr": "10.0.0.0/8", "macaddr": "02:00:00:00:00:01", "macaddr8": "02:00:00:00:00:00:00:01",
    "bit(3)": "101", "varbit": "1", "tsvector": "a:1", "tsquery": "a & b", "uuid": "a" * 32, "xml": "<a/>", "json": '{"a":  1}',
    "jsonb": "[1.0]", "jsonpath": "$.a", "int4[]": "[0:1]={1,NULL}", "numrange": "[1,2)", "int4multirange": "{[1,2),[4,5)}",
    "oid": "7", "regclass": "pg_class", "pg_lsn": "1/2", "pg_snapshot": "10:20:14", "mood": "fine", "couple": "(1,)", "small": "1",
}
COLUMNS = ", ".join(f"""'{value}'::{kind} AS "{kind}" """ for kind, value in VALUES.items())
EVERY_TYPE = f"""SET client_encoding = UTF8;
CREATE TYPE mood AS ENUM ('fine'); CREATE TYPE couple AS (a int, b text); CREATE DOMAIN small AS int CHECK (VALUE < 9);
CREATE TABLE typed AS SELECT {COLUMNS}; INSERT INTO typed DEFAULT VALUES;
CREATE TABLE "größe's %s" AS SELECT string_agg(sha512(int4send(n)), '') AS h, repeat('ü', 1000000) FROM generate_series(1, 20000) n;
CREATE TABLE parted (n serial, twice int GENERATED ALWAYS AS (n * 2) STORED) PARTITION BY LIST (n);
CREATE TABLE part PARTITION OF parted DEFAULT; INSERT INTO parted VALUES (1); CREATE UNLOGGED TABLE scratch (n int);
CREATE MATERIALIZED VIEW seen AS TABLE part; SELECT lo_from_bytea(0, 'large'); CREATE ROLE reader PASSWORD 'secret';
"""
CHURN = "BEGIN; SAVEPOINT s; UPDATE churn SET n = n + 1 WHERE id = :client_id; RELEASE s; SELECT pg_sleep(0.02); COMMIT;"


def expect_equal(pair):
    primary = pair.settle()
    position = sql(primary, "SELECT pg_current_wal_flush_lsn()")
    pair.wait("the replay", lambda: sql(pair.other(primary), f"SELECT pg_last_wal_replay_lsn() >= '{position}'") == "t")
    dumps = [shell(pair, node, "pg_dumpall -E UTF8 --no-unlogged-table-data --exclude-database=postgres | grep -v '^.*restrict '")
             for node in pair.nodes]
    pair.run.expect("needle" in dumps[0] and dumps[0] == dumps[1], "the dumps differ")
    expect_verified(pair)


@scenario(daemons=False, fresh=True)
def postgres_copies_are_exact(run):
    """Every type is equal after the first copy, a failover and a rebuild. `copy verify` works under load, and finds a bad byte."""
    adapter = PostgresAdapter()
    with Pair(run, adapter, start=False) as pair:
        alpha, beta = pair.nodes
        shell(pair, alpha, "pg_checksums -N --disable || true; pg_ctl -l /run/lab/postgres.log start; "
              "createdb -T template0 -E LATIN1 shop")
        as_postgres(alpha, f"{adapter.bin}/psql", "-X", "-v", "ON_ERROR_STOP=1", "shop", input=EVERY_TYPE)
        sql(alpha, "CREATE TABLE churn AS SELECT generate_series(0, 3) id, 0 n")
        shell(pair, alpha, "pg_ctl stop")
        pair.start()
        shell(pair, alpha, f"echo '{CHURN}' >$PGDATA.clusterd/churn; "
              "setsid -f pgbench -n -c 4 -T 600 -f $PGDATA.clusterd/churn >/dev/null 2>&1")
        pair.wait("the updates", lambda: sql(alpha, "SELECT min(n) > 0 FROM churn") == "t")
        expect_equal(pair)

        run.step("failover")
        pair.settle("alpha")
        alpha.power_cut()
        pair.wait_for_write()
        alpha.power_on()
        expect_equal(pair)
        run.expect(not pair.counts["discards"], "a copy was preserved without need")

        run.step("one byte changes on the replica's disk")
        path = shell(pair, alpha, """psql -XAtc "SELECT pg_relation_filepath('typed')" shop""").strip()
        sql(beta, "CHECKPOINT")
        expect_equal(pair)
        alpha.terminate()
        shell(pair, alpha, f"LC_ALL=C sed -i s/needle/needly/ $PGDATA/{path}")
        alpha.start()
        pair.settle("beta")
        result = verify(beta)
        run.expect(result.returncode != 0 and "shop.public.typed" in result.stdout + result.stderr, f"copy verify: {result}")
        await_kept(pair, alpha)

        run.step("rebuild")
        before = id_of(pair, alpha)
        order(alpha, "rebuild")
        pair.wait("a new copy", lambda: id_of(pair, alpha) != before)
        expect_equal(pair)


@scenario(daemons=False, fresh=True)
def postgres_files_restored(run):
    """A backup of the node's own files is noticed, both if it overwrites the files in place and if it lacks clusterd.id."""
    back_up = "psql -Xc CHECKPOINT; tar -C $PGDATA --exclude=postmaster.pid -cf $PGDATA.clusterd/backup.tar . || [ $? = 1 ]"
    unpack = "tar -C $PGDATA --overwrite -xf $PGDATA.clusterd/backup.tar"
    with Pair(run, PostgresAdapter(), start=False) as pair:
        start_without_writer(pair)
        restore_and_choose(pair, back_up, f"rm -r $PGDATA/pg_wal; {unpack}")
        restore_and_choose(pair, back_up, f"rm -r $PGDATA/*; {unpack}; rm $PGDATA/clusterd.id")

        run.step("an unfinished point-in-time recovery")
        node = pair.settle()
        take_offline(pair)
        shell(pair, node, "cd $PGDATA; touch recovery.signal; echo 'recovery_target_name = before' >>postgresql.auto.conf")
        node.ctl("online", "data", "--no-wait")
        await_copy(pair, node, "to be refused", lambda copy: "point-in-time" in (copy["progress"] or ""))
        shell(pair, node, "rm $PGDATA/recovery.signal")
        pair.settle()


@scenario(daemons=False, fresh=True)
def postgres_touched_by_hand(run):
    """`pg_ctl restart`, `chown -R` and an emptied disk need no operator. A manual write to the replica is preserved."""
    with Pair(run, PostgresAdapter()) as pair:
        primary = pair.settle()
        replica = pair.other(primary)
        ids = [id_of(pair, node) for node in pair.nodes]
        run.step("pg_ctl restart")
        for _ in range(4):  # Either pg_ctl or clusterd can be the first to start its server.
            shell(pair, primary, "pg_ctl -l /run/lab/postgres.log restart || true")
            pair.settle(primary.name)

        run.step("chown -R, and single-user mode on the primary")
        take_offline(pair)
        for node in pair.nodes:
            node.run(["chown", "-R", "postgres:", pair.adapter.data])
        shell(pair, primary, "echo 'CREATE TABLE repaired ()' | postgres --single -c synchronous_commit=local")
        primary.ctl("online", "data", "--no-wait", check=True)
        pair.settle(primary.name)
        pair.wait("the table to reach the replica", lambda: sql(replica, "SELECT to_regclass('repaired')"))
        run.expect(ids == [id_of(pair, node) for node in pair.nodes], "a copy has lost its id")

        run.step("an emptied disk, and a tablespace")
        replica.terminate()
        shell(pair, replica, "rm -r $PGDATA/*")
        shell(pair, primary, """mkdir $PGDATA.clusterd/space; psql -Xc "CREATE TABLESPACE s LOCATION '$PGDATA.clusterd/space'" """)
        replica.start()
        pair.settle(primary.name)
        run.expect(not pair.counts["discards"] and not pair.counts["refusals"], f"the operator was needed: {pair.counts}")
        sql(primary, "DROP TABLESPACE s")
        pair.wait("the replay", lambda: not shell(pair, replica, "ls $PGDATA/pg_tblspc"))

        run.step("a write to the replica")
        replica.terminate()
        shell(pair, replica, "rm $PGDATA/standby.signal; pg_ctl -l /run/lab/postgres.log start; "
              "psql -Xc 'CREATE TABLE stray ()'; pg_ctl stop")
        replica.start()
        await_kept(pair, replica)
        run.expect(sql(replica, "SELECT to_regclass('stray')"), "the write was not preserved")
        pair.settle(primary.name)
        run.expect(not sql(replica, "SELECT to_regclass('stray')"), "the discarded write is still there")


def fill_connection_table(pair, node, stack):
    with pair.in_client(), contextlib.suppress(LabError):
        while True:
            stack.enter_context(contextlib.closing(pair.adapter.connect(f"{config.SERVICE_NET}.{node.host}")))


@scenario(daemons=False, fresh=True)
def postgres_hindering_settings(run):
    """The pair works with wal_level=minimal, allow_alter_system=off and no free connection. Invalid settings are reported."""
    adapter = PostgresAdapter()
    settings = "wal_level=minimal max_wal_senders=0 max_replication_slots=0 max_connections=25"
    if int(adapter.version) >= 17:
        settings += " allow_alter_system=off transaction_timeout=1min"
    with Pair(run, adapter, start=False) as pair:
        alpha, beta = pair.nodes
        shell(pair, alpha, f"printf '%s\\n' {settings} >>$PGDATA/postgresql.conf; postgres --single -F </dev/null")
        pair.start()
        # The first copy of the primary's settings would undo an edit on the replica.
        shell(pair, alpha, "echo '# copied' >>$PGDATA/postgresql.conf")
        pair.wait("the settings to be copied", lambda: shell(pair, beta, "grep -x '# copied' $PGDATA/postgresql.conf"))
        for file, line, phrase in ("postgresql.conf", "shared_buffers = 1XB", "1XB"), ("pg_hba.conf", "hots all", "hots"):
            shell(pair, beta, f"echo '{line}' >>$PGDATA/{file}")
            await_finding(pair, alpha, "server-warning", phrase)
            shell(pair, beta, f"sed -i '$d' $PGDATA/{file}")
        pair.wait("the warnings to end", lambda: not findings(alpha, "server-warning"))
        pair.settle("alpha")
        alpha.ctl("move", "data", "--to", "beta", check=True, timeout=180)
        pair.settle("beta")

        run.step("the replica is lost while no connection is free")
        server = pair.server(beta)
        with contextlib.ExitStack() as stack:
            fill_connection_table(pair, beta, stack)
            for host in beta.processes("cluster-agent"):
                signal_process(host.pid, signal.SIGKILL)
            fill_connection_table(pair, beta, stack)
            alpha.power_cut()
            await_copy(pair, alpha, "to be outdated", lambda copy: not copy["current"], seen_by=beta)
            pair.wait_for_write()
            run.expect(alive(server) and not findings(beta, "commits-blocked"), "the full server was taken for a failed one")


@scenario(daemons=False, fresh=True)
def postgres_promoted_by_hand(run):
    """A replica that an administrator promotes is killed, and its copy is preserved until it is discarded."""
    with Pair(run, PostgresAdapter(), start=False) as pair:
        primary = start_without_writer(pair)
        shell(pair, pair.other(primary), "pg_ctl --no-wait promote")
        await_kept(pair, pair.other(primary))
        pair.settle(primary.name)
        expect_verified(pair)


@scenario(daemons=False, fresh=True)
def postgres_primary_unreadable(run):
    """The primary's files become unreadable, as on a failed disk. The replica takes over without a question."""
    with Pair(run, PostgresAdapter()) as pair:
        primary = pair.settle()
        server = pair.server(primary)
        shell(pair, primary, "chmod 0 $PGDATA/global/pg_control $PGDATA/clusterd.seal")
        signal_process(server[0], signal.SIGKILL)
        await_copy(pair, pair.other(primary), "to be promoted", lambda copy: copy["role"] == "primary")


@scenario(daemons=False, fresh=True)
def postgres_on_overlayfs(run):
    """A database in the lower layer of an overlay, as in a container's image, becomes the primary."""
    with Pair(run, PostgresAdapter(), start=False) as pair:
        pair.nodes[0].run(["sh", "-ec", "cd /run/data; mkdir lower upper work merged; mv pg pg.clusterd lower; ln -s merged/pg; "
                           "mount -t overlay -o lowerdir=lower,upperdir=upper,workdir=work overlay merged"])
        pair.start()
        run.expect(sql(pair.nodes[1], "SELECT to_regclass('made_on_alpha')"), "the replica lacks the data")
        take_offline(pair)
        pair.nodes[0].ctl("online", "data", "--no-wait", check=True)
        pair.settle("alpha")
