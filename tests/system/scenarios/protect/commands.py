"""The commands around `clusterctl protect`, as an administrator types them on two bare machines: `setup --protect`, the offers and
prompts, databases, the installation on the peer, interruptions, and the hand-back."""
import json
import os
import socket
import ssl
import tempfile

import pytest

from console_client import Browser
from harness.application import Application, fetch, options_for
from harness.machine import Machine
from harness.network import ADDRESSES, CLIENT, SERVICE
from harness.probe import expect
from harness.protect_steps import audit, install, move, settle, store
from harness.roots import INSTALL
from harness.setup_steps import CUT_OFF
from harness.terminal import Terminal
from harness.votes import QUORUM
from tools import run, wait_for

from .mail import Mail
from .messaging import Mosquitto
from .own_unit import OwnUnit
from .web import WordPress

pytestmark = pytest.mark.pair(release="bare", short_timers=True)
SETUP = ("setup", "--peer", ADDRESSES["beta"], "--address", SERVICE, "--quorum-disk", QUORUM, "--timing", Machine.timing,
         "--name", "site")
COPY = ("--storage", "copy")
QUESTION = r"Continue\? \[y/N/edit\]"


def has(text, *parts):
    for part in parts:
        expect(part in " ".join(text.split()), part, text)


def succeeds(node, script):
    return node.run(["sh", "-ec", script], check=False).returncode == 0


def is_off(node, *units):
    for unit in units:
        state = node.sh(f"systemctl is-active {unit} || :; systemctl is-enabled {unit} || :").split()
        has_condition = succeeds(node, f"systemctl cat {unit} | grep ^Condition.*/run/clusterd")
        expect(state[0] != "active" and (state[1] != "enabled" or has_condition), f"{unit} to be off on {node.name}", state)


def is_on(node, *units):
    for unit in units:
        node.sh(f"systemctl is-active {unit}; systemctl is-enabled {unit}")


def on_terminal(node, *arguments):
    print(f"   {node.name}# clusterctl {' '.join(arguments)}", flush=True)
    return Terminal(node, ["clusterctl", *arguments])


def started(pair, kind, address=SERVICE):
    app = kind(pair, address)
    install(app)
    return app


def moves(app, node):
    app.address = app.service_address
    store(app, f"word{len(app.words)}")
    move(app, node)
    audit(app)


def handed_back(app, node, *units):
    text = app.alpha.clusterctl("remove", app.group, "--hand-back")
    is_on(node, *units)
    is_off(app.beta if node is app.alpha else app.alpha, *units)
    expect(app.group not in [group["name"] for group in node.status()["groups"]], "no group", text)
    app.address = ADDRESSES[node.name]
    audit(app)
    return text


@pytest.mark.pair(**options_for(WordPress))
def test_first_day(pair):
    """One command makes the pair and protects WordPress, and one hands it back on the other node."""
    app = started(pair, WordPress)
    alpha, beta = app.alpha, app.beta
    command = (*SETUP, "--protect", "apache2", "--protect", "mariadb")
    beta.sh("rm -r /var/lib/apt/lists/*")
    has(alpha.clusterctl(*command, "--dry-run", code=5), f"clusterctl {' '.join(command)} --dry-run --storage copy")
    plan = json.loads(alpha.clusterctl(*SETUP, "--service", "apache2", "--database", "mariadb", *COPY, "--dry-run", "--json"))
    expect(plan["protect"]["databases"] == ["mariadb.service"], "the database", plan)
    expect("apache2" in plan["protect"]["peer"]["installed"], "the packages", plan)
    expect(not succeeds(beta, "ls /var/lib/apt/lists/*Packages* || test -e /etc/clusterd/cluster.xml"), "no change", "one")
    with pair.expecting(*CUT_OFF):  # Setup tests a failover.
        result = json.loads(alpha.clusterctl(*command, *COPY, "--yes", "--json"))
    expect(result["changed"] and result["protect"]["tested"], "a tested application", result)
    expect(not json.loads(alpha.clusterctl(*command, *COPY, "--yes", "--json"))["changed"], "no change", "one")
    moves(app, beta)
    cron = "cat /etc/cron.d/blog"
    has(beta.sh(cron), "clusterd")
    has(handed_back(app, beta, "apache2", "mariadb"), "alpha keeps", "/etc/apache2")
    expect("clusterd" not in beta.sh(cron) and "clusterd" in alpha.sh(cron), "a job only on beta", beta.sh(cron))


