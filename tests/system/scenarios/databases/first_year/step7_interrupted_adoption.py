"""The terminal closes while `add database` restarts the server, and the repeated command completes the adoption."""
import os

from harness.output import show
from harness.probe import expect
from harness.terminal import Terminal
from tools import wait_for

SHORT = ("redis",)


def play(db):
    if not db.alone_on:
        db.hand_back()
    node = db.alone_on
    add = ["add", "database", db.kind, "--address", db.address, "--primary", node.name, "--yes"]
    terminal = Terminal(node, ["clusterctl", *add])
    terminal.wait("Restarting the server")
    wait_for("the unit to stop", lambda: node not in db.nodes_where("is-active"), 120, 0)
    os.close(terminal.master)
    terminal.process.wait(timeout=400)
    show(terminal.screen)
    db.ctl(*add, on=node)
    db.point_clients_to(None)
    expect(not db.nodes_where("is-enabled"), "no enabled unit", [each.name for each in db.nodes_where("is-enabled")])
