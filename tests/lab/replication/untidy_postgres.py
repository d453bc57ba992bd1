"""An untidy PostgreSQL cluster, its load, and a reader of its exact contents."""
import contextlib

from replication.postgres_adapter import DebianPostgresAdapter, sql
from replication.unlike_nodes import INSTALLATIONS
from replication.untidy import Untidy
from replication.writer import ADDRESSES
from tools import LabError

COLUMNS = ("k bigint, made timestamp DEFAULT localtimestamp, at timestamptz DEFAULT clock_timestamp(), "
           "day text DEFAULT now()::text, "
           "u uuid DEFAULT gen_random_uuid(), f float4 DEFAULT 1234567.75 + random(), d float8 DEFAULT random(), "
           "price money DEFAULT random()::numeric * 100, word text DEFAULT 'Größe'")
SCHEMA = f"""
CREATE TABLE keyed (id serial PRIMARY KEY, {COLUMNS}); CREATE INDEX ON keyed (word);
CREATE TABLE keyless ({COLUMNS});
CREATE UNLOGGED TABLE scratch (id serial, {COLUMNS});
CREATE TABLE parted ({COLUMNS}) PARTITION BY HASH (k);
CREATE TABLE even PARTITION OF parted FOR VALUES WITH (MODULUS 2, REMAINDER 0);
CREATE TABLE odd PARTITION OF parted FOR VALUES WITH (MODULUS 2, REMAINDER 1);
CREATE TABLE heir (document jsonb, wide text) INHERITS (keyless);
CREATE TABLE journal (id bigint GENERATED ALWAYS AS IDENTITY, {COLUMNS});
CREATE FUNCTION note() RETURNS trigger LANGUAGE plpgsql AS $$BEGIN INSERT INTO journal (k) VALUES (NEW.k); RETURN NEW; END$$;
CREATE TRIGGER noting AFTER INSERT ON keyed FOR EACH ROW EXECUTE FUNCTION note();
CREATE MATERIALIZED VIEW totals AS SELECT count(*), random() FROM keyed;
CREATE SEQUENCE tickets; CREATE TABLE changing (k bigint); CREATE TABLE switching (k bigint);
SELECT lo_from_bytea(4711, 'large');
"""
OTHER = "shop: "  # The statement runs in the second database.
LOAD = (
    "INSERT INTO keyed (k, word) VALUES ({k}, 'ä' || md5(random()::text))",
    "INSERT INTO keyless (k) VALUES ({k}), ({k})",
    "UPDATE keyless SET u = gen_random_uuid(), f = f / 3 WHERE ctid IN (SELECT ctid FROM keyless ORDER BY random() LIMIT 3)",
    "INSERT INTO scratch (k) VALUES ({k})",
    "INSERT INTO keyless (k, d) SELECT {k}, d FROM scratch ORDER BY id DESC LIMIT 1",
    "INSERT INTO parted (k) VALUES ({k})",
    "UPDATE parted SET k = k + 1 WHERE k > {k} - 50",
    "INSERT INTO heir (k, document, wide) SELECT {k}, jsonb_build_object('r', random()), string_agg(md5(random()::text), '') "
    "FROM generate_series(1, 100)",
    "INSERT INTO keyed (k, word) VALUES ({k}, nextval('tickets')); ROLLBACK",
    "BEGIN; INSERT INTO keyed (k) VALUES ({k}); SAVEPOINT s; DELETE FROM keyless; ROLLBACK TO s; COMMIT",
    "SELECT lo_put(4711, {k} % 9000, uuid_send(gen_random_uuid()))",
    "SELECT lo_unlink(oid) FROM pg_largeobject_metadata WHERE oid = 5000 + {n}; SELECT lo_from_bytea(5000 + {n}, '{k}')",
    "REFRESH MATERIALIZED VIEW totals",
    "DROP TABLE IF EXISTS report{n}; CREATE TABLE report{n} AS SELECT k, random() FROM keyed ORDER BY id DESC LIMIT 5",
    "TRUNCATE changing; INSERT INTO changing VALUES ({k}); ALTER TABLE changing ALTER k TYPE numeric(2{n})",
    "ALTER TABLE switching SET UNLOGGED; DELETE FROM switching; INSERT INTO switching VALUES ({k}); "
    "ALTER TABLE switching SET LOGGED",
    "DROP ROLE IF EXISTS guest{n}; CREATE ROLE guest{n} LOGIN PASSWORD 'md5{k:032}' IN ROLE pg_monitor",
    "; ".join(f"DELETE FROM {table} WHERE k < {{old}}" for table in ("keyed", "keyless", "scratch", "parted", "journal")),
    "VACUUM keyless",
    OTHER + "INSERT INTO keyless (k, word) VALUES ({k}, 'ß')",
    OTHER + "DELETE FROM keyless WHERE k < {old}",
)
EXACT_TEXT = ("SET client_encoding = UTF8; SET extra_float_digits = 3; SET DateStyle = ISO; SET TimeZone = UTC; "
              "SET lc_monetary = 'C'")