@pytest.mark.pair(**options_for(Mosquitto, Mail))
def test_offers(pair):
    """A terminal leads from `setup --service` and `add service` to `protect`, and the plan can be edited."""
    app = started(pair, Mosquitto)
    alpha, beta = app.alpha, app.beta
    alpha.sh("mkdir /srv/more")
    terminal = on_terminal(alpha, *SETUP, "--service", "mosquitto", "--no-test")
    for question, answer in (("Protect the whole", "yes"), (QUESTION, "+/srv/missing"), (QUESTION, "edit")):
        terminal.answer(question, answer)
    terminal.wait("> $")
    terminal.type("+/srv/more\n-/srv/never\n\n")
    terminal.answer(QUESTION, "y")
    has(terminal.finish(0), "The plan is unchanged", "/srv/more, less than 1 MiB", "checked with a connection to port 1883")
    has(alpha.clusterctl("show", "config"), 'path="/srv/more"', 'in="state:/srv/never"')
    has(alpha.clusterctl("protect", "mosquitto", "--yes"), "Nothing new")
    moves(app, beta)
    has(alpha.clusterctl("protect", "mosquitto", "--yes", code=5), "clusterctl move mosquitto alpha")

    mail = started(pair, Mail, "10.0.0.102")
    terminal = on_terminal(alpha, "add", "service", "dovecot", "--address", mail.service_address)
    for question, answer in (("Protect the whole", "yes"), ("Use copies", "yes"), (QUESTION, "")):
        terminal.answer(question, answer)
    has(terminal.finish(1), "cancelled")
    alpha.clusterctl("protect", *mail.units, "--address", mail.service_address, *COPY, "--yes")
    for node in (alpha, beta):
        is_off(node, "postfix")
    has(alpha.clusterctl("protect", "postfix", "--yes"), "Nothing new")
    moves(mail, beta)
    handed_back(mail, beta, "postfix", "dovecot")


@pytest.mark.pair(**options_for(OwnUnit))
def test_conversion(pair):
    """With --no-protect, `setup` and `add service` only warn. `protect UNIT` then adds the rest, and remembers what is left out."""
    app = started(pair, OwnUnit)
    alpha, beta = app.alpha, app.beta
    beta.sh(INSTALL + " ".join(app.packages) + "; useradd --system shop; mkdir /opt/shop")
    for path in ("/opt/shop/server", "/etc/systemd/system/shop.service"):
        beta.write(path, alpha.sh("cat " + path), 0o755 if path.startswith("/opt") else 0o644)
    beta.systemctl("daemon-reload")
    has(alpha.clusterctl(*SETUP, "--service", "shop", "--no-protect", "--yes"),
        "/var/lib/shop", "run: clusterctl protect shop", "No failover was")
    result = json.loads(alpha.clusterctl("protect", "shop", "--without", "/var/lib/shop", "--yes", "--json"))
    expect(not result["tested"] and result["jobs"] == ["report.timer"], "the timer, and no test", result)
    result = json.loads(alpha.clusterctl("protect", "shop", "--yes", "--json"))
    expect(not result["changed"] and not result["notes"], "the same choice", result)

    # The unit now fails on beta.
    beta.write("/etc/systemd/system/shop.service.d/fail.conf", "[Service]\nExecStartPre=/bin/false\n")
    beta.systemctl("daemon-reload")
    with pair.expecting("restarted", "restarts-used-up", "failover"):
        has(alpha.clusterctl("protect", "shop", "--with", "/var/lib/shop", *COPY, "--yes", code=1), "It runs on alpha")
    expect("state:" not in alpha.clusterctl("show", "config"), "no remembered choice", "one")
    alpha.clusterctl("is-owner", "shop")
    audit(app)
    handed_back(app, alpha, "shop", "report.timer")
    has(alpha.clusterctl("add", "service", "shop", "--address", SERVICE, "--no-protect", "--dry-run"),
        "/var/lib/shop would not follow", f"To protect it, run: clusterctl protect shop --address {SERVICE}")


