"""An administrator's ordinary acts give the same results on a protected application as on one machine."""
import concurrent.futures

import pytest

from harness.application import options_for
from harness.probe import expect
from harness.protect_steps import CLIENT_ERRORS, await_all_well, findings, settle
from harness.terminal import Terminal
from tools import wait_for

from scenarios.protect.directory import OpenLdap
from scenarios.protect.trial import await_copies
from .notes import ON_A_MIRROR, Notes, NotesOnMariaDb, NotesOnPostgres, publish
from .oracle import Oracle

pytestmark = pytest.mark.pair(stage="paired", short_timers=True)


def expect_hold(oracle):
    owner = oracle.app.owner()
    wait_for("the hold in the status", lambda: findings(oracle.pair.other(owner), "unit-held"))
    owner.clusterctl("status")
    owner.clusterctl("move", oracle.app.group, oracle.pair.other(owner).name, code=5)


def cold_restore(oracle, pause):
    oracle.act("A cold backup, and its restore",
               "systemctl stop notes", ("systemctl is-active notes", 3), lambda: expect_hold(oracle),
               "tar -C /var/lib/notes -cf backup.tar .", "systemctl start notes", lambda: oracle.write("after-the-backup"),
               "systemctl stop notes", "rm /var/lib/notes/*", f"sleep {pause}", ("systemctl is-active notes", 3),
               "tar -C /var/lib/notes -xf backup.tar", "systemctl start notes", "systemctl is-active notes",
               lambda: oracle.write("after-the-restore"))
    assert "after-the-backup" not in oracle.move()


def standby_shows_no_old_data(oracle):
    standby = oracle.pair.other(oracle.app.owner())
    for command in ("ls /var/lib/notes/", "tar -cf /dev/null /var/lib/notes/.", "touch /var/lib/notes/new",
                    "mkdir -p /var/lib/notes/a/b", "cat /var/lib/notes/notes.db"):
        expect(standby.run(["sh", "-c", command], check=False).returncode != 0, f"an error from {command}", "none")
    standby.systemctl("start", "notes")
    shown = standby.systemctl("status", "notes", check=False).stdout
    assert f"runs on {oracle.app.owner().name}" in shown


def slow_pages(oracle):
    def failures(app):
        def fails(_):
            try:
                return not app.read()
            except CLIENT_ERRORS:
                return True
        with concurrent.futures.ThreadPoolExecutor(15) as pool:
            return sum(pool.map(fails, range(90)))
    oracle.act("A page that takes 1.5 s", "echo 1.5 >/var/lib/notes/delay", "sleep 35")
    oracle.act("15 clients of a server with one thread", "echo 0.3 >/var/lib/notes/delay",
               lambda: oracle.compare("the failed requests", failures), "rm /var/lib/notes/delay")


def upgrade_by_hand(oracle):
    publish((oracle.machine, *oracle.pair.both), 2)
    oracle.act("An upgrade with apt", "apt-get update >/dev/null", "apt-get install -y notes >&2", "systemctl is-active notes")
    owner = oracle.app.owner()
    standby = oracle.pair.other(owner)
    owner.run(["clusterctl", "check-standby"], check=False)
    assert "notes" in owner.clusterctl("check-standby", code=1)
    standby.sh("apt-get update; apt-get install -y notes")
    assert "migrated to 2" in oracle.move()


@pytest.mark.pair(**options_for(Notes))
def test_short(pair):
    oracle = Oracle(pair, Notes)
    standby_shows_no_old_data(oracle)
    cold_restore(oracle, 5)
    standby_shows_no_old_data(oracle)


@pytest.mark.pair(**ON_A_MIRROR)
def test_on_a_mirror(pair):
    test_short(pair)


@pytest.mark.pair(**options_for(Notes))
def test_own_program(pair):
    oracle = Oracle(pair, Notes)
    cold_restore(oracle, 40)
    oracle.act("Restarts that take 3 s", "touch /var/lib/notes/slow-start", *["systemctl restart notes"] * 5,
               "rm /var/lib/notes/slow-start")
    slow_pages(oracle)
    upgrade_by_hand(oracle)
    standby_shows_no_old_data(oracle)


@pytest.mark.pair(**options_for(OpenLdap))
def test_directory(pair):
    oracle = Oracle(pair, OpenLdap)
    oracle.act("A restore with slapadd", "slapcat -l backup.ldif", lambda: oracle.write("after-the-backup"),
               "systemctl stop slapd", "rm /var/lib/ldap/*", "sleep 5", "slapadd -l backup.ldif",
               "chown -R openldap: /var/lib/ldap", "systemctl start slapd", lambda: oracle.write("after-the-restore"))
    assert not any("after-the-backup" in line for line in oracle.move())
    oracle.act("dpkg-reconfigure", "echo 'slapd slapd/no_configuration boolean true' | debconf-set-selections",
               "dpkg-reconfigure slapd", oracle.read, "systemctl is-active slapd")
    owner = oracle.app.owner()
    owner.sh("systemctl stop slapd; dpkg --configure -a; apt-get install -y --reinstall ldap-utils")
    assert findings(owner, "unit-held"), "Another package's scripts have ended an administrator's hold."


