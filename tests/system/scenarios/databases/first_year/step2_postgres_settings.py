"""Settings from a file and from ALTER SYSTEM are reloaded, and hold after a move. A mistake makes the reload fail."""
from harness.probe import expect
from tools import wait_for

SERVERS = ("postgres",)


def await_setting(db, name, value):
    wait_for(f"{name} = {value} on both nodes", lambda: all(db.query(f"SHOW {name}", node) == value for node in db.nodes), 120, 0.5)


def play(db):
    node = db.primary()
    db.shell(node, f"echo 'lock_timeout = 42 s' >>{db.config_file}")
    refused = node.run(["clusterctl", "reload", db.resource], check=False)
    expect(refused.returncode == 1 and "postgresql.conf, line" in refused.stderr, "the place of the mistake", refused)
    expect(node.systemctl("reload", "postgresql", check=False).returncode != 0, "a failed reload", "success")
    db.shell(node, f"sed -i '$s/42 s/42s/' {db.config_file}; systemctl reload postgresql")
    await_setting(db, "lock_timeout", "42s")

    db.query("ALTER SYSTEM SET maintenance_work_mem = '33MB'")
    db.move()
    await_setting(db, "maintenance_work_mem", "33MB")
    db.query("ALTER SYSTEM RESET maintenance_work_mem")
    db.ctl("reload", db.group)
    await_setting(db, "maintenance_work_mem", "64MB")