NOTES = """#!/usr/bin/python3
import http.server, socketserver, psycopg2, redis
def query(*statement):
    with connection, connection.cursor() as cursor:
        cursor.execute(*statement)
        return cursor.fetchall() if cursor.description else None
connection, cache = psycopg2.connect(dbname="notes"), redis.Redis()
query("create table if not exists words (word text)")
cache.ping()
class Handler(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        if self.path != "/":
            query("insert into words values (%s)", [self.path])
            cache.set(self.path, 1)
        words = [word for word, in query("select word from words") if cache.get(word)]
        self.send_response(200)
        self.end_headers()
        self.wfile.write(repr(words).encode())
socketserver.TCPServer.allow_reuse_address = True
socketserver.TCPServer(("", 8081), Handler).serve_forever()
"""


class Notes(Application):
    """It needs both of its databases for each word, and never connects to them again."""
    packages, units = ("postgresql", "redis-server", "python3", "python3-psycopg2", "python3-redis"), ("notes",)

    def configure(self):
        self.alpha.write("/opt/notes/server", NOTES, 0o755)
        self.alpha.write("/etc/systemd/system/notes.service",
                         "[Unit]\nRequires=redis-server.service postgresql.service\nAfter=redis-server.service postgresql.service\n"
                         "[Service]\nUser=notes\nExecStart=/opt/notes/server\n[Install]\nWantedBy=multi-user.target\n")
        self.alpha.sh("useradd --system notes; runuser -u postgres -- sh -c 'createuser notes; createdb -O notes notes'\n"
                      "systemctl daemon-reload; systemctl enable --now notes")

    def write(self, word):
        fetch(self.address + ":8081", "/" + word)

    def read(self):
        return fetch(self.address + ":8081", "/")


def expect_reach(port, service, *wanted):
    """A third machine can connect at exactly the wanted addresses."""
    def connects(address):
        with socket.socket() as line:
            line.settimeout(5)
            return line.connect_ex((address, port)) == 0
    wait_for(f"port {port} to be open only at {wanted}",
             lambda: set(filter(connects, (service, *ADDRESSES.values()))) == set(wanted), limit=20)


def set_reach(node, reach):
    node.sh(f"clusterctl show config | sed 's/reach=\"nodes\"/reach=\"{reach}\"/' >/root/next.xml")
    node.clusterctl("apply", "/root/next.xml", "--yes")


def await_finding(node, part):
    wait_for(part, lambda: succeeds(node, "clusterctl compare || :; clusterctl check-standby || :")
             and part in str(node.status()["diagnosis"]["findings"]), limit=180, every=3)
    print(node.sh("clusterctl status || :"))


@pytest.mark.pair(**options_for(Notes))
def test_two_databases(pair):
    """An application finds both of its databases, and joins the pair's only address. They stay closed to other machines, and a
    power cut loses nothing that Redis had for a while. Root's directory is not taken on the application's word."""
    app = started(pair, Notes)
    alpha, beta = app.alpha, app.beta
    alpha.sh("install -d -m 700 /srv/secret; mkdir /srv/public; echo 1 | tee /srv/secret/key /srv/public/page\n"
             "printf 'a = /srv/secret\\nb = /srv/public\\n' >/opt/notes/own.ini; chown notes /opt/notes/own.ini")
    pair.setup()
    plan = json.loads(alpha.clusterctl("protect", "notes", *COPY, "--dry-run", "--json"))
    expect([each["name"] for each in plan["at_risk"]] == ["/srv/secret"] and "/srv/public" in plan["files"], "one of two", plan)
    has(alpha.clusterctl("protect", "notes", *COPY, "--without", "/srv/secret", "--yes"),
        "Database postgresql@", "/var/lib/redis, less", "append-only log", "and back")
    expect_reach(5432, SERVICE)
    set_reach(alpha, "all")
    expect_reach(5432, SERVICE, SERVICE, *ADDRESSES.values())
    app.group = "main"
    moves(app, beta)
    store(app, "queued")
    wait_for("the job's copy", lambda: succeeds(alpha, "grep -rq /queued /var/lib/clusterd-data/copies/*redis/files"), limit=60)
    settle(beta)
    beta.power_cut()
    audit(app)
    beta.boot()
    settle(alpha)
    handed_back(app, alpha, "notes", "redis-server")


