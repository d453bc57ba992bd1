"""The pair of `update`: nginx, PostgreSQL and an apt repository on each node."""
import contextlib
import glob
import hashlib
import itertools
import json
import os
import pathlib
import re
import shutil

from harness import TOP
from harness.network import CLIENT, SERVICE
from harness.output import say
from harness.probe import expect
from harness.web_pair import start_nginx
from tools import run, wait_for

DATABASE = "10.0.0.101"
POSTGRES = min(glob.glob("*", root_dir="/etc/postgresql"), default="")
RELEASES = itertools.count(1)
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


def prepare(pair):
    start_nginx(pair)
    pair.setup("--service", "nginx")
    for node in pair.both:
        node.write("/etc/apt/sources.list", "deb [trusted=yes] file:/srv/packages ./\n")
        node.write("/etc/clusterd/secrets/pg", "example\n", 0o600)
        node.write("/srv/echo.py", pathlib.Path(WEBSOCKET).read_text())
        node.write("/etc/systemd/system/echo.service",
                   "[Service]\nExecStart=/usr/bin/python3 /srv/echo.py serve 8081\n[Install]\nWantedBy=multi-user.target\n")
        node.sh("rm -rf /etc/apt/sources.list.d/* /var/lib/apt/lists/* /etc/apt/apt.conf.d/99no-sources\n"
                f"echo host postgres postgres {CLIENT}/32 trust >>/etc/postgresql/{POSTGRES}/main/pg_hba.conf\n"
                "systemctl enable --now echo")
    publish(pair)
    xml = re.sub(r"<group .*</group>", GROUPS, pair.alpha.sh("clusterctl show config"), flags=re.S)
    pair.alpha.clusterctl("apply --yes -", input=xml)
    for node in pair.both:
        node.write("/etc/nginx/sites-available/default", SITE)
        node.write("/var/www/html/download", "x" * 800_000)
        node.sh("dpkg --install /srv/packages/firmware.deb; rm /run/reboot-required")
    pair.alpha.clusterctl("restart web-server")
    pair.flush()


def publish(pair, *real, script=""):
    """Offers higher versions of these real packages, and of `firmware`, which runs the script and asks for a reboot."""
    release = next(RELEASES)
    trees, folder = pathlib.Path(pair.base, "trees"), pathlib.Path(pair.base, "packages")
    (trees / "firmware/DEBIAN").mkdir(parents=True)
    folder.mkdir()
    (trees / "firmware/DEBIAN/control").write_text(
        "Package: firmware\nVersion: 1\nArchitecture: all\nMaintainer: A <a@example.org>\nDescription: needs a reboot\n")
    (trees / "firmware/DEBIAN/postinst").write_text(f"#!/bin/sh -e\n{script}\ntouch /run/reboot-required\n")
    (trees / "firmware/DEBIAN/postinst").chmod(0o755)
    for name in real:
        if name == "clusterd":
            run(["dpkg-deb", "--raw-extract", pair.package, trees / name])
        else:
            run(["env", "-C", trees, "dpkg-repack", "--generate", "--tag=none", name], timeout=600)
    index = ""
    for tree in trees.iterdir():
        text = re.sub(r"(?m)^Version: .*", rf"\g<0>+update{release}", (tree / "DEBIAN/control").read_text().strip() + "\n")
        (tree / "DEBIAN/control").write_text(text)
        package = folder / (re.search(r"(?m)^Package: (.*)", text)[1] + ".deb")
        run(["dpkg-deb", "-Znone", "--build", tree, package], timeout=600)
        data = package.read_bytes()
        index += f"{text}Filename: ./{package.name}\nSize: {len(data)}\nSHA256: {hashlib.sha256(data).hexdigest()}\n\n"
    (folder / "Packages").write_text(index)
    for node in pair.both:
        shutil.copytree(folder, node.root + "/srv/packages", dirs_exist_ok=True)
        node.run(["sh", "-c", "sync /srv/packages /srv/packages/*"])
    shutil.rmtree(trees)
    shutil.rmtree(folder)
    return release


def updated_nodes(pair, release, package="firmware"):
    query = ["dpkg-query", "-W", "-f", "${Version} ${db:Status-Status}", package]
    return [name for name, node in pair.nodes.items() if node.run(query).stdout.endswith(f"+update{release} installed")]


def stored_update(pair):
    """The newest record on either disk. It can be read while the nodes are off."""
    records = []
    for node in pair.both:
        with contextlib.suppress(FileNotFoundError):
            records += json.loads(pathlib.Path(node.root, "var/lib/clusterd/operations.json").read_text())["operations"]
    return max(records, key=lambda each: (each["started_ms"], each["epoch"], each["revision"]), default=None)


def complete_reboots(pair):
    """Returns the names of the nodes that it has booted."""
    rebooting = [node for node in pair.both if node.nspawn.poll() == REBOOT]
    expect(len(rebooting) < 2, "one reboot at a time", "two")
    for node in rebooting:
        say(f"{node.name} reboots")
        node.boot()
    return [node.name for node in rebooting]


def await_readiness(pair):
    wait_for("a pair that can be updated", lambda: pair.alpha.sh("clusterctl update --dry-run"), limit=300, every=3)
