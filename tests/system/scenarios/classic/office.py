"""The hand-written pair as a file and print server, with real clients."""
import contextlib
import fcntl
import os
import re
import time

import pytest

from harness import classic_pair
from harness.classic_pair import PAGE, smbclient
from harness.machine import Loop
from harness.manual import play_section
from harness.network import CLIENT, SERVICE
from harness.output import announce
from harness.protect_steps import await_all_well, findings, patiently, settle
from scenarios.console.chromium import Calls, drive
from scenarios.protect.print_applications import Printer
from tools import run, wait_for

from .shared_faults import resource, starts

LABELS = f'<print-queue name="labels" device="paper://{CLIENT}:9100" model="raw" depends="cups"/>'
# Exit status 4 asks the scheduler to pause the queue.
BACKEND = """#!/bin/sh
[ $# -gt 0 ] || exit 0
[ -e /srv/office/paper ] || { echo "ERROR: Out of paper" >&2; exit 4; }
DEVICE_URI=socket://${DEVICE_URI#*//} exec /usr/lib/cups/backend/socket "$@"
"""
LOOP_SET_FD = 0x4C00
pytestmark = pytest.mark.pair(stage="off", short_timers=True, available=("cups",))


def running_office(pair):
    classic_pair.wire_up(pair)
    pair.install_and_boot()
    for node in pair.both:
        node.apt_install("cups")
        node.systemctl("start", "cups")
        node.write("/usr/lib/cups/backend/paper", BACKEND, 0o700)
    classic_pair.prepare(pair)
    play_section(pair, "Prepare CUPS", PAGE)
    xml = classic_pair.quick_xml(prints=True).replace("10.0.0.20", CLIENT)
    classic_pair.start(pair, xml.replace("<ip-address", LABELS + "<ip-address"))
    await_all_well(pair)


def owner_of(pair):
    return pair[pair.alpha.group("notes")["owner"]]


def submit(queue, word):
    patiently("a job", lambda: run(["lp", "-h", SERVICE, "-d", queue, "-o", "raw"], input=word + "\n", timeout=10))


def await_pause(node, queue, reason):
    wait_for(f"the pause of {queue}", lambda: f"paused ({reason})" in resource(node, queue)["message"], 60, 0.5)
    assert resource(node, queue)["state"] == "online"


def move(pair):
    owner = owner_of(pair)
    settle(owner)
    screen = owner.clusterctl("move notes")
    return " ".join(screen.split())


def pause_printers(pair):
    pair.alpha.sh("cupsdisable -r 'toner change' laser")
    for queue, word in (("laser", "first"), ("laser", "second"), ("labels", "third")):
        submit(queue, word)
    await_pause(pair.alpha, "laser", "toner change")
    await_pause(pair.alpha, "labels", "Out of paper")


def paused_printers(pair):
    printer, before = Printer(), starts(pair.alpha)
    pause_printers(pair)
    assert starts(pair.alpha) == before
    move(pair)
    smbclient("docs", "put /etc/passwd before-the-cut")
    submit("laser", "fourth")
    with pair.expecting("takeover"):
        pair.beta.power_cut()
        pair.await_online("notes", on=pair.alpha)
        pair.beta.boot()
    await_pause(pair.alpha, "laser", "toner change")
    await_pause(pair.alpha, "labels", "Out of paper")
    assert "before-the-cut" in smbclient("docs", "ls") and not printer.paper
    pair.alpha.sh("touch /srv/office/paper; cupsenable laser labels")
    wait_for("empty queues", lambda: not pair.alpha.sh("lpstat -o"), 60, 0.5)
    await_all_well(pair)
    move(pair)
    submit("laser", "last")
    wait_for("the last job", lambda: "last" in printer.paper, 60, 0.5)
    assert sorted(printer.paper.split()) == ["first", "fourth", "last", "second", "third"]


def hang(pair, name, unit, is_served):
    owner = owner_of(pair)
    invocation, began = owner.sh(f"systemctl show -P InvocationID {unit}"), time.monotonic()
    with pair.expecting("restarted"):
        owner.systemctl("kill", "--signal=STOP", unit)
        wait_for(f"a new {unit}", lambda: owner.sh(f"systemctl show -P InvocationID {unit}") != invocation, 120, 1)
        patiently("the service", is_served)
        announce(f"{unit} was back after {time.monotonic() - began:.0f} s")
        pair.await_online("notes", on=owner)
    assert {each["name"] for each in owner.group("notes")["resources"] if each["restarts_in_window"]} == {name}


def hung_servers(pair):
    hang(pair, "samba", "smbd", lambda: smbclient("docs", "ls", 3))
    owner_of(pair).clusterctl("reset notes")
    hang(pair, "cups", "cups", lambda: run(["lpstat", "-h", SERVICE, "-a", "laser"], timeout=3))
    owner_of(pair).clusterctl("reset notes")


def hidden_filesystem(pair):
    for point in ("/srv/office", "/srv"):
        owner = owner_of(pair)
        with pair.expecting("failover", "restarts-used-up"):
            owner.sh(f"mount -t tmpfs stray {point}")
            pair.await_online("notes", on=pair.other(owner))
        assert f"stray was mounted on {point}" in " ".join(owner.clusterctl("why notes").split())
        assert "before-the-cut" in smbclient("docs", "ls")
        owner.clusterctl("reset notes")
        owner.clusterctl("move notes --force")  # A fault so soon after a start counts against the node until it starts again.


