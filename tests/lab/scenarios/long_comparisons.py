"""The timer `compare-every`, and what is advised when copies differ."""
from replication import Pair, routine
from replication.adapter import DATA
from replication.comparisons import (await_comparison, begin_comparing, difference_on, expect_giving_way, expect_healing,
                                     expect_only_reported, expect_preserved)
from replication.mariadb_adapter import MariadbAdapter
from replication.mariadb_samples import SAMPLES
from replication.pair import LIMIT_S
from replication.postgres_adapter import PostgresAdapter, sql
from replication.postgres_steps import shell
from replication.redis_data import InspectedAdapter, plant_difference
from runner import scenario

SLIGHT_CHANGES = ("UPDATE samples.typed SET f = 1234567.875 WHERE f > 0; UPDATE shop.words SET word = 'A'; "
                  "UPDATE shop.times SET at = at + INTERVAL 1 MICROSECOND")


def repeat_in_mariadb(pair, node, statements):
    """Runs the statements again and again, until stop_repeating()."""
    pair.adapter.sql(node, f"DELIMITER //\nCREATE OR REPLACE PROCEDURE shop.again() LOOP {statements}; DO SLEEP(0.01); END LOOP//")
    node.background("mariadb --no-defaults --user=root shop -e 'CALL again()'", "again.log")


def stop_repeating(pair, node):
    sessions = pair.adapter.sql(node, "SELECT ID FROM information_schema.PROCESSLIST WHERE USER = 'root' AND DB = 'shop'")
    for session in sessions.split():
        pair.adapter.sql(node, f"KILL CONNECTION {session}")


@scenario(daemons=False, fresh=True)
def mariadb_is_compared_regularly(run):
    """With strict, the timer finds the slightest difference, changes nothing, and its result outlasts a move and a restart."""
    with Pair(run, MariadbAdapter("strict"), write_interval_s=0.1) as pair:
        primary = pair.settle()
        pair.adapter.sql(primary, SAMPLES + "CREATE TABLE shop.words SELECT 'a' AS word; "
                         "CREATE TABLE shop.times (at TIMESTAMP(6)); INSERT INTO shop.times VALUES (NOW(6)); "
                         "CREATE TABLE shop.cache (n INT) ENGINE MEMORY; SET sql_log_bin = 0; INSERT INTO shop.cache VALUES (1)")
        begin_comparing(pair)
        await_comparison(pair, "equal")
        pair.adapter.sql(primary, f"DROP TABLE shop.cache; SET sql_log_bin = 0; {SLIGHT_CHANGES}; SET sql_log_bin = 1; "
                         "OPTIMIZE TABLE samples.typed, shop.words, shop.times")  # The servers then forget when these have changed.
        expect_only_reported(pair, "`typed`", "`words`", "`times`")

        primary = routine.move(pair)
        primary.ctl("offline", "data", check=True, timeout=LIMIT_S)  # Otherwise the last server is killed while its commits wait.
        for node in pair.nodes:
            node.terminate()
        for node in pair.nodes:
            node.start(wait=False)
        pair.wait("the group to start", lambda: primary.ctl("online", "data", timeout=LIMIT_S).returncode == 0)
        primary = pair.settle()
        run.expect(all(difference_on(pair, node) for node in pair.nodes), "the difference was forgotten")

        run.step("copy verify gives both ways out, too")
        said = " ".join(primary.ctl("copy", "verify", "db", timeout=LIMIT_S).stderr.split())
        run.step(said + "\n" + primary.ctl("status").stdout)
        run.expect("copy rebuild db" in said and "copy use db" in said, f"the advice is one-sided: {said}")
        run.expect("copy discard" not in primary.ctl("status").stdout, "the status advises overwriting one copy")
        pair.copy_command(pair.other(primary), "rebuild")
        pair.settle()
        await_comparison(pair, "equal")
        run.expect(not difference_on(pair, primary), "the difference is still shown")


