"""Debian's MariaDB, with its socket enabled, must run only on the node that has its data mounted."""
import os
import signal

import pytest

from harness.output import say
from harness.probe import expect
from scenarios.containers.web_group import DISK, IDLE, start_idle
from tools import wait_for

UNIT = "mariadb.service"
DATA = "/var/lib/mysql"
DROP_IN = f"/etc/systemd/system/{UNIT}.d/zzz-clusterd-owner-db-server.conf"
ROWS = "100"
# The resource names the unit by its alias.
DATABASE = f"""<group name="db" preferred="alpha">
    <filesystem name="db-data" device="{DISK}" mount="{DATA}" type="ext4" protection="permit"/>
    <service name="db-server" unit="mysql.service" depends="db-data" online-timeout="3min" offline-timeout="3min"/>
  </group>"""
UMBRELLA = """<group name="pg" preferred="alpha"> <service name="pg-server" unit="postgresql.service"/> </group>"""


def put_database_on_disk(pair):
    pair.alpha.sh(f"mount {DISK} /mnt; cp -a {DATA}/. /mnt; chown mysql: /mnt; umount /mnt")
    for node in pair.both:
        node.write("/etc/mysql/conf.d/small.cnf", "[mysqld]\ninnodb_log_file_size=8M\ninnodb_buffer_pool_size=16M\n")


def apply(node, groups):
    node.write("/root/next.xml", IDLE.replace("</cluster>", groups + "\n</cluster>"))
    node.run(["clusterctl", "apply", "--yes", "/root/next.xml"], timeout=240)


def unit_property(node, name):
    return node.systemctl("show", UNIT, "--value", "-p", name).stdout.strip()


def runs(node):
    return unit_property(node, "ActiveState") not in ("inactive", "failed")


def resource(node, name="db-server"):
    return next(each for group in node.status()["groups"] for each in group["resources"] if each["name"] == name)


def sql(node, statement, **options):
    return node.run(["mariadb", "--batch", "--skip-column-names", "-e", statement], timeout=120, **options).stdout.strip()


def move(pair, to):
    pair[to].run(["clusterctl", "move", "db", "--to", to, "--timeout", "3min"], timeout=240)
    rows = sql(pair[to], "SELECT COUNT(*) FROM shop.orders", check=False)
    expect(rows == ROWS, f"{ROWS} rows on {to}", rows or "no such table")
    expect(not runs(pair[pair.other(to)]), "MariaDB stopped on the other node", "it runs")


def wait_ready_to_own(node):
    wait_for(f"{node.name} to join", lambda: all(each["state"] == "up" for each in node.status()["nodes"]), limit=60, every=0.5)


def install(pair):
    alpha = pair.alpha
    put_database_on_disk(pair)
    apply(alpha, DATABASE)
    wait_for("MariaDB to be online", lambda: resource(alpha)["state"] == "online", limit=180, every=0.5)
    sql(alpha, f"CREATE DATABASE shop; USE shop; CREATE TABLE orders AS SELECT seq FROM seq_1_to_{ROWS}")


def started_on_the_standby(pair):
    beta = pair.beta
    beta.systemctl("start", UNIT, timeout=180)
    started = runs(beta)
    move(pair, "beta")
    expect(not started, "systemctl start to be skipped on the standby", "MariaDB ran")
    say(f"systemctl start on the standby was skipped; {ROWS} rows after the move")


def socket_on_the_standby(pair):
    alpha = pair.alpha
    alpha.systemctl("enable", "-q", "--now", "mariadb.socket")
    report = alpha.run(["clusterctl", "check-standby"], check=False).stdout
    expect("mariadb.socket is enabled" in report, "check-standby names the socket", report)
    expect(sql(alpha, "SELECT 1", check=False) == "" and not runs(alpha), "no socket activation on the standby", "MariaDB ran")
    move(pair, "alpha")
    expect("mariadb.socket is enabled" in resource(alpha)["message"], "status names the socket", resource(alpha))
    say(resource(alpha)["message"])


def boot_of_the_standby(pair):
    beta = pair.beta
    beta.systemctl("enable", "-q", UNIT, "mariadb.socket")
    beta.systemctl("disable", "-q", "clusterd")
    beta.power_off()
    beta.boot()
    expect(not runs(beta) and unit_property(beta, "ConditionResult") == "no", "the enabled unit skipped at boot", "MariaDB ran")
    beta.systemctl("disable", "-q", UNIT)
    beta.systemctl("enable", "-q", "--now", "clusterd")
    wait_ready_to_own(beta)
    move(pair, "beta")


def stray_without_the_condition(pair):
    alpha = pair.alpha
    alpha.run(["rm", DROP_IN])
    alpha.systemctl("daemon-reload")
    alpha.systemctl("start", "--no-block", UNIT)
    # The limit is below the resource's offline-timeout: MariaDB may hang when it is stopped this early.
    wait_for("the event", lambda: "started outside the cluster" in alpha.run(["clusterctl", "events"]).stdout, limit=120)
    expect(not runs(alpha) and os.path.exists(alpha.root + DROP_IN), "the unit stopped and its drop-in restored", "not so")
    say(next(line for line in alpha.run(["clusterctl", "events"]).stdout.splitlines() if "outside the cluster" in line))
    expect(resource(pair.beta)["restarts_in_window"] == 0, "the owner undisturbed", resource(pair.beta))
    move(pair, "alpha")


