"""An untidy MariaDB server, its load, and a reader of its exact contents."""
import contextlib
import re

from replication.mariadb_adapter import DebianAdapter, execute
from replication.untidy import Untidy
from tools import LabError

ENGINES = {"innodb": "InnoDB", "myisam": "MyISAM", "aria": "Aria", "aria_unsafe": "Aria TRANSACTIONAL=0", "csv": "CSV",
           "archive": "ARCHIVE", "blackhole": "BLACKHOLE", "memory": "MEMORY"}
COLUMNS = ("k BIGINT NOT NULL, made DATETIME(6) NOT NULL DEFAULT CURRENT_TIMESTAMP(6), at TIMESTAMP(6) NOT NULL DEFAULT NOW(6), "
           "u CHAR(36) NOT NULL DEFAULT '', f FLOAT NOT NULL DEFAULT 1234567.75, d DOUBLE NOT NULL DEFAULT (RAND()), "
           "word VARCHAR(40) CHARSET latin1 NOT NULL DEFAULT (DATE_FORMAT(NOW(), '%W %H:%i'))")
SCHEMA = f"""SET NAMES utf8mb4; CREATE DATABASE IF NOT EXISTS shop; USE shop;
{"".join(f"CREATE TABLE IF NOT EXISTS in_{name} ({COLUMNS}) ENGINE {engine};" for name, engine in ENGINES.items())}
CREATE TABLE IF NOT EXISTS in_merge ({COLUMNS}) ENGINE MRG_MyISAM UNION (in_myisam) INSERT_METHOD LAST;
CREATE TABLE IF NOT EXISTS keyed (id SERIAL, {COLUMNS}, token UUID DEFAULT UUID(), twice DOUBLE AS (f * 2) STORED);
CREATE TABLE IF NOT EXISTS keyed_myisam (id SERIAL, {COLUMNS}) ENGINE MyISAM;
CREATE TABLE IF NOT EXISTS parted ({COLUMNS}) PARTITION BY HASH (k) PARTITIONS 2;
CREATE TABLE IF NOT EXISTS versioned (id INT PRIMARY KEY, k BIGINT) WITH SYSTEM VERSIONING;
CREATE TABLE IF NOT EXISTS journal (id SERIAL, {COLUMNS}); CREATE TABLE IF NOT EXISTS changing (k BIGINT);
CREATE TRIGGER IF NOT EXISTS noting AFTER INSERT ON keyed FOR EACH ROW INSERT INTO journal (k, u) VALUES (NEW.k, CURTIME());
CREATE TRIGGER IF NOT EXISTS mixing AFTER INSERT ON parted FOR EACH ROW INSERT INTO keyed_myisam (k) VALUES (NEW.k);
CREATE SEQUENCE IF NOT EXISTS tickets CACHE 3;
CREATE VIEW IF NOT EXISTS recent AS SELECT k FROM keyed ORDER BY id DESC LIMIT 5;
CREATE DATABASE IF NOT EXISTS attic CHARSET koi8r; CREATE TABLE IF NOT EXISTS attic.keyless ({COLUMNS});
CREATE USER IF NOT EXISTS clerk IDENTIFIED BY 'clerk';
GRANT CREATE USER ON *.* TO clerk; GRANT ALL ON attic.* TO clerk WITH GRANT OPTION;
"""
TRIMMED = ("keyed", "keyed_myisam", "parted", "journal", "attic.keyless", "in_innodb", "in_myisam", "in_aria", "in_aria_unsafe",
           "in_csv", "in_memory")
