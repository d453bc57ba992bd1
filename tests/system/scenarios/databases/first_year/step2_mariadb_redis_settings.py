"""Settings that are changed on the primary hold on both nodes after a reload, a rolling restart and a power cut."""
from tools import wait_for

SERVERS = ("mariadb", "redis")
LINES = {"mariadb": "wait_timeout = 4444\nback_log = 55", "redis": "timeout 4444\ndatabases 55"}
QUERIES = {"mariadb": ("SELECT @@global.wait_timeout", "SELECT @@back_log"),
           "redis": ("CONFIG GET timeout", "CONFIG GET databases")}


def await_on_both(db, query, word):
    wait_for(f"'{query}' to give {word}", lambda: all(word in db.query(query, node).split() for node in db.nodes), 90, 0.5)


def play(db):
    reloaded, restarted = QUERIES[db.kind]
    db.shell(db.primary(), f"echo '{LINES[db.kind]}' >>{db.config_file}; sync {db.config_file}")
    db.ctl("reload", db.resource)
    await_on_both(db, reloaded, "4444")
    wait_for("a pending restart", lambda: all(copy["restart_pending"] for copy in db.copies(db.primary()).values()), 60, 0.5)
    db.ctl("restart", "--rolling", db.resource)
    await_on_both(db, restarted, "55")
    if db.kind == "redis":
        db.query("CONFIG SET timeout 5555\nACL SETUSER reports on >secret ~* +@read\nCONFIG REWRITE")
        await_on_both(db, reloaded, "5555")
    db.power_cut()
    await_on_both(db, reloaded, "5555" if db.kind == "redis" else "4444")
    if db.kind == "redis":
        await_on_both(db, "ACL USERS", "reports")
    db.await_all_well()