def holders(pair):
    owner = owner_of(pair)
    before = starts(owner)
    owner.sh("truncate --size 4M /srv/office/docs/disk.img")
    image = os.open(f"/proc/{owner.init[0]}/root/srv/office/docs/disk.img", os.O_RDWR)
    with contextlib.ExitStack() as attached:  # losetup would resolve the path outside the machine.
        device = run(["losetup", "--find"]).stdout.strip()
        with open(device, "rb+") as loop:
            fcntl.ioctl(loop, LOOP_SET_FD, image)
        os.close(image)
        attached.callback(run, ["losetup", "--detach", device])
        refusal = " ".join(pair.other(owner).clusterctl("move notes", code=5).split())
        assert f"losetup --detach {device}" in refusal and starts(owner) == before
    announce("The stop can end a process, and a copy of the mount")
    owner.sh("""systemd-run --working-directory=/srv/office/docs sleep infinity
        systemd-run --unit=keeper --property=Type=exec unshare --mount tail -f /dev/null""")
    wait_for("the namespace", lambda: owner.sh("pidof tail"), 10, 0.1)
    screen = move(pair)
    assert re.search(r"ends these processes, which use /srv/office: sleep .* namespaces of these processes: tail", screen)
    owner.systemctl("stop", "keeper")


def new_user(pair):
    owner_of(pair).sh("useradd --groups office eve; printf 'word\\nword\\n' | smbpasswd -s -a eve")
    move(pair)
    patiently("her login", lambda: run(["smbclient", "-U", "eve%word", f"//{SERVICE}/docs", "-c", "put /etc/passwd hers"]))


def persistent_maintenance(pair):
    owner = owner_of(pair)
    standby = pair.other(owner)
    standby.clusterctl("maintenance on notes --persistent")
    assert standby.group("notes")["failover"]["answer"] == "no"
    owner.systemctl("stop", "notes")
    owner.power_off()
    wait_for("the reason", lambda: "because its maintenance is persistent" in standby.clusterctl("status", code=None), 30, 0.5)
    owner.boot()
    wait_for("the pair", lambda: all(each["state"] == "up" for each in owner.status()["nodes"]), 60, 0.5)
    print(owner.clusterctl("status", code=None))
    assert owner.group("notes")["maintenance_persistent"] and owner_of(pair) is owner
    for node in pair.both:
        node.sh("! systemctl is-active notes smbd")
    announce("The operator gives up on the owner")
    owner.power_cut()
    wait_for("the reason", lambda: "because its maintenance is persistent" in standby.clusterctl("status", code=None), 30, 0.5)
    with pair.expecting("takeover"):
        patiently("the standby's quorum", lambda: standby.clusterctl("maintenance off notes"))
        pair.await_online("notes", on=standby)
    owner.boot()


def test_office(pair):
    running_office(pair)
    for step in (paused_printers, new_user, holders, hidden_filesystem, persistent_maintenance):
        announce(step.__name__.replace("_", " "))
        step(pair)
        await_all_well(pair)


def test_hung_servers(pair):
    running_office(pair)
    hung_servers(pair)
    await_all_well(pair)


@pytest.mark.load(1)
def test_console(pair):
    running_office(pair)
    pause_printers(pair)
    hang(pair, "samba", "smbd", lambda: smbclient("docs", "ls", 3))
    drive("office", Calls(pair))


def pair_on_one_disk(pair, filesystem):
    image = pair.add_disk("/dev/disk/by-id/scsi-data", "300M", filesystem)
    pair.install_and_boot()
    for node in pair.both:
        node.sh("mkdir /srv/x")
    head = re.sub(r' <link address="192[^>]*>|<group.*', "", classic_pair.quick_xml(), flags=re.S)
    pair.start(head + '<group name="notes" preferred="alpha"><filesystem name="data" device="/dev/disk/by-id/scsi-data" '
                      f'mount="/srv/x" type="{filesystem}" protection="permit"/></group></cluster>', "office")
    pair.await_online("notes", on=pair.alpha)
    return image


def cut_power(pair, node):
    with pair.expecting("takeover"):
        node.power_cut()
        pair.await_online("notes", on=pair.other(node))
        node.boot()
    await_all_well(pair)


@pytest.mark.parametrize("filesystem", ["ext4", "xfs"])
@pytest.mark.pair(stage="off", short_timers=True, available=())
def test_older_copy(pair, filesystem):
    alpha, beta = pair.both
    image = pair_on_one_disk(pair, filesystem)
    announce("A restore of the files and a power cut block nothing")
    alpha.sh("echo old >/srv/x/word; tar -cf backup.tar -C /srv/x .")
    alpha.clusterctl("check-standby")
    alpha.sh("sleep 2.5; tar -xf backup.tar -C /srv/x; sync")  # The restore is later than the position's time stamp allows.
    cut_power(pair, alpha)
    move(pair)

    announce("The disk is migrated, but beta keeps the old one")
    beta.power_off()
    alpha.sh("fsfreeze --freeze /srv/x")
    run(["cp", "--sparse=always", image, image + ".old"])
    alpha.sh("fsfreeze --unfreeze /srv/x; echo new >/srv/x/word")
    beta.devices["/dev/disk/by-id/scsi-data"] = pair.loops.enter_context(contextlib.closing(Loop(image + ".old"))).device
    beta.boot()
    wait_for("the difference", lambda: "is a copy of" in " ".join(alpha.clusterctl("check-standby", code=None).split()), 60, 1)
    assert "out of date" in " ".join(alpha.clusterctl("move notes", code=5).split())
    with pair.expecting("takeover", "restarted"):
        alpha.power_cut()
        assert "--accept-older" in wait_for("the refusal", lambda: findings(beta, "resource-waiting"), 60, 0.5)[0]["message"]
        beta.sh("! cat /srv/x/word")
        beta.clusterctl("repair data --accept-older --yes")
        pair.await_online("notes", on=beta)
    assert beta.sh("cat /srv/x/word") == "old\n" and not findings(beta, "older-disk")