SERVERS = {"mariadb": ("mariadb -e 'create database kept'", "mariadb -e 'show databases'"),
           "postgresql": ("runuser -u postgres createdb kept", "runuser -u postgres -- psql -l"),
           "redis-server": ("redis-cli set kept 1", "redis-cli keys '*'")}
SERVER_PACKAGES = ("mariadb-server", "postgresql", "redis-server")


@pytest.mark.pair(on_alpha=SERVER_PACKAGES, available=("mariadb-backup",))
def test_databases_alone(pair):
    """Each has listened on localhost, and is published at its address. Redis has no password, so that takes a second step."""
    alpha, beta = pair.both
    pair.setup()
    for number, (unit, (write, read)) in enumerate(SERVERS.items()):
        alpha.sh(write)
        has(alpha.clusterctl("protect", unit, "--address", f"10.0.0.{101 + number}", "--yes"), "and back")
        has(alpha.clusterctl("protect", unit, "--yes"), "Nothing new")
        settle(alpha)
        alpha.clusterctl("move", unit, "beta")
        has(beta.sh(read), "kept")
    expect_reach(3306, "10.0.0.101", "10.0.0.101")
    expect_reach(5432, "10.0.0.102", "10.0.0.102")
    expect_reach(6379, "10.0.0.103")
    set_reach(alpha, "group")
    expect_reach(6379, "10.0.0.103", "10.0.0.103")


SAMBA_PACKAGES = ("samba", "samba-vfs-modules", "smbclient")
RECYCLING_SHARE = """
useradd -G users ann; printf 'secret\\nsecret\\n' | smbpasswd -as ann
install -d -o ann /srv/office /srv/bin
printf '[office]\\npath = /srv/office\\nwritable = yes\\nvalid users = @users\\n' >>/etc/samba/smb.conf
printf 'vfs objects = recycle\\nrecycle:repository = /srv/bin/%%U\\n' >>/etc/samba/smb.conf
systemctl restart smbd
"""


@pytest.mark.pair(on_alpha=SAMBA_PACKAGES)
def test_recycling_share(pair):
    """A deleted file still reaches the bin beside its share. A user who leaves the share's group is reported."""
    alpha, beta = pair.both
    alpha.sh(RECYCLING_SHARE)
    pair.setup()
    command = ("protect", "smbd", *COPY, "--yes", "--no-test")
    has(alpha.clusterctl(*command, code=5), "from /srv/office to /srv/bin", "--with /srv'")
    alpha.clusterctl(*command, "--without", "setting:apart:/srv/bin", "--dry-run")
    alpha.clusterctl(*command, "--with", "/srv")
    settle(alpha)
    alpha.clusterctl("move", "main", "beta")
    alpha.sh(f"smbclient //{SERVICE}/office -U ann%secret -c 'put /etc/passwd letter; del letter'")
    beta.sh("test -s /srv/bin/ann/letter; gpasswd -d ann users; sed -i s,/srv/bin,/opt/bin, /etc/samba/smb.conf")
    await_finding(beta, "ann is in the Unix group users on alpha")
    await_finding(beta, "from /srv/office to /opt/bin")