CATALOGS = {
    "relations": "SELECT oid, relname, relkind, relpersistence, relfilenode, relacl FROM pg_class WHERE oid > 16383",
    "columns": "SELECT attrelid, attname, atttypid, atttypmod FROM pg_attribute WHERE attrelid > 16383 AND attnum > 0",
    "triggers": "SELECT pg_get_triggerdef(oid) FROM pg_trigger",
    "roles": "SELECT a::text FROM pg_authid a UNION ALL SELECT m::text FROM pg_auth_members m",
    "large objects": "SELECT o::text FROM pg_largeobject o",
}


class UntidyPostgres(Untidy, DebianPostgresAdapter):
    load = LOAD
    asks_only_after_loss = True
    move_options = ("--force",)  # Some tables are unlogged.

    def create_database(self, node):
        node.run(["pg_createcluster", f"--locale={INSTALLATIONS[node.name].locale}", "--port=5432", self.version, "main",
                  "--", "--wal-segsize=1", "--no-sync"], timeout=180)
        self.configure(node, self.configuration)
        self.leave_to_clusterd(node)

    def connect(self, address, **options):
        connection = super().connect(address, **options)
        connection.address = address
        return connection

    def in_database(self, address, name):
        return contextlib.closing(self.connect(address, dbname=name))

    def create_schema(self, connection):
        if not connection.query("SELECT 1 FROM pg_database WHERE datname = 'shop'"):
            connection.query("CREATE DATABASE shop TEMPLATE template0 ENCODING LATIN1 LOCALE 'C'")
        connection.query("ALTER DATABASE shop SET lc_monetary = 'C'")  # LATIN1 has no euro sign.
        for name in ("shop", "postgres"):
            with self.in_database(connection.address, name) as each:
                if not each.query("SELECT 1 FROM pg_class WHERE relname = 'keyed'"):
                    each.query(SCHEMA)
        super().create_schema(connection)

    def is_primary(self, connection):
        return connection.query("SELECT pg_is_in_recovery()") == [["f"]]

    def attempt(self, connection, statement):
        try:
            if statement.startswith(OTHER):
                with self.in_database(connection.address, "shop") as other:
                    other.query(statement.removeprefix(OTHER))
            else:
                connection.query(statement)
        except LabError:
            connection.query("ROLLBACK")
            return False
        return True

    def before_fault(self, primary, dice):
        sql(primary, "TRUNCATE ballast")

    def await_replay(self, pair, primary, replica):
        """A commit flushes the log, which a sequence does not do by itself."""
        [[position]] = pair.ask(lambda each: each.query("SELECT pg_logical_emit_message(true, 'test', '')"), primary.name)
        reached = f"SELECT pg_last_wal_replay_lsn() >= '{position}'"
        pair.wait("the replay", lambda: pair.ask(lambda each: each.query(reached), replica.name) == [["t"]], limit=30, every=0.05)

    def contents(self, pair, node):
        found = {}
        for [database] in pair.ask(lambda each: each.query("SELECT datname FROM pg_database WHERE datallowconn"), node.name):
            with pair.in_client(), self.in_database(ADDRESSES[node.name], database) as connection:
                found.update(contents_of_database(connection, database))
        return found


def contents_of_database(connection, database):
    """Unlogged relations have no rows on a replica, so only their definitions count."""
    connection.query(EXACT_TEXT)
    found = {f"{name} in {database}": sorted(connection.query(query)) for name, query in CATALOGS.items()}
    for name, kind in connection.query("SELECT oid::regclass, relkind FROM pg_class "
                                       "WHERE oid > 16383 AND relkind IN ('r', 'm', 'S') AND relpersistence = 'p'"):
        if kind == "S":
            found[f"sequence {database}.{name}"] = int(connection.query(f"SELECT last_value + is_called::int FROM {name}")[0][0])
        else:
            found[f"table {database}.{name}"] = sorted(connection.query(f"SELECT t::text FROM ONLY {name} t"))
    return found
