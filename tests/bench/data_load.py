"""The application of tests/bench/data: a busy SQLite file in WAL mode among many small files.

`data_load.py DIRECTORY CONTROL` idles until the file CONTROL.order appears, works as ordered, and then writes CONTROL.result.
"""
import contextlib
import json
import multiprocessing
import os
import pathlib
import random
import sqlite3
import sys
import time

ROW_BYTES, FILE_BYTES = 1000, 1024
ROWS_PER_MIB = 1024  # Four rows fill a page.
FILES_PER_FOLDER = 100
TICK_S = 0.002


def small_file(directory, number):
    return directory / f"{number // FILES_PER_FOLDER}/{number}"


def create_database(path, mib):
    with contextlib.closing(sqlite3.connect(path, isolation_level=None)) as database:
        database.executescript(f"""PRAGMA journal_mode = OFF; PRAGMA synchronous = OFF;
            CREATE TABLE rows (id INTEGER PRIMARY KEY, body BLOB);
            WITH RECURSIVE numbers(id) AS (SELECT 1 UNION ALL SELECT id + 1 FROM numbers WHERE id < {mib * ROWS_PER_MIB})
            INSERT INTO rows SELECT id, randomblob({ROW_BYTES}) FROM numbers; PRAGMA journal_mode = WAL;""")


def create_files(directory, count, only_folders=False):
    for number in range(count):
        if number % FILES_PER_FOLDER == 0:
            small_file(directory, number).parent.mkdir()
        if not only_folders:
            small_file(directory, number).write_bytes(os.urandom(FILE_BYTES))


def replace(path, data):
    temporary = path.with_name(path.name + ".new")
    temporary.write_bytes(data)
    temporary.rename(path)


def written_bytes():
    """A parent's counter includes its children's once they have ended, which a thread's counter does not."""
    return int(pathlib.Path("/proc/thread-self/io").read_text().split()[3])


def worst_delays_ms(seconds, window_s):
    """Sleeps in short steps at real-time priority, so that only a freeze delays it. Returns the worst delay of each window."""
    with contextlib.suppress(PermissionError):
        os.sched_setscheduler(0, os.SCHED_FIFO, os.sched_param(1))
    worst = [0.0] * max(1, int(seconds / window_s))
    began = last = time.monotonic()
    while last < began + seconds:
        time.sleep(TICK_S)
        now, window = time.monotonic(), min(int((last - began) / window_s), len(worst) - 1)
        worst[window], last = max(worst[window], (now - last - TICK_S) * 1000), now
    return worst


def work(directory, order):
    """Each transaction replaces a random row. Ten times a second, a small file and the file `clock` are replaced too."""
    with multiprocessing.get_context("fork").Pool(1) as watcher, \
            contextlib.closing(sqlite3.connect(directory / "rows.db", isolation_level=None)) as database:
        database.execute(f"PRAGMA synchronous = {order['synchronous']}")
        delays = watcher.apply_async(worst_delays_ms, (order["seconds"], order["window_s"]))
        commits, longest_s, bytes_before = 0, 0.0, written_bytes()
        began = last = files_due = time.monotonic()
        while last < began + order["seconds"]:
            row = random.randint(1, order["mib"] * ROWS_PER_MIB)
            database.execute("UPDATE rows SET body = randomblob(?) WHERE id = ?", (ROW_BYTES, row))
            if last >= files_due:
                files_due = last + 0.1
                replace(small_file(directory, random.randrange(order["files"])), os.urandom(FILE_BYTES))
                replace(directory / "clock", repr(time.monotonic()).encode())
            now = time.monotonic()
            commits, longest_s, last = commits + 1, max(longest_s, now - last), now
        result = {"commits_per_s": commits / (last - began), "longest_commit_ms": longest_s * 1000,
                  "written_bytes": written_bytes() - bytes_before, "pauses_ms": delays.get()}
    result["end"] = time.monotonic()
    replace(directory / "clock", repr(result["end"]).encode())
    return result


def main(directory, control):
    order, result = control.with_suffix(".order"), control.with_suffix(".result")
    while True:
        if order.exists():
            text = order.read_text()
            order.unlink()
            replace(result, json.dumps(work(directory, json.loads(text))).encode())
        time.sleep(0.1)


if __name__ == "__main__":
    main(*map(pathlib.Path, sys.argv[1:]))
