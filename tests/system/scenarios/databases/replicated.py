"""A replicated server is the one that its package has set up: it has its unit's settings, and only clusterd starts or ends it."""
import dataclasses
import fnmatch
import pathlib
import re
import time

import pytest

from harness.incidents import KINDS
from harness.network import ip
from harness.output import announce
from harness.protect_steps import await_all_well, findings, patiently, settle
from scenarios.units import catalogue
from scenarios.units.servers import Server
from tools import wait_for

PSQL = "cd /; runuser -u postgres -- psql -XAtc"
DROP_IN = "[Service]\nNice=3\nLimitNOFILE=5000\nEnvironment=MYSQLD_OPTS=--max-connections=77\n"
POSTGRES = Server("postgresql", "postgresql", "$(echo /etc/postgresql/*/main/postgresql.conf)", 5432,
                  b"\0\0\0\x08\4\xd2\x16\x30", b"G",
                  "echo \"listen_addresses='*'\" >>$f; echo \"COLOUR = 'dark red'\" >>${f%/*}/environment",
                  pid_file="/run/postgresql/*-main.pid")
MARIADB = Server("mariadb-server mariadb-backup", "mariadb", "/etc/mysql/mariadb.conf.d/50-server.cnf", 3306, b"", b"MariaDB",
                 "sed -i 's/^bind-address.*/skip-name-resolve/' $f; mariadb -e 'CREATE DATABASE shop'",
                 pid_file="/run/mysqld/mysqld.pid")
REDIS = Server("redis-server", "redis-server", "/etc/redis/redis.conf", 6379, b"AUTH secret\r\n", b"+OK",
               r"printf 'bind *\nrequirepass secret\nset-proc-title no\n' >>$f", pid_file="/run/redis/redis-server.pid")
SERVERS = (POSTGRES, MARIADB, REDIS)
SETTINGS = {POSTGRES: PSQL + ' "SELECT name || chr(9) || setting FROM pg_settings"',
            MARIADB: "mariadb -BNe 'SHOW GLOBAL VARIABLES'",
            REDIS: "REDISCLI_AUTH=secret redis-cli CONFIG GET '*' | paste - -"}
# These describe the running server, or follow from a setting that the plan names.
NO_SETTINGS = ("gtid_*_pos", "gtid_binlog_state", "log_bin_basename", "log_bin_index", "slave*", "version", "server_uid")


def pid_of(node, server):
    return node.sh(f"cat {server.pid_file}").strip()


def runs(node, pid):
    return node.run(["test", "-e", f"/proc/{pid}/exe"], check=False).returncode == 0


def settings_of(node, server):
    return set(node.run(["sh", "-c", SETTINGS[server]]).stdout.splitlines())


def protect(pair, server, address):
    alpha = pair.alpha
    alpha.sh(f"f={server.settings}; {server.preparation}; systemctl daemon-reload; systemctl restart {server.units}")
    before = settings_of(alpha, server)
    plan = alpha.clusterctl("protect", server.units, "--group", server.name, "--address", address, "--yes", "--no-test")
    named = re.search(r"changes these settings: (.*?)\. A hand", " ".join(plan.split()))[1].split(", ")
    patterns = [*(each.partition("=")[0] for each in named), *NO_SETTINGS]
    return [line for line in settings_of(alpha, server) - before
            if not any(fnmatch.fnmatch(line.split()[0], each) for each in patterns)]


def lose_quorum(pair, servers):
    announce("Neither node renews its permit")
    pids = {node: [pid_of(node, server) for server in servers] for node in pair.both}
    for node in pair.both:
        ip(*(f"link set {port} down" for port in node.ports()))
    wait_for("the primaries to be frozen", lambda: all(pair.alpha.is_frozen(pid) for pid in pids[pair.alpha]))
    wait_for("beta to have no quorum", lambda: not pair.beta.status()["leader"])
    assert all(runs(pair.beta, pid) and not pair.beta.is_frozen(pid) for pid in pids[pair.beta])
    for node in pair.both:
        ip(*(f"link set {port} up" for port in node.ports()))
    wait_for("the primaries to continue", lambda: not any(pair.alpha.is_frozen(pid) for pid in pids[pair.alpha]))
    assert [pid_of(pair.alpha, server) for server in servers] == pids[pair.alpha]


def kill_clusterd(pair, servers):
    announce("No server outlives clusterd")
    for node in pair.both:
        gather(pair, servers)
        pids = [pid_of(node, server) for server in servers]
        node.sh("systemctl kill --kill-who=main -s KILL clusterd")
        wait_for("the servers to end", lambda node=node, pids=pids: not any(runs(node, pid) for pid in pids))


