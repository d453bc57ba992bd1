"""The console of clusterd-remote, and `clusterctl console` without root: certificates, the real PAM library, roles and the fleet.

The accounts exist only in an overlay over /etc in the node's own mount namespace."""
import contextlib
import http.client
import os
import shutil
import ssl
import urllib.parse

import config
from console_client import Browser, LocalConsole, Server
from runner import scenario
from scenarios.console_server import event_messages, expect_status, write_assets
from scenarios.kept_secrets import GROUP_WITH_SECRET, SECRET
from tools import Skip, run as run_program, wait_for

PAM_FILE = "debian/clusterd.pam" if os.path.exists("/etc/pam.d/common-auth") else "rpm/clusterd.pam"
PACKAGING = os.path.join(os.path.dirname(os.path.abspath(__file__)), "../../../packaging")
PASSWORD = "correct hörse"

ACCOUNTS = """
mkdir /run/etc-upper /run/etc-work /run/programs
mount -t overlay overlay -o lowerdir=/etc,upperdir=/run/etc-upper,workdir=/run/etc-work /etc
mount --bind "$1" /run/programs
cp "$2" /etc/pam.d/clusterd
for group in clusterd clusterd-admin clusterd-login; do groupadd -f $group; done
add() { useradd --no-log-init --no-create-home "$@"; }
add -G clusterd lab-reader
add -G clusterd-admin lab-operator
add -G clusterd-admin --expiredate 2001-01-01 lab-expired
add -G clusterd-admin lab-empty
add lab-outsider
add lab-administrator
add -G clusterd,clusterd-admin,clusterd-login lab-service
for user in reader operator expired outsider administrator; do echo "lab-$user:$3"; done | chpasswd
passwd -d lab-empty
"""
CERTIFICATES = """
mkdir -m 755 /run/lab/tls && cd /run/lab/tls
new="-newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes"
openssl req -x509 $new -keyout ca.key -out ca.pem -subj /CN=ca -days 2 -addext keyUsage=keyCertSign
echo subjectAltName=IP:127.0.0.1,DNS:alpha.example > names
for name in node ann bob; do
  openssl req $new -keyout $name.key -out $name.csr -subj /CN=$name
  openssl x509 -req -in $name.csr -CA ca.pem -CAkey ca.key -CAcreateserial -days 2 -extfile names | cat - $name.key > $name.pem
done
: > empty.pem
chmod a+r *
"""
ASK_HELPER = r"""
import socket, sys
line = socket.socket(socket.AF_UNIX)
line.connect("/run/clusterd-administer.sock")
line.sendall("\0".join([*sys.argv[1:], "127.0.0.1", ""]).encode())
print(line.recv(1).decode(), end="")
"""


def prepare(run):
    absent = [each for each in ("useradd", "setpriv", "openssl", "systemd-socket-activate")
              if not shutil.which(each, path="/usr/sbin:/usr/bin")]
    absent += [each for each in ("clusterd-remote", "clusterd-login") if not os.path.exists(os.path.join(run.lab.bin_dir, each))]
    if absent:
        raise Skip(", ".join(absent))
    run.alpha.run(["sh", "-ec", ACCOUNTS, "sh", run.lab.bin_dir, os.path.join(PACKAGING, PAM_FILE), PASSWORD])
    run.alpha.mounts_at_boot = run.alpha.mounts()
    run.alpha.run(["sh", "-ec", CERTIFICATES])
    write_assets(run.alpha)
    run.start_both()


def as_user(user):
    return ["setpriv", "--reuid", user, "--regid", user, "--init-groups", "--no-new-privs"]


@contextlib.contextmanager
def remote(run, *options, clients="ca.pem", user="lab-service"):
    with Server(run.alpha, [*as_user(user), "/run/programs/clusterd-remote", "--address", "127.0.0.1", "--port", "0",
                            "--certificate", "/run/lab/tls/node.pem", "--key-file", "/run/lab/tls/node.key", "--clients-ca",
                            "/run/lab/tls/" + clients, "--assets", "/run/lab/page", *options]) as server:
        server.port = int(server.line().split()[-1])
        yield server


@contextlib.contextmanager
def verifier(run, path, *options):
    activation = ["systemd-socket-activate", "--inetd", "--accept", "-l", path]
    with Server(run.alpha, [*activation, "/run/programs/clusterd-login", *options]):
        wait_for("the verifier", lambda: run.alpha.run(["sh", "-ec", f"chgrp clusterd-login {path}; chmod 660 {path}"]))
        yield


def visitor(run, server, certificate=None, source="127.0.0.1"):
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    context.load_verify_locations(os.path.join(run.alpha.directory, "tls/ca.pem"))
    if certificate:
        context.load_cert_chain(os.path.join(run.alpha.directory, f"tls/{certificate}.pem"))
    return Browser(server.port, context, source)


