"""A running service stays on its node when it is added, and runs as before after a rollback."""
from harness.probe import expect
from scenarios.containers.web_group import wait_active
from tools import wait_for

SERVERS = ("postgres",)
SHORT = True
UNIT = "redis-server"
ADD = ("add", "service", UNIT, "--address", "10.0.0.120", "--no-files")


def expect_data_on(node):
    wait_for("the service's data", lambda: node.run(["redis-cli", "GET", "stock"]).stdout == "7\n", 60, 0.3)


def await_status(node, text):
    wait_for(f"'{text}' to appear", lambda: text in node.run(["clusterctl", "status"]).stdout, 90, 0.5)


def await_hand_back(db, node):
    wait_for("the rollback", lambda: not node.status()["confirm_until"], 90, 0.3)
    wait_for("the unit as before",
             lambda: db.nodes_where("is-active", UNIT) == db.nodes_where("is-enabled", UNIT) == [node], 60, 0.3)
    expect_data_on(node)


def stays_managed_without_peer(db, alpha, beta):
    db.ctl(*ADD, "--confirm", "30s")
    with db.writer.paused():
        alpha.power_cut()
        await_status(beta, "The rollback waits")
        db.ctl("status", on=beta)
        expect_data_on(beta)
        alpha.boot()
    wait_active(alpha)
    await_hand_back(db, beta)


def nginx_is_added_as_by_setup(db, beta):
    for node in db.nodes:
        node.systemctl("enable", "--now", "nginx")
    add = ("add", "service", "nginx", "--address", "10.0.0.121", "--no-files")
    screen = db.shell(beta, "clusterctl 2>&1 " + " ".join(add))
    expect("warning" not in screen, "no warning about the unit that the command disables", screen)
    expect('stop-signal="TERM"' in screen and 'url="http://10.0.0.121/"' in screen, "setup's signal and health check", screen)
    wait_for("enabled units", lambda: len(db.nodes_where("is-enabled", "nginx")) == 2)
    wait_for("nginx only on beta", lambda: db.nodes_where("is-active", "nginx") == [beta], 60, 0.3)
    expect("Nothing to do" in db.ctl(*add), "a repeated command to change nothing", "a change")
    refused = beta.run(["clusterctl", "add", "service", "cron", "--port", "0x"], check=False)
    expect(refused.returncode == 2, "a usage error", refused)
    db.ctl("remove", "nginx")


def play(db):
    alpha, beta = db.nodes
    alpha.systemctl("enable", UNIT)
    beta.systemctl("enable", "--now", UNIT)
    beta.run(["redis-cli", "SET", "stock", "7"])
    screen = db.ctl(*ADD, "--confirm", "5s", on=alpha, check=False)
    await_hand_back(db, beta)
    expect('preferred="beta"' in screen, "a group on the service's node", screen)
    if not db.is_short:
        stays_managed_without_peer(db, alpha, beta)
    db.ctl("add", "address", "10.0.0.120", "--group", "front")
    db.ctl("move", "front", "alpha")
    refused = beta.run(["clusterctl", *ADD], check=False)
    expect(refused.returncode == 5 and "clusterctl move front beta" in refused.stderr, "a refusal to move the service", refused)
    db.ctl("remove", "front")
    nginx_is_added_as_by_setup(db, beta)
