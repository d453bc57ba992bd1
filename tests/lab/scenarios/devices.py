"""SCSI behaviour, imitated: Debian's fence_scsi with a mock of sg_persist, and the wait for a quorum disk after a boot."""
import json
import os
import re

import config
from runner import PERMIT_MS, scenario
from scenarios.fencing import online_on
from tools import boot_ms, wait_for

# A registered key is a file in the directory `keys`, which both nodes see.
SG_PERSIST = """#!/bin/sh
cd {state} || exit 1
key=$(echo "$*" | sed -n 's/.*-S \\([^ ]*\\).*/\\1/p')
case " $* " in
  *" -k "*) ls keys | sed 's/^/    0x/' ;;
  *" -r "*) [ ! -e reserved ] || echo "    Key=0xff " ;;
  *" -I "*) touch "keys/$key"; echo "$key" >> registrations ;;
  *" -R "*) touch reserved ;;
  *" -A "*) rm "keys/$key" ;;
esac
"""
KEYS = {"alpha": "a1", "beta": "b2"}
SCSI_FENCES = "".join(f"""  <fence name="scsi-{name}" node="{name}" agent="/run/lab/fence_scsi">
    <param name="key" value="{key}"/> <param name="devices" value="/run/lab/data"/>
    <param name="sg_persist_path" value="/run/lab/sg_persist"/> <param name="sg_turs_path" value="/bin/true"/>
  </fence>
""" for name, key in KEYS.items())
FENCED_GROUP = SCSI_FENCES + """  <group name="db" preferred="alpha">
    <disk name="db-disk" device="/run/lab/data" protection="fence"/>
  </group>
"""
PLAIN_GROUP = """  <group name="db" preferred="alpha">
    <disk name="db-disk" device="/run/lab/data" protection="permit"/>
  </group>
"""


def install_script(node, name, text):
    path = os.path.join(node.directory, name)
    with open(path, "w") as file:
        file.write(text)
    os.chmod(path, 0o755)


def install_fence_scsi(run):
    """Returns a function that lists the registered keys."""
    state = os.path.join(run.lab.base, "scsi")
    os.makedirs(os.path.join(state, "keys"))
    for node in (run.alpha, run.beta):
        install_script(node, "sg_persist", SG_PERSIST.format(state=state))
        install_script(node, "fence_scsi", '#!/bin/sh\nexec unshare --net /usr/sbin/fence_scsi "$@"\n')
        os.symlink(run.lab.data_device(), os.path.join(node.directory, "data"))
    return lambda: sorted(os.listdir(os.path.join(state, "keys")))


@scenario(fresh=True, extra=FENCED_GROUP)
def storage_fenced(run):
    """Both nodes register their keys at the start. A hung owner loses its key, but nothing is taken over before its permit has
    expired. It registers again once it has stopped everything."""
    keys = install_fence_scsi(run)
    run.start_both()
    online_on(run, run.alpha, "db")
    wait_for("both nodes to be unfenced", lambda: keys() == ["a1", "b2"], limit=60)
    run.step("the owner hangs")
    with run.watching() as probe:
        when = run.alpha.freeze()
        probe.wait_served(by="beta", since=when)
        online_on(run, run.beta, "db")
        run.judge(probe, blackout_below=3 * PERMIT_MS)
    run.expect(keys() == ["b2"], f"registered after the takeover: {keys()}")
    history = run.beta.ctl("fence", "history", check=True).stdout
    run.expect("alpha is cut off from the storage" in " ".join(history.split()), history)
    run.expect("unfences itself" in run.beta.ctl("fence", "on", "alpha").stderr, "'fence on' ran on the wrong node")
    run.step("it wakes up, and the group moves back")
    run.alpha.thaw()
    wait_for("alpha to unfence itself", lambda: keys() == ["a1", "b2"], limit=90)
    run.settled("beta")
    run.beta.ctl("move", "db", check=True, timeout=60)
    online_on(run, run.alpha, "db")


@scenario(fresh=True, extra=PLAIN_GROUP, **config.PATIENT)
def storage_fence_added(run):
    """The devices are applied while a disk is online. The owner registers first, so the standby does not lock it out."""
    keys = install_fence_scsi(run)
    run.start_both()
    online_on(run, run.alpha, "db")
    with open(os.path.join(run.alpha.directory, "cluster.xml")) as file:
        xml = file.read().replace(PLAIN_GROUP, SCSI_FENCES + PLAIN_GROUP)
    with open(os.path.join(run.alpha.directory, "next.xml"), "w") as file:
        file.write(xml)
    run.alpha.ctl("apply", "--yes", "/run/lab/next.xml", check=True, timeout=120)
    wait_for("both nodes to be unfenced", lambda: keys() == ["a1", "b2"], limit=60)
    with open(os.path.join(run.lab.base, "scsi", "registrations")) as file:
        run.expect(file.readline().strip() == "a1", "the standby registered before the owner")
    run.lab.baseline.clear()  # The devices have agent hosts of their own, which the audit would count as leaks.


@scenario(fresh=True, extra=re.sub('<param name="key"[^>]*>', "", SCSI_FENCES) + PLAIN_GROUP)
def storage_fence_without_key(run):
    """Unfencing fails. A group that waits for no fence starts anyway, and the status has a warning."""
    install_fence_scsi(run)
    run.start_both()
    online_on(run, run.alpha, "db")
    wait_for("the warning", lambda: "could not give this node access" in json.dumps(run.view(run.alpha)), limit=30)


def start_as_after_a_boot(run, node):
    """Gives the node's quorum disk a SCSI timeout of 180 s, and clusterd a clock on which the machine booted 10 s ago."""
    device = os.stat(run.lab.disk_path(node)).st_rdev
    folder = f"/sys/dev/block/{os.major(device)}:{os.minor(device)}/device"
    node.run(["sh", "-ec", f"mount -t tmpfs lab /sys/dev/block; mkdir -p {folder}; echo 180 > {folder}/timeout"])
    node.run(["rm", "-rf", "/run/clusterd"])
    node.start(under=["unshare", "--time", f"--boottime={10 - int(boot_ms() / 1000)}"])


@scenario(fresh=True, disk="loop")
def rolling_reboot(run):
    """The standby has just booted and may not write to the quorum disk yet. It reports that, and the owner hands over its vote
    when it is stopped, so the service keeps running."""
    run.start_both()
    run.beta.terminate()
    start_as_after_a_boot(run, run.beta)
    run.settled("alpha")
    wait_for("the wait to be shown", lambda: "has just booted" in json.dumps(run.view(run.beta)["quorum"]), limit=20)
    wait_for("check-standby to show it", lambda: "has just booted" in " ".join(run.beta.ctl("check-standby").stdout.split()))
    with run.watching() as probe:
        run.alpha.terminate()
        probe.hold(3 * PERMIT_MS / 1000)
        run.judge(probe, blackout_below=2 * PERMIT_MS)
    run.expect(run.permit(run.beta) == "alone", "beta has no permit")
    run.beta.run(["umount", "/sys/dev/block"])
    run.alpha.start()
    run.settled("beta")
