"""A hand-back while the peer is off never leads to a second server there."""
from harness.output import show
from harness.probe import expect
from scenarios.containers.web_group import wait_active
from tools import wait_for

SERVERS = ("mariadb", "redis")


def play(db):
    primary, peer = db.primary(), db.replica()
    peer.power_cut()
    wait_for("the peer to be lost", lambda: "replica" not in db.copies(primary), 60, 0.5)
    done = primary.run(["clusterctl", "remove", db.group, "--hand-back", "--yes"], check=False, timeout=400)
    show(done.stdout + done.stderr)
    # A removal would unblock the peer's unit at the first boot, and the second boot would start it.
    peer.boot()
    wait_active(peer)
    wait_for("the same groups", lambda: len(peer.status()["groups"]) == len(primary.status()["groups"]), 60, 0.5)
    peer.power_off()
    peer.boot()
    state = peer.systemctl("is-active", db.unit, check=False).stdout.strip()
    expect(state == "inactive", "no stand-alone server on the peer", state)
    expect(done.returncode == 5 and peer.name in done.stderr, "a refusal that names the peer", done)
