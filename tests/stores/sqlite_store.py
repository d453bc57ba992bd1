"""SQLite in WAL mode, with a flush at each commit and frequent checkpoints."""
import sqlite3

from stores.model import NEW, REMOVED, Damage, body

SETUP = """PRAGMA journal_mode = WAL; PRAGMA synchronous = FULL; PRAGMA wal_autocheckpoint = 200;
CREATE TABLE IF NOT EXISTS items (run INTEGER, item INTEGER, stage TEXT, body BLOB, PRIMARY KEY (run, item));
CREATE INDEX IF NOT EXISTS by_stage ON items (stage, item);"""


class SqliteStore:
    def __init__(self, directory):
        self.database = sqlite3.connect(directory / "items.db", isolation_level=None)
        self.database.executescript(SETUP)

    def close(self):
        self.database.close()

    def write(self, run, item, stage):
        if stage == NEW:
            self.database.execute("INSERT INTO items VALUES (?, ?, ?, ?)", (run, item, stage, body(run, item, stage)))
        elif stage == REMOVED:
            self.database.execute("DELETE FROM items WHERE run = ? AND item = ?", (run, item))
        else:
            self.database.execute("UPDATE items SET stage = ?, body = ? WHERE run = ? AND item = ?",
                                  (stage, body(run, item, stage), run, item))

    def items(self):
        """Checks the store, and yields the run, the number and the stage of each item."""
        if (verdict := self.database.execute("PRAGMA integrity_check(5)").fetchall()) != [("ok",)]:
            raise Damage(f"integrity_check reports {verdict}")
        for run, item, stage, stored in self.database.execute("SELECT * FROM items").fetchall():
            if stored != body(run, item, stage):
                raise Damage(f"item {item} of run {run} has the wrong body")
            yield run, item, stage
