"""Clients that use the four services all week. Each remembers which of its writes were acknowledged, and when."""
import http.client
import socket
import threading
import time

import psycopg2
import pymysql

from tools import LabError, run

CONNECT_TIMEOUT = 0.3
RESPONSE_TIMEOUT = 2
ERRORS = (OSError, LabError, http.client.HTTPException, pymysql.Error, psycopg2.Error)


class Client:
    interval = 0.1

    def __init__(self, address, slowdown):
        self.address, self.slowdown = address, slowdown
        self.acknowledged = []  # Pairs of a time and a row number.
        self.last_error = ""
        self._stopping = threading.Event()
        self._thread = threading.Thread(target=self._work, daemon=True)
        self._thread.start()

    def _work(self):
        number = 0
        while not self._stopping.wait(self.interval * self.slowdown):
            number += 1
            try:
                self.write(number)
                self.acknowledged.append((time.monotonic(), number))
            except ERRORS as error:
                self.last_error = str(error)

    def stop(self):
        self._stopping.set()
        self._thread.join()

    def served_since(self, moment):
        if not self.acknowledged or self.acknowledged[-1][0] < moment:
            raise LabError(f"the last error was: {self.last_error}")
        return True

    def longest_gap_since(self, moment):
        times = [at for at, _ in self.acknowledged]
        return max((later - earlier for earlier, later in zip(times, times[1:]) if later > moment), default=0.0)

    def lost_rows(self):
        expected = {number for _, number in list(self.acknowledged)}
        return sorted(expected - self.stored_rows())


class Web(Client):
    def write(self, number):
        connection = http.client.HTTPConnection(self.address, timeout=CONNECT_TIMEOUT)
        try:
            connection.connect()
            connection.sock.settimeout(RESPONSE_TIMEOUT)
            connection.request("GET", "/")
            if connection.getresponse().status != 200:
                raise LabError("the web server responded with an error")
        finally:
            connection.close()

    def lost_rows(self):
        return []


class Database(Client):
    def execute(self, statement, *values):
        connection = self.connect()
        try:
            with connection.cursor() as cursor:
                cursor.execute(statement, values)
                rows = cursor.fetchall() if cursor.description else []
            connection.commit()
            return rows
        finally:
            connection.close()

    def write(self, number):
        self.execute("INSERT INTO orders VALUES (%s)", number)

    def stored_rows(self):
        try:
            return {row[0] for row in self.execute("SELECT id FROM orders")}
        except ERRORS as error:
            raise LabError(str(error)) from None


class MariaDB(Database):
    def connect(self):
        return pymysql.connect(host=self.address, user="clerk", database="shop", connect_timeout=CONNECT_TIMEOUT,
                               read_timeout=RESPONSE_TIMEOUT, write_timeout=RESPONSE_TIMEOUT)


class PostgreSQL(Database):
    def connect(self):
        return psycopg2.connect(host=self.address, user="postgres", connect_timeout=RESPONSE_TIMEOUT, keepalives_idle=1,
                                tcp_user_timeout=int(CONNECT_TIMEOUT * 1000))


class Samba(Client):
    """SMB acknowledges a write before it is durable, so this client only lists the share."""
    interval = 0.3

    def write(self, number):
        socket.create_connection((self.address, 445), timeout=CONNECT_TIMEOUT).close()
        run(["smbclient", "--no-pass", "--configfile=/dev/null", f"//{self.address}/files", "--command=ls"],
            timeout=RESPONSE_TIMEOUT * self.slowdown)

    def lost_rows(self):
        return []


def start_clients(slowdown):
    kinds = {"web": Web, "shop": MariaDB, "books": PostgreSQL, "files": Samba}
    return {name: kind(f"10.0.0.{host}", slowdown) for host, (name, kind) in enumerate(kinds.items(), 100)}
