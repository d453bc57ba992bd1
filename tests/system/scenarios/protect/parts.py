"""`protect` accounts for every part of an application, verifies the other node, and goes on comparing."""
import json
import shlex

import pytest

from harness.application import Application, fetch, options_for
from harness.network import SERVICE
from harness.protect_steps import audit, await_all_well, install, move, protect, store
from tools import wait_for

from .untidy import await_no_state_finding, state_findings

LEDGER = """#!/usr/bin/python3
import configparser, http.server, os, socketserver
settings = configparser.ConfigParser()
settings.read(os.path.join(os.path.dirname(os.path.realpath(__file__)), "settings.ini"))
book = os.path.expanduser("~/book")
class Handler(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        with open(book, "a+") as file:
            file.write(self.path)
            file.seek(0)
            self.send_response(200)
            self.end_headers()
            self.wfile.write(file.read().encode())
socketserver.TCPServer.allow_reuse_address = True
socketserver.TCPServer(("127.0.0.1", int(settings["web"]["port"])), Handler).serve_forever()
"""


class Ledger(Application):
    """Links lead to its program, its release and its settings. Its home has an ssh key, and nginx is its client."""
    packages, units = ("python3", "nginx", "redis-server"), ("ledger",)
    available = ("libnginx-mod-http-echo", "cron")
    options = ("--storage", "copy")

    def configure(self):
        self.alpha.write("/opt/ledger-1/server", LEDGER, 0o755)
        self.alpha.write("/usr/lib/openssh/own-plugin", "#!/bin/sh\n", 0o755)
        self.alpha.write("/etc/bookkeeping/settings.ini",
                         "[web]\nport = 8093\nspool = /home/spool/%u\nplugins = /usr/lib/openssh\n")
        self.alpha.write("/home/ledger/.ssh/authorized_keys", 'command="/usr/local/bin/ledger" ssh-ed25519 AAAA\n')
        self.alpha.write("/opt/ledger-1/ledger.service",
                         "[Service]\nUser=ledger\nExecStart=/usr/local/bin/ledger\n[Install]\nWantedBy=multi-user.target\n")
        self.alpha.write("/etc/nginx/sites-available/default",
                         "server { listen 8090; location / { proxy_pass http://127.0.0.1:8093; } }\n")
        self.alpha.sh("useradd --home-dir /home/ledger --shell /bin/sh ledger; chown -R ledger: /home/ledger\n"
                      "useradd --create-home spool\n"
                      "ln -s ledger-1 /opt/ledger; ln -s /opt/ledger/server /usr/local/bin/ledger\n"
                      "ln -s /etc/bookkeeping/settings.ini /opt/ledger-1\n"
                      "systemctl enable --now /opt/ledger-1/ledger.service redis-server ssh; systemctl restart nginx")

    def write(self, word):
        fetch(self.address + ":8090", "/" + word)

    def read(self):
        return fetch(self.address + ":8090", "/")


def places_in(result):
    places = {part["name"]: part["place"] for part in result["parts"]}
    assert len(places) == len(result["parts"]) and all(part["reason"] for part in result["parts"])
    return places


def await_lack(node, *names):
    """One finding names them all. Returns the command that it advises."""
    def found():
        findings = [each for each in state_findings(node) if any(name in each["message"] for name in names)]
        return findings if len(findings) == 1 and all(name in findings[0]["message"] for name in names) else None
    findings = wait_for(f"status to name {names}", found, limit=180, every=1)
    print(node.sh("clusterctl status || :"))
    return shlex.split(findings[0]["next"].split("'")[1])[1:]


def refusals(app):
    alpha, beta = app.alpha, app.beta
    refusal = alpha.clusterctl("protect", "ssh", "--dry-run", code=5)
    assert "clusterctl add data /home/ledger --group GROUP" in refusal

    # The other node has something else in the place of a link. That is found while the application still runs.
    process = alpha.sh("systemctl show ledger --property MainPID")
    beta.sh("mkdir /usr/local/bin/ledger")
    assert "/usr/local/bin/ledger: it is a link to /opt/ledger/server here, but a directory on beta" in " ".join(
        protect(app, "--yes", code=1).split())
    assert alpha.sh("systemctl show ledger --property MainPID") == process
    beta.sh("rmdir /usr/local/bin/ledger")