LOAD = (
    *(f"INSERT INTO in_{name} (k, f) VALUES ({{k}}, 1234567.75), ({{k}}, {{k}} / 7)" for name in (*ENGINES, "merge")),
    "INSERT INTO keyed (k, word) VALUES ({k}, 'Größe')",
    "INSERT INTO keyed (k, u) VALUES ({k}, NEXTVAL(tickets))",
    "INSERT INTO parted (k) SELECT {k} + seq FROM seq_0_to_1",
    "INSERT INTO versioned VALUES ({n}, {k}) ON DUPLICATE KEY UPDATE k = {k}",
    "INSERT INTO attic.keyless (k, u, word) VALUES ({k}, FROM_UNIXTIME({k}), @@hostname)",
    "INSERT INTO attic.keyless (k, u) VALUES ({k}, UNIX_TIMESTAMP('2020-06-01 12:00'))",
    "UPDATE in_innodb SET u = UUID(), f = f / 3 ORDER BY RAND() LIMIT 3",
    "UPDATE in_myisam SET d = RAND(), made = NOW(6) WHERE k > {k} - 200",
    "UPDATE in_aria SET u = SYSDATE(6) WHERE k > {k} - 100",
    "BEGIN; INSERT INTO keyed (k) VALUES ({k}); INSERT INTO keyed_myisam (k) VALUES ({k}); ROLLBACK",
    "CREATE OR REPLACE TEMPORARY TABLE mine SELECT k FROM recent; INSERT INTO journal (k) SELECT k FROM mine; "
    "DROP TEMPORARY TABLE mine",
    "CREATE OR REPLACE TABLE report{n} SELECT k, RAND() AS r, NOW() AS made FROM recent",
    "TRUNCATE changing; INSERT INTO changing (k) VALUES ({k}); ALTER TABLE changing DROP IF EXISTS made; "
    "ALTER TABLE changing ADD made DATETIME DEFAULT CURRENT_TIMESTAMP",
    "CREATE OR REPLACE USER guest{n} IDENTIFIED BY '{k}'; GRANT SELECT (k) ON attic.keyless TO guest{n}",
    "; ".join(f"DELETE FROM {table} WHERE k < {{old}}" for table in TRIMMED),
)
OBJECTS = {
    "databases": "SELECT SCHEMA_NAME, DEFAULT_COLLATION_NAME FROM information_schema.SCHEMATA "
                 "WHERE SCHEMA_NAME IN ('shop', 'attic')",
    "triggers": "SELECT TRIGGER_NAME, ACTION_STATEMENT FROM information_schema.TRIGGERS WHERE TRIGGER_SCHEMA = 'shop'",
    "accounts": "SELECT User, Host, JSON_VALUE(Priv, '$.access'), JSON_VALUE(Priv, '$.authentication_string') "
                "FROM mysql.global_priv",
    "database grants": "SELECT * FROM mysql.db",
    "table grants": "SELECT Host, Db, User, Table_name, Table_priv, Column_priv FROM mysql.tables_priv",
    "column grants": "SELECT Host, Db, User, Table_name, Column_name, Column_priv FROM mysql.columns_priv",
}
TABLES = ("SELECT CONCAT(TABLE_SCHEMA, '.', TABLE_NAME), TABLE_TYPE, ENGINE FROM information_schema.TABLES "
          "WHERE TABLE_SCHEMA IN ('shop', 'attic')")
FRAGILE = ("in_csv", "in_archive", "in_myisam", "keyed_myisam", "in_aria_unsafe")
FIRST_CLIENT_ERROR = 2000