def gather(pair, servers):
    for server in servers:
        patiently("the move", lambda server=server: pair.alpha.run(["clusterctl", "move", server.name, "alpha"]))
    settle(pair.alpha)


def change_settings(pair):
    announce("Changed settings work, or fail with the reason")
    alpha = pair.alpha
    alpha.sh("sed -i s/77/88/ /etc/systemd/system/mariadb.service.d/own.conf; systemctl daemon-reload; systemctl restart mariadb")
    assert "88" in alpha.sh("mariadb -BNe 'SELECT @@max_connections'")
    alpha.sh("if systemctl restart clusterd-server-mariadb-db; then exit 1; fi")
    alpha.write("/etc/mysql/mariadb.conf.d/99-moved.cnf", "[mysqld]\ndatadir=/var/tmp\nbind-address=127.0.0.1\n")
    told = alpha.sh("if systemctl restart mariadb; then exit 1; fi; journalctl -u mariadb -n 8")
    assert "datadir has no effect" in told and "bind-address has no effect" in told
    alpha.sh("rm /etc/mysql/mariadb.conf.d/99-moved.cnf; systemctl stop mariadb; systemctl start mariadb")
    rules = "/etc/postgresql/*/main/pg_hba.conf"
    alpha.sh(f"cp {rules} /root/rules; sed -i 's/peer$/scram-sha-256/' {rules}; systemctl restart --no-block postgresql")
    patiently("the reason", lambda: alpha.sh("clusterctl status postgresql | grep pg_hba"))
    alpha.sh(f"cp /root/rules {rules}; systemctl restart postgresql")
    patiently("a write", lambda: alpha.sh(f"{PSQL} 'CREATE TABLE cured ()'"))


def starve(pair):
    """The freezer gives the server a twentieth of the time, because the containers have no controller for the processor."""
    announce("Heavy queries on a slow machine")
    alpha = pair.alpha
    pid = pid_of(alpha, MARIADB)
    switch = pathlib.Path(alpha.payload(), "system.slice/clusterd-server-mariadb-db.service/cgroup.freeze")
    alpha.sh("""systemd-run sh -c 'seq 60 | xargs -P60 -I{} mariadb -e "SET max_statement_time=40; DO BENCHMARK(1e11,MD5(RAND()))"'
                sleep 2""")
    for _ in range(12):
        for is_frozen, seconds in (("1", 2.85), ("0", 0.15)):
            switch.write_text(is_frozen)
            time.sleep(seconds)
    assert runs(alpha, pid)


def on_machines(servers):
    return pytest.mark.pair(release="bare", stage="paired", vote="witness", installed=tuple(catalogue.packages_of(servers).split()))


def protect_all(pair, servers):
    for unit in ("postgresql@", "mariadb", "redis-server"):
        pair.alpha.write(f"/etc/systemd/system/{unit}.service.d/own.conf", DROP_IN)
    unnamed = [line for number, server in enumerate(servers) for line in protect(pair, server, f"10.0.0.{101 + number}")]
    await_all_well(pair)
    for node in pair.both:
        for server in servers:
            node.sh(f"grep 'open files *5000 ' /proc/{pid_of(node, server)}/limits")
    return unnamed


@on_machines(SERVERS)
def test_own_units(pair):
    unnamed = protect_all(pair, SERVERS)
    pair.alpha.sh(f"""{PSQL} "COPY (SELECT) TO PROGRAM 'env >/tmp/seen; cat'"; grep 'COLOUR=dark red' /tmp/seen""")
    with pair.expecting(*KINDS):
        change_settings(pair)
        gather(pair, SERVERS)
        starve(pair)
        gather(pair, SERVERS)
        lose_quorum(pair, SERVERS)
        kill_clusterd(pair, SERVERS)
        gather(pair, SERVERS)
    assert not unnamed
    assert not findings(pair.alpha, "server-warning")


@on_machines([REDIS])
def test_short(pair):
    assert not protect_all(pair, [REDIS])
    with pair.expecting(*KINDS):
        lose_quorum(pair, [REDIS])
        gather(pair, [REDIS])


OF_BOOKWORM = (dataclasses.replace(POSTGRES, package="postgresql-15"), MARIADB, REDIS)


@catalogue.with_servers("bookworm", OF_BOOKWORM, "logrotate", "needrestart", "unattended-upgrades")
def test_catalogue(pair):
    catalogue.test_servers(pair, OF_BOOKWORM)