def restarts_of_clusterd(pair):
    alpha = pair.alpha
    server = unit_property(alpha, "MainPID")
    # As an agent host of a version without the condition leaves it.
    alpha.run(["rm", "-r", DROP_IN, "/run/clusterd/units"])
    alpha.systemctl("daemon-reload")
    for program in ("cluster-agent", "clusterd-worker"):
        old = alpha.pids(program)
        for pid in old:
            alpha.signal(pid, signal.SIGKILL)
        wait_for(f"a new {program}", lambda: set(alpha.pids(program)) - set(old), limit=60, every=0.5)
        wait_for("the drop-in", lambda: os.path.exists(alpha.root + DROP_IN), limit=60)
        wait_for("MariaDB to be online", lambda: alpha.status() and resource(alpha)["state"] == "online", limit=60, every=0.5)
    expect(unit_property(alpha, "MainPID") == server, "the same MariaDB process", unit_property(alpha, "MainPID"))
    alpha.systemctl("restart", UNIT, timeout=180)
    expect(runs(alpha), "systemctl restart works on the owner, as a package upgrade needs", "it was skipped")


def maintenance(pair):
    alpha, beta = pair.both
    alpha.run(["clusterctl", "maintenance", "on", "db"])
    alpha.systemctl("stop", UNIT, timeout=180)
    wait_for("the cluster to probe the unit", lambda: resource(alpha)["state"] == "offline", limit=60, every=0.5)
    for node in (alpha, beta):
        node.systemctl("start", UNIT, timeout=180)
    expect(runs(alpha) and not runs(beta), "a start by hand works on the owner only", (runs(alpha), runs(beta)))
    server = unit_property(alpha, "MainPID")
    alpha.run(["clusterctl", "maintenance", "off", "db"])
    wait_for("MariaDB to be online", lambda: resource(alpha)["state"] == "online", limit=180, every=0.5)
    expect(unit_property(alpha, "MainPID") == server, "the same MariaDB process", unit_property(alpha, "MainPID"))
    move(pair, "beta")
    alpha.systemctl("start", UNIT)
    expect(not runs(alpha), "no start on the former owner", "MariaDB ran")


def removed_while_a_node_is_down(pair):
    alpha, beta = pair.both
    beta.systemctl("stop", "clusterd", timeout=180)
    wait_for("alpha to take over", lambda: runs(alpha) and resource(alpha)["state"] == "online", limit=180, every=0.5)
    apply(alpha, "")
    beta.systemctl("start", "clusterd")
    for node in (alpha, beta):
        wait_for(f"{node.name} to reload", lambda: "owner" not in unit_property(node, "DropInPaths"), limit=60, every=0.5)
        expect(not os.path.exists(os.path.dirname(node.root + DROP_IN)), "the drop-in directory removed", "it exists")
        node.systemctl("disable", "-q", "--now", "mariadb.socket")
    wait_ready_to_own(beta)


def umbrella(pair):
    alpha, beta = pair.both
    version = os.listdir("/etc/postgresql")[0]
    beta.write(f"/etc/postgresql/{version}/main/start.conf", "manual\n")
    beta.systemctl("daemon-reload")
    apply(alpha, UMBRELLA)
    wait_for("the umbrella to be online", lambda: resource(alpha, "pg-server")["state"] == "online", limit=120, every=0.5)
    message = resource(alpha, "pg-server")["message"]
    expect(f'use unit="postgresql@{version}-main.service"' in message, "status names the instance", message)
    say(message)
    report = " ".join(beta.run(["clusterctl", "check-standby"], check=False).stdout.split())
    expect('use unit="postgresql@INSTANCE.service"' in report, "check-standby names the template", report)
    apply(alpha, UMBRELLA.replace("postgresql.service", f"postgresql@{version}-main.service"))
    wait_for("status to name start.conf", lambda: "start.conf" in resource(alpha, "pg-server")["message"], limit=120, every=0.5)
    apply(alpha, "")


STEPS = [
    ("MariaDB is added under its alias, with 100 rows on a shared disk", install),
    ("systemctl start of MariaDB on the standby, then a move", started_on_the_standby),
    ("a client of mariadb.socket on the standby, then a move", socket_on_the_standby),
    ("the standby boots with MariaDB enabled and clusterd disabled", boot_of_the_standby),
    ("MariaDB is started on the standby after its drop-in was removed", stray_without_the_condition),
    ("a new agent host and a new worker do not restart MariaDB", restarts_of_clusterd, "crash"),
    ("MariaDB is stopped and started by hand during maintenance", maintenance),
    ("the resource is removed while one node is down", removed_while_a_node_is_down),
    ("postgresql.service is an umbrella, and its instance is enabled at run time", umbrella),
]


@pytest.mark.pair(storage="shared-disk")
def test_only_the_owner_runs_it(pair):
    start_idle(pair)
    pair.play(STEPS)
