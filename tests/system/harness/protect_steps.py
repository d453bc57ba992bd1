"""Steps that the scenarios on bare machines share: they install, protect, move and audit an application."""
import http.client
import imaplib
import re

from harness.output import announce
from harness.probe import expect
from tools import LabError, wait_for

CLIENT_ERRORS = (OSError, imaplib.IMAP4.error, http.client.HTTPException)


def patiently(what, attempt):
    def once():
        try:
            return attempt()
        except CLIENT_ERRORS as error:
            raise LabError(str(error)) from error
    return wait_for(what, once, limit=120, every=1)


def protect(app, *options, code=0):
    return app.alpha.clusterctl("protect", *app.units, "--address", app.service_address, *app.options, *options, code=code)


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
    wait_for("the standby to be ready", is_ready, limit=240, every=1)


def complaints(node):
    status, usual = node.status(), node.usual_warnings
    if not status:
        return {f"{node.name} gives no status"}
    diagnosis = status["diagnosis"]
    found = {f"{each['code']}: {each['message']}" for each in diagnosis["findings"]
             if each["severity"] != "info" and each["code"] not in usual}
    return found or (set() if diagnosis["code"] in ("ok", *usual) else {diagnosis["code"]})


def await_all_well(pair):
    def is_calm():
        found = complaints(pair.alpha) | complaints(pair.beta)
        expect(not found, "no warning", found)
        return True
    wait_for("all to be well", is_calm, limit=180, every=1)


def findings(node, code):
    return [each for each in node.status()["diagnosis"]["findings"] if each["code"] == code]


def await_finding(node, pattern):
    def found():
        return [each for each in node.status()["diagnosis"]["findings"] if re.search(pattern, each["message"])]
    finding = wait_for(f"a finding with '{pattern}'", found, limit=150, every=1)[0]
    announce(f"{finding['message']} {finding['next']}")
    return finding


def run_daily_jobs(pair):
    """Afterwards, neither node may have a failed unit."""
    announce("The daily jobs")
    for node in pair.both:
        node.sh("""timers=$(systemctl list-units --type=timer --state=active --plain --no-legend | awk '!/^apt-/ { print $1 }')
            systemctl start $(systemctl show -P Unit $timers) || :
            systemctl list-units --failed --plain --no-legend; run-parts /etc/cron.daily""")
    settle(pair.alpha)

    def none_has_failed():
        for node in pair.both:
            # A container can load no modules.
            failed = node.sh("systemctl list-units --failed --plain --no-legend | grep -v ^systemd-modules-load || :")
            expect(not failed.strip(), f"no failed unit on {node.name}", failed)
        return True
    wait_for("the failures of stock housekeeping to be cleared", none_has_failed, limit=150, every=3)


def install(app):
    """apt runs only for the packages that the pair's options have not brought."""
    announce(f"{app.group}: installation")
    options = app.pair.options
    if app.answers:
        app.alpha.run(["debconf-set-selections"], input=app.answers)
    if set(app.packages) - {*options.installed, *options.on_alpha}:
        app.alpha.apt_install(*app.packages)
    if set(app.clients) - set(options.on_workstation):
        app.workstation.apt_install(*app.clients)
    app.configure()
    store(app, "before-the-cluster")
    app.pair.flush()


def move(app, node):
    """A move must be accepted once `check-standby` has passed."""
    settle(app.alpha)
    app.alpha.clusterctl("move", app.group, node.name)


def replace_standby(pair, owner):
    """A wiped machine takes its place, with one command. Returns that machine."""
    announce("The standby is replaced")
    lost = pair.other(owner)
    new = pair.replace(lost.name)
    new.boot()
    new.install_clusterd()
    owner.sh("rm -f /root/.ssh/known_hosts")
    screen = owner.clusterctl("replace-node", new.name, "--yes")
    expect("To finish" not in screen and "Warning" not in screen, "no further step", screen)
    await_all_well(pair)
    return new
