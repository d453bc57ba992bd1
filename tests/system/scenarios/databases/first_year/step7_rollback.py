"""The rollback of `apply --confirm` hands an adopted database back, on the node that has all writes."""
import json

from harness.probe import expect
from tools import wait_for

SHORT = ("postgres",)


def shows(node, text):
    return text in node.sh("clusterctl status")


def adopt_on_trial(db, duration):
    node = db.alone_on
    plan = node.run(["clusterctl", "--json", "add", "database", db.kind, "--address", db.address, "--primary", node.name,
                     "--no-files", "--dry-run"], timeout=400)
    db.ctl("--no-wait", "apply", "-", "--confirm", duration, input=json.loads(plan.stdout)["xml"])
    # A choice is refused until the other node has examined its copy, because that might be a primary.
    examined = f"copy on {db.other(node).name}: has data, stopped"
    wait_for("status to show both copies, and to ask for a choice",
             lambda: all(shows(each, text) for text in (examined, "copy use") for each in db.nodes), 60, 0.5)
    db.ctl("copy", "use", db.resource, "--node", node.name, on=node, input=db.resource + "\n")
    db.point_clients_to(None)
    db.writer.await_write()


def await_hand_back(db, node):
    wait_for("the rollback", lambda: not node.status()["groups"], 200, 0.3)
    wait_for("one stand-alone server", lambda: db.nodes_where("is-active") == db.nodes_where("is-enabled") == [node], 60, 0.3)
    wait_for("the end of the hand-back", lambda: node.run(["test", "!", "-e", "/var/lib/clusterd/adopted.json"]), 60, 0.3)
    db.point_clients_to(node)
    db.audit()


def play(db):
    if not db.alone_on:
        db.hand_back()
    first, second = db.alone_on, db.other(db.alone_on)
    if db.kind == "postgres" and not db.is_short:
        adopt_on_trial(db, "40s")
        await_hand_back(db, first)
    revision = first.status()["revision"]
    adopt_on_trial(db, "1h")
    wait_for("a replica or a preserved copy", lambda: shows(second, "copy discard") or db.copies(second)["replica"]["current"],
             120, 0.5)
    if shows(second, "copy discard"):
        db.ctl("copy", "discard", db.resource, "--node", second.name, on=second, input=db.resource + "\n")
    db.settle()
    db.move()
    # The console's button gives this command.
    db.ctl("apply", "--revision", str(revision))
    await_hand_back(db, second)
    events = second.run(["clusterctl", "events"]).stdout
    expect("runs under its own unit on " + second.name in events, "an event", events)
