"""Debian's PostgreSQL, MariaDB and Redis are in production, with units and sockets enabled, and are then given to the cluster.
From then on only clusterd starts them, until the resources or the package are removed."""
import glob
import os

import pytest

from harness.output import say
from harness.probe import expect
from scenarios.containers.upgrades import reinstall
from scenarios.containers.web_group import TIMING, cluster_with, wait_active
from tools import run, wait_for

SECRET = 'password-file="/etc/clusterd/secrets/db"'
RESOURCES = {"pg": f'<postgres name="pg" cluster="15/main" {SECRET}/>', "maria": f'<mariadb name="maria" {SECRET}/>',
             "cache": '<redis name="cache" data="/var/lib/redis" config="/etc/redis/redis.conf"/>'}
SERVICES = ["postgresql@15-main.service", "mariadb.service", "redis-server.service"]
UNITS = ["mariadb.socket", "mariadb-extra.socket", *SERVICES]
OTHER_INSTANCES = ["postgresql@15-other.service", "redis-server@other.service"]
PSQL, MARIADB = ["runuser", "-u", "postgres", "--", "psql", "-XqAtc"], ["mariadb", "-BNe"]
LIMIT_S = 120


def configuration(version, resources):
    groups = "".join(f'<group name="{name}-group" preferred="alpha" failback="never">{xml}</group>\n'
                     for name, xml in {"idle": '<dummy name="idle"/>', **resources}.items())
    return cluster_with(groups).replace('version="1"', f'version="{version}"').replace(TIMING, '<timing profile="wan"/>')


def prepare(pair):
    for node in pair.both:
        node.write("/etc/clusterd/secrets/db", "example\n", 0o600)
        node.write("/etc/mysql/conf.d/small.cnf", "[mysqld]\ninnodb_log_file_size=8M\ninnodb_buffer_pool_size=16M\n")
        node.write("/etc/redis/redis-other.conf", "port 6380\nbind 127.0.0.1\ndir /run/redis-other\n")
        run(["systemctl", "--root", node.root, "enable", "-q", "postgresql.service", *UNITS])


def running(node, units):
    states = node.systemctl("is-active", *units, check=False).stdout.split()
    return [unit for unit, state in zip(units, states, strict=True) if state not in ("inactive", "failed")]


def blocked(node):
    files = glob.glob(f"{node.root}/etc/systemd/system/*.d/zzz-clusterd-owner-*")
    return {os.path.basename(os.path.dirname(file)).removesuffix(".d") for file in files} - {"postgresql.service"}


def copies(node):
    groups = (node.status() or {}).get("groups", [])
    return [copy for group in groups for each in group["resources"] for copy in each.get("replication", {}).get("copies", [])]


def expect_data(node):
    queries = ([*PSQL, "TABLE orders"], [*MARIADB, "SELECT * FROM shop.orders"], ["redis-cli", "get", "orders"])
    found = [node.run(query).stdout.strip() for query in queries]
    expect(found == ["7"] * 3, f"the production data on {node.name}", found)


def expect_managed(pair):
    def roles(node):
        return sorted(copy["role"] for copy in copies(node) if copy["current"])
    wait_for("three primaries with current replicas",
             lambda: all(roles(node) == ["primary"] * 3 + ["replica"] * 3 for node in pair.both), LIMIT_S, 1)
    for node in pair.both:
        expect(not running(node, UNITS), f"no running unit on {node.name}", running(node, UNITS))
        expect(blocked(node) == set(UNITS), "conditions on exactly these instances' units", blocked(node))
        expect_data(node)
    expect(running(pair.alpha, OTHER_INSTANCES) == OTHER_INSTANCES, "the other instances to run", "they do not")


def expect_production(pair):
    alpha = pair.alpha
    wait_for("the status to name all six servers",
             lambda: sum("did not start" in (copy["progress"] or "") for copy in copies(alpha)) == 6, LIMIT_S, 1)
    wait_for("the servers to respond", lambda: expect_data(alpha) or True, LIMIT_S, 1)
    expect(running(alpha, UNITS) == UNITS and not blocked(alpha), "running units without conditions", running(alpha, UNITS))


def apply(node, version, resources):
    node.write("/root/next.xml", configuration(version, resources))
    node.run(["clusterctl", "apply", "--yes", "--no-wait", "/root/next.xml"])


def reboot(node):
    node.power_off()
    node.boot()
    wait_active(node)