def test_console_rights(pair):
    """A lock or a deletion on one node ends the session on the other, and a revocation reaches a node that was off."""
    alpha, beta = pair.both
    for node in (alpha, beta):
        node.sh("for user in ann bob eve; do useradd $user; echo $user:secret | chpasswd; done")
    pair.setup()
    enable = ("console", "--enable")
    alpha.clusterctl(*enable, "--administrator", "ann", "--operator", "bob", "--operator", "eve")
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    context.load_verify_locations(cadata=beta.sh("cat /etc/clusterd/remote/certificate.pem"))

    def on_beta(user):
        return Browser(7781, context, CLIENT, ADDRESSES["beta"]).log_in(user=user, password="secret")

    ann, bob, eve = map(on_beta, ("ann", "bob", "eve"))
    alpha.sh("usermod -L bob; userdel eve")
    wait_for("two sessions to end", lambda: [each.ask("/console/session").status for each in (ann, bob, eve)] == [200, 401, 401],
             limit=90, every=1)
    alpha.sh("usermod -U bob")
    wait_for("bob's rights", lambda: not succeeds(beta, "grep bob /etc/clusterd/suspended-users"), limit=90, every=1)
    on_beta("bob")
    has(alpha.clusterctl(*enable, "--revoke", "anne", code=1), "there is no user 'anne'")
    beta.power_off()
    wait_for("beta's absence", lambda: alpha.status()["nodes"][1]["state"] == "down", limit=60)
    has(alpha.clusterctl(*enable, "--revoke", "ann"), "beta is down")
    beta.boot()
    wait_for("the revocation", lambda: not succeeds(beta, "grep ann /etc/clusterd/administrators"), limit=90, every=1)
    alpha.clusterctl(*enable, "--operator", "ann")
    settle(alpha)
    session = on_beta("ann").session
    expect(session["role"] == "operate" and not session["may_apply"], "an operator", session)


@pytest.mark.pair(installed=("nginx",), on_alpha=("redis-server",))
def test_plain_service(pair):
    """nginx gets no offer. It later gets data, and then a database that cannot be replicated joins it."""
    alpha, beta = pair.both
    alpha.sh("mkdir /srv/uploads")
    alpha.sh("redis-cli set kept 1; redis-cli save; redis-cli replicaof 127.0.0.1 1")
    terminal = on_terminal(alpha, *SETUP, "--service", "nginx", "--port", "80", "--no-test")
    terminal.answer("Make these changes", "yes")
    expect("protect" not in terminal.finish(0), "no offer", "one")
    alpha.write("/etc/motto", "new\n")
    beta.write("/etc/motto", "old\n")
    has(alpha.clusterctl("protect", "nginx", "--with", "/srv/uploads", "--with", "/etc/motto", *COPY, "--yes",
                         "--without", "redis-server"),
        "no longer finish", "replace or remove /etc/motto", "and back")
    has(alpha.clusterctl("protect", "redis-server", "--yes", code=5), "protect redis-server --yes --with /var/lib/redis")
    has(alpha.clusterctl("protect", "redis-server", "--yes", "--with", "/var/lib/redis"), "Data /var/lib/redis", "and back")
    has(alpha.clusterctl("protect", "redis-server", "--yes"), "Nothing new")
    alpha.clusterctl("move", "nginx", "beta")
    has(beta.sh("redis-cli keys '*'"), "kept")
    beta.clusterctl("files", "log", "motto-files")
    beta.clusterctl("files", "revert", "motto-files", "1", "--yes")
    has(beta.sh("cat /etc/motto"), "old")


def publish(pair, name, version, control="", files=None):
    """Adds a package to a repository that each node has of its own."""
    with tempfile.TemporaryDirectory() as folder:
        os.chmod(folder, 0o755)
        head = f"Package: {name}\nVersion: {version}\nArchitecture: all\nMaintainer: <a@site.test>\nDescription: test\n{control}"
        for path, text in {"DEBIAN/control": head, **(files or {})}.items():
            os.makedirs(os.path.dirname(f"{folder}/{path}"), exist_ok=True)
            with open(f"{folder}/{path}", "w", encoding="ascii") as file:
                file.write(text)
            os.chmod(f"{folder}/{path}", 0o755 if text.startswith("#!") else 0o644)
        for node in pair.both:
            repository = node.root + "/srv/debs"
            os.makedirs(repository, exist_ok=True)
            script = 'cd "$0"; rm -f "$1"_*; dpkg-deb --build "$2" .; dpkg-scanpackages . > Packages'
            run(["sh", "-ec", script, repository, name, folder])
            node.write("/etc/apt/sources.list.d/own.list", "deb [trusted=yes] file:/srv/debs ./\n")


def unit_file(kind, settings, target):
    return f"[{kind}]\n{settings}\n[Install]\nWantedBy={target}.target\n"


