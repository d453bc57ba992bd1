"""After a plain `remove`, no node boots with a server of its own. The database can then be adopted again."""
from harness.probe import expect
from scenarios.containers.web_group import wait_active
from tools import wait_for


def play(db):
    primary = db.primary()
    with db.writer.paused():
        done = primary.run(["clusterctl", "remove", db.group, "--yes"], timeout=400)
        expect("--hand-back" in done.stdout + done.stderr, "a note about the two copies", done.stdout + done.stderr)
        for node in db.nodes:
            node.power_off()
            node.boot()
            wait_active(node)
            wait_for("a joined pair", lambda node=node: node.status()["role"] == "joined", 60, 0.5)
            state = node.systemctl("is-active", db.unit, check=False).stdout.strip()
            expect(state == "inactive", f"no stand-alone server on {node.name}", state)
        wait_for("the nodes' connection", lambda: db.ctl("compare"), 60, 0.5)
        db.ctl("add", "database", db.unit, "--address", db.address, "--primary", primary.name)
