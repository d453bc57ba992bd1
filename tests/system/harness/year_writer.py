"""The application: it stores one number after the other, and remembers which of them the database has acknowledged."""
import contextlib
import itertools
import threading
import time

from tools import LabError, wait_for


class Writer:
    def __init__(self, db):
        self.db = db
        self.acknowledged = []
        self.outages = []  # The seconds between the two acknowledgements around each series of failures.
        self.error = None
        self.connection = None
        self.lock, self.ending = threading.RLock(), threading.Event()
        self.thread = threading.Thread(target=self.write, daemon=True)

    def start(self):
        self.thread.start()
        self.await_write()

    def stop(self):
        self.ending.set()

    def disconnect(self):
        with contextlib.suppress(AttributeError, *self.db.errors):
            self.connection.close()
        self.connection = None

    def write(self):
        numbers, last = itertools.count(1), time.monotonic()
        while not self.ending.wait(0.05):
            with self.lock:
                number = next(numbers)
                try:
                    self.connection = self.connection or self.db.connect()
                    self.db.store(self.connection, number)
                except self.db.errors as error:
                    self.error = error
                    self.disconnect()
                    continue
                if self.error:
                    self.outages.append(time.monotonic() - last)
                self.error, last = None, time.monotonic()
                self.acknowledged.append(number)

    def await_write(self):
        before = len(self.acknowledged)
        try:
            wait_for("an acknowledged write", lambda: len(self.acknowledged) > before, limit=120)
        except LabError as error:
            raise LabError(f"{error}; the application gets: {self.error}") from None

    @contextlib.contextmanager
    def paused(self):
        with self.lock:
            self.disconnect()
            yield
