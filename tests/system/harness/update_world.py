"""The pair of `update`: nginx, PostgreSQL, their clients, and an apt repository on each node."""
import collections
import contextlib
import hashlib
import itertools
import json
import os
import pathlib
import re
import shutil
import subprocess
import threading

import psycopg2
from harness import TOP
from harness.container_world import say
from harness.package_world import CLIENT, ROOT, SERVICE
from harness.probe import expect
from harness.web_pair import WebPair, fetch_page
from tools import run, wait_for

DATABASE = "10.0.0.101"
POSTGRES = min(os.listdir(ROOT + "/etc/postgresql"))
REBOOT = 133  # The exit code of systemd-nspawn.
WEBSOCKET = os.path.join(TOP, "tests/bench/websocket_echo.py")
GROUPS = f"""<group name="web" preferred="alpha" finish-connections="30s">
  <ip-address name="web-ip" address="{SERVICE}/24" interface="eth0"/>
  <service name="web-server" unit="nginx.service" warm="yes">
    <health type="http" url="http://127.0.0.1/" every="2s" timeout="2s" failures="3"/>
  </service>
</group>
<group name="db" preferred="alpha">
  <postgres name="pg" cluster="{POSTGRES}/main" password-file="/etc/clusterd/secrets/pg"/>
  <ip-address name="db-ip" address="{DATABASE}/24" interface="eth0" depends="pg"/>
</group>"""
# limit_req keeps wrk from using a whole core.
SITE = """limit_req_zone $server_port zone=pace:1m rate=100r/s;
server {
    listen 80 default_server;
    root /var/www/html;
    access_log off;
    location = /paced { limit_req zone=pace burst=100; empty_gif; }
    location = /download { limit_rate 100k; }
    location = /echo {
        proxy_pass http://127.0.0.1:8081;
        proxy_http_version 1.1;
        proxy_set_header Upgrade $http_upgrade;
        proxy_set_header Connection upgrade;
    }
}
"""


class UpdatePair(WebPair):
    def up(self):
        super().up()
        self.releases = itertools.count(1)
        for node in self.nodes.values():
            node.write("/etc/apt/sources.list", "deb [trusted=yes] file:/srv/packages ./\n")
            node.write("/etc/clusterd/secrets/pg", "example\n", 0o600)
            node.write("/srv/echo.py", pathlib.Path(WEBSOCKET).read_text())
            node.write("/etc/systemd/system/echo.service",
                       "[Service]\nExecStart=/usr/bin/python3 /srv/echo.py serve 8081\n[Install]\nWantedBy=multi-user.target\n")
            self.type(node.name, "rm -rf /etc/apt/sources.list.d/* /var/lib/apt/lists/* /var/lib/man-db/auto-update\n"
                                 f"echo host postgres postgres {CLIENT}/32 trust >>/etc/postgresql/{POSTGRES}/main/pg_hba.conf\n"
                                 "systemctl enable --now echo")
        self.publish()
        xml = re.sub(r"<group .*</group>", GROUPS, self.ctl("alpha", "show", "config").stdout, flags=re.S)
        self["alpha"].run(["clusterctl", "apply", "--yes", "-"], input=xml, timeout=400)
        for node in self.nodes.values():
            node.write("/etc/nginx/sites-available/default", SITE)
            node.write("/var/www/html/download", "x" * 800_000)
            self.type(node.name, "dpkg --install /srv/packages/firmware.deb; rm /run/reboot-required")
        self.ctl("alpha", "restart", "web-server", check=True)

    def ctl(self, name, *arguments, check=False):
        return self[name].run(["clusterctl", *arguments], check=check, timeout=1800)

    def publish(self, *real, script=""):
        """Offers higher versions of these real packages, and of `firmware`, which runs the script and asks for a reboot."""
        release = next(self.releases)
        trees, folder = pathlib.Path(self.base, "trees"), pathlib.Path(self.base, "packages")
        (trees / "firmware/DEBIAN").mkdir(parents=True)
        folder.mkdir()
        (trees / "firmware/DEBIAN/control").write_text(
            "Package: firmware\nVersion: 1\nArchitecture: all\nMaintainer: A <a@example.org>\nDescription: needs a reboot\n")
        (trees / "firmware/DEBIAN/postinst").write_text(f"#!/bin/sh -e\n{script}\ntouch /run/reboot-required\n")
        (trees / "firmware/DEBIAN/postinst").chmod(0o755)
        for name in real:
            if name == "clusterd":
                run(["dpkg-deb", "--raw-extract", self.packages[0], trees / name])
            else:
                run(["env", "-C", trees, "dpkg-repack", "--generate", "--tag=none", f"--root={ROOT or '/'}", name], timeout=600)
        index = ""
        for tree in trees.iterdir():
            text = re.sub(r"(?m)^Version: .*", rf"\g<0>+update{release}", (tree / "DEBIAN/control").read_text().strip() + "\n")
            (tree / "DEBIAN/control").write_text(text)
            package = folder / (re.search(r"(?m)^Package: (.*)", text)[1] + ".deb")
            run(["dpkg-deb", "-Znone", "--build", tree, package], timeout=600)
            data = package.read_bytes()
            index += f"{text}Filename: ./{package.name}\nSize: {len(data)}\nSHA256: {hashlib.sha256(data).hexdigest()}\n\n"
        (folder / "Packages").write_text(index)
        for node in self.nodes.values():
            shutil.copytree(folder, node.root + "/srv/packages", dirs_exist_ok=True)
        shutil.rmtree(trees)
        shutil.rmtree(folder)
        return release

    def updated_nodes(self, release, package="firmware"):
        query = ["dpkg-query", "-W", "-f", "${Version} ${db:Status-Status}", package]
        return [name for name, node in self.nodes.items() if node.run(query).stdout.endswith(f"+update{release} installed")]

    def stored_update(self):
        """The newest record on either disk. It can be read while the nodes are off."""
        records = []
        for node in self.nodes.values():
            with contextlib.suppress(FileNotFoundError):
                records += json.loads(pathlib.Path(node.root, "var/lib/clusterd/operations.json").read_text())["operations"]
        return max(records, key=lambda each: (each["started_ms"], each["epoch"], each["revision"]))

    def complete_reboots(self):
        """Returns the names of the nodes that it has booted."""
        rebooting = [node for node in self.nodes.values() if node.nspawn.poll() == REBOOT]
        expect(len(rebooting) < 2, "one reboot at a time", "two")
        for node in rebooting:
            say(f"{node.name} reboots")
            node.boot()
        return [node.name for node in rebooting]

    def await_readiness(self):
        wait_for("a pair that can be updated", lambda: self.ctl("alpha", "update", "--dry-run", check=True), limit=300, every=3)


