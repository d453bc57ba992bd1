"""The clients of the benchmark `databases`. Every cluster manager is measured with the same requests."""
import contextlib
import socket

import psycopg2
import redis

PASSWORD = "benchmark"
REDIS_PORT, SENTINEL_PORT, POSTGRES_PORT = 6379, 26379, 5432
CONNECT_S = 0.02  # TCP would repeat a lost SYN only after a second, so the client gives up and starts again.


class RedisConnection:
    def __init__(self, address, port=REDIS_PORT, password=PASSWORD):
        self.connection = redis.Connection(address, port, password=password, socket_timeout=10, socket_connect_timeout=CONNECT_S,
                                           decode_responses=True)
        self.connection.connect()

    def __call__(self, *command):
        self.connection.send_command(*command)
        return self.connection.read_response()

    def close(self):
        self.connection.disconnect()


class RedisClient:
    """A write counts as acknowledged when the primary has answered. The client does not use WAIT."""

    def connect(self, address):
        return RedisConnection(address)

    def create_schema(self, connection):
        connection("SET", "created", "yes")

    def write(self, connection, key):
        connection("SADD", "keys", key)
        return True

    def contains(self, connection, key):
        return connection("SISMEMBER", "keys", key) == 1

    def keys(self, connection):
        return [int(key) for key in connection("SMEMBERS", "keys")]


class SentinelClient(RedisClient):
    """Asks the sentinel at the given address before each new connection, as python3-redis does."""

    def connect(self, address):
        with contextlib.closing(RedisConnection(address, SENTINEL_PORT, None)) as sentinel:
            return RedisConnection(sentinel("SENTINEL", "get-master-addr-by-name", "db")[0])


def query(connection, statement, *values):
    with connection.cursor() as cursor:
        cursor.execute(statement, values or None)
        return cursor.fetchall() if cursor.description else None


class PostgresClient:
    def connect(self, address):
        socket.create_connection((address, POSTGRES_PORT), CONNECT_S).close()  # libpq's shortest timeout is 2 s.
        connection = psycopg2.connect(host=address, user="postgres", connect_timeout=2, sslmode="disable", gssencmode="disable",
                                      tcp_user_timeout=3000, keepalives_idle=1, keepalives_interval=1)
        connection.autocommit = True
        return connection

    def create_schema(self, connection):
        query(connection, "CREATE TABLE IF NOT EXISTS written (key bigint)")

    def write(self, connection, key):
        query(connection, "INSERT INTO written VALUES (%s)", key)
        return True

    def contains(self, connection, key):
        return bool(query(connection, "SELECT 1 FROM written WHERE key = %s", key))

    def keys(self, connection):
        return [key for (key,) in query(connection, "SELECT key FROM written")]


class PatroniClient(PostgresClient):
    """Keeps a connection to the replica and watches it for the promotion. That is faster than any proxy with health checks."""

    def __init__(self):
        self.to_replica = {}

    def connect(self, address):
        connection = self.to_replica.pop(address, None) or super().connect(address)
        if query(connection, "SELECT pg_is_in_recovery()") == [(True,)]:
            self.to_replica[address] = connection
            raise ConnectionRefusedError("the server is a replica")
        return connection
