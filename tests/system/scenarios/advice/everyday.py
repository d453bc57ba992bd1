"""Faults that need a person. The headline names what the clients meet, and the printed steps heal the pair."""
import pytest

from harness.advice import Administrator, enter_as_printed, first_screen
from harness.incidents import KINDS
from harness.network import SERVICE, switch_drops
from harness.output import announce
from harness.protect_steps import await_all_well, patiently
from tools import wait_for

LEAKING_SERVER = """#!/usr/bin/python3
import http.server, os, sys, time
class Handler(http.server.BaseHTTPRequestHandler):
    leaks = hangs = False
    def do_GET(self):
        Handler.hangs |= self.path == "/hang"
        time.sleep(600 * Handler.hangs)
        Handler.leaks |= self.path == "/leak"
        if Handler.leaks:
            print("ERROR: OSError: [Errno 24] Too many open files", file=sys.stderr, flush=True)
        self.send_response(500 if Handler.leaks else 200)
        self.end_headers()
        self.wfile.write(b"<html>shop</html>")
    def log_message(self, *_):
        pass
if os.path.exists("/run/broken"):
    sys.exit("ERROR: the licence file is missing")
http.server.ThreadingHTTPServer(("", 8080), Handler).serve_forever()
"""
EXPECTED = [kind for kind in KINDS if kind != "two-owners"]


def await_headline(node, words):
    def says_so():
        diagnosis = node.status()["diagnosis"]
        return words in diagnosis["headline"] and diagnosis["serving"] is False
    wait_for(f"the headline '{words}'", says_so, limit=120, every=1)
    return first_screen(node)


def leak(pair):
    wait_for("the usual answer", lambda: " http " in pair.alpha.sh("clusterctl clients"), limit=120, every=2)
    pair.alpha.sh(f"""python3 -c 'import urllib.request as r; r.urlopen("http://{SERVICE}:8080/leak")' || :""")
    await_headline(pair.alpha, "REQUESTS FAIL")
    wait_for("the logged cause", lambda: "Too many open files" in first_screen(pair.alpha), limit=60, every=3)
    assert Administrator(pair).heal(pair.alpha) == ["clusterctl restart shop-server"]


def stuck_workers(pair):
    """The patient check only says that the service is slow."""
    pair.alpha.sh(f"""python3 -c 'import urllib.request as r; r.urlopen("http://{SERVICE}:8080/hang", timeout=1)' || :""")
    await_headline(pair.alpha, "REQUESTS FAIL")
    assert Administrator(pair).heal(pair.alpha) == ["clusterctl restart shop"]


def forgotten_pause(pair):
    pair.alpha.clusterctl("pause beta")
    pair.alpha.sh("touch /run/broken; systemctl kill --signal KILL shop")
    assert "clusterctl resume beta" in await_headline(pair.alpha, "1 of 1 group not online").split("!")[1]
    Administrator(pair).work_until(pair.alpha, "the move", lambda: pair.alpha.group("shop")["owner"] == "beta")
    pair.alpha.sh("rm /run/broken")
    pair.await_online("shop")
    pair.alpha.clusterctl("move shop --to alpha --force")
    pair.alpha.clusterctl("reset shop")


def damaged_state(pair):
    pair.beta.sh("""systemctl kill --signal KILL clusterd; systemctl stop clusterd
                    for file in $(find /var/lib/clusterd -maxdepth 1 -type f -size +0); do echo damage >$file; done
                    systemctl start --no-block clusterd""")
    step = wait_for("the advice", lambda: [step for each in pair.alpha.status()["diagnosis"]["problems"]
                                           for step in each["steps"] if step["node"] == "beta"], limit=60, every=1)[0]
    assert step["command"] in pair.beta.clusterctl("status", code=None).replace("\n", " ")
    wait_for("the reason", lambda: "move the contents" in enter_as_printed(pair.beta, step["command"] + " --no-pager"), every=3)
    pair.beta.sh("mkdir /root/kept; mv /var/lib/clusterd/* /root/kept; systemctl restart clusterd")
    pair.await_online("shop")


def nothing_can_be_decided(pair):
    with switch_drops("tcp dport 7781", "tcp dport 7780", "tcp sport 7780"):
        wait_for("the finding", lambda: "sync-blocked" in str(pair.alpha.status()), limit=90, every=1)
        pair.alpha.systemctl("restart", "--no-block", "clusterd")
        assert "Allow TCP port 7780" in await_headline(pair.alpha, "1 of 1 group not online").split("!")[1]
        wait_for("beta's headline", lambda: pair.beta.status()["diagnosis"]["serving"] is not True, limit=30, every=1)
        assert "running," not in first_screen(pair.beta).split("!")[0]
    pair.await_online("shop")