def later_parts(app):
    """beta is the owner. Nothing is applied until the advised command is run."""
    alpha, beta = app.alpha, app.beta
    beta.apt_install("libnginx-mod-http-echo")
    beta.sh("cp -a /opt/ledger-1 /opt/ledger-2; ln -sfn ledger-2 /opt/ledger; mkdir /srv/scans; echo 1 >/srv/scans/first\n"
            "echo 'scans = /srv/scans' >>/etc/bookkeeping/settings.ini")
    command = await_lack(alpha, "libnginx-mod-http-echo", "/opt/ledger as a link to ledger-2", "/opt/ledger-2", "/srv/scans")
    assert "ledger.service" not in state_findings(alpha)[0]["message"]  # The first owner has not lost its link to the unit.
    assert alpha.sh("readlink /opt/ledger").strip() == "ledger-1"
    assert "protected but not tested" in " ".join(beta.clusterctl(*command, "--yes", "--no-test").split())
    await_no_state_finding(alpha)
    alpha.sh("test -x /opt/ledger-2/server -a -s /srv/scans/first -a /opt/ledger -ef /opt/ledger-2; dpkg -s libnginx-mod-http-echo")
    alpha.sh("rm /usr/local/bin/ledger")
    await_lack(beta, "/usr/local/bin/ledger")
    alpha.sh("ln -s /opt/ledger/server /usr/local/bin/ledger")
    await_no_state_finding(beta)


def homes_and_linked_job(app):
    """Each node has an administrator. A job that cannot follow prevents the test, and the last line says so."""
    alpha, beta = app.alpha, app.beta
    alpha.sh("useradd --create-home --shell /bin/sh --groups sudo ann")
    beta.sh("useradd --create-home --shell /bin/sh --groups sudo bob; useradd --create-home eve; mkdir /home/ann\n"
            "echo '0 3 * * * ledger true' >/opt/ledger-2/cron; ln -s /opt/ledger-2/cron /etc/cron.d/ledger")
    beta.apt_install("cron")
    result = json.loads(beta.clusterctl("protect", "ledger", "--with", "/home", "--yes", "--json"))
    assert result["data"] == ["/home/eve"] and {"/home/ann", "/home/bob"} <= set(result["stays"])
    assert "bob" not in alpha.sh("cat /etc/passwd; ls /home")
    assert (result["verdict"], result["tested"]) == ("incomplete", False)
    assert "not completely protected, and not tested" in result["message"] and "/etc/cron.d/ledger" in result["message"]


@pytest.mark.pair(**options_for(Ledger), short_timers=True)
def test_every_part(pair):
    app = Ledger(pair, SERVICE)
    install(app)
    pair.setup()
    pair.beta.sh("rm /etc/ssh/ssh_host_ed25519_key*; ssh-keygen -A")
    app.group = "main"
    refusals(app)
    result = json.loads(protect(app, "--yes", "--json"))
    assert (result["verdict"], result["tested"], result["at_risk"]) == ("protected", True, [])
    wanted = {"/home/ledger": "follows", "/home/spool": "follows", "/usr/lib/openssh/own-plugin": "follows",
              "/etc/bookkeeping/settings.ini": "follows", "/etc/default/nginx": "follows",
              "nginx.service": "follows", "/opt/ledger": "equal", "/usr/local/bin/ledger": "equal", "/usr/sbin/nginx": "equal",
              "redis-server.service": "stays", "/var/log/nginx/error.log": "stays"}
    assert wanted.items() <= places_in(result).items()
    assert all(words in " ".join(result["notes"]) for words in ("grants logins as ledger", "other ssh host keys"))
    app.address = SERVICE
    await_all_well(pair)
    store(app, "before-the-move")
    move(app, pair.beta)
    audit(app)
    later_parts(app)
    homes_and_linked_job(app)
