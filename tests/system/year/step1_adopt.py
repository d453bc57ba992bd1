"""The recipe turns the server in production into a pair."""
from containers import say
from package import ADDRESSES, QUORUM
from probe import expect
from tools import wait_for

SHORT = True
# The long permit keeps the pair stable on a busy machine.
FOR_THE_TEST = " --timing 6s --no-test --yes"


def adopt_by_hand(db):
    alpha = db.alone_on
    tree = {"postgres": "/etc/postgresql", "mariadb": "/etc/mysql", "redis": "/etc/redis"}[db.kind]
    options = "" if db.kind == "redis" else "--password-file /etc/clusterd/secrets/db"
    options += f" --cluster {db.cluster}" if db.kind == "postgres" else ""
    alpha.write("/etc/clusterd/secrets/db", "example\n", 0o600)
    db.shell(alpha, f"""tar c {tree} | ssh {ADDRESSES['beta']} tar xC /
        clusterctl setup --peer {ADDRESSES['beta']} --address 10.0.0.99 --quorum-disk {QUORUM} {FOR_THE_TEST}
        clusterctl add database {db.kind} --address {db.address} {options} --yes --no-wait""")
    wait_for("the choice", lambda: db.ctl("copy", "use", db.resource, input=db.resource + "\n"), 120, 2)


def play(db):
    db.put_into_production()
    db.writer.start()
    if db.options.by_hand:
        adopt_by_hand(db)
    else:
        db.play_page(db.recipe, "Set up the pair", lambda commands: commands.replace(QUORUM, QUORUM + FOR_THE_TEST))
    db.writer.await_write()
    say(f"The application's outages: {[round(each, 1) for each in db.writer.outages]} s")
    expect(len(db.writer.outages) <= 1, "one restart at most", db.writer.outages)
    db.point_clients_to(None)
    db.settle()
    query, value = db.setting
    expect(db.query(query, db.replica()) == value, "the primary's setting on the replica", db.query(query, db.replica()))
