"""apt replaces the server's programs, and a rolling restart costs one switchover."""
from harness.output import say
from harness.probe import expect
from scenarios.containers.upgrades import reinstall
from tools import wait_for

PROGRAMS = {"mariadb": ["mariadb-server-core"], "redis": ["redis-tools"]}


def replaced_programs(db, node):
    script = "for pid in $(pgrep -x 'postgres|mariadbd|redis-server'); do readlink /proc/$pid/exe || true; done"
    return db.shell(node, script).count("deleted")


def play(db):
    first, outages = db.primary(), len(db.writer.outages)
    for node in (db.replica(), first):
        for package in [*PROGRAMS.get(db.kind, []), db.package]:
            reinstall(node, package)
        expect(replaced_programs(db, node), "the old server to keep running", "a new one")
    expect(len(db.writer.outages) == outages, "no outage during the installation", db.writer.outages[outages:])
    wait_for("the advice", lambda: "restart --rolling" in first.run(["clusterctl", "status"], check=False).stdout, 120, 1)
    db.play_page("operate/updates.md", "Restart a database after an update",
                 lambda commands: commands.replace("postgres-db", db.resource))
    db.writer.await_write()
    say(f"The application's outages: {[round(each, 1) for each in db.writer.outages[outages:]]} s")
    expect(db.primary() is not first and len(db.writer.outages) <= outages + 1, "one switchover", db.writer.outages[outages:])
    expect(not any(replaced_programs(db, node) for node in db.nodes), "the new programs on both nodes", "an old one")
