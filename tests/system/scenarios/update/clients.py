"""The clients that must not notice an update."""
import collections
import contextlib
import itertools
import re
import subprocess
import threading

import psycopg2

from harness.network import CLIENT, SERVICE
from harness.output import say
from harness.probe import expect
from harness.web_pair import fetch_page
from scenarios.update.site import DATABASE, WEBSOCKET
from tools import wait_for


@contextlib.contextmanager
def repeating(*functions):
    """Calls each function again and again, in a thread of its own."""
    ending, errors = threading.Event(), []

    def repeat(function):
        try:
            while not ending.wait(0.05):
                function()
        except Exception as error:
            errors.append(error)
    threads = [threading.Thread(target=repeat, args=(function,), daemon=True) for function in functions]
    for thread in threads:
        thread.start()
    try:
        yield
    finally:
        ending.set()
        for thread in threads:
            thread.join()
    expect(not errors, "clients that run to the end", errors)


@contextlib.contextmanager
def web_clients():
    """No client retries, and none may fail. The long ones run for eight seconds at a time."""
    runs, failures = collections.Counter(), []

    def client(name, failure, *command):
        def once():
            done = subprocess.run(command, capture_output=True, text=True, check=False)
            runs[name] += 1
            if done.returncode or re.search(failure, done.stdout):
                say(f"{name} failed")
                failures.append((name, done.stdout + done.stderr))
        return once

    def fetch():
        runs["single request"] += 1
        if (result := fetch_page(CLIENT)) != 200:
            failures.append(result)
    wrk = ["wrk", "-t1", "-c2", "-d8s", "--timeout", "5s", f"http://{SERVICE}/paced"]
    with repeating(fetch, client("wrk", "errors|Non-2xx", *wrk),
                   client("wrk without keep-alive", "errors|Non-2xx", *wrk, "-H", "Connection: close"),
                   client("download", "[^x]", "curl", "-fsS", "--noproxy", "*", "-m", "30", f"http://{SERVICE}/download"),
                   client("WebSocket", r"\d 1 ", "/usr/bin/python3", "-B", WEBSOCKET, "talk", f"ws://{SERVICE}/echo", "8")):
        yield
    expect(not failures, "no failed request", failures)
    say(f"no web client failed in these runs: {dict(runs)}")


def connect():
    connection = psycopg2.connect(host=DATABASE, user="postgres", sslmode="disable", connect_timeout=5, tcp_user_timeout=5000,
                                  keepalives_idle=2, keepalives_interval=1)
    connection.autocommit = True
    return connection


@contextlib.contextmanager
def database_writer():
    """Every acknowledged row must exist at the end."""
    connection, numbers, acknowledged = connect(), itertools.count(), set()
    connection.cursor().execute("DROP TABLE IF EXISTS ledger; CREATE TABLE ledger (n int)")

    def write():
        nonlocal connection
        number = next(numbers)
        try:
            connection = connection or connect()
            connection.cursor().execute("INSERT INTO ledger VALUES (%s)", [number])
            acknowledged.add(number)
        except psycopg2.Error:
            connection = None
    with repeating(write):
        yield
        before = len(acknowledged)
        wait_for("another write", lambda: len(acknowledged) > before, limit=120)
    cursor = connect().cursor()
    cursor.execute("SELECT n FROM ledger")
    lost = acknowledged - {row[0] for row in cursor}
    expect(not lost, "every acknowledged write", f"a loss of {sorted(lost)}")
    say(f"all {len(acknowledged)} acknowledged writes exist")
