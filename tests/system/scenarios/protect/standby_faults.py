"""HAProxy, Apache, BIND and an administrator's own unit are protected on a bare pair. Faults that would break their next start
must be named by trial starts, and a healthy standby must be left alone."""
import contextlib
import socket
import threading
import time

import pytest

from harness.network import CLIENT, SERVICE
from harness.output import announce
from harness.probe import expect
from harness.protect_steps import complaints, settle
from tools import wait_for

PACKAGES = ("haproxy", "apache2", "ssl-cert", "bind9", "python3")
KEY, ZONE = "/etc/apache2/site.key", "/etc/bind/db.site"
SHOP = """#!/usr/bin/python3
import http.server, socketserver
stock = open("/var/lib/shop/stock").read()
print("started", file=open("/var/log/shop/log", "a"))
open("/var/lib/shop/starts", "a").write("x")
class Handler(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        self.send_response(200)
        self.end_headers()
        self.wfile.write(stock.encode())
socketserver.ThreadingTCPServer.allow_reuse_address = True
socketserver.ThreadingTCPServer(("", 8080), Handler).serve_forever()
"""


class NameServer:
    """It gives the test's own address for each of `names`."""

    def __init__(self):
        self.names = {"old.site.test"}
        self.socket = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
        self.socket.bind((CLIENT, 53))
        threading.Thread(target=self.serve, daemon=True).start()

    def serve(self):
        while True:
            query, client = self.socket.recvfrom(512)
            question = query[12:query.index(b"\0", 12) + 5]
            name = "".join(chr(byte) if byte > 32 else "." for byte in question[1:-5])
            answers = int(name in self.names and question[-3] == 1)
            header = query[:2] + bytes([0x81, 0x80 if name in self.names else 0x83, 0, 1, 0, answers, 0, 0, 0, 0])
            self.socket.sendto(header + question + answers * (b"\xc0\x0c\0\1\0\1\0\0\0\5\0\4" + socket.inet_aton(CLIENT)), client)


def start_shop(alpha):
    alpha.write("/opt/shop/server", SHOP, 0o755)
    alpha.write("/etc/systemd/system/shop.service",
                "[Service]\nUser=shop\nExecStart=/opt/shop/server\n[Install]\nWantedBy=multi-user.target\n")
    alpha.sh("useradd --system shop; install -d -o shop /var/lib/shop /var/log/shop; echo apples > /var/lib/shop/stock\n"
             "systemctl daemon-reload; systemctl enable --now shop")


def install(pair):
    alpha = pair.alpha
    for node in pair.both:
        node.write("/etc/resolv.conf", f"nameserver {CLIENT}\n")
    start_shop(alpha)
    alpha.write("/etc/haproxy/haproxy.cfg", "defaults\n mode http\n timeout connect 2s\n timeout client 9s\n timeout server 9s\n"
                "frontend site\n bind :81\n http-request return status 200\nbackend old\n server old old.site.test:8081\n")
    alpha.write("/etc/apache2/sites-enabled/tls.conf", "<VirtualHost *:443>\nServerName site.test\nDocumentRoot /var/www/html\n"
                f"SSLEngine on\nSSLCertificateFile /etc/apache2/site.crt\nSSLCertificateKeyFile {KEY}\n</VirtualHost>\n")
    alpha.write("/etc/bind/named.conf.options", 'options { directory "/var/cache/bind"; recursion no; dnssec-validation no; };\n')
    alpha.write("/etc/bind/named.conf.local", f'zone "site.test" {{ type primary; notify no; file "{ZONE}"; }};\n')
    alpha.write(ZONE, f"$TTL 60\n@ SOA ns root 1 60 60 60 60\n@ NS ns\nns A {SERVICE}\n")
    alpha.sh(f"""
        openssl req -x509 -newkey rsa:2048 -nodes -days 900 -subj /CN=site.test -keyout {KEY} -out /etc/apache2/site.crt
        a2enmod ssl; systemctl restart haproxy apache2 named""")


def group(pair):
    return pair.alpha.status()["groups"][0]


def await_calm(pair):
    def is_calm():
        trials = group(pair).get("trials", [])
        expect([each["outcome"] for each in trials] == ["passed"] * 4, "four passed trials", trials)
        expect(not (found := complaints(pair.alpha)), "all well", found)
        return True
    wait_for("a calm pair", is_calm, limit=120, every=1)


def protect(pair):
    pair.alpha.clusterctl("protect", "shop", "haproxy", "apache2", "named", "--storage", "copy", "--yes")
    await_calm(pair)
    wait_for("the test move as evidence", lambda: "and nothing has changed since" in pair.alpha.clusterctl("status"),
             limit=60, every=1)


def data_is_untouched(pair):
    """Each start appends to a file in the data, and to a log."""
    files = "cat /var/lib/clusterd-data/copies/var-lib-shop/files/starts /var/log/shop/log"
    before = [node.sh(files) for node in pair.both]
    pair.beta.clusterctl("check-standby")
    expect([node.sh(files) for node in pair.both] == before, before, "other contents")