class UntidyMariadb(Untidy, DebianAdapter):
    load = LOAD
    asks_only_after_loss = False  # After a crash of both servers, nothing shows whose tables outside InnoDB are right.

    def prepare(self, node):
        super().prepare(node)
        node.run(["tee", "/etc/mysql/mariadb.conf.d/91-engines.cnf"],
                 input="[mariadbd]\nplugin_load_add = ha_archive\nplugin_load_add = ha_blackhole\n")

    def create_schema(self, connection):
        super().create_schema(connection)
        for node in self.nodes:
            if self.sql(node, "SELECT @@read_only") in ("0", "OFF"):
                self.sql(node, SCHEMA)
        execute(connection, "SELECT * FROM attic.keyless")

    def is_primary(self, connection):
        return execute(connection, "SELECT @@read_only")[0][0] in (0, "OFF")

    def attempt(self, connection, statement):
        try:
            for part in statement.split("; "):
                execute(connection, part)
        except self.client.MySQLError as error:
            if not error.args or not 0 < error.args[0] < FIRST_CLIENT_ERROR:
                raise
            execute(connection, "ROLLBACK")
            return False
        return True

    @contextlib.contextmanager
    def as_root(self, node):
        """Values stay the bytes that the server has sent."""
        socket = f"/proc/{node.init[0]}/root/run/mysqld/mysqld.sock"
        try:
            with self.client.connect(unix_socket=socket, user="root", autocommit=True, conv={}, read_timeout=60) as connection:
                execute(connection, "SET time_zone = '+00:00'")
                yield connection
        except self.client.MySQLError as error:
            raise LabError(f"the server on {node.name}: {error}") from error

    def await_replay(self, pair, primary, replica):
        with self.as_root(primary) as source, self.as_root(replica) as follower:
            position = execute(source, "SELECT @@gtid_binlog_pos")[0][0]
            if execute(follower, f"SELECT MASTER_GTID_WAIT('{position}', 30)")[0][0] != "0":
                raise LabError(f"the replica does not reach {position}")

    def repair_primary(self, pair, primary):
        damaged = []
        with self.as_root(primary) as connection:
            for table in (f"shop.{name}" for name in FRAGILE):
                try:
                    execute(connection, f"SELECT SUM(k) FROM {table}")
                except self.client.MySQLError:
                    execute(connection, f"REPAIR TABLE {table} EXTENDED")
                    damaged.append(table)
        return damaged

    def logs_rows(self):
        """Only then does a replica get the rows of MEMORY tables. Otherwise, such a table prevents a rebuild."""
        return 'binlog-format="row"' in self.resource_xml()

    def unblock_rebuild(self, primary, message):
        if self.logs_rows() or "engine MEMORY" not in message:
            return False
        with self.as_root(primary) as connection:
            exists = bool(execute(connection, "SHOW TABLES IN shop LIKE 'in_memory'"))
            execute(connection, "DROP TABLE IF EXISTS shop.in_memory")
        return exists

    def before_fault(self, primary, dice):
        if dice.random() < 0.2:
            with self.as_root(primary) as connection:
                execute(connection, f"CREATE TABLE IF NOT EXISTS shop.in_memory ({COLUMNS}) ENGINE MEMORY")

    def contents(self, pair, node):
        with self.as_root(node) as connection:
            found = {name: sorted(execute(connection, query), key=repr) for name, query in OBJECTS.items()}
            for table, kind, engine in execute(connection, TABLES):
                try:
                    found.update(contents_of_table(connection, table, kind, engine != "MEMORY" or self.logs_rows()))
                except self.client.MySQLError as error:
                    found[f"table {table}"] = [f"cannot be read on {node.name}: {error}"]
            execute(connection, "DO 0")  # It fails if the errors came from a lost connection.
        return found


def contents_of_table(connection, table, kind, with_rows):
    """A rollback advances AUTO_INCREMENT only on the primary. The text of a FLOAT is rounded, but a DOUBLE's is exact."""
    definition = re.sub(r" AUTO_INCREMENT=\d+", "", execute(connection, f"SHOW CREATE TABLE {table}")[0][1])
    found = {f"the definition of {table}": definition.splitlines()}
    if kind == "SEQUENCE":
        found[f"sequence {table}"] = int(execute(connection, f"SELECT next_not_cached_value FROM {table}")[0][0])
    elif kind != "VIEW" and with_rows:
        values = [f"CAST({name} AS DOUBLE)" if type_ == "float" else f"HEX({name})" if "char" in type_ else name
                  for name, type_, *_ in execute(connection, f"SHOW COLUMNS FROM {table}")]
        source = f", ROW_START, ROW_END FROM {table} FOR SYSTEM_TIME ALL" if kind == "SYSTEM VERSIONED" else f" FROM {table}"
        rows = execute(connection, f"SELECT CONCAT_WS('|', {', '.join(f'QUOTE({each})' for each in values)}){source}")
        found[f"table {table}"] = sorted(rows)
    return found
