"""`remove --hand-back` is killed between the removal and the start of the unit, and is repeated on the other node."""
from harness.probe import expect
from tools import wait_for

SHORT = ("redis",)


def is_reported(db):
    return any("did not finish" in node.run(["clusterctl", "status"], check=False).stdout for node in db.nodes)


def play(db):
    node = db.primary()
    drop_in = f"/etc/systemd/system/{db.unit}.service.d/kill.conf"
    node.write("/etc/kill-command", "kill -9 $(cat /run/command.pid); exit 1\n")
    node.write(drop_in, "[Service]\nRestart=no\nExecStartPre=+/bin/sh /etc/kill-command\n")
    remove = ["remove", db.group, "--hand-back", "--yes"]
    db.shell(node, "echo $$ >/run/command.pid; exec clusterctl " + " ".join(remove), check=False)
    wait_for("the failed start", lambda: node in db.nodes_where("is-failed"), 60, 0.2)
    node.run(["rm", drop_in])
    if not db.is_short:
        wait_for("advice from status", lambda: is_reported(db), 60, 0.5)
    db.ctl(*remove, on=db.other(node))
    db.point_clients_to(node)
    expect(db.nodes_where("is-active") == db.nodes_where("is-enabled") == [node], "one stand-alone server", "another number")
    if not db.is_short:
        wait_for("the advice to end", lambda: not is_reported(db), 60, 0.5)