RECORD = "/usr/bin/touch /var/tmp/ran-"
STARTED_UNITS = ("noisy.service", "noisy-helper.service", "noisy-port.socket", "noisy.timer")
NOISY = {
    "lib/systemd/system/noisy.service":
        unit_file("Service", f"ExecStartPre={RECORD}service\nExecStart=/bin/sleep infinity\nStateDirectory=noisy", "multi-user"),
    "lib/systemd/system/noisy-helper.service": unit_file("Service", f"Type=oneshot\nExecStart={RECORD}helper", "multi-user"),
    "lib/systemd/system/noisy-port.socket": unit_file("Socket", f"ListenStream=9099\nExecStartPre={RECORD}socket", "sockets"),
    "lib/systemd/system/noisy-port.service": "[Service]\nExecStart=/bin/true\n",
    "lib/systemd/system/noisy.timer": unit_file("Timer", "OnActiveSec=1\nAccuracySec=1\nUnit=noisy-job.service", "timers"),
    "lib/systemd/system/noisy-job.service": f"[Service]\nType=oneshot\nExecStart={RECORD}timer\n",
    "etc/cron.d/noisy": f"* * * * * root {RECORD}cron\n",
    "etc/init.d/noisy-old": "#!/bin/sh\n### BEGIN INIT INFO\n# Provides: noisy-old\n# Default-Start: 2 3 4 5\n"
                            f"# Default-Stop: 0 1 6\n### END INIT INFO\n[ $1 != start ] || {RECORD}script\n",
    "DEBIAN/conffiles": "/etc/cron.d/noisy\n",
    "DEBIAN/postinst": "#!/bin/sh -e\ntouch /run/installing\nwhile [ -e /run/slow ]; do sleep 1; done\n"
                       f"for unit in {' '.join(STARTED_UNITS)}; do deb-systemd-helper enable $unit; done\n"
                       "update-rc.d noisy-old defaults\nsystemctl daemon-reload\ninvoke-rc.d noisy-old start\n"
                       f"deb-systemd-invoke start {' '.join(STARTED_UNITS)}\n"}


@pytest.mark.pair(available=("cron", "perl"))
def test_installation(pair):
    """apt's removals and upgrades, old lists, interruptions, and a package that starts everything that it has."""
    alpha, beta = pair.both
    publish(pair, "rival", "1")
    publish(pair, "part", "1")
    beta.sh(f"apt-get update; {INSTALL} rival part cron")
    publish(pair, "part", "2")
    publish(pair, "noisy", "1", "Depends: part (>= 2), cron, perl\nConflicts: rival\n", NOISY)
    alpha.sh(f"apt-get update; {INSTALL} noisy")
    pair.setup()
    command = ("protect", "noisy", *COPY, "--yes", "--no-test")
    has(alpha.clusterctl(*command, code=5), "apt would remove rival")
    beta.sh("dpkg --remove rival; touch /run/slow")
    pair.flush()
    has(alpha.clusterctl(*command, "--dry-run"), "upgrade part")

    terminal = on_terminal(alpha, *command)
    wait_for("the installation", lambda: terminal.read() and succeeds(beta, "test -e /run/installing"), limit=180, every=0.5)
    terminal.type("\x03")
    has(terminal.finish(130), "To go on, run: clusterctl protect noisy")
    alpha.sh("systemctl is-active noisy")
    expect(beta.sh("cat /etc/cron.d/noisy") == "", "no job during the installation", "one")
    beta.power_cut()
    beta.boot()
    wait_for("beta", lambda: succeeds(alpha, "clusterctl check-standby"), limit=120, every=2)

    terminal = on_terminal(alpha, *command)
    terminal.wait("Restarting the application")
    for process in alpha.sh("pidof clusterctl").split():
        alpha.run(["kill", "-KILL", process])
    terminal.process.wait(timeout=30)
    alpha.clusterctl(*command)
    alpha.clusterctl("is-owner", "main")
    has(alpha.clusterctl(*command), "Nothing new")

    beta.power_off()
    beta.boot()
    beta.write("/etc/cron.d/witness", "* * * * * root touch /var/tmp/cron-has-run\n")
    wait_for("cron", lambda: succeeds(beta, "test -e /var/tmp/cron-has-run"), limit=150, every=2)
    is_off(beta, *STARTED_UNITS, "noisy-old")
    expect("ran-" not in beta.sh("ls /var/tmp"), "nothing to have run on beta", beta.sh("ls /var/tmp"))
