"""After a switchover, the server returns to its unit on the node that began as the replica."""
import re

from harness.probe import expect

SHORT = True


def play(db):
    alpha, beta = db.nodes
    if db.primary() is alpha:
        db.move()
    # The replica's unit outlasts its server, as when systemd is busy.
    delay = f"/etc/systemd/system/{db.unit}.service.d/zzz-late.conf"
    alpha.write(delay, "[Service]\nExecStopPost=+/bin/sleep 4\n")
    alpha.systemctl("daemon-reload")
    screen = db.hand_back()
    alpha.sh(f"rm {delay}; systemctl daemon-reload")
    listed = {node: paths.split(", ") for node, paths in re.findall(r"(\w+): These logs.* delete them: (.*)", screen)}
    db.audit()
    if not db.is_short:
        for node in db.nodes:
            node.power_off()
            node.boot()
    running = [node for node in db.nodes if node.systemctl("is-active", db.unit, check=False).returncode == 0]
    expect(running == [beta], "the unit to run only on beta", [node.name for node in running])
    leftovers = {"postgres": "SELECT slot_name FROM pg_replication_slots UNION SELECT usename FROM pg_user",
                 "mariadb": "SELECT User FROM mysql.user", "redis": "ACL USERS"}[db.kind]
    expect("clusterd" not in db.query(leftovers), "no login or slot of clusterd", db.query(leftovers))
    for node in db.nodes:
        names = "-name pgpass -o -name 'clusterd*' -o -name '*.clusterd'"
        files = db.shell(node, f"find {db.data} {db.data}.clusterd -maxdepth 1 {names} || true").split()
        unlisted = [path for path in files if not any(path.startswith(kept.rstrip("*")) for kept in listed.get(node.name, []))]
        unlisted = [path for path in unlisted if not any(kept.startswith(path + "/") for kept in listed.get(node.name, []))]
        expect(not unlisted, f"no file of clusterd on {node.name} that the command has not listed", unlisted)