@pytest.mark.pair(release="bare", installed=("python3",), vote="witness", short_timers=True)
def test_service(pair):
    pair.alpha.write("/opt/shop/server", LEAKING_SERVER, 0o755)
    pair.alpha.write("/etc/systemd/system/shop.service",
                     "[Service]\nExecStart=/opt/shop/server\n[Install]\nWantedBy=multi-user.target\n")
    pair.alpha.sh("systemctl enable --now shop")
    assert pair.alpha.clusterctl("--complete protect sho").split()[0] == "shop"
    pair.setup("--protect", "shop", "--storage", "copy")
    await_all_well(pair)
    with pair.expecting(*EXPECTED):
        for fault in (leak, stuck_workers, forgotten_pause, damaged_state, nothing_can_be_decided):
            announce(fault.__name__.replace("_", " "))
            fault(pair)


@pytest.mark.pair(release="bare", installed=("postgresql",))
def test_database(pair):
    def sql(*statements):
        return pair.alpha.run(["runuser", "-u", "postgres", "--", "psql", *(f"-Atc{each}" for each in statements)]).stdout

    def undo(setting):
        pair.alpha.sh(f"sed -i /{setting}/d /var/lib/postgresql/*/main/postgresql.auto.conf")

    patiently("PostgreSQL", lambda: sql("create table kept as select 42"))
    pair.setup("--protect", "postgresql")
    await_all_well(pair)
    for setting, value, headline, cause in (("default_transaction_read_only", "on", "WRITES FAIL", "postgresql.auto.conf"),
                                            ("session_preload_libraries", "absent", "REQUESTS FAIL", "absent")):
        sql(f"alter system set {setting} = '{value}'", "select pg_reload_conf()")
        assert cause in await_headline(pair.alpha, headline)
        done = Administrator(pair, {"server-warning": lambda setting=setting: undo(setting)}).heal(pair.alpha)
        assert len(done) == 1 and done[0].startswith("clusterctl reload")
        sql("insert into kept values (1)")


@pytest.mark.pair(release="bare", installed=("mariadb-server", "mariadb-backup"))
def test_failed_restart(pair):
    """The start after the correction works at once, although clusterd's own attempts have become rare by then."""
    alpha, typo = pair.alpha, "/etc/mysql/mariadb.conf.d/99-typo.cnf"
    patiently("MariaDB", lambda: alpha.sh("mariadb -e 'CREATE DATABASE shop; SELECT 1'"))
    pair.setup("--protect", "mariadb")
    await_all_well(pair)
    with pair.expecting("restarts-used-up"):
        alpha.write(typo, "[mariadbd]\ninnodb_buffer_pool_sise=1G\n")
        alpha.sh("! systemctl restart mariadb")
        screen = await_headline(alpha, "cannot start")
        assert "pool_sise" in screen.replace("-", "_") and "HELD" not in screen and "When your work is done" not in screen
        for _ in range(3):
            alpha.sh("! systemctl start mariadb")
        alpha.sh(f"rm {typo}; systemctl start mariadb; mariadb shop -e 'CREATE TABLE kept (number int)'")
        assert not Administrator(pair).heal(alpha)


@pytest.mark.pair(release="bare", installed=("postgresql",))
def test_unmounted_disk(pair):
    """The disk is not there when the standby boots."""
    beta, place = pair.beta, "/var/lib/postgresql"
    patiently("PostgreSQL", lambda: beta.sh("pg_isready"))
    beta.sh(f"""systemctl stop postgresql 'postgresql@*'; mv {place} /srv/disk; mkdir {place}
                echo '/srv/disk {place} none bind,nofail' >>/etc/fstab; mount {place}; systemctl start postgresql""")
    pair.setup("--protect", "postgresql")
    await_all_well(pair)
    beta.write("/etc/systemd/system/var-lib-postgresql.mount.d/late.conf", "[Unit]\nConditionPathExists=/absent\n")
    beta.power_off()
    pair.boot(beta)
    step = f"mount {place}"
    wait_for("the advice", lambda: step in first_screen(pair.alpha), limit=120, every=3)
    assert "chown" not in first_screen(pair.alpha)
    enter_as_printed(beta, step)
    await_all_well(pair)


@pytest.mark.pair(release="bare", installed=("postgresql",))
def test_database_exits_at_once(pair):
    """The owner's server still reads its settings, but has exited at each start before its driver first looks at it."""
    alpha = pair.alpha
    patiently("PostgreSQL", lambda: alpha.sh("runuser -u postgres -- psql -c 'create table kept as select 42'"))
    pair.setup("--protect", "postgresql")
    await_all_well(pair)
    with pair.expecting("restarted", "restarts-used-up", "failover"):
        alpha.write("/root/postgres", '#!/bin/sh\ncase "$*" in *clusterd.start=*) echo "FATAL:  no semaphores" >&2; exit 1; esac\n'
                                      'exec "$0.real" "$@"\n')
        alpha.sh("""cd /usr/lib/postgresql/*/bin; mv postgres postgres.real; install /root/postgres .
                    kill -KILL $(head -1 /var/lib/postgresql/*/main/postmaster.pid)""")
        wait_for("a write on the standby", lambda: pair.beta.sh("runuser -u postgres -- psql -c 'insert into kept values (1)'"),
                 limit=30, every=1)
        wait_for("the server's error", lambda: "no semaphores" in first_screen(pair.beta), limit=30, every=2)
        assert "SIGKILL" not in first_screen(pair.beta)
