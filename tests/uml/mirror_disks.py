"""Blackouts, restored backups, and failing, hanging and full disks below a mirror in a file. No acknowledged write may be lost."""
import contextlib
import json

from machines import wait_for
from mirror_life import start_with_data
from pair import DATA, FILE, VOLUME, expect, new_pair, say

DISK_BYTES = 256 << 20
TABLE = f"0 {DISK_BYTES // 512}"
DMSETUP = "dmsetup --noudevsync"
OWN_DISK = f"""modprobe dm-mod; blkid /dev/ubdc || mkfs.ext4 -q -b 4096 -E lazy_itable_init=0 /dev/ubdc
{DMSETUP} create data --table '{TABLE} linear /dev/ubdc 0'; mount /dev/dm-0 /var/lib/clusterd-data"""
SUSPEND = f"{DMSETUP} suspend --nolockfs --noflush data"
RESTORE = f"dd if=/host/$(uname -n).backup of={FILE} bs=1M conv=notrunc,fsync"
MEMORY = "/var/lib/clusterd/mirrors.json"


def await_status(node, text):
    def screen():
        shown = node.attempt("clusterctl status")[1]
        return text in " ".join(shown.split()) and shown
    say(wait_for(f"'{text}' in the status of {node.name}", screen, 180, 3))


def await_mark(pair, node):
    wait_for(f"a mark on {node.name}",
             lambda: [each["node"] for each in pair.status(pair.other(node)).get("old_copies", [])] == [node.name], 180, 2)


def await_further_writes(pair):
    enough = pair.checker.acknowledged() + 30
    wait_for("further writes", lambda: pair.await_writes() and pair.checker.acknowledged() > enough, 300, 1)


def back_up(pair, *nodes):
    """It returns when the backups are out of date."""
    for node in nodes:
        node.run(f"dd if={FILE} of=/host/{node.name}.backup bs=1M iflag=direct; cp {MEMORY} /host/{node.name}.memory || true")
    await_further_writes(pair)
    for node in pair.nodes:
        if node.succeeds(f"test -e {MEMORY}"):
            for _ in range(2):
                before = position(node)
                wait_for("a further position", lambda node=node, before=before: position(node) > before, 120, 1)


def position(node):
    return json.loads(node.run(f"cat {MEMORY}"))["mirrors"][0]["own"]["number"]


def cut_both(pair):
    for node in pair.nodes:
        node.cut_power()


def replace_half(pair, node):
    pair.show(f"mirror restore app-volume --erase {node.name} --yes")
    pair.await_mirror()
    wait_for("the move", lambda: pair.ctl(f"move app {node.name}"), 120, 5)
    pair.await_writes(node)


def expect_backup_unused(pair, node):
    pair.await_writes(pair.other(node))
    await_status(node, "is older than it was")
    node.run(f"cmp /host/{node.name}.backup {FILE}")
    pair.refuses("mirror accept-loss app-volume", "no data needs to be lost", node)
    replace_half(pair, node)


def blackout(pair, *_):
    cut_both(pair)
    pair.power_on(*pair.nodes)


def owner_is_restored(pair, owner, standby):
    """Its memory of the positions is restored too, as with a snapshot of the whole machine."""
    back_up(pair, owner)
    cut_both(pair)
    pair.power_on(standby, owner, before={owner: f"{RESTORE}; cp /host/{owner.name}.memory {MEMORY} || true"})
    expect_backup_unused(pair, owner)


def restored_owner_returns_first(pair, owner, standby):
    """Alone, it cannot know. The group is offline, so nothing is written before the peer has told it."""
    back_up(pair, owner)
    pair.ctl("offline app")
    cut_both(pair)
    pair.power_on(owner, before={owner: f"{RESTORE}; cp /host/{owner.name}.memory {MEMORY}"})
    wait_for("the attached backup", lambda: owner.succeeds("grep WFConnection /proc/drbd"), 180, 2)
    pair.power_on(standby)
    await_status(standby, "is older than it was")
    standby.attempt("clusterctl online app")
    pair.await_writes(standby)
    replace_half(pair, owner)


def standby_is_restored(pair, _, standby):
    back_up(pair, standby)
    standby.cut_power()
    pair.power_on(standby, before={standby: RESTORE})
    expect_backup_unused(pair, standby)


def running_standby_is_restored(pair, owner, standby):
    """Nothing is written afterwards, so the move itself has to notice."""
    back_up(pair, standby)
    pair.ctl("offline writer")
    owner.run(f"sync -f {VOLUME}")
    wait_for("the positions to pause", lambda: owner.succeeds(f"cp {MEMORY} /run/m; sleep 15; cmp {MEMORY} /run/m"), 120)
    standby.run(RESTORE)
    pair.refuses(f"move app {standby.name}", "lacks data that was written", owner)
    await_status(owner, "is older than it was")
    pair.ctl("online writer")
    replace_half(pair, standby)


