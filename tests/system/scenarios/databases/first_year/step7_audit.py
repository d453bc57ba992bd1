"""The audit names an untidy server's problems before the adoption, and those that appear later. Each remedy works."""
import json
import re

from harness.output import show
from harness.probe import expect
from harness.year_servers import PASSWORD
from tools import wait_for

PLUGIN = "/usr/lib/mysql/plugin/ha_archive.so"
ODD_NAME = "it's\n\033[31m"


def screen_of(db, arguments, code):
    done = db.alone_on.run(["clusterctl", *arguments], check=False, timeout=400)
    show(done.stdout + done.stderr)
    expect(done.returncode == code, f"exit code {code}", done.returncode)
    return " ".join((done.stdout + done.stderr).split())


def mentions(screen, *texts):
    expect(all(text in screen for text in texts), f"a screen with {texts}", screen)


def is_refused(db, add, *texts):
    process = db.alone_on.systemctl("show", "--property=MainPID", db.unit).stdout
    mentions(screen_of(db, add, 5), "cannot be adopted yet", *texts)
    expect(process == db.alone_on.systemctl("show", "--property=MainPID", db.unit).stdout, "no restart", "another process")


def adopt(db, add):
    screen = screen_of(db, add, 0)
    db.point_clients_to(None)
    db.settle()
    return screen


def findings(db):
    """A fresh audit's findings that are not acknowledged, by their kinds."""
    found = json.loads(db.replica().run(["clusterctl", "compare", "--json"], check=False, timeout=300).stdout)["audit"]
    return {each["kind"]: each for each in found if not each["acknowledged"]}


def expect_findings(db, *kinds):
    found = findings(db)
    expect(set(found) == set(kinds), f"the findings {kinds}", found)
    return found


def await_status(db, text):
    wait_for(f"'{text}' in the status", lambda: text in " ".join(db.replica().run(["clusterctl", "status"]).stdout.split()), 90, 1)
    db.ctl("status")


def audit_postgres(db, add):
    primary, replica = db.alone_on, db.other(db.alone_on)
    share = f"/usr/share/postgresql/{db.cluster.partition('/')[0]}"
    db.shell(primary, f"cp -r /usr/lib/locale/C.utf8 /usr/lib/locale/xx_XX.utf8; echo 'a b' >{share}/tsearch_data/shop.syn")
    db.query(f"""CREATE UNLOGGED TABLE cart (n serial); INSERT INTO cart SELECT generate_series(1, 1000);
        CREATE UNLOGGED TABLE "{ODD_NAME}" (); CREATE UNLOGGED SEQUENCE tickets; CREATE EXTENSION hstore;
        CREATE TEXT SEARCH DICTIONARY words (TEMPLATE = synonym, SYNONYMS = shop);
        CREATE DATABASE "host=x y" TEMPLATE template0 ENCODING 'UTF8' LOCALE 'xx_XX.utf8';""")
    is_refused(db, add, "xx_XX.utf8 (database host=x y)", "shop.public.cart", "shop.public.tickets", "shop.syn", "it's??[31m")
    db.shell(replica, "cp -r /usr/lib/locale/C.utf8 /usr/lib/locale/xx_XX.utf8")
    mentions(adopt(db, add), "empties these unlogged tables", f"--with {db.data} --storage mirror")
    expect(db.query("SELECT count(*) FROM cart") == "1000", "the unlogged rows", db.query("SELECT count(*) FROM cart"))
    await_status(db, "shop.public.cart")
    db.shell(replica, f"echo 'a b' >{share}/tsearch_data/shop.syn")
    db.query("ALTER SEQUENCE tickets SET LOGGED")
    db.ctl("compare", "--acknowledge", f"database:{db.resource}:unlogged-tables")
    expect_findings(db)
    db.await_all_well()
    library = f"/usr/lib/postgresql/{db.cluster.partition('/')[0]}/lib/hstore.so"
    db.shell(replica, f"mv {library} /root")
    db.query("CREATE UNLOGGED TABLE later (); ALTER ROLE shop IN DATABASE postgres SET synchronous_commit = off")
    expect_findings(db, "unlogged-tables", "libraries", "asynchronous-commits")
    db.shell(replica, f"mv /root/hstore.so {library}")
    db.ctl("compare", "--forget", f"database:{db.resource}:unlogged-tables")
    db.query(f"""DROP TABLE later, cart, "{ODD_NAME}"; ALTER ROLE shop IN DATABASE postgres RESET ALL; DROP DATABASE "host=x y";""")


def audit_mariadb(db, add):
    replica = db.other(db.alone_on)
    db.query(f"""INSTALL SONAME 'ha_archive'; CREATE TABLE sessions (n int PRIMARY KEY) ENGINE MEMORY SELECT seq n FROM seq_1_to_7;
        CREATE TABLE hits SELECT seq FROM seq_1_to_50000; CREATE TABLE `{ODD_NAME}` (n int UNIQUE);
        CREATE TABLE old (n int PRIMARY KEY) ENGINE MyISAM""")
    db.shell(replica, f"mv {PLUGIN} /root")
    is_refused(db, add, "shop.sessions (about 7 rows", "shop.old (MyISAM)", "shop.hits (about", PLUGIN + " (plugin ARCHIVE)",
               r"shop.it's\n?[31m (about 0 rows", "clusterctl protect mariadb.service --with /var/lib/mysql --storage mirror")
    protect = ["protect", "mariadb", "--address", db.address, "--dry-run"]
    db.shell(replica, f"mv {db.data} {db.data}.old; install -d -o mysql {db.data}")
    mentions(screen_of(db, protect, 5), "shop.sessions (about 7 rows", f"--dry-run --with {db.data}")
    db.shell(replica, f"mv /root/ha_archive.so {PLUGIN}")
    db.query(f"ALTER TABLE sessions ENGINE InnoDB; DROP TABLE `{ODD_NAME}`")
    plan = screen_of(db, [*add, "--dry-run"], 0)
    expect("binlog-format" not in plan, "no row logging beside a large table without a key", plan)
    db.query(re.search("ALTER TABLE NAME ADD .*? INVISIBLE", plan)[0].replace("NAME", "hits"))
    mentions(adopt(db, add), 'binlog-format="row"')
    await_status(db, "shop.old (MyISAM)")
    db.query("ALTER TABLE old ENGINE InnoDB; INSTALL SONAME 'ha_blackhole'")
    wait_for("the plugin on the replica", lambda: "BLACKHOLE" in db.query("SHOW PLUGINS", replica), limit=60)


def audit_redis(db, add):
    db.shell(db.alone_on, f"""echo 'rename-command CONFIG ""' >>{db.config_file}; redis-cli -a {PASSWORD} save
        systemctl restart {db.unit}""")
    is_refused(db, add, f"CONFIG ({db.config_file})", "user default on >PASSWORD ~* &* +@all -config")
    db.shell(db.alone_on, f"sed -i 's/^rename-command.*/user default on >{PASSWORD} ~* \\&* +@all -config/' {db.config_file}")
    adopt(db, add)
    mentions(db.query("CONFIG GET port"), "NOPERM")
    db.move()
    db.shell(db.primary(), f"sed -i '/^user default/d' {db.config_file}")


def play(db):
    if not db.alone_on:
        db.hand_back()
    add = ["add", "database", db.kind, "--address", db.address, "--primary", db.alone_on.name, "--yes"]
    {"postgres": audit_postgres, "mariadb": audit_mariadb, "redis": audit_redis}[db.kind](db, add)
    db.primary().run(["clusterctl", "check-standby"], check=False, timeout=300)
    db.await_all_well()
    expect_findings(db)
