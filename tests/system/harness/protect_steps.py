"""Steps that the scenarios on bare machines share: they install, protect, move and audit an application."""
import http.client
import imaplib
import time

from harness.application import shell
from harness.probe import expect
from harness.setup_world import show
from tools import LabError, wait_for

INSTALL = "DEBIAN_FRONTEND=noninteractive apt-get install -y --no-install-recommends "
CLIENT_ERRORS = (OSError, imaplib.IMAP4.error, http.client.HTTPException)
STARTED = time.monotonic()


def clock():
    return "{:2}:{:02}".format(*divmod(round(time.monotonic() - STARTED), 60))


def announce(title):
    print(f"== {clock()} {title}", flush=True)


def patiently(what, attempt):
    def once():
        try:
            return attempt()
        except CLIENT_ERRORS as error:
            raise LabError(str(error)) from error
    return wait_for(what, once, limit=120, every=1)


def clusterctl(node, *arguments, code=0):
    print(f"   {clock()} {node.name}# clusterctl {' '.join(arguments)}", flush=True)
    done = node.run(["clusterctl", *arguments], check=False, timeout=1200)
    show(done.stdout + done.stderr)
    expect(done.returncode == code, f"exit code {code}", done.returncode)
    return done.stdout if "--json" in arguments else done.stdout + done.stderr


def protect(app, *options, code=0):
    return clusterctl(app.alpha, "protect", *app.units, "--address", app.service_address, *app.options, *options, code=code)


def audit(app):
    def has_all():
        text = app.read()
        missing = [word for word in app.words if word not in text]
        expect(not missing, f"also {missing}", text[-500:])
        return True
    patiently(f"{app.group} to have its state", has_all)


def store(app, word):
    patiently(f"{app.group} to store {word}", lambda: app.write(word) or True)
    app.words.append(word)
    audit(app)


def settle(node):
    def is_ready():
        node.run(["clusterctl", "check-standby"], timeout=120)
        return all(group["state"] == "online" for group in node.status()["groups"])
    wait_for("the standby to be ready", is_ready, limit=240, every=2)


def complaints(node, usual):
    status = node.status()
    if not status:
        return {f"{node.name} gives no status"}
    diagnosis = status["diagnosis"]
    found = {f"{each['code']}: {each['message']}" for each in diagnosis["findings"]
             if each["severity"] != "info" and each["code"] not in usual}
    return found or (set() if diagnosis["code"] in ("ok", *usual) else {diagnosis["code"]})


def install(app):
    if app.words:
        return
    announce(f"{app.group}: installation")
    app.alpha.run(["debconf-set-selections"], input=getattr(app, "answers", ""))
    if app.clients and not app.workstation.on():
        app.workstation.boot()
        shell(app.workstation, "apt-get update")
    for node, packages in ((app.alpha, app.packages), (app.workstation, app.clients)):
        if packages:
            shell(node, INSTALL + " ".join(packages))
    app.configure()
    store(app, "before-the-cluster")


def move(app, node):
    """The cluster notices the end of an obstacle only at its next look, and refuses until then."""
    def is_accepted():
        done = app.alpha.run(["clusterctl", "move", app.group, node.name], check=False, timeout=600)
        show(done.stdout + done.stderr)
        return done if done.returncode != 5 else None
    print(f"   {clock()} alpha# clusterctl move {app.group} {node.name}", flush=True)
    code = wait_for("the move to be accepted", is_accepted, limit=60, every=3).returncode
    expect(code == 0, "exit code 0", code)
