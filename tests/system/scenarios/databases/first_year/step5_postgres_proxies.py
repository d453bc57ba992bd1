"""Clients of HAProxy with Patroni's checks, and of PgBouncer, follow a move and a failover."""
import contextlib
import os
import pathlib
import re
import subprocess
import tempfile

import psycopg2
from harness import TOP
from harness.probe import expect
from harness.year_servers import PASSWORD
from tools import LabError, wait_for

SERVERS = ("postgres",)
PRIMARY, REPLICA, POOLED = 5000, 5001, 6432


def printed(language):
    return re.search(f"```{language}\n(.*?)```", pathlib.Path(TOP, "docs/reference/replication.md").read_text(), re.DOTALL)[1]


@contextlib.contextmanager
def proxies(db):
    writers = printed("haproxy")
    readers = writers.replace("primary", "replica").replace(str(PRIMARY), str(REPLICA)).replace("OPTIONS", "GET")
    files = {"haproxy.cfg": "global\n maxconn 50\ndefaults\n timeout connect 4s\n timeout client 1m\n timeout server 1m\n"
                            f" timeout check 5s\n{writers}{readers}",
             "users": f'"shop" "{PASSWORD}"\n',
             "pgbouncer.ini": f"[databases]\nshop = host={db.address}\n[pgbouncer]\nlisten_addr = 127.0.0.1\nunix_socket_dir =\n"
                              f"auth_type = scram-sha-256\nauth_file = users\npool_mode = transaction\n{printed('ini')}"}
    with tempfile.TemporaryDirectory() as folder, contextlib.ExitStack() as running:
        os.chmod(folder, 0o755)
        for name, text in files.items():
            pathlib.Path(folder, name).write_text(text)
        for command in (["haproxy", "-q", "-db", "-f", "haproxy.cfg"], ["pgbouncer", "-q", "-u", "nobody", "pgbouncer.ini"]):
            running.callback(running.enter_context(subprocess.Popen(command, cwd=folder)).kill)
        yield


def server_behind(port):
    try:
        with contextlib.closing(psycopg2.connect(host="127.0.0.1", port=port, user="shop", password=PASSWORD,
                                                 connect_timeout=10)) as connection:
            connection.autocommit = True
            cursor = connection.cursor()
            cursor.execute("SELECT host(inet_server_addr()), pg_is_in_recovery()")
            return cursor.fetchone()
    except psycopg2.Error as error:
        raise LabError(f"port {port}: {error}") from error


def await_routes(db):
    wanted = {PRIMARY: (db.primary().address, False), REPLICA: (db.replica().address, True), POOLED: (db.address, False)}
    # HAProxy alternates between the servers that are up, so each port is asked twice.
    wait_for(f"the routes {wanted}", lambda: all(server_behind(port) == wanted[port] for port in [*wanted] * 2), 120, 0.5)


def play(db):
    started = db.query("SELECT pg_postmaster_start_time()")
    db.shell(db.primary(), """clusterctl show config | sed 's/<postgres /&http-port="8008" /' >/root/next.xml
        clusterctl apply /root/next.xml""")
    with proxies(db):
        await_routes(db)
        expect(db.query("SELECT pg_postmaster_start_time()") == started, "no restart for the new attribute", "a restart")
        for change_primary in (db.move, db.power_cut):
            change_primary()
            await_routes(db)
