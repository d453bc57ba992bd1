"""The standby: check-standby reports ready only if a takeover would work, and a filesystem that is mounted there is removed."""
import json
import os
import shutil

import config
from runner import scenario
from scenarios.reservations import audit_data, begin, data, group, online_on, writes_on
from tools import wait_for


def report(run, node=None):
    (node or run.alpha).ctl("check-standby")  # This result may come from an inspection that began before the last change.
    done = (node or run.alpha).ctl("check-standby")
    return done.returncode, " ".join(done.stdout.split())


def expect_not_ready(run, words):
    for node in (run.alpha, run.beta):
        code, text = report(run, node)
        run.expect(code == 1 and words in text, f"{node.name} should report '{words}', but reports: {text}")


def expect_ready(run):
    code, text = report(run)
    run.expect(code == 0, f"it should be ready, but reports: {text}")


def is_mounted(node, point):
    return node.run(["findmnt", "-n", point], check=False).returncode == 0


def count_events(run, words):
    """A warning that lasts for some seconds is repeated in a `problem` event, which is not counted."""
    events = map(json.loads, run.alpha.ctl("--json", "events", "-n", "1000", check=True).stdout.splitlines())
    return sum(words in each["message"] for each in events if each["kind"] != "problem")


def wait_for_stray_event(run, words):
    def found():
        return words in " ".join(run.alpha.ctl("events", "-n", "1000").stdout.split())
    wait_for(f"an event that contains '{words}'", found, limit=60)


@scenario(disk="none", fresh=True, **config.PATIENT)
def standby_without_a_third_vote(run):
    """Without a quorum disk the standby is not ready, because it would not take over from a node that loses power."""
    run.start_both()
    expect_not_ready(run, "no third vote")


@scenario(fresh=True, **config.PATIENT, extra="""  <group name="link" preferred="alpha" start="manual">
    <ocf name="proxy" agent="heartbeat:symlink"/>
  </group>
""")
def standby_whose_agent_cannot_start(run):
    """An OCF agent that reports a wrong configuration when it is probed makes the standby not ready."""
    run.start_both()
    expect_not_ready(run, "the agent heartbeat:symlink reports that the resource's configuration is invalid (6)")


@scenario(shared=True, extra=data("permit"), **config.PATIENT)
def standby_with_another_uid(run):
    """A paused standby is not ready. Neither is one on which the owner of the group's files has another uid."""
    begin(run)
    expect_ready(run)
    run.alpha.ctl("pause", "beta", check=True)
    expect_not_ready(run, "is paused")
    run.alpha.ctl("resume", "beta", check=True)
    for node, uid in ((run.alpha, 4711), (run.beta, 4712)):
        copy = os.path.join(node.directory, "passwd")
        shutil.copy("/etc/passwd", copy)
        with open(copy, "a") as file:
            file.write(f"shop:x:{uid}:0::/:/bin/false\n")
        node.run(["mount", "--bind", "/run/lab/passwd", "/etc/passwd"], check=True)
    try:
        run.alpha.run(["install", "-d", "-o", "shop", "/run/data/shop"], check=True)
        expect_not_ready(run, "user shop has uid 4712 on beta, but 4711 on alpha")
    finally:
        for node in (run.alpha, run.beta):
            node.run(["umount", "--lazy", "/etc/passwd"], check=True)  # An inspection may have the file open.
    expect_ready(run)


@scenario(shared=True, extra=data("permit"))
def stray_mount_on_the_standby(run):
    """The shared filesystem is mounted on the standby, by hand and before clusterd starts. It is shut down and unmounted each time,
    and the owner keeps writing. A reload leaves the owner's mount alone."""
    begin(run)
    # Read-only and without the journal, so that the mount itself does no damage which the audit would find.
    mount = ["mount", "-o", "ro,noload", "/run/shared-fs"]
    run.step("by hand, in another place")
    run.beta.run(["mkdir", "/run/other"], check=True)
    run.beta.run([*mount, "/run/other"], check=True)
    wait_for_stray_event(run, "mounted at /run/other outside the cluster. The filesystem was shut down and unmounted")
    run.expect(not is_mounted(run.beta, "/run/other"), "it is still mounted")
    run.expect("stray-found" in [each["code"] for each in run.view(run.alpha)["diagnosis"]["findings"]], "status does not warn")
    run.step("before clusterd starts, as by fstab")
    run.expect(run.beta.terminate() == 0, "clusterd did not exit with 0")
    run.beta.run([*mount, "/run/data"], check=True)
    run.beta.start()
    wait_for_stray_event(run, "mounted at /run/data outside the cluster. The filesystem was shut down and unmounted")
    run.expect(not is_mounted(run.beta, "/run/data"), "it is still mounted")
    run.settled("alpha")
    run.step("the owner is reloaded")
    worker = run.alpha.the("clusterd-worker").pid
    run.alpha.reload()
    wait_for("a new worker", lambda: run.alpha.the("clusterd-worker").pid != worker)
    run.settled("alpha")
    writes_on(run, run.alpha)
    run.expect(count_events(run, "The filesystem was shut down") == 2, "another mount was shut down")
    run.alpha.ctl("move", "data", "--to", "beta", check=True)
    online_on(run, "beta", run.beta)
    writes_on(run, run.beta)
    audit_data(run)


@scenario(shared=True, extra=data("permit"))
def mount_by_hand_on_the_owner(run):
    """A mount by hand on the owner of an offline group is unmounted without a shutdown. During maintenance it stays."""
    begin(run)
    run.alpha.ctl("offline", "data", check=True)
    run.alpha.run(["mount", "/run/shared-fs", "/run/data"], check=True)
    wait_for_stray_event(run, "outside the cluster. The filesystem was unmounted")
    run.alpha.ctl("online", "data", check=True)
    writes_on(run, run.alpha)
    run.alpha.ctl("maintenance", "on", "data", check=True)
    for pid in run.alpha.run(["fuser", "/run/data/records"], check=True).stdout.split():
        run.alpha.run(["kill", "-9", pid], check=True)
    wait_for("the unmount", lambda: run.alpha.run(["umount", "/run/data"], check=False).returncode == 0, limit=60)
    wait_for("the unmount to be noticed", lambda: filesystem_state(run) != "online", limit=60)
    run.alpha.run(["mount", "/run/shared-fs", "/run/data"], check=True)
    wait_for("the mount to be adopted", lambda: filesystem_state(run) == "online", limit=60)
    run.alpha.ctl("maintenance", "off", "data", check=True)
    wait_for_stray_event(run, "root: maintenance off data")
    online_on(run, "alpha", run.alpha)
    writes_on(run, run.alpha)
    run.expect(count_events(run, "/run/shared-fs was mounted") == 1, "the mount of the maintenance was removed")


def filesystem_state(run):
    return next(each["state"] for each in group(run, run.alpha)["resources"] if each["name"] == "data-fs")