def restore_database(oracle, unit, data):
    """The restored files differ from the replica's, so the start needs a choice. That is a documented difference."""
    oracle.act("A cold backup", f"systemctl stop {unit}", f"tar -C {data} -cf backup.tar .", f"systemctl start {unit}",
               lambda: oracle.write("after-the-backup"))
    settle(oracle.pair.alpha)
    for command in (f"systemctl stop {unit}", f"find {data} -mindepth 1 -delete", f"tar -C {data} -xf backup.tar"):
        oracle.run(command)
    oracle.machine.systemctl("start", unit)
    owner = oracle.app.owner()
    assert owner.systemctl("start", unit, check=False).returncode != 0
    said = owner.sh(f"journalctl -u {unit} -n 10 -o cat")
    choice = said.split("To use these files, run '")[1].split("'")[0].split()
    owner.clusterctl(*choice[1:], input=choice[3] + "\n")
    owner.systemctl("start", unit)
    oracle.write("after-the-restore")
    assert "after-the-backup" not in oracle.read()


def plugins(oracle):
    owner = oracle.app.owner()
    replica = oracle.pair.other(owner)

    def is_loaded():
        return "SERVER_AUDIT" in replica.sh("mariadb -e 'SHOW PLUGINS'")
    oracle.act("A plugin", """mariadb -e "INSTALL SONAME 'server_audit'; SET GLOBAL server_audit_logging = ON" """)
    wait_for("the plugin on the replica", is_loaded, limit=60)
    assert "push your records out" in " ".join(owner.run(["clusterctl", "compare"], check=False).stdout.split())
    oracle.act("Its removal", """mariadb -e "UNINSTALL SONAME 'server_audit'" """)
    wait_for("its removal from the replica", lambda: not is_loaded(), limit=60)


def failed_restore(oracle):
    """The server then starts on an empty directory, which must never become the primary."""
    owner = oracle.app.owner()
    owner.clusterctl("copy", "discard", "mariadb-db", "--node", oracle.pair.other(owner).name, input="mariadb-db\n")
    settle(owner)
    owner.sh("mariadb-backup --backup --user root --target-dir /root/copy; mariadb-backup --prepare --target-dir /root/copy\n"
             "systemctl stop mariadb; rm -r /var/lib/mysql/*; ! mariadb-backup --copy-back --target-dir /root/copy")
    assert owner.systemctl("start", "mariadb", check=False).returncode != 0
    assert "copy use" in findings(owner, "unit-held")[0]["next"]
    owner.sh("systemctl start --no-block mariadb; sleep 1; systemctl stop mariadb; rm -r /var/lib/mysql/*\n"
             "mariadb-backup --copy-back --force-non-empty-directories --target-dir /root/copy; chown -R mysql: /var/lib/mysql",
             timeout=60)
    assert owner.systemctl("start", "mariadb", check=False).returncode != 0
    owner.clusterctl("copy", "use", "mariadb-db", "--node", owner.name, input="mariadb-db\n")
    owner.systemctl("start", "mariadb")
    oracle.read()


@pytest.mark.parametrize("kind", [pytest.param(each, id=name, marks=pytest.mark.pair(**options_for(each)))
                                  for name, each in (("mariadb", NotesOnMariaDb), ("postgres", NotesOnPostgres))])
def test_database(pair, kind):
    oracle = Oracle(pair, kind)
    is_postgres = kind is NotesOnPostgres
    version = pair.alpha.sh("ls /etc/postgresql").strip() if is_postgres else ""
    unit = f"postgresql@{version}-main" if is_postgres else "mariadb"
    data = f"/var/lib/postgresql/{version}/main" if is_postgres else "/var/lib/mysql"
    query = "echo 'select 1;' | runuser -u notes /etc/notes/sql"
    if not is_postgres:
        oracle.run("systemctl stop mariadb.socket")
    for name in (unit, "postgresql") if is_postgres else (unit,):
        oracle.act(f"The unit {name}", f"systemctl is-active {name}", f"systemctl restart {name}", query, f"systemctl stop {name}",
                   (f"systemctl is-active {name}", 3), f"! {query}", lambda: expect_hold(oracle), "sleep 10",
                   f"systemctl start {name}", query, *[f"systemctl reload {name}"] * is_postgres)
    standby = pair.other(oracle.app.owner())
    standby.systemctl("restart", unit)
    oracle.move()
    if not is_postgres:
        plugins(oracle)
    restore_database(oracle, unit, data)
    pair.other(oracle.app.owner()).clusterctl("status")
    if not is_postgres:
        failed_restore(oracle)
        oracle.act("A binary log", "printf '[mariadbd]\\nlog_bin = own\\n' >/etc/mysql/conf.d/log.cnf", "systemctl restart mariadb")
        wait_for("the warning", lambda: "log_bin is ignored" in pair.alpha.sh("clusterctl status || true"))
    if is_postgres:
        standby = pair.other(oracle.app.owner())
        standby.sh(f"echo 'hots all all all trust' >>/etc/postgresql/{version}/main/pg_hba.conf")
        wait_for("the refusal",
                 lambda: "could not start again" in standby.run(["clusterctl", "update", "--dry-run"], check=False).stderr)


