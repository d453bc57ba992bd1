"""The application: it examines the stores that it finds, and then writes to them until it gets SIGTERM or a write fails.

The log gets one JSON object on each line. Keep it outside the stores, in a place that survives a power cut.

    {"run": R, "host": H, "found": {STORE: {RUN: OPERATIONS}}, "damage": [TEXT], "counter": [RUN, WRITES]}
    {"run": R, "write": NUMBER, "time": SECONDS}     a store has acknowledged and flushed this write

A run's name is the time of its start in microseconds.
"""
import collections
import contextlib
import json
import mmap
import os
import signal
import struct
import tempfile
import time

from stores.ldap_store import LdapStore
from stores.mail_store import MailStore
from stores.model import STORES, operations, operations_behind
from stores.sqlite_store import SqliteStore

KINDS = dict(zip(STORES, (SqliteStore, LdapStore, MailStore)))
COUNTER = struct.Struct("QQ")
ROOM_BYTES = 2 << 20


def has_room(root):
    disks = (os.statvfs(root / name) for name in STORES)
    return all(disk.f_bavail * disk.f_frsize >= ROOM_BYTES for disk in disks)


def disk_works(root):
    try:
        with tempfile.TemporaryFile(dir=root / STORES[0], buffering=0) as file:
            file.write(b"test")
            os.fsync(file.fileno())
    except OSError:
        return False
    return True


def mapped_counter(root):
    """The number of the last write, in a page that is never flushed. Its changes cause no event and no new time stamp."""
    with open(root / "sqlite/counter", "a+b") as file:
        os.posix_fallocate(file.fileno(), 0, COUNTER.size)
        return mmap.mmap(file.fileno(), COUNTER.size)


def operations_of_each_run(store):
    runs = collections.defaultdict(dict)
    for run, item, stage in store.items():
        runs[run][item] = stage
    return {run: operations_behind(stages) for run, stages in runs.items()}


class Writer:
    def __init__(self, root, log):
        self.root, self.log = root, log
        self.run = time.time_ns() // 1000
        self.stores, self.stopping = [], False

    def _record(self, **members):
        self.log.write(json.dumps({"run": self.run, **members}).encode() + b"\n")

    def _stop(self, *_):
        self.stopping = True

    def _examine(self, opened):
        """Opens the stores, and records what they hold. Returns the counter, or None if the stores cannot be used."""
        found, damage = {}, []
        counter = opened.enter_context(mapped_counter(self.root))
        for name, kind in KINDS.items():
            try:
                self.stores.append(opened.enter_context(contextlib.closing(kind(self.root / name))))
                found[name] = operations_of_each_run(self.stores[-1])
            except Exception as error:  # Damaged data can cause any error.
                damage.append(f"{name}: {type(error).__name__}: {error}")
        if damage:
            time.sleep(1)  # An emergency stop ends the disk and the other processes first. That is no damage.
            if self.stopping or not has_room(self.root) or not disk_works(self.root):
                return None
        self._record(host=os.uname().nodename, found=found, damage=damage, counter=COUNTER.unpack(counter))
        return None if damage else counter

    def _write(self, counter, interval_s, limit):
        number = 0
        for item, stage in operations():
            for store in self.stores:
                if self.stopping or number == limit:
                    return
                store.write(self.run, item, stage)
                number += 1
                counter[:] = COUNTER.pack(self.run, number)
                self._record(write=number, time=round(time.time(), 4))
            time.sleep(interval_s)

    def serve(self, interval_s, limit):
        """Returns whether the stores were intact."""
        signal.signal(signal.SIGTERM, self._stop)
        for name in STORES:
            (self.root / name).mkdir(parents=True, exist_ok=True)
        while not has_room(self.root):  # A store that cannot be opened on a full disk is not damaged.
            if self.stopping:
                return True
            time.sleep(0.2)
        with contextlib.ExitStack() as opened:
            counter = self._examine(opened)
            if counter is not None:
                self._write(counter, interval_s, limit)
            return counter is not None
