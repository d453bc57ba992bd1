"""A MariaDB database with every kind of column and object, and a comparison of two copies that does not use clusterd."""
from replication.pair import LIMIT_S

COLUMNS = {
    "TINYINT": "-128", "SMALLINT ZEROFILL": "7", "MEDIUMINT": "-8388608", "INT": "2147483647",
    "BIGINT UNSIGNED": "18446744073709551615", "DECIMAL(65,30)": "1.000000000000000000000000000001", "FLOAT(12,3)": "16777.217",
    "DOUBLE": "0.1e0 + 0.2e0", "BIT(64)": "~0", "DATE": "'0000-00-00'", "TIME(6)": "'-838:59:58.999999'", "DATETIME(6)": "NOW(6)",
    "TIMESTAMP(6) NULL": "NOW(6)", "YEAR": "2155", "CHAR(4)": "_koi8r 0xF0F2", "VARCHAR(9) CHARSET utf8mb4": "0xF09F9880",
    "VARCHAR(9) CHARSET utf16": "0xD83DDE00", "BINARY(4)": "0x00FF", "VARBINARY(9)": "0x5C0D0A00", "TINYTEXT": "''",
    "TEXT COMPRESSED": "REPEAT('ab', 9000)", "MEDIUMTEXT": "'NULL'", "LONGTEXT": "REPEAT('x', 70000)", "TINYBLOB": "0x00",
    "BLOB": "0x27", "MEDIUMBLOB": "0x1A", "LONGBLOB": "REPEAT(0x00FF, 500000)", "ENUM('a', 'b')": "'b'", "SET('a', 'b')": "'a,b'",
    "JSON": "'{\"a\":  1.10}'", "UUID": "UUID()", "INET4": "'192.0.2.1'", "INET6": "'2001:db8::1'", "POINT": "POINT(0.1, 1e-300)",
    "GEOMETRY": "ST_GeomFromText('GEOMETRYCOLLECTION(LINESTRING(0 0,1 1),POLYGON((0 0,1 0,1 1,0 0)))', 4326)",
}
ROW = f"(1234567.75, {', '.join(COLUMNS.values())})"
SAMPLES = f"""CREATE DATABASE samples CHARSET koi8r; USE samples;
CREATE TABLE typed (f FLOAT, {', '.join(f'c{index} {kind}' for index, kind in enumerate(COLUMNS))});
/*M!110700 ALTER TABLE typed ADD v VECTOR(1) INVISIBLE DEFAULT (VEC_FromText('[1234567.75]')) */;
INSERT INTO typed VALUES {ROW}; INSERT INTO typed VALUES ();
CREATE TABLE `it's a ``name` (id SERIAL, hidden INT INVISIBLE DEFAULT 4, r DOUBLE AS (RAND())) PARTITION BY HASH (id) PARTITIONS 2;
CREATE TABLE plain ENGINE MyISAM SELECT 1 AS n; CREATE TABLE paged ENGINE Aria SELECT 1 AS n;
CREATE TABLE history (n INT) WITH SYSTEM VERSIONING; INSERT INTO history VALUES (1); UPDATE history SET n = 2;
CREATE SEQUENCE numbers NOCACHE; DO NEXTVAL(numbers);
CREATE VIEW floats AS SELECT CAST(f AS DOUBLE) AS f FROM typed WHERE f > 0;
CREATE TRIGGER doubling BEFORE INSERT ON history FOR EACH ROW SET NEW.n = 2 * NEW.n;
CREATE PROCEDURE nothing() DO 1; CREATE EVENT nightly ON SCHEDULE EVERY 1 DAY DO CALL nothing();
CREATE ROLE reading; CREATE USER reader IDENTIFIED BY 'x'; GRANT SELECT (f) ON typed TO reading; GRANT reading TO reader;
"""


def expect_equal_samples(pair):
    """CHECKSUM TABLE reads the stored bytes, and the dump adds the definitions."""
    primary = pair.settle()
    sql = pair.adapter.sql
    sql(pair.other(primary), f"DO MASTER_GTID_WAIT('{sql(primary, 'SELECT @@gtid_binlog_pos')}')")
    seen = set()
    for node in pair.nodes:
        floats = sql(node, "SELECT DISTINCT f FROM samples.floats")
        pair.run.expect(floats == "1234567.75", f"the FLOAT value on {node.name} is {floats}")
        dump = node.run(["mariadb-dump", "--no-defaults", "--compact", "--hex-blob", "--routines", "--dump-history", "samples"])
        seen.add(dump.stdout + sql(node, "CHECKSUM TABLE samples.typed EXTENDED; SHOW GRANTS FOR reader"))
    pair.run.expect(len(seen) == 1, "the two copies of the samples differ")


def copy_command(node, verb):
    node.ctl("copy", verb, "db", "--node", node.name, input="db\n", check=True, timeout=LIMIT_S)


def expect_verdict(pair, *differences):
    """`copy verify` must name the given parts, or find the copies equal if none is given."""
    result = pair.nodes[0].ctl("copy", "verify", "db", timeout=LIMIT_S)
    said = " ".join((result.stdout + result.stderr).split())
    pair.run.step(said)
    pair.run.expect(bool(result.returncode) == bool(differences) and all(part in said for part in differences), said)