@contextlib.contextmanager
def repeating(*functions):
    """Calls each function again and again, in a thread of its own."""
    ending, errors = threading.Event(), []

    def repeat(function):
        try:
            while not ending.wait(0.05):
                function()
        except Exception as error:
            errors.append(error)
    threads = [threading.Thread(target=repeat, args=(function,), daemon=True) for function in functions]
    for thread in threads:
        thread.start()
    try:
        yield
    finally:
        ending.set()
        for thread in threads:
            thread.join()
    expect(not errors, "clients that run to the end", errors)


@contextlib.contextmanager
def web_clients():
    """No client retries, and none may fail. The long ones run for eight seconds at a time."""
    runs, failures = collections.Counter(), []

    def client(name, failure, *command):
        def once():
            done = subprocess.run(command, capture_output=True, text=True, check=False)
            runs[name] += 1
            if done.returncode or re.search(failure, done.stdout):
                say(f"{name} failed")
                failures.append((name, done.stdout + done.stderr))
        return once

    def fetch():
        runs["single request"] += 1
        if (result := fetch_page(CLIENT)) != 200:
            failures.append(result)
    wrk = ["wrk", "-t1", "-c2", "-d8s", "--timeout", "5s", f"http://{SERVICE}/paced"]
    with repeating(fetch, client("wrk", "errors|Non-2xx", *wrk),
                   client("wrk without keep-alive", "errors|Non-2xx", *wrk, "-H", "Connection: close"),
                   client("download", "[^x]", "curl", "-fsS", "--noproxy", "*", "-m", "30", f"http://{SERVICE}/download"),
                   client("WebSocket", r"\d 1 ", "/usr/bin/python3", "-B", WEBSOCKET, "talk", f"ws://{SERVICE}/echo", "8")):
        yield
    expect(not failures, "no failed request", failures)
    say(f"no web client failed in these runs: {dict(runs)}")


def connect():
    connection = psycopg2.connect(host=DATABASE, user="postgres", sslmode="disable", connect_timeout=5, tcp_user_timeout=5000,
                                  keepalives_idle=2, keepalives_interval=1)
    connection.autocommit = True
    return connection


@contextlib.contextmanager
def database_writer():
    """Every acknowledged row must exist at the end."""
    connection, numbers, acknowledged = connect(), itertools.count(), set()
    connection.cursor().execute("DROP TABLE IF EXISTS ledger; CREATE TABLE ledger (n int)")

    def write():
        nonlocal connection
        number = next(numbers)
        try:
            connection = connection or connect()
            connection.cursor().execute("INSERT INTO ledger VALUES (%s)", [number])
            acknowledged.add(number)
        except psycopg2.Error:
            connection = None
    with repeating(write):
        yield
        before = len(acknowledged)
        wait_for("another write", lambda: len(acknowledged) > before, limit=120)
    cursor = connect().cursor()
    cursor.execute("SELECT n FROM ledger")
    lost = acknowledged - {row[0] for row in cursor}
    expect(not lost, "every acknowledged write", f"a loss of {sorted(lost)}")
    say(f"all {len(acknowledged)} acknowledged writes exist")
