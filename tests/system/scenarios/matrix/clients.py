"""The application of the reference pairs, and the clients that write to it all the time."""
import dataclasses
import itertools
import re
import socket
import threading
import time

from harness.classic_pair import smbclient
from harness.network import SERVICE
from tools import LabError

PORT = 8080
# As with SQLite, a reader waits for a writer. The front page therefore hangs while the disk does.
SERVER = f"""#!/usr/bin/python3
import os, socket, socketserver, threading, time, uuid
lock, instance = threading.Lock(), uuid.uuid4().hex
def files(number):
    with lock, open(os.environ["STATE_DIRECTORY"] + "/notes", "a+") as file:
        if number == "all":
            file.seek(0)
            return file.read()
        if number:
            file.write(f"<{{number}}>")
            file.flush()
            os.fsync(file.fileno())
        return instance
def rows(number):
    global database
    try:
        cursor = database.cursor()
        if number == "all":
            cursor.execute("select number from notes")
            return "".join(f"<{{row[0]}}>" for row in cursor)
        cursor.execute("insert into notes values (%s) returning pg_postmaster_start_time()", [number])
        return str(cursor.fetchone()[0])
    except psycopg2.Error:
        database = connect()
        raise
def connect():
    connection = psycopg2.connect(os.environ["DATABASE"])
    connection.autocommit = True
    return connection
class Handler(socketserver.BaseRequestHandler):
    def handle(self):
        if words := self.request.recv(4096).decode().split():
            store, _, number = words[1][1:].partition("/")
            body = (rows if store == "rows" else files)(number) + "."
            self.request.sendall(f"HTTP/1.0 200 OK\\r\\nContent-Length: {{len(body)}}\\r\\n\\r\\n{{body}}".encode())
def feed_watchdog():
    while socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM).sendto(b"WATCHDOG=1", os.environ["NOTIFY_SOCKET"]):
        time.sleep(1)
if "WATCHDOG_USEC" in os.environ:
    threading.Thread(target=feed_watchdog).start()
if "DATABASE" in os.environ:
    import psycopg2
    database = connect()
socketserver.ThreadingTCPServer.allow_reuse_address = True
socketserver.ThreadingTCPServer(("", {PORT}), Handler).serve_forever()
"""


def install_application(node, settings, order=""):
    node.write("/opt/notes/server", SERVER, 0o755)
    node.write("/etc/systemd/system/notes.service",
               f"[Unit]\n{order}\n[Service]\nExecStart=/opt/notes/server\n{settings}\n[Install]\nWantedBy=multi-user.target\n")


def request(path, address=SERVICE):
    """It waits for a slow server, but gives up a vanished one within two seconds."""
    with socket.create_connection((address, PORT), timeout=0.5) as connection:
        connection.setsockopt(socket.SOL_SOCKET, socket.SO_KEEPALIVE, 1)
        for option, value in ((socket.TCP_KEEPIDLE, 1), (socket.TCP_KEEPINTVL, 1), (socket.TCP_USER_TIMEOUT, 1900)):
            connection.setsockopt(socket.IPPROTO_TCP, option, value)
        connection.settimeout(30)
        connection.sendall(f"GET /{path} HTTP/1.0\r\n\r\n".encode())
        answer = connection.makefile(errors="replace").read()
    if not answer.endswith("."):
        raise OSError("the answer is incomplete")
    return answer.partition("\n\n")[2]


@dataclasses.dataclass
class Write:
    number: int
    began: float
    ended: float
    server: str  # It changes with each start of the server.


class Client(threading.Thread):
    """`writes` are the acknowledged ones. A failover may lose those of the last `may_lose_s` seconds."""
    interval_s, patience_s = 0.25, 0
    loses_in = ("takeover", "failover", "healthier-node")

    def __init__(self, store, may_lose_s=0):
        super().__init__(daemon=True, name=store)
        self.may_lose_s, self.writes, self.has_ended = may_lose_s, [], threading.Event()

    def write(self, number):
        return request(f"{self.name}/{number}")

    def read(self):
        return set(map(int, re.findall(r"<(\d+)>", request(f"{self.name}/all"))))

    def run(self):
        for number in itertools.takewhile(lambda _: not self.has_ended.wait(self.interval_s), itertools.count(1)):
            began = time.time()
            try:
                server = self.write(number)
            except (OSError, LabError):
                continue
            self.writes.append(Write(number, began, time.time(), server))

    def stop(self):
        self.has_ended.set()
        self.join()

    def since(self, moment):
        return [write for write in self.writes if write.began >= moment]

    def pauses(self, start, end):
        """The seconds between two acknowledgements, without the client's own interval."""
        times = [start, *(write.ended for write in self.writes if start < write.ended < end), end]
        return [max(0, later - earlier - self.interval_s) for earlier, later in itertools.pairwise(times)]


class ShareClient(Client):
    interval_s, patience_s = 1, 10

    def write(self, number):
        socket.create_connection((SERVICE, 445), timeout=0.5).close()
        smbclient(self.name, f"put /etc/debian_version note-{number}", self.patience_s)
        return ""

    def read(self):
        return set(map(int, re.findall(r"note-(\d+) +\w+ +[1-9]", smbclient(self.name, "ls"))))
