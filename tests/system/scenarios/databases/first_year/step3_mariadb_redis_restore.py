"""A backup is taken and restored into the pair as the manual says, and undoes a mistake on both nodes."""
SERVERS = ("mariadb", "redis")


def play(db):
    name = {"mariadb": "MariaDB", "redis": "Redis"}[db.kind]
    if db.kind == "redis":
        db.query("CONFIG SET appendonly yes\nCONFIG REWRITE")
    with db.writer.paused():
        db.await_writes_on(db.pair.alpha)
        db.play_page("reference/database-maintenance.md", name,
                     lambda commands: commands.replace("redis-cli --askpass", " ".join(db.client)))
        db.query("RENAME ledger lost" if db.kind == "redis" else "DELETE FROM ledger")
        db.play_page("reference/database-maintenance.md", f"Restoring {name}")
        db.settle()
    db.ctl("copy", "verify", db.resource)