def expect_roles(run, reader, operator):
    run.expect((reader.session["role"], operator.session["role"]) == ("look", "operate"), f"{reader.session} {operator.session}")
    expect_status(run, reader.ask("/console/operations", {"action": "move", "target": "web"}), 403, "a reader's move")
    run.expect(reader.value("/console/why?name=web")["name"] == "web", "a reader cannot ask why")
    xml = operator.value("/console/v1/config").decode()
    run.expect(operator.value("/console/config/check", {"xml": xml})["unchanged"], "an operator cannot check")
    expect_status(run, operator.ask("/console/operations", {"action": "apply", "xml": xml, "revision": 1}), 403, "apply")
    for action in ("move", "restart"):
        reason = f"{action} by {operator.session['method']}"
        done = operator.act(action, target="web", reason=reason)
        run.expect(done["state"] == "done", f"{action}: {done}")
        wait_for("the record", lambda: any(operator.session["user"] in each and reason in each for each in event_messages(reader)))


@scenario(fresh=True, **config.PATIENT)
def console_certificates(run):
    """Without --pam, only a certificate passes the handshake. Its name decides the role, and other sites cannot use it."""
    prepare(run)
    with remote(run, "--operator", "bob") as server:
        with contextlib.suppress(OSError, http.client.HTTPException):
            run.expect(False, f"the page is served without a certificate: {visitor(run, server).ask('/').status}")
        ann, bob = (visitor(run, server, name).log_in(certificate=True) for name in ("ann", "bob"))
        expect_roles(run, ann, bob)
        run.expect(ann.value("/console/login")["methods"] == ["certificate"], "passwords are offered")
        expect_status(run, ann.ask("/console/login", {"user": "lab-reader", "password": PASSWORD}), 401, "a password")
        expect_status(run, ann.ask("/console/login", {"token": ""}), 401, "a token")
        named = ann.ask("/console/session", headers={"Host": "alpha.example:7781"}).value
        run.expect(named["peer_url"] == "https://beta.example:7781/", f"the peer's console: {named}")
        expect_status(run, ann.ask("/", headers={"Host": "evil.example"}), 421, "a name that is not in the certificate")
        foreign = {"Origin": "https://evil.example"}
        expect_status(run, bob.ask("/v1/commands", {"verb": "move", "target": "web"}, foreign), 403, "another site's command")
        expect_status(run, bob.ask("/console/login", {"certificate": True}, foreign), 403, "another site's login")
        expect_status(run, visitor(run, server, "ann").ask("/v1/status"), 200, "the API")
        ann.session = bob.session
        expect_status(run, ann.ask("/console/session"), 401, "a session with another certificate")
    with remote(run, "--operator", "bob", "--session-seconds", "10", user="lab-reader") as server:
        bob = visitor(run, server, "bob").log_in(certificate=True)
        run.expect(bob.session["role"] == "look", "an operator has more rights than the service")
        wait_for("the session to expire", lambda: bob.ask("/console/session").status == 401, limit=60, every=0.5)


@scenario(fresh=True, **config.PATIENT)
def console_passwords(run):
    """With --pam, members of the two groups log in with their passwords, and nobody else does. Guessing is slowed down."""
    prepare(run)
    with remote(run, "--pam", clients="empty.pem") as server:
        good = {"user": "lab-reader", "password": PASSWORD}
        expect_status(run, visitor(run, server).ask("/console/login", good), 503, "a login without the verifier")
        with verifier(run, "/run/clusterd-login.sock"):
            run.expect(visitor(run, server).value("/console/login")["methods"] == ["password"], "the methods")
            expect_status(run, visitor(run, server).ask("/console/login", {"certificate": True}), 401, "no certificate")
            reader = visitor(run, server).log_in(**good)
            expect_roles(run, reader, visitor(run, server).log_in(user="lab-operator", password=PASSWORD))
            expect_status(run, reader.ask("/v1/status"), 401, "the API without a certificate")
            guesser = visitor(run, server, source="127.0.0.2")
            for user, password in (("lab-reader", "wrong"), ("lab-outsider", PASSWORD), ("lab-expired", PASSWORD),
                                   ("lab-empty", "anything"), ("lab-reader", PASSWORD + "\0more")):
                expect_status(run, guesser.ask("/console/login", {"user": user, "password": password}), 401, user)
            expect_status(run, guesser.ask("/console/login", good), 429, "a sixth attempt")
            visitor(run, server).log_in(**good)
        run.expect("correct h" not in server.log(), "the log has a password")


@scenario(fresh=True, **config.PATIENT)
def console_sessions_end_with_the_account(run):
    """A lock, an expiry, the loss of the role and a deletion each end that user's session, and nobody else's."""
    prepare(run)
    with remote(run, "--pam", clients="empty.pem") as server, verifier(run, "/run/clusterd-login.sock"):
        reader = visitor(run, server).log_in(user="lab-reader", password=PASSWORD)
        for change, repair in (("usermod -L", "usermod -U"), ("usermod -e 1", "usermod -e -1"),
                               ("usermod -G clusterd", "usermod -G clusterd-admin"), ("userdel", "true")):
            operator = visitor(run, server).log_in(user="lab-operator", password=PASSWORD)
            run.alpha.run([*change.split(), "lab-operator"])
            expect_status(run, operator.ask("/console/session"), 401, f"the session after {change}")
            expect_status(run, reader.ask("/console/session"), 200, "another user's session")
            run.alpha.run([*repair.split(), "lab-operator"])
        with reader.stream() as stream:
            run.alpha.run(["passwd", "-l", "lab-reader"])
            stream.wait("logout", lambda _: True)


