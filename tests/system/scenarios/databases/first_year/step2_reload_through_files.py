"""A server is reloaded when <files> changes its configuration, whether it is the replica or the primary."""
import re

from tools import wait_for

from scenarios.databases.first_year.step2_mariadb_redis_settings import QUERIES

SERVERS = ("mariadb", "redis")
SETTING = {"mariadb": "wait_timeout =", "redis": "timeout"}


def await_value(db, node, value):
    wait_for(f"{value} on {node.name}", lambda: value in db.query(QUERIES[db.kind][0], node).split(), 60, 0.5)


def play(db):
    primary, replica = db.primary(), db.replica()
    name = re.search(r'<files name="([^"]+)"', db.shell(primary, "clusterctl show config"))[1]
    db.shell(primary, f"echo '{SETTING[db.kind]} 6666' >>{db.config_file}")
    await_value(db, replica, "6666")
    db.shell(replica, f"sed -i 's/ 6666$/ 7777/' {db.config_file}")
    db.ctl("files", "push", name, "--from", replica.name, "--yes")
    await_value(db, primary, "7777")
    db.move()
    await_value(db, replica, "7777")
    db.await_all_well()
