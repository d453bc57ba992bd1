"""Applications whose parts only their behaviour shows, and services that status has to watch."""
import shlex

import pytest

from harness.application import Application, fetch, options_for
from harness.network import SERVICE
from harness.probe import expect
from harness.protect_steps import audit, await_all_well, findings, install, move
from tools import wait_for

from .messaging import Mosquitto

NOTES = """#!/usr/bin/env python3
import os
import bottle, yaml
settings = yaml.safe_load(open("/" + "etc/jotter.yaml"))
log = open(settings["log"], "a")
book = os.path.join(settings["folder"], "book")
@bottle.route("/")
def read():
    return open(book).read() if os.path.exists(book) else ""
@bottle.route("/save/<place:path>")
def save(place):
    with open("/" + place, "w") as file:
        file.write("saved")
@bottle.route("/<word>")
def write(word):
    with open(book, "a") as file:
        print(word, file=file)
bottle.run(host=settings["host"], port=settings["port"], quiet=True)
"""


def state_findings(node):
    return findings(node, "state-unprotected")


def await_state_finding(node, name):
    return wait_for(f"status to name {name}", lambda: [each for each in state_findings(node) if f" {name} " in each["message"]],
                    limit=90, every=1)[0]


def await_no_state_finding(node):
    wait_for("status to name no state", lambda: not state_findings(node), limit=60, every=1)


class Notes(Application):
    """nginx stands before a program in a person's home. That has libraries from packages, and a directory for logs made by hand."""
    packages, units = ("nginx", "python3-bottle", "python3-yaml"), ("nginx",)

    def configure(self):
        self.alpha.write("/home/eve/jotter/server.py", NOTES, 0o755)
        self.alpha.write("/etc/jotter.yaml",
                         "log: /var/log/jotter/web/access.log\nfolder: /srv/jotter\nhost: 127.0.0.1\nport: 8091\n")
        self.alpha.write("/etc/systemd/system/jotter.service",
                         "[Service]\nUser=eve\nPrivateTmp=yes\nExecStart=/home/eve/jotter/server.py\n"
                         "[Install]\nWantedBy=multi-user.target\n")
        self.alpha.write("/etc/nginx/sites-available/default",
                         "server { listen 8090; location / { proxy_pass http://127.0.0.1:8091; } }\n")
        self.alpha.sh("useradd --home-dir /home/eve eve\n"
                      "mkdir -p /home/eve/.ssh /home/eve/letters /var/log/jotter/web /srv/jotter\n"
                      "echo ssh-ed25519 AAAA >/home/eve/.ssh/authorized_keys\n"
                      "chown -R eve: /home/eve /var/log/jotter /srv/jotter; systemctl daemon-reload\n"
                      "systemctl enable --now jotter; systemctl restart nginx")

    def write(self, word):
        fetch(self.address + ":8090", "/" + word)

    def read(self):
        return fetch(self.address + ":8090", "/")

    def check_protected(self):
        """It begins to write in a new place. The command that status prints protects that."""
        expect('"/home/eve"' not in self.alpha.sh("clusterctl show config"), "only a part of the home", "all of it")
        self.alpha.sh("install -d -o eve /srv/attachments /var/cache/jotter")
        if self.pair.options.fanotify:  # Without it, only the directories that the account owns are searched.
            self.alpha.sh("chown root:eve /srv/attachments; chmod 775 /srv/attachments")

        def is_noticed():  # fanotify does not listen all the time.
            for place in ("var/cache/jotter/page", "var/log/jotter/more", "srv/attachments/photo"):
                self.write("save/" + place)
            return state_findings(self.alpha)
        wait_for("the new state to be noticed", is_noticed, limit=90, every=3)
        finding = await_state_finding(self.beta, "/srv/attachments")
        print(self.alpha.sh("clusterctl status || true"))
        expect(len(state_findings(self.alpha)) == 1, "nothing about logs and caches", state_findings(self.alpha))
        print(self.alpha.run([*shlex.split(finding["next"].split("'")[1]), "--yes"], timeout=600).stdout)
        await_no_state_finding(self.alpha)
        self.alpha.sh("mountpoint /srv/attachments; grep saved /srv/attachments/photo")


class DynamicUser(Application):
    packages, units = ("python3-bottle", "python3-yaml", "libnss-systemd"), ("guestbook",)

    def configure(self):
        self.alpha.write("/usr/local/bin/guestbook", NOTES.replace("jotter", "guestbook"), 0o755)
        self.alpha.write("/etc/guestbook.yaml",
                         "log: /var/log/guestbook/log\nfolder: /var/lib/guestbook\nhost: 0.0.0.0\nport: 8092\n")
        self.alpha.write("/etc/systemd/system/guestbook.service",
                         "[Service]\nDynamicUser=yes\nStateDirectory=guestbook\nLogsDirectory=guestbook\n"
                         "ExecStart=/usr/local/bin/guestbook\n[Install]\nWantedBy=multi-user.target\n")
        self.alpha.sh("systemctl daemon-reload; systemctl enable --now guestbook")

    def write(self, word):
        fetch(self.address + ":8092", "/" + word)

    def read(self):
        return fetch(self.address + ":8092", "/")


class AddedMosquitto(Mosquitto):
    """It was added as a plain service, and has not saved anything yet."""

    def configure(self):
        self.alpha.write("/etc/mosquitto/conf.d/site.conf", "listener 1883\nallow_anonymous true\n")
        self.alpha.sh("systemctl stop mosquitto; rm -f /var/lib/mosquitto/*; systemctl start mosquitto")
        self.beta.sh("DEBIAN_FRONTEND=noninteractive apt-get install -y --no-install-recommends mosquitto\n"
                     "systemctl disable --now mosquitto")
        self.alpha.clusterctl(f"add service mosquitto --group mosquitto --address {self.service_address} --no-protect --yes")
        finding = await_state_finding(self.alpha, "/var/lib/mosquitto")
        expect("'clusterctl protect mosquitto'" in finding["next"], "the command", finding)
        self.alpha.sh(finding["next"].rpartition(": ")[2])
        await_no_state_finding(self.alpha)
        self.alpha.sh("clusterctl compare --forget state:/var/lib/mosquitto")
        await_state_finding(self.beta, "/var/lib/mosquitto")
        self.alpha.sh("echo autosave_interval 1 >> /etc/mosquitto/conf.d/site.conf; systemctl reload mosquitto")


@pytest.mark.pair(**options_for(Notes), short_timers=True)
def test_state_that_appears_after_setup(pair):
    app = Notes(pair, SERVICE)
    install(app)
    pair.setup("--protect", "nginx", "--storage", "copy")
    app.address = SERVICE
    await_all_well(pair)
    app.check_protected()
    move(app, pair.beta)
    audit(app)
    assert pair.beta.sh("cat /srv/attachments/photo") == "saved"
