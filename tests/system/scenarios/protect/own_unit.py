"""An administrator's own unit in /opt, with SQLite and a timer."""
from harness.application import Application, fetch
from harness.probe import expect
from tools import wait_for

SHOP = """#!/usr/bin/python3
import http.server, os, socket, socketserver, sqlite3, sys
def query(*statement):
    with sqlite3.connect(os.environ["STATE_DIRECTORY"] + "/shop.db") as db:
        db.execute("pragma synchronous = extra")  # With the default, a power cut can undo the last commit.
        db.execute("create table if not exists words (word)")
        return db.execute(*statement).fetchall()
class Handler(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        if self.path != "/":
            query("insert into words values (?)", [self.path])
        self.send_response(200)
        self.end_headers()
        self.wfile.write(repr(query("select * from words")).encode())
if sys.argv[1:]:
    query("insert into words values (?)", ["job-on-" + socket.gethostname()])
else:
    socketserver.TCPServer.allow_reuse_address = True
    socketserver.TCPServer(("", 8080), Handler).serve_forever()
"""


class OwnUnit(Application):
    packages, units = ("python3",), ("shop",)
    flushes = True

    def configure(self):
        unit = "[Service]\nUser=shop\nStateDirectory=shop\nExecStart=/opt/shop/server"
        self.alpha.write("/opt/shop/server", SHOP, 0o755)
        self.alpha.write("/etc/systemd/system/shop.service", unit + "\n[Install]\nWantedBy=multi-user.target\n")
        self.alpha.write("/etc/systemd/system/report.service", unit + " report\nType=oneshot\n")
        self.alpha.write("/etc/systemd/system/report.timer",
                         "[Timer]\nOnCalendar=*:*:0/5\nAccuracySec=1\n[Install]\nWantedBy=timers.target\n")
        self.alpha.sh("useradd --system shop; systemctl daemon-reload; systemctl enable --now shop report.timer")
        for node in (self.alpha, self.beta):
            node.sh("useradd -s /usr/sbin/nologin clerk")  # It has another ID on each node, and no files yet.

    def write(self, word):
        fetch(self.address + ":8080", "/" + word, timeout=15)

    def read(self):
        return fetch(self.address + ":8080", "/")

    def check_jobs(self, owner, standby):
        wait_for("the job", lambda: "job-on-" + owner.name in self.read(), limit=60, every=1)
        expect(standby.systemctl("is-active", "report.timer", check=False).returncode != 0, "no timer on the standby", "a timer")
        owner.sh("install -o clerk -g clerk /dev/null /var/lib/shop/clerk")

    def check_protected(self):
        names = self.alpha.sh("stat -c %U:%G /var/lib/shop/clerk")
        expect(names == "clerk:clerk\n", "the owner that the file had on beta", names)
        self.alpha.sh("sed -i '/^User=/a Environment=EDITED=yes' /etc/systemd/system/shop.service; systemctl daemon-reload")
        wait_for("the standby's systemd to have the edited unit",
                 lambda: "EDITED=yes" in self.beta.sh("systemctl show --property=Environment shop"), limit=60, every=1)
