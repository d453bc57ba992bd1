"""`add database` asks which data is right, undoes a failed start, and adopts a server that has been hardened."""
from harness.output import show
from harness.probe import expect
from harness.terminal import Terminal
from harness.year_servers import PASSWORD

ROOT_PASSWORD = "it's a \\secret"


def fails(db, arguments, code, text):
    done = db.nodes[0].run(arguments, check=False, timeout=400)
    show(done.stdout + done.stderr)
    expect(done.returncode == code and text in done.stderr, f"exit code {code} and '{text}'", done.returncode)
    expect(not db.nodes[0].status()["groups"], "no group", db.nodes[0].status()["groups"])
    db.audit()


def adopt_with_root_password(db, add):
    db.query("ALTER USER root@localhost IDENTIFIED BY 'it''s a \\\\secret'")
    db.client = ("env", "MYSQL_PWD=" + ROOT_PASSWORD, *db.client)
    fails(db, add, 5, "--root-password-file")
    terminal = Terminal(db.nodes[0], add)
    terminal.answer("Password of root", "wrong")
    terminal.answer("Password of root", ROOT_PASSWORD)
    terminal.answer("Make these changes", "yes")
    expect(ROOT_PASSWORD not in terminal.finish(0), "a hidden password", "it on the screen")


def harden_redis(db, add):
    node = db.alone_on
    db.query("ACL SETUSER unsaved on")
    # Once the files have users, their names are not compared.
    if not db.shell(node, f"grep '^user ' {db.config_file} || true"):
        fails(db, add, 5, "the user unsaved is not saved")
    db.query("ACL DELUSER unsaved")
    broken = "/usr/local/bin/broken-redis"
    for each, code, outcome in ((node, 5, "could not start"), (db.other(node), 1, "was not adopted")):
        each.write(broken, '#!/bin/sh\n[ "$1" = --version ] && exec redis-server --version\n', 0o755)
        fails(db, [*add, "--set", "program=" + broken], code, outcome)
    db.shell(node, f"""sed -i -E '/^(user|requirepass|aclfile) /d' {db.config_file}
        echo 'aclfile /etc/redis/users.acl' >>{db.config_file}
        printf 'user default off ~* +@all\nuser shop on >{PASSWORD} ~* &* +@all\n' >/etc/redis/users.acl
        chown redis: /etc/redis/users.acl; systemctl restart {db.unit}""")
    db.user, db.client = "shop", (*db.client, "--user", "shop")


def move_postgres(db):
    node = db.alone_on
    db.shell(node, f"""systemctl stop {db.unit}; mkdir /srv/db; mv {db.data} /srv/db/shop; install -d -o postgres /srv/fast
        pg_conftool {db.cluster.replace('/', ' ')} set data_directory /srv/db/shop; systemctl start {db.unit}""")
    db.data = "/srv/db/shop"
    db.query("CREATE TABLESPACE adopted LOCATION '/srv/fast'; ALTER TABLE ledger SET TABLESPACE adopted")


def play(db):
    if not db.alone_on:
        db.hand_back()
    add = ["clusterctl", "add", "database", db.kind, "--address", db.address]
    fails(db, add, 5, "both nodes have data")
    add += ["--primary", db.alone_on.name]
    if db.kind == "postgres":
        move_postgres(db)
    if db.kind == "redis":
        harden_redis(db, add)
    db.pair.flush()
    if db.kind == "mariadb":
        adopt_with_root_password(db, add)
    else:
        db.ctl(*add[1:])
    db.point_clients_to(None)
    expect("Nothing to do" in db.ctl("add", "database", db.unit), "a repeated command to change nothing", "a change")
    db.await_all_well()
    db.power_cut()
    db.audit()
    db.hand_back()
