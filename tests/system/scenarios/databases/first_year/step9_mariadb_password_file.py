"""`add database` reads root's password from a file, and rejects a wrong password or a file that others can read."""
from harness.probe import expect
from scenarios.databases.first_year.step8_adopt_again import fails

SERVERS = ("mariadb",)
PASSWORD, FILE = 'a "new" $secret #2', "/root/mariadb-password"


def play(db):
    if not db.alone_on:
        db.hand_back()
    db.query(f"ALTER USER root@localhost IDENTIFIED BY '{PASSWORD}'")
    db.client = ("env", "MYSQL_PWD=" + PASSWORD, *type(db).client)
    add = ["clusterctl", "add", "database", "mariadb", "--address", db.address, "--primary", db.alone_on.name,
           "--root-password-file", FILE]
    for password, mode, code, text in ((PASSWORD, 0o644, 2, "mode 0600"), ("wrong", 0o600, 5, "does not accept that password")):
        db.nodes[0].write(FILE, password + "\n", mode)
        fails(db, add, code, text)
        db.shell(db.nodes[0], "rm " + FILE)
    db.nodes[0].write(FILE, PASSWORD + "\n", 0o600)
    output = db.ctl(*add[1:])
    db.shell(db.nodes[0], "rm " + FILE)
    db.point_clients_to(None)
    for node in db.nodes:
        output += db.shell(node, "journalctl --no-pager; clusterctl events; clusterctl show config")
    expect("$secret" not in output, "a hidden password", "it in the output or a log")
    db.power_cut()
    db.ctl("copy", "rebuild", db.resource, "--node", db.replica().name, input=db.resource + "\n")
    db.audit()
    db.await_all_well()
    db.hand_back()