def position_is_restored(pair, owner, standby):
    """A restore through the mount reaches both halves, and so is an ordinary write."""
    owner.run(f"cp -a {VOLUME}/lost+found /run")
    back_up(pair)
    owner.run(f"cp -a /run/lost+found {VOLUME}; sync")
    pair.ctl(f"move app {standby.name}")
    pair.await_writes(standby)


def both_are_restored(pair, owner, standby):
    """This loses writes, so it comes last."""
    pair.ctl("offline writer")
    owner.run(f"touch {DATA}/saved; sync")
    for node in pair.nodes:
        node.run(f"cp {FILE} /host/{node.name}.backup")
    owner.run(f"rm {DATA}/saved; sync")
    pair.ctl(f"move app {standby.name}")
    cut_both(pair)
    pair.power_on(*pair.nodes, before=dict.fromkeys(pair.nodes, RESTORE))
    for node in pair.nodes:
        await_status(owner, f"{node.name} cannot start the mirror")
    say(owner.run("echo app-volume | clusterctl mirror accept-loss app-volume"))
    wait_for("the backup's files", lambda: owner.succeeds(f"mountpoint {DATA}; test -e {DATA}/saved"), 180, 2)
    standby.run(f"cmp /host/{standby.name}.backup {FILE}")
    pair.show(f"mirror restore app-volume --erase {standby.name} --yes")
    pair.await_mirror()


def break_disk(node):
    node.run(f"{DMSETUP} load data --table '{TABLE} error'; {SUSPEND}; {DMSETUP} resume data")


def expect_blamed(pair, node):
    await_mark(pair, node)
    pair.await_writes(pair.other(node))
    await_status(pair.other(node), "outdated")


def reboot(pair, node):
    node.cut_power()
    pair.power_on(node)


def standbys_disk_fails(pair, owner, standby):
    """After a blackout the disk works again, and its node comes back first."""
    break_disk(standby)
    expect_blamed(pair, standby)
    cut_both(pair)
    pair.power_on(standby)
    await_status(standby, "permit from the quorum disk")
    await_status(standby, "accept-loss")
    expect(not standby.succeeds(f"mountpoint {VOLUME}"), "the outdated half is mounted")
    pair.power_on(owner)


def owners_disk_fails(pair, owner, _):
    break_disk(owner)
    expect_blamed(pair, owner)
    reboot(pair, owner)


def standbys_disk_hangs(pair, _, standby):
    standby.run(SUSPEND)
    expect_blamed(pair, standby)
    standby.run(f"{DMSETUP} resume data")


def owners_disk_hangs(pair, owner, _):
    """The former owner must not acknowledge anything when its disk answers again."""
    owner.run(SUSPEND)
    expect_blamed(pair, owner)
    owner.run(f"{DMSETUP} resume data")
    await_further_writes(pair)
    say(owner.attempt("cat /proc/drbd; clusterctl status")[1])
    reboot(pair, owner)


def disks_fill(pair, owner, standby):
    """First the owner's disk is full, and after the move the standby's."""
    owner.attempt("cat /dev/zero >/var/lib/clusterd-data/ballast")
    for node in (standby, owner):
        back_up(pair)
        expect("old_copies" not in pair.status(), "a full disk has disqualified a half")
        pair.show(f"move app {node.name}")
        pair.await_writes(node)
    owner.run("rm /var/lib/clusterd-data/ballast")


@contextlib.contextmanager
def pair_after(arguments, *faults):
    """Yields the pair, its owner and its standby."""
    def roles():
        pair.await_mirror()
        owner = pair.await_writes()
        return pair, owner, pair.other(owner)

    with new_pair(arguments.bin, permit_s=15, spare_disk=DISK_BYTES, at_boot=OWN_DISK) as pair:
        start_with_data(pair)
        for fault in faults:
            if not arguments.only or fault.__name__ in arguments.only:
                now = roles()
                say(f"fault: {fault.__name__}, with {now[1].name} as the owner")
                fault(*now)
        now = roles()
        say(f"all {pair.checker.acknowledged()} acknowledged writes are kept")
        yield now


def restores(arguments):
    with pair_after(arguments, blackout, owner_is_restored, standby_is_restored, running_standby_is_restored,
                    position_is_restored, restored_owner_returns_first) as roles:
        both_are_restored(*roles)


def ill_disks(arguments):
    with pair_after(arguments, standbys_disk_fails, owners_disk_fails, disks_fill, standbys_disk_hangs,
                    owners_disk_hangs) as (pair, _, standby):
        wait_for("the move", lambda: pair.ctl(f"move app {standby.name}"), 120, 5)
        pair.await_writes(standby)
