"""After a switchover, the server returns to its unit on the node that began as the replica."""
from probe import expect

SHORT = True


def play(db):
    alpha, beta = db.nodes
    if db.primary() is alpha:
        db.move()
    db.hand_back()
    db.audit()
    if not db.options.short:
        for node in db.nodes:
            node.power_off()
            node.boot()
    running = [node for node in db.nodes if node.systemctl("is-active", db.unit, check=False).returncode == 0]
    expect(running == [beta], "the unit to run only on beta", [node.name for node in running])
    leftovers = {"postgres": "SELECT slot_name FROM pg_replication_slots UNION SELECT usename FROM pg_user",
                 "mariadb": "SELECT User FROM mysql.user", "redis": "ACL USERS"}[db.kind]
    expect("clusterd" not in db.query(leftovers), "no login or slot of clusterd", db.query(leftovers))
