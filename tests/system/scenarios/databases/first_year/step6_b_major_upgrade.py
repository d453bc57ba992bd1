"""The documented way from Debian 12's server to Debian 13's, the way back, and the upgrade again."""
import os
import subprocess

from harness import TOP, isolation
from harness.output import say
from harness.probe import expect
from scenarios.containers.web_group import wait_active
from tools import run, wait_for

PAGE = "reference/database-maintenance.md"
TREE = os.path.join(os.environ.get("CLUSTERD_SERVERS_CACHE", "/var/cache/clusterd-tests/servers"), "debian13/tree")


def unpack_newer_servers(node):
    """Unpacks the packages that tests/servers/with has downloaded. Their maintainer scripts do not run."""
    run(["cp", "-a", "--remove-destination", TREE + "/usr", node.root], timeout=300)
    run(["cp", "-a", TREE + "/etc/mysql", node.root + "/etc"])
    with open(node.root + "/var/lib/dpkg/status", "a") as status:  # pg_upgradecluster asks dpkg for them.
        for package in ("postgresql-17", "postgresql-client-17"):
            status.write(f"Package: {package}\nStatus: install ok installed\nVersion: 17\nArchitecture: all\n"
                         "Maintainer: none\nDescription: unpacked\n\n")


def upgrade_machine(node):
    node.power_off()
    unpack_newer_servers(node)
    node.boot()
    wait_active(node)


def version(db, node=None):
    return int(db.query(db.version_query, node).split(".")[0])


def upgrade_postgres(db, old):
    alpha, beta = db.nodes
    for node in (beta, alpha):
        upgrade_machine(node)
        db.settle()
    if db.primary() is not alpha:
        db.move()
    with db.writer.paused():
        db.play_page(PAGE, "Upgrading PostgreSQL")
        expect(version(db) > old, "the new version", old)
        db.play_page(PAGE, "Going back to PostgreSQL 15")
    for node in db.nodes:
        node.run(["pg_dropcluster", "17", "main"])
    expect(version(db) == old, "the old version", version(db))
    db.audit()
    db.play_page(PAGE, "Upgrading PostgreSQL")
    db.use_version(17)


def upgrade_replica(db, node):
    upgrade_machine(node)
    db.settle()
    if db.kind == "mariadb":
        db.shell(node, "mariadb-upgrade")
    db.audit()


def upgrade_in_turn(db, old):
    alpha, beta = db.nodes

    def switch_over():
        alpha.systemctl("stop", "clusterd", timeout=300)
        expect(db.primary() is beta and version(db) > old, "the new version as the primary", version(db))

    def when_ready(commands):
        if "copy use" in commands:
            wait_for("both servers to be stopped", lambda: set(db.copies(alpha)) == set(db.copies(beta)) == {"stopped"}, 120, 0.5)
        return commands.replace("mariadb", db.kind)
    upgrade_replica(db, beta)
    with db.writer.paused():
        switch_over()
        db.query("SET trial 1" if db.kind == "redis" else "CREATE TABLE trial (n int)")
        db.play_page(PAGE, "Going back before step 3", when_ready)
    expect(db.primary() is alpha and version(db) == old, "the old version as the primary", version(db))
    wait_for("the preserved copy", lambda: "trial" in db.query("KEYS trial" if db.kind == "redis" else "SHOW TABLES", beta), 120, 1)
    db.ctl("copy", "discard", db.resource, "--node", "beta", input=db.resource + "\n")
    db.audit()
    if db.kind == "mariadb":
        db.shell(beta, "mariadb-upgrade --force")
    switch_over()
    db.writer.await_write()
    upgrade_replica(db, alpha)
    db.ctl("copy", "verify", db.resource)


def play(db):
    with open("/etc/debian_version") as file:
        if not file.read().startswith("12."):
            say("This step needs Debian 12, and is skipped.")
            return
    with isolation.downloading():
        subprocess.run([f"{TOP}/tests/servers/with", "debian13", "true"], check=True)
    if db.primary() is not db.nodes[0]:
        db.move()
    old = version(db)
    (upgrade_postgres if db.kind == "postgres" else upgrade_in_turn)(db, old)
    db.audit()
    db.move()
    expect(min(version(db, node) for node in db.nodes) > old, "the new version on both nodes", old)