@pytest.mark.pair(**options_for(Notes))
def test_holds_and_faults(pair):
    """What has no equal on one machine."""
    oracle = Oracle(pair, Notes)
    app = oracle.app

    def is_running(node):
        return node.systemctl("is-active", "notes", check=False).returncode == 0

    wait_for("the end of the probation", lambda: not any("probation" in each for each in pair.alpha.group("notes")["resources"]))
    for seconds in range(20, 0, -1):  # After each change of the configuration, the driver probes the unit.
        pair.alpha.sh(f"""systemctl reset-failed notes; systemctl start notes; clusterctl show config |
            sed -E 's/ hold-warning="[^"]*"//; s/unit="notes.service"/& hold-warning="{seconds}s"/' | clusterctl apply --yes -
            sleep 0.0{seconds % 5}; systemctl stop notes""")
        wait_for("the hold", lambda: any("hold" in each for each in pair.alpha.group("notes")["resources"]))
    wait_for("the alert", lambda: findings(pair.alpha, "hold-forgotten"))
    pair.alpha.sh("clusterctl show config | sed 's/ hold-warning=.1s.//' | clusterctl apply --yes -")
    for verb in ("reload", "restart"):
        pair.alpha.systemctl(verb, "clusterd")
        wait_for("the hold", lambda: all(node.status() and findings(node, "unit-held") for node in pair.both), limit=60)
        assert not any(map(is_running, pair.both))
    owner = wait_for("an owner", app.owner)
    wait_for("both nodes", lambda: all(node["state"] == "up" for node in owner.status()["nodes"]))
    await_copies(owner)
    owner.power_cut()
    survivor = pair.other(owner)
    wait_for("the alert", lambda: findings(survivor, "hold-interrupted"), limit=60)
    survivor.clusterctl("status")
    wait_for("the data", lambda: survivor.sh("ls /var/lib/notes/"))
    assert not is_running(survivor)
    survivor.systemctl("start", "notes")
    oracle.read()
    owner.boot()
    standby_shows_no_old_data(oracle)
    await_all_well(pair)

    survivor.systemctl("stop", "notes")
    wait_for("the hold", lambda: findings(survivor, "unit-held"))
    survivor.power_off()
    pair.await_online("notes", on=owner)
    oracle.read()
    survivor.boot()
    await_all_well(pair)

    def crashes_in_place():
        with pytest.raises(CLIENT_ERRORS):
            app.write("crash")
        return findings(owner, "fault-follows")
    with pair.expecting("restarted", "restarts-used-up", "failover"):
        wait_for("the fault to have followed", crashes_in_place, limit=120, every=3)
        for _ in range(8):
            oracle.read()
            wait_for("a crash", crashes_in_place, every=3)
        owner.clusterctl("status")
        assert app.owner() is survivor and owner.group("notes")["failovers_in_window"] == 1


class NotesWithCron(Notes):
    packages = (*Notes.packages, "cron")


@pytest.mark.pair(**options_for(NotesWithCron))
def test_reports(pair):
    """What cannot be as on one machine is said in time."""
    oracle = Oracle(pair, NotesWithCron)
    alpha, beta = pair.both
    alpha.write("/etc/cron.d/dump", "0 3 * * * root tar -cf /root/dump.tar /var/lib/notes\n")
    wait_for("the job's report", lambda: "/etc/cron.d/dump" in str(findings(alpha, "backup-incomplete")), limit=180, every=2)
    alpha.sh("rm /etc/cron.d/dump")
    await_all_well(pair)

    alpha.clusterctl("offline", "notes")
    for command in ("tar -cf /dev/null /var/lib/notes/.", "touch /var/lib/notes/restored"):
        assert alpha.run(["sh", "-c", command], check=False).returncode != 0
    alpha.clusterctl("online", "notes")
    await_all_well(pair)

    alpha.sh("systemd-run --unit visitor --working-directory /var/lib/notes sleep 1000; systemctl stop notes")
    wait_for("the hold", lambda: findings(alpha, "unit-held"))
    terminal = Terminal(alpha, ["clusterctl", "move", "notes", "beta"])
    for warning in ("The move will end these programs.*sleep", "was stopped with systemctl"):
        terminal.wait(warning)
        terminal.wait(r"anyway\?")
        terminal.type("y\n")
    terminal.finish(0)
    assert beta.systemctl("is-active", "notes", check=False).returncode == 3
    beta.systemctl("start", "notes")
    oracle.read()

    alpha.power_off()
    wait_for("the warning", lambda: "The services now depend on the" in str(beta.status()["diagnosis"]["findings"]))
