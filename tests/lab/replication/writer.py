"""A client that writes through the floating address and to each node's own address, and records every acknowledgement."""
import contextlib
import ctypes
import itertools
import json
import os
import signal
import threading
import time
import traceback
from typing import NamedTuple, Optional

import config
from tools import LabError, boot_ms, dies_with_us

FLOATING = "floating"
ADDRESSES = {FLOATING: config.ADDRESS, **{name: f"{config.SERVICE_NET}.{host}" for host, name in enumerate(config.NODES, 1)}}
CLONE_NEWNET = 0x40000000
MAX_THREADS = 60


class Pace(NamedTuple):
    interval_s: float = 0.05  # Between two writes on one connection.
    retry_s: float = 0.2  # Between a failure and the next connection.
    patience_s: float = 1.0  # A write that takes longer keeps waiting for its answer, but another connection takes over.


class Ack(NamedTuple):
    """An acknowledged write. One process reads both times, so they give the true order of requests and answers."""
    key: int
    target: str  # FLOATING or a node's name.
    connection: int
    began: float
    ended: float
    confirmed: bool  # The server has promised to keep the write.
    lacks: Optional[int]  # A write that was confirmed before this write began, and that this server did not have.


@contextlib.contextmanager
def in_network_of(pid):
    """Sockets that the calling thread opens in the block belong to the network namespace of that process."""
    def enter(file):
        if ctypes.CDLL(None, use_errno=True).setns(file.fileno(), CLONE_NEWNET) != 0:
            raise OSError(ctypes.get_errno(), "setns")
    with open("/proc/thread-self/ns/net") as own, open(f"/proc/{pid}/ns/net") as other:
        enter(other)
        try:
            yield
        finally:
            enter(own)


class Writing:
    """The writer's process. It has one active connection for each address."""

    def __init__(self, adapter, path, pace, addresses):
        self.adapter, self.pace, self.addresses = adapter, pace, addresses
        self.acks = os.open(path + ".jsonl", os.O_WRONLY | os.O_APPEND)
        self.log = os.open(path + ".log", os.O_WRONLY | os.O_APPEND | os.O_CREAT, 0o644)
        self.numbers = itertools.count(1)
        self.active = {}  # For each target, the number of the active connection.
        self.due = dict.fromkeys(addresses, 0.0)  # For each target, when the next connection is opened.
        self.last_error = {}
        self.newest_confirmed = None

    def run(self):
        while True:
            for target in self.addresses:
                if time.monotonic() >= self.due[target] and threading.active_count() < MAX_THREADS:
                    self.active[target] = next(self.numbers)
                    self.due[target] = time.monotonic() + self.pace.patience_s
                    threading.Thread(target=self.use_connection, args=(target, self.active[target]), daemon=True).start()
            time.sleep(self.pace.retry_s / 4)

    def use_connection(self, target, number):
        try:
            with contextlib.closing(self.adapter.connect(self.addresses[target])) as connection:
                self.write_until_replaced(target, number, connection)
        except Exception as error:  # Each client library has its own exceptions.
            text = " ".join(f"{type(error).__name__}: {error}".split())
            if self.last_error.get(target) != text:
                os.write(self.log, f"{time.strftime('%T')} {boot_ms():.0f} {target}: {text}\n".encode())
            self.last_error[target] = text
            if self.active[target] == number:
                self.due[target] = time.monotonic() + self.pace.retry_s

    def write_until_replaced(self, target, number, connection):
        for count in itertools.count():
            key, earlier, began = next(self.numbers), self.newest_confirmed, boot_ms()
            confirmed = bool(self.adapter.write(connection, key))
            ack = Ack(key, target, number, began, boot_ms(), confirmed, None)
            try:
                if count == 0 and earlier is not None and not self.adapter.contains(connection, earlier):
                    ack = ack._replace(lacks=earlier)
            finally:
                os.write(self.acks, (json.dumps(ack) + "\n").encode())
            if confirmed:
                self.newest_confirmed = key
            if self.active[target] != number:
                return
            self.last_error.pop(target, None)
            self.due[target] = time.monotonic() + self.pace.interval_s + self.pace.patience_s
            time.sleep(self.pace.interval_s)


class Writer:
    """Starts the writer's process, and reads what the process records."""

    def __init__(self, lab, adapter, pace=Pace(), addresses=ADDRESSES):
        path = os.path.join(lab.base, "writer")
        self._file = open(path + ".jsonl", "w+b")
        self._unread = b""
        self._acks = []
        self._pid = os.fork()
        if self._pid == 0:
            try:
                dies_with_us()
                with in_network_of(lab.client_holder[0]):
                    Writing(adapter, path, pace, addresses).run()
            except Exception:
                traceback.print_exc()
            finally:
                os._exit(1)

    def acks(self):
        if self._pid and os.waitpid(self._pid, os.WNOHANG)[0]:
            self._pid = None
            raise RuntimeError("the writer has ended unexpectedly")
        if not self._file.closed:
            *lines, self._unread = (self._unread + self._file.read()).split(b"\n")
            self._acks += [Ack(*json.loads(line)) for line in lines]
        return self._acks

    def first_ack(self, since, target=FLOATING, confirmed=False):
        """The first acknowledgement of a write that began after `since` (boot_ms). Raises LabError if there is none yet."""
        recent = itertools.takewhile(lambda ack: ack.ended >= since - 1000, reversed(self.acks()))
        found = [ack for ack in recent if ack.began >= since and ack.target == target and (ack.confirmed or not confirmed)]
        if not found:
            raise LabError(f"no write to the {target} address is {'confirmed' if confirmed else 'acknowledged'}; see writer.log")
        return found[-1]

    def stop(self):
        self.acks()
        if self._pid:
            os.kill(self._pid, signal.SIGKILL)
            os.waitpid(self._pid, 0)
            self._pid = None
        self._file.close()
