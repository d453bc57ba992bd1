"""Compares what each start of the writer found in the stores with the writes that had been acknowledged before."""
import collections
import itertools
import json
import math
import os
from typing import NamedTuple

from stores.model import NEW, REMOVED, STORES, Damage, body, operations, writes_behind


class Broken(Exception):
    """A promise is broken."""


class Start(NamedTuple):
    host: str
    kept: int  # Acknowledged writes that the stores had.
    lost: int  # Acknowledged writes that went missing at this start.
    age_s: float  # The time from the first to the last of the lost writes.
    time: float
    lost_since: float  # The time of the first lost write, or infinity.


class Checker:
    """Reads the logs of all nodes, whose clocks must agree. The logs may still be growing."""

    def __init__(self, *logs):
        self._offsets = dict.fromkeys(logs, 0)
        self._times = collections.defaultdict(list)  # For each run, the time of each acknowledgement.
        self._records = {}  # For each run, what it found.
        self._moments = {}  # For each judged run, the number of each earlier run's acknowledged writes that it found.
        self._before_loss = {}  # The same numbers, as they should have been at the last start that lost writes.
        self._after_loss = {}

    def _read(self):
        for path, offset in self._offsets.items():
            if not os.path.exists(path):
                continue
            with open(path, "rb") as log:
                log.seek(offset)
                lines = [line for line in log if line.endswith(b"\n")]
            self._offsets[path] += sum(map(len, lines))
            for record in map(json.loads, lines):
                if "found" in record:
                    self._records[record["run"]] = record
                else:
                    self._times[record["run"]].append(record["time"])

    def acknowledged(self):
        self._read()
        return sum(map(len, self._times.values()))

    def writing_host(self, since):
        """The host of the newest run, if that run has had a write acknowledged after `since` (time.time()). Otherwise None."""
        self._read()
        for record in self._records.values():
            self._require_intact(record)
        newest = max(self._records, default=None)
        times = self._times.get(newest)
        return self._records[newest]["host"] if times and times[-1] > since else None

    def check(self, max_age_s=None, unflushed=False):
        """Judges each start since the last call, and returns a Start for each. Raises Broken.

        The stores must be intact and from one moment. Without `max_age_s`, no acknowledged write may be missing. With
        `unflushed`, the page that the writer never flushes must be from the same moment.
        """
        self._read()
        return [self._judge(self._records[run], max_age_s, unflushed) for run in sorted(self._records.keys() - self._moments)]

    def check_preserved(self, log, maildirs):
        """The writes that went missing last must be preserved. Raises Broken.

        `log` is that of one start on the preserved databases. `maildirs` need only have the messages that were lost.
        """
        with open(log) as file:
            record = json.loads(file.readline())
        self._require_intact(record)
        messages = {path.read_bytes() for folder in maildirs for path in folder.rglob("*.lab*")}
        for run, writes in self._before_loss.items():
            for store, wanted in (("sqlite", (writes + 2) // 3), ("ldap", (writes + 1) // 3)):
                if record["found"][store].get(str(run), 0) < wanted:
                    raise self._broken(record, f"the preserved copy of {store} has less than {wanted} operations of run {run}")
            *lost, in_progress = itertools.islice(operations(), self._after_loss.get(run, 0) // 3, writes // 3 + 1)
            for item, stage in lost:
                if stage == NEW and (item, REMOVED) not in (*lost, in_progress) and body(run, item) not in messages:
                    raise self._broken(record, f"the preserved copy lacks message {item} of run {run}")

    @staticmethod
    def _broken(record, text):
        return Broken(f"at the start of run {record['run']} on {record['host']}: {text}")

    def _require_intact(self, record):
        if record["damage"]:
            raise self._broken(record, "; ".join(record["damage"]))

    def _judge(self, record, max_age_s, unflushed):
        self._require_intact(record)
        last = max(self._moments, default=None)
        expected = {**self._moments[last], last: len(self._times[last])} if last else {}
        try:
            moment = self._moment(record["found"])
            self._require_one_history(moment, expected)
            if last and self._times[last] and self._times[last][-1] > record["run"] / 1e6:
                raise Damage(f"run {last} on {self._records[last]['host']} was still writing")
            if unflushed:
                self._require_counter(moment, *record["counter"])
        except Damage as damage:
            raise self._broken(record, damage) from None
        lost = [time for run, count in expected.items() for time in self._times[run][moment.get(run, 0):count]]
        age_s = max(lost) - min(lost) if lost else 0.0
        if lost and (max_age_s is None or age_s > max_age_s):
            raise self._broken(record, f"{len(lost)} acknowledged writes of {age_s:.1f} s are lost")
        self._moments[record["run"]] = moment
        if lost:
            self._before_loss, self._after_loss = expected, moment
        return Start(record["host"], sum(moment.values()), len(lost), age_s, record["run"] / 1e6, min(lost, default=math.inf))

    def _moment(self, found):
        """A write that was in progress may or may not be there, so it is left out."""
        moment = {}
        for name in {name for runs in found.values() for name in runs}:
            run, writes = int(name), writes_behind([found[store].get(name, 0) for store in STORES])
            acknowledged = len(self._times[run])
            if run not in self._moments or writes > acknowledged + 1:
                raise Damage(f"the stores have {writes} writes of run {run}, but only {acknowledged} were acknowledged")
            if acknowledged:
                moment[run] = min(writes, acknowledged)
        return moment

    def _require_one_history(self, moment, expected):
        if returned := [run for run, writes in moment.items() if writes > expected.get(run, 0)]:
            raise Damage(f"lost writes of run {returned[0]} have returned")
        newest = max(moment, default=None)
        if newest and moment != {**self._moments[newest], newest: moment[newest]}:
            raise Damage(f"run {newest} began with {self._moments[newest]}, but its writes are now stored with {moment}")

    @staticmethod
    def _require_counter(moment, run, writes):
        newest = max(moment, default=None)
        # A write reaches its store, then the counter, and then the log.
        if newest and (abs(writes - moment.get(run, 0)) > 1 or (run < newest and moment[newest] > 1)):
            raise Damage(f"the mapped counter is at write {writes} of run {run}, but the stores at {moment[newest]} of {newest}")
