"""Debian's database servers listen on localhost. A command publishes one only if other machines would need a password."""
import pytest

from harness.network import SERVICE
from harness.protect_steps import settle
from scenarios.protect.commands import SERVER_PACKAGES, await_finding, expect_reach, set_reach

CLOSED = "stays closed to other machines"
HBA = "/etc/postgresql/*/main/pg_hba.conf"
# Each of these leaves no way in from another machine.
HARMLESS = f"""echo 'host all all 127.0.0.1/32 trust' >>$(echo {HBA})
mariadb -e "create user near@localhost; create user shut@'%' account lock; create role clerks; create user shop identified by 'x'"
"""
# The server, its port, a command that opens it without a password, what the plan then names, and the remedy.
WAYS_IN = (
    ("postgres", 5432, f"echo 'host all all 10.0.0.0/24 trust' >>$(echo {HBA})", "has the method trust", f"sed -i '$d' {HBA}"),
    ("mariadb", 3306, "mariadb -e 'create user guest'", "the account 'guest'@'%'", "mariadb -e 'drop user guest'"),
    ("mariadb", 3306, "mariadb -e 'create user other identified via unix_socket or mysql_native_password'", "'other'@'%'",
     "mariadb -e 'drop user other'"))


def plan_of(node, *command):
    return " ".join(node.clusterctl("add", "database", *command, "--dry-run").split())


@pytest.mark.pair(release="bare", short_timers=True, installed=("redis-server",))
def test_redis_stays_private(pair):
    alpha = pair.alpha
    plan = " ".join(pair.setup("--database", "redis").split())
    assert CLOSED in plan and "Point the database's clients" not in plan, plan
    alpha.sh("redis-cli set kept 1")
    expect_reach(6379, SERVICE)
    settle(alpha)
    alpha.clusterctl("move", alpha.status()["groups"][0]["name"], "beta")
    assert pair.beta.sh("redis-cli get kept") == "1\n"
    expect_reach(6379, SERVICE)
    set_reach(alpha, "group")
    expect_reach(6379, SERVICE, SERVICE)
    await_finding(alpha, "can use the data without a password")


@pytest.mark.pair(release="bare", short_timers=True, installed=(*SERVER_PACKAGES, "mariadb-backup"))
def test_logins_without_a_password(pair):
    alpha = pair.alpha
    pair.setup()
    alpha.sh(HARMLESS)
    for server, _, opening, named, remedy in WAYS_IN:
        alpha.sh(opening)
        plan = plan_of(alpha, server, "--address", "10.0.0.101")
        assert named in plan and CLOSED in plan and 'reach="nodes"' in plan, plan
        alpha.sh(remedy)
        plan = plan_of(alpha, server, "--address", "10.0.0.101")
        assert CLOSED not in plan and 'reach="group"' in plan, plan
    alpha.sh("umask 077; echo secret >/root/password")
    assert CLOSED not in plan_of(alpha, "redis", "--address", "10.0.0.101", "--password-file", "/root/password")
    for line, is_closed in (("requirepass secret", False), ("user default on nopass ~* +@all", True)):
        alpha.sh(f"echo '{line}' >>/etc/redis/redis.conf; systemctl restart redis-server")
        assert (CLOSED in plan_of(alpha, "redis", "--address", "10.0.0.101")) == is_closed, line
    for number, (server, port, opening, *_) in enumerate(WAYS_IN[:2]):
        alpha.sh(opening)
        alpha.clusterctl("add", "database", server, "--address", f"10.0.0.{101 + number}", "--yes")
        expect_reach(port, f"10.0.0.{101 + number}")
    set_reach(alpha, "group")
    for _, _, _, named, _ in WAYS_IN[:2]:
        await_finding(alpha, named.split("'")[0])
