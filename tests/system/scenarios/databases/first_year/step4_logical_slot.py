"""A logical slot that nobody reads during a drain still delivers every later write."""
import re

from harness.probe import expect

SERVERS = ("postgres",)


def play(db):
    db.query("ALTER SYSTEM SET wal_level = logical")
    db.ctl("restart", "--rolling", db.resource)
    db.settle()
    with db.writer.paused():
        db.query("SELECT pg_create_logical_replication_slot('audit', 'test_decoding')")
        earlier = set(db.writer.acknowledged)
    db.writer.await_write()
    old = db.primary()
    db.ctl("pause", old.name, "--drain")
    db.ctl("resume", old.name)
    db.settle()
    db.writer.await_write()
    wanted = set(db.writer.acknowledged) - earlier
    changes = db.query("SELECT data FROM pg_logical_slot_get_changes('audit', NULL, NULL)")
    missing = wanted - set(map(int, re.findall(r"ledger: INSERT: n\[integer\]:(\d+)", changes)))
    expect(not missing, "every write in the slot", sorted(missing))
    db.query("SELECT pg_drop_replication_slot('audit')")