def add_to_production(pair):
    alpha = pair.alpha
    prepare(pair)
    pair.install_and_boot()
    alpha.run(["pg_createcluster", "15", "other", "--", "--no-sync"])
    alpha.systemctl("enable", "--now", *OTHER_INSTANCES)
    alpha.run([*PSQL, "CREATE TABLE orders AS SELECT 7"])
    alpha.run([*MARIADB, "CREATE DATABASE shop; CREATE TABLE shop.orders AS SELECT 7 AS n"])
    alpha.run(["redis-cli", "set", "orders", "7"])
    pair.start(configuration(1, {}), "system")
    pair.await_online("idle-group")
    apply(alpha, 2, RESOURCES)
    expect_production(pair)
    say(alpha.run(["clusterctl", "status"], check=False).stdout)


def reboot_before_adoption(pair):
    alpha = pair.alpha
    reboot(alpha)
    expect_production(pair)
    alpha.systemctl("stop", *SERVICES)
    wait_for("the stops to be noticed",
             lambda: sum("is enabled" in (copy["progress"] or "") for copy in copies(alpha)) == 3, LIMIT_S, 1)
    alpha.systemctl("start", *SERVICES)
    expect_production(pair)


def adopt_too_early(pair):
    alpha = pair.alpha

    def obstacles():
        return sum("cannot be adopted" in (copy["progress"] or "") for copy in copies(alpha))
    alpha.run(["mv", "/etc/clusterd/secrets/db", "/root/db"])
    wait_for("the status to report the missing password", lambda: obstacles() == 2, LIMIT_S, 1)
    done = alpha.run(["clusterctl", "copy", "use", "pg", "--node", "alpha"], input="pg\n", check=False)
    expect(done.returncode != 0 and "secrets/db" in done.stderr, "a refusal that names the file", done.stderr)
    expect_production(pair)
    alpha.run(["mv", "/root/db", "/etc/clusterd/secrets/db"])
    wait_for("the obstacles to end", lambda: not obstacles(), LIMIT_S, 1)


def adopt(pair):
    for name in RESOURCES:
        done = pair.alpha.run(["clusterctl", "copy", "use", name, "--node", "alpha"], input=name + "\n", timeout=LIMIT_S)
        say(done.stdout)
    expect_managed(pair)
    status = pair.alpha.run(["clusterctl", "status"], check=False).stdout
    expect("did not start" not in status, "no warning about the adopted servers", status)
    say(status)


def reboot_the_primary(pair):
    reboot(pair.alpha)
    expect_managed(pair)


def start_units_in_maintenance(pair):
    for name in RESOURCES:
        pair.beta.run(["clusterctl", "maintenance", "on", f"{name}-group"])
    for node in pair.both:
        node.systemctl("restart", "postgresql", "mysql", "redis", *UNITS)
    expect_managed(pair)
    for name in RESOURCES:
        pair.beta.run(["clusterctl", "maintenance", "off", f"{name}-group"])


def upgrade_packages(pair):
    node = pair.beta
    servers = node.pids("mariadbd", "redis-server"), node.run([*PSQL, "SELECT pg_postmaster_start_time()"]).stdout
    for package in ("postgresql-15", "mariadb-server", "redis-server"):
        reinstall(node, package)
    expect_managed(pair)
    after = node.pids("mariadbd", "redis-server"), node.run([*PSQL, "SELECT pg_postmaster_start_time()"]).stdout
    expect(after == servers, f"the same servers, {servers}", after)


def purge_and_remove(pair):
    alpha, beta = pair.both
    alpha.systemctl("stop", "clusterd")
    alpha.sh("dpkg --purge clusterd")
    apply(beta, 3, {})
    for node in (alpha, beta):
        wait_for("the conditions to go", lambda: "owner" not in node.systemctl("show", "-p", "DropInPaths", *UNITS).stdout,
                 LIMIT_S, 1)
        node.systemctl("start", *SERVICES)
        expect(running(node, SERVICES) == SERVICES, "running units", running(node, SERVICES))
        expect(not blocked(node), "no conditions", blocked(node))
        expect_data(node)


STEPS = [
    ("servers in production keep serving when they are added", add_to_production),
    ("they also return after a reboot and after a stop", reboot_before_adoption),
    ("they are not stopped while a precondition is missing", adopt_too_early),
    ("clusterctl copy use adopts them", adopt),
    ("a reboot of the primaries' node", reboot_the_primary),
    ("systemctl restart during maintenance", start_units_in_maintenance),
    ("package upgrades on the primaries' node", upgrade_packages),
    ("the units work again after a purge, and after the resources are removed", purge_and_remove),
]


@pytest.mark.pair(stage="off")
def test_enabled_units(pair):
    pair.play(STEPS)