@scenario(daemons=False, fresh=True)
def mariadb_difference_is_healed(run):
    """A column's default gives each server other values. The replica is rebuilt once there is room, and serves the committed."""
    with Pair(run, MariadbAdapter(), write_interval_s=0.1) as pair:
        primary = pair.settle()
        replica, query = pair.other(primary), "SELECT token FROM shop.users"
        pair.adapter.sql(primary, "CREATE TABLE shop.users (n INT PRIMARY KEY); INSERT INTO shop.users VALUES (1); "
                                  "ALTER TABLE shop.users ADD token CHAR(36) DEFAULT UUID()")
        committed = pair.adapter.sql(primary, query)
        own = pair.wait("the replica's value", lambda: pair.adapter.sql(replica, query))
        run.expect(own != committed, "the copies do not differ")
        replica.run(["sh", "-c", f"cd {DATA}; fallocate -l $(($(df --output=avail -m . | tail -n 1) - 40))M ballast"], check=True)
        begin_comparing(pair)
        pair.wait("the lack of room", lambda: "MiB more of free space" in " ".join(primary.ctl("status").stdout.split()))
        run.step(primary.ctl("status").stdout)
        run.expect(primary.ctl("move", "data").returncode == 5, "the group has moved to a copy that differs")
        run.expect(pair.adapter.sql(replica, query) == own, "the replica was changed without room for both copies")
        replica.run(["rm", f"{DATA}/ballast"])
        path = expect_healing(pair, "`users`")
        run.expect(replica.run(["grep", "-rq", own.strip(), path]).returncode == 0, "the replica's former value is gone")
        pair.run.expect(pair.adapter.sql(routine.move(pair), query) == committed, "the replica serves another value")


@scenario(daemons=False, fresh=True)
def mariadb_comparison_gives_way(run):
    """The timer gives up for a busy MyISAM table, for schema changes of a large table, and for a long write."""
    with Pair(run, MariadbAdapter(), write_interval_s=0.1) as pair:
        primary = pair.settle()
        pair.adapter.sql(primary, "USE shop; CREATE TABLE counter ENGINE MyISAM SELECT 0 AS n; "
                                  "CREATE TABLE large (n INT PRIMARY KEY) SELECT seq AS n, seq AS m FROM seq_1_to_200000")
        begin_comparing(pair)
        for name, statements, cause in (("myisam", "UPDATE counter SET n = n + 1", "`counter`"),
                                        ("schema", "ALTER TABLE large COMMENT 'changed'", "`large`"),
                                        ("long_write", "UPDATE counter SET n = n + 1 + SLEEP(20)", "long write")):
            repeat_in_mariadb(pair, primary, statements)
            expect_giving_way(pair, name, cause)
            stop_repeating(pair, primary)
        await_comparison(pair, "equal")


@scenario(daemons=False, fresh=True)
def postgres_is_compared_regularly(run):
    """Unlogged rows are no difference. The comparison gives up for a lock, and a changed byte causes a rebuild."""
    with Pair(run, PostgresAdapter(), start=False, write_interval_s=0.1) as pair:
        shell(pair, run.alpha, "pg_checksums -N --disable || true")
        pair.start()
        primary = pair.settle()
        replica = pair.other(primary)
        sql(primary, "CREATE TABLE words AS SELECT 'needle' AS word; CREATE UNLOGGED TABLE scratch AS SELECT 1 AS n; "
                     "CREATE TABLE large AS SELECT generate_series(1, 300000) AS n")
        begin_comparing(pair)
        await_comparison(pair, "equal")

        shell(pair, primary, "echo 'BEGIN; LOCK large; COMMIT' >$PGDATA.clusterd/locks; cd $PGDATA.clusterd; "
                             "setsid -f pgbench -n -R 5 -T 600 -f locks >/dev/null 2>&1")
        expect_giving_way(pair, "locks", "large")
        sql(primary, "SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE application_name = 'pgbench'")

        sql(primary, "CHECKPOINT")
        await_comparison(pair, "equal")
        path = sql(primary, "SELECT pg_relation_filepath('words')")
        replica.terminate()
        shell(pair, replica, f"LC_ALL=C sed -i s/needle/needly/ $PGDATA/{path}")
        replica.start()
        former = expect_healing(pair, "public.words")
        run.expect(sql(replica, "SELECT word FROM words") == "needle", "the replica still differs")
        run.expect(replica.run(["grep", "-q", "needly", f"{former}/{path}"]).returncode == 0, "the replica's former data is gone")


@scenario(daemons=False, fresh=True)
def redis_is_compared_regularly(run):
    """Keys that expire or keep changing are no difference, and a changed value causes one rebuild, but no second one."""
    def store_expiring_keys(connection):
        connection("EVAL", "for n = 1, 5000 do redis.call('SET', 'brief' .. n, n, 'PX', 8000 + 2 * n) end", 0)

    with Pair(run, InspectedAdapter()) as pair:
        primary = pair.settle()
        begin_comparing(pair)
        pair.ask(store_expiring_keys)
        await_comparison(pair, "equal")
        replica = pair.other(primary)
        plant_difference(pair, replica, "SET", "created", "Planted")
        former = expect_healing(pair, "database 0")
        run.expect(replica.run(["grep", "-rq", "Planted", former]).returncode == 0, "the replica's former data is gone")
        plant_difference(pair, replica, "SET", "created", "Again")
        expect_preserved(pair, replica)
        replica.run(["rm", "-r", former])
        pair.wait("the finding to end", lambda: not difference_on(pair, replica, "data-preserved"))
