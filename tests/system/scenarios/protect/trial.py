"""What tests/system/protect does to the applications and to their machines. An application that fails leaves the run."""
import concurrent.futures
import contextlib
import json
import os
import time
import traceback

from harness.application import shell
from harness.package_world import ADDRESSES
from harness.probe import expect
from harness.protect_steps import CLIENT_ERRORS, announce, audit, clusterctl, complaints, install, move, protect, settle, store
from harness.setup_world import show
from tools import LabError, wait_for

from .untidy import await_state_finding


def write_while_on(app, node):
    """Returns the number of acknowledged writes."""
    number = 0
    with contextlib.suppress(*CLIENT_ERRORS, LabError):
        while node.on():
            app.write(f"busy-{number}.")
            app.words.append(f"busy-{number}.")
            number += 1
    return number


def failed_start(app):
    """The unit writes to the mount and then fails. It returns to systemd with that write."""
    drop_in = "/run/systemd/system/shop.service.d/fail.conf"
    app.alpha.write("/opt/shop/fail", "#!/bin/sh\n! mountpoint -q /var/lib/shop || [ ! -e /run/clusterd/units/shop-server ] "
                    "|| ! touch /var/lib/shop/late\n", 0o755)
    shell(app.alpha, f"mkdir {os.path.dirname(drop_in)}; printf '[Service]\\nExecStartPre=/opt/shop/fail\\n' > {drop_in}\n"
          "systemctl daemon-reload")
    expect("taken out of the cluster" in protect(app, "--yes", code=1), "an undo", "none")
    shell(app.alpha, f"if mountpoint /var/lib/shop; then exit 1; fi; rm /var/lib/shop/late {drop_in}; systemctl daemon-reload\n"
          "systemctl is-active report.timer")
    store(app, "after-the-undo")


def later_state(app):
    """A link leads to state that is not in the plan. That skips the test, until a further run adds it."""
    shell(app.alpha, "mkdir /srv/extra /srv/more; echo kept > /srv/extra/file; ln -s /srv/extra /var/lib/shop/extra")
    result = json.loads(protect(app, "--yes", "--json", "--with", "/srv/more"))
    expect(not result["tested"] and [each["name"] for each in result["at_risk"]] == ["/srv/extra"], "no test", result)
    await_state_finding(app.alpha, "/srv/extra")
    expect(json.loads(protect(app, "--yes", "--json", "--with", "/srv/extra"))["tested"], "a test", "none")


def adopt(app, is_short):
    if hasattr(app, "adopt"):
        app.adopt()
        app.address = app.service_address
        return
    if app.group == "shop" and not is_short:
        protect(app, "--dry-run")
        expect("needs --yes" in protect(app, code=5), "a refusal", "none")
        failed_start(app)
    expect("and back" in protect(app, "--yes"), "a test", "none")
    app.address = app.service_address
    if is_short:
        return
    expect("Nothing new" in protect(app, "--yes"), "no change", "a change")
    if app.group == "shop":
        later_state(app)


def move_twice(app):
    for owner, standby in ((app.beta, app.alpha), (app.alpha, app.beta)):
        store(app, "before-the-move-to-" + owner.name)
        settle(app.alpha)
        move(app, owner)
        audit(app)
        clusterctl(owner, "is-owner", app.group)
        clusterctl(standby, "is-owner", app.group, code=1)
        if owner is app.beta:
            app.check_jobs(owner, standby)
    getattr(app, "check_protected", lambda: None)()


def hand_back(app):
    owner = app.owner()
    clusterctl(owner, "remove", app.group, "--hand-back")
    app.address = ADDRESSES[owner.name]
    audit(app)


class Trial:
    """`failures` has the error of each application that has left. `warnings` has what status should not have said, and when."""

    def __init__(self, world, apps, on_failure, calm_limit):
        self.world, self.apps, self.on_failure, self.calm_limit = world, dict(apps), on_failure, calm_limit
        self.failures, self.warnings = {}, {}

    @contextlib.contextmanager
    def judging(self, name, step):
        try:
            yield
        except Exception as error:
            if not isinstance(error, LabError):
                traceback.print_exc()
            announce(f"{name} FAILED in the step {step}: {error}")
            self.failures[name] = f"{step}: {str(error).splitlines()[0][:200]}"
            self.on_failure(name)
            self.dismiss(self.apps.pop(name))

    def dismiss(self, app):
        getattr(app, "close", lambda: None)()
        for node in [node for node in self.world.nodes.values() if node.on()][:1]:
            show(node.run(["clusterctl", "status"], check=False).stdout)
            node.run(["clusterctl", "remove", app.group, "--yes"], check=False, timeout=300)
            node.systemctl("disable", "--now", *app.units, check=False, timeout=300)

    def for_each(self, step, action):
        for name, app in list(self.apps.items()):
            with self.judging(name, step):
                action(app)

    def await_all_well(self, step):
        """A warning is reported once, and is not waited for again."""
        found = set()

        def is_calm():
            found.clear()
            for node in self.world.nodes.values():
                found.update(complaints(node, self.world.usual_warnings) - self.warnings.keys())
            return not found
        try:
            wait_for("all to be well", is_calm, limit=self.calm_limit, every=2)
        except LabError:
            announce(f"WARNING: status is not all well after {step}")
            show(self.world["alpha"].run(["clusterctl", "status"], check=False).stdout)
            self.warnings |= dict.fromkeys(found, step)

    def protect_all(self, is_short):
        for name, app in list(self.apps.items()):
            with self.judging(name, "protect"):
                install(app)
                self.world.prepare_storage(app)
                announce(f"{name}: protect")
                adopt(app, is_short)
                self.await_all_well(f"protecting {name}")
                move_twice(app)
        self.await_all_well("the moves")

    def power_cut(self):
        alpha = self.world["alpha"]
        settle(alpha)
        self.for_each("power_cut", lambda app: store(app, "before-the-power-cut"))
        written = time.monotonic()

        def is_copied():
            ages = [data["standby_age_ms"] for group in alpha.status()["groups"] for data in group.get("data", [])
                    if data["storage"] == "copy"]
            # Mosquitto saves once a second.
            return all(age is not None and 0 <= age < 1000 * (time.monotonic() - written - 5) for age in [0, *ages])
        wait_for("the copies to have the words", is_copied, limit=120, every=1)
        with concurrent.futures.ThreadPoolExecutor() as pool:
            busy = [app for app in self.apps.values() if app.flushes and not self.world.loses_writes]
            writers = [pool.submit(write_while_on, app, alpha) for app in busy]
            try:
                wait_for("the clients to write", lambda: all("busy-5." in app.words for app in busy), limit=120)
            finally:
                alpha.power_cut()
            for app, writer in zip(busy, writers):
                announce(f"{app.group} has acknowledged {writer.result()} writes of a client that was busy at the power cut")
        self.for_each("power_cut", lambda app: (audit(app), store(app, "after-the-power-cut")))
        alpha.boot()
        settle(self.world["beta"])
        self.await_all_well("the power cut")

    def reboots(self):
        for node in self.world.nodes.values():
            node.power_off()
        for node in self.world.nodes.values():
            node.boot()
        self.for_each("reboots", lambda app: (audit(app), store(app, "after-the-reboots")))
        settle(self.world["alpha"])
        self.await_all_well("the reboots")
        clusterctl(self.world["alpha"], "status")

    def hand_back(self):
        self.for_each("hand_back", hand_back)
        self.await_all_well("the hand-back")