def helper_admits(run, user, password):
    """Asks the privileged helper as the network server does, so that none of that server's checks apply."""
    return run.alpha.run([*as_user("lab-service"), "/usr/bin/python3", "-c", ASK_HELPER, user, password]).stdout == "+"


@scenario(fresh=True, extra=GROUP_WITH_SECRET, **config.PATIENT)
def console_administrators(run):
    """Only a user whom root has listed changes the configuration, and only with the password, which the helper itself verifies.
    The console shows no secret, and a change keeps it."""
    prepare(run)
    listing = "/etc/clusterd/administrators"
    run.alpha.run(["sh", "-ec", f"mkdir -p /etc/clusterd; umask 077; echo $(id -u lab-administrator) lab-administrator >{listing}\n"
                   f"echo 1 lab-operator >>{listing}"])
    with (remote(run, "--pam", clients="empty.pem") as server, verifier(run, "/run/clusterd-login.sock"),
          verifier(run, "/run/clusterd-administer.sock", "--administer")):
        ann = visitor(run, server).log_in(user="lab-administrator", password=PASSWORD)
        operator = visitor(run, server).log_in(user="lab-operator", password=PASSWORD)
        run.expect(ann.session["may_apply"] and not operator.session["may_apply"], f"{ann.session} {operator.session}")
        revision = run.alpha.status()["revision"]
        xml = ann.value("/console/v1/config").decode().replace("</cluster>", "<!-- changed in the console --></cluster>")
        change = {"action": "apply", "xml": xml, "revision": revision, "confirm_ms": 3_600_000}
        proof = {"Clusterd-Password": urllib.parse.quote(PASSWORD)}
        for browser, headers, code in ((ann, {}, "password-required"), (ann, {"Clusterd-Password": "wrong"}, "wrong-password"),
                                       (operator, proof, "forbidden")):
            refusal = browser.ask("/console/operations", change, headers)
            run.expect((refusal.status, refusal.value.get("code")) == (403, code), f"instead of {code}: {refusal.value}")
        with ann.stream() as stream:
            started = ann.ask("/console/operations", change, proof).value
            done = stream.wait("operation", lambda each: each["id"] == started["id"] and each["state"] != "running")
        run.expect(done["state"] == "done" and run.alpha.status()["revision"] == revision + 1, f"the change: {done}")
        run.expect(SECRET not in xml + operator.value("/console/v1/config").decode(), "the console shows the secret")
        run.expect(SECRET in run.alpha.ctl("show", "config").stdout, "the change has lost the secret")
        run.expect("lab-administrator" in run.alpha.ctl("show", "config", "--history").stdout, "the history lacks the user")
        for user, password, admitted in (("lab-administrator", PASSWORD, True), ("lab-administrator", "wrong", False),
                                         ("lab-operator", PASSWORD, False)):
            run.expect(helper_admits(run, user, password) == admitted, f"the helper's verdict on {user} with '{password}'")
        run.alpha.run(["chmod", "g+w", listing])
        run.expect(not helper_admits(run, "lab-administrator", PASSWORD), "a list that others can write to counts")
        run.expect("correct h" not in server.log(), "the log has a password")


@scenario(fresh=True, **config.PATIENT)
def console_without_root_and_fleet(run):
    """`clusterctl console` has its caller's role. The fleet lists an unreachable pair first, and its own pair once."""
    prepare(run)

    def local(user, *options):
        return LocalConsole(run.alpha, "--assets", "/run/lab/page", *options, under=as_user(user),
                            program="/run/programs/clusterctl")

    with local("lab-reader") as reader, local("lab-operator") as operator:
        expect_roles(run, reader.browser(), operator.browser())
    refused = run.alpha.run([*as_user("lab-outsider"), "/run/programs/clusterctl", "console"], check=False)
    run.expect(refused.returncode == 5, f"a user in neither group: {refused}")
    with remote(run) as server, remote(run, "--socket", "/run/lab/no-daemon") as broken:
        good, bad = (f"https://127.0.0.1:{each.port}" for each in (server, broken))
        with open(os.path.join(run.alpha.directory, "tls/fleet"), "w") as file:
            file.write(f"# The first node of this pair is down.\n{bad} {good}\n{bad}\n")
        run_program(["chmod", "a+r", file.name])
        with local("lab-reader", "--fleet", "/run/lab/tls/fleet", "--certificate", "/run/lab/tls/ann.pem", "--ca",
                   "/run/lab/tls/ca.pem") as console:
            browser = console.browser()
            expected = [(None, None, False, False), ("lab", good, True, True)]
            pairs = wait_for("the fleet", lambda: [
                pairs for pairs in [browser.value("/console/fleet")["pairs"]]
                if [(each["cluster"], each["url"], each["reachable"], each["local"]) for each in pairs] == expected], limit=60)[0]
            run.expect(pairs[0]["error"] and pairs[1]["groups"] == 1, f"the fleet: {pairs}")
