"""A Redis pair with every data type, and the steps that the scenarios about its copies share."""
import random

from replication.redis_adapter import SERVER, RedisAdapter

SOCKET = "/var/log/redis/manual.sock"
LIBRARY = "#!lua name=shop\nredis.register_function('one', function() return 1 end)"


class InspectedAdapter(RedisAdapter):
    """The servers allow DEBUG DIGEST, which is Redis's own digest of all data."""

    def __init__(self, append_only=("alpha",)):
        super().__init__('max-loss="20s"', append_only)
        self.accepts_loss = True

    def prepare(self, node):
        super().prepare(node)
        self.configure(node, "enable-debug-command yes")


def knows(connection, command):
    return connection("COMMAND", "INFO", command) != [None]


def store_every_type(connection):
    many = range(1300)
    connection("SET", "Größe".encode("latin-1") + b"\0\xff\r\n", "值".encode("gbk"))
    connection("SET", "large", random.Random(1).randbytes(1_500_000))
    connection("SET", "expiring", "", "EX", 100_000)
    connection("INCRBYFLOAT", "float", "1234567.75")
    connection("SETBIT", "bits", 100_000, 1)
    connection("PFADD", "distinct", *many)
    connection("GEOADD", "places", 13.361389, 38.115556, "Palermo")
    connection("RPUSH", "list", *many, "x" * 100_000)
    connection("SADD", "set", *(f"member {n}" for n in many))
    connection("HSET", "hash", *(word for n in many for word in (f"field {n}", n)))
    connection("ZADD", "scores", "-inf", "lowest", *(word for n in many for word in (n / 7, n)))
    connection("EVAL", "for n = 1, 1300 do redis.call('XADD', KEYS[1], n, 'n', n) end", 1, "stream")
    connection("XGROUP", "CREATE", "stream", "readers", 0)
    connection("XREADGROUP", "GROUP", "readers", "first", "COUNT", 600, "STREAMS", "stream", ">")
    connection("FUNCTION", "LOAD", LIBRARY)
    if knows(connection, "HEXPIRE"):
        connection("HEXPIRE", "hash", 100_000, "FIELDS", 1, "field 7")
    for n in range(50 if knows(connection, "VADD") else 0):
        connection("VADD", "vectors", "VALUES", 2, n, 3, n, "SETATTR", '{"a": 1}')
    connection("SELECT", 9)
    connection("SET", "elsewhere", 1)


def copy_command(pair, verb, node=None, check=True):
    name = pair.adapter.resource
    return pair.run.alpha.ctl("copy", verb, name, *(("--node", node.name) if node else ()), input=name + "\n", check=check,
                              timeout=180)


def expect_equal_copies(pair):
    def digest(connection):
        return connection("DEBUG", "DIGEST"), connection("FUNCTION", "LIST", "WITHCODE")
    copy_command(pair, "verify")
    pair.ask(lambda connection: connection("CLIENT", "PAUSE", 180_000, "WRITE"))
    pair.wait("equal digests", lambda: pair.ask(digest, "alpha") == pair.ask(digest, "beta"))
    pair.ask(lambda connection: connection("CLIENT", "UNPAUSE"))


def plant_difference(pair, replica, *command):
    pair.ask(lambda connection: (connection("CONFIG", "SET", "replica-read-only", "no"), connection(*command),
                                 connection("CONFIG", "SET", "replica-read-only", "yes")), replica.name)


def start_by_hand(pair, node):
    """Starts a server with the node's own configuration, and returns a function that sends it a command."""
    node.run(["setpriv", "--reuid=redis", "--regid=redis", "--clear-groups", SERVER, "/etc/redis/redis.conf",
              "--unixsocket", SOCKET, "--pidfile", ""])

    def send(*command):
        return node.run(["redis-cli", "-s", SOCKET, *command]).stdout
    pair.wait("the server to answer", lambda: "LOADING" not in send("PING"))
    return send


def write_by_hand(pair, node, *command):
    send = start_by_hand(pair, node)
    pair.run.expect(send(*command) == "OK\n", "the server that was started by hand refused the write")
    send("SHUTDOWN")
    pair.wait("the server to exit", lambda: not pair.server(node))


def await_status(pair, text):
    pair.wait(f"the status to mention '{text}'", lambda: text in pair.run.alpha.ctl("--json", "status").stdout)


def await_value(pair, node, key, value):
    pair.wait(f"{key} to be {value} on {node.name}", lambda: pair.ask(lambda each: each("GET", key), node.name) == value)