def no_needless_trial(pair):
    # Each new question causes a trial, and the owner learns those of outsiders last.
    last_question = ["grep", "-q", "answer to outsiders: apache2", "/var/lib/clusterd/clients.json"]
    wait_for("the standby to know all questions", lambda: pair.beta.run(last_question), limit=120, every=1)
    pair.beta.clusterctl("check-standby")
    before = group(pair)["trials"]
    for number in range(9):
        pair.beta.sh(f"mkdir -p /etc/other /mnt/other; echo {number} > /etc/other/bans; touch /etc/hosts /var/log/other\n"
                     "mount -t tmpfs none /mnt/other; umount /mnt/other")
        time.sleep(4)
    expect(group(pair)["trials"] == before and group(pair)["evidence"]["kind"] == "ran-unchanged", before, group(pair))
    pair.beta.sh("echo 10.0.0.77 printer >> /etc/hosts")
    wait_for("a relevant change to end the claim", lambda: group(pair)["evidence"]["kind"] == "trial-passed", limit=120, every=1)


@contextlib.contextmanager
def fault(pair, words):
    """The body injects the fault, and appends its repair to the list."""
    repairs = []
    yield repairs
    began = time.monotonic()

    def named():
        findings = pair.alpha.status()["diagnosis"]["findings"]
        expect(any(each["code"] == "trial-failed" and words in each["message"] for each in findings), words, findings)
        return True
    try:
        wait_for("the finding", named, limit=120, every=1)
        announce(f"named after {time.monotonic() - began:.0f} s")
        screen = pair.alpha.run(["clusterctl", "status"], check=False).stdout
        print(screen)
        expect("Traceback" not in screen and max(map(len, screen.splitlines())) < 420, "a short screen", screen)
        expect(pair.alpha.run(["clusterctl", "move", group(pair)["name"]], check=False, timeout=300).returncode == 5,
               "a refused move", "another result")
    finally:
        repairs[0]()
    await_calm(pair)


def shell_fault(node, damage, repair, words):
    def step(pair):
        with fault(pair, words) as repairs:
            pair[node].sh(damage)
            repairs.append(lambda: pair[node].sh(repair))
    return step


def retired_name(pair, name_server):
    with fault(pair, "old.site.test") as repairs:
        name_server.names.clear()
        repairs.append(lambda: name_server.names.add("old.site.test"))


def unreadable_zone(pair):
    """The validation of the change names it, so it never reaches the standby."""
    pair.alpha.sh(f"chmod 600 {ZONE}")
    wait_for("the finding", lambda: ZONE in str(complaints(pair.alpha)), limit=120, every=1)
    pair.alpha.sh(f"chmod 644 {ZONE}")
    await_calm(pair)


def taken_port(pair):
    """Apache has one socket for IPv4 and IPv6, and no check names its second port."""
    alpha, name = pair.alpha, group(pair)["name"]
    pair.beta.sh("systemd-run --unit squatter python3 -m http.server --bind 0.0.0.0 --directory /mnt 443")
    wait_for("the finding", lambda: "port 443" in str(complaints(alpha)), limit=120, every=1)
    with pair.expecting("restarted", "restarts-used-up", "failover"):
        moved = alpha.run(["clusterctl", "move", name, "beta", "--force"], check=False, timeout=300)
        pair.await_online(name, on=alpha)
    expect("Address already in use" in moved.stdout + moved.stderr, "the cause of the failed start", moved)
    pair.beta.sh("systemctl stop squatter")


HANG = "/etc/systemd/system/shop.service.d/wait.conf"
FAULTS = {
    "pass-phrase": shell_fault("alpha", f"cp {KEY} /root/key; openssl rsa -aes128 -passout pass:secret -in /root/key -out {KEY}",
                               f"cp /root/key {KEY}", "password"),
    "root-directory": shell_fault("beta", "chown -R root: /var/log/shop", "chown -R shop /var/log/shop", "/var/log/shop/log"),
    "unreadable-data": shell_fault("alpha", "chmod 600 /var/lib/shop/stock", "chmod 644 /var/lib/shop/stock", "stock"),
    "hang": shell_fault("beta", f"printf '[Service]\\nExecStartPre=/bin/sleep 999\\n' > {HANG}", f"rm {HANG}", "hangs in sleep"),
    "unreadable-zone": unreadable_zone,
    "taken-port": taken_port,
}


@pytest.mark.pair(release="bare", on_alpha=PACKAGES, stage="paired", short_timers=True)
def test_four_servers(pair):
    name_server = NameServer()
    install(pair)
    protect(pair)
    data_is_untouched(pair)
    no_needless_trial(pair)
    retired_name(pair, name_server)
    pair.play(FAULTS.items())


@pytest.mark.pair(release="bare", installed=("python3",), stage="paired")
def test_check_standby_finds_a_fault(pair):
    alpha, beta = pair.both
    start_shop(alpha)
    alpha.clusterctl("protect shop --storage copy --yes")
    settle(alpha)
    beta.sh("chown -R root: /var/log/shop")
    assert "/var/log/shop/log" in alpha.clusterctl("check-standby", code=1)
    alpha.clusterctl("move main", code=5)
    beta.sh("chown -R shop /var/log/shop")
    alpha.clusterctl("check-standby")
    alpha.clusterctl("move main")
    pair.await_online("main", on=beta)
