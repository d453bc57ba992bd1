"""Blackouts, restored backups, and failing, hanging and full disks below a mirror in a file. No acknowledged write may be lost."""
import contextlib
import json

from harness.network import link_cut, switch_drops
from harness.output import say
from harness.votes import QUORUM
from scenarios.kernels.steps import SPARE, await_mirror, await_status, move, output_of, refuses, succeeds
from scenarios.kernels.stores_group import DATA, FILE, VOLUME, WITH_STORES, await_writes, checker, start_with_data
from tools import wait_for

pytestmark = WITH_STORES
DISK_BYTES = 256 << 20
TABLE = f"0 {DISK_BYTES // 512}"
DMSETUP = "dmsetup --noudevsync"
OWN_DISK = f"""modprobe dm-mod; mkdir -p /var/lib/clusterd-data
blkid {SPARE} || mkfs.ext4 -q -b 4096 -E lazy_itable_init=0 {SPARE}
{DMSETUP} create data --table '{TABLE} linear {SPARE} 0'; mount /dev/dm-0 /var/lib/clusterd-data"""
SUSPEND = f"{DMSETUP} suspend --nolockfs --noflush data"
RESTORE = f"dd if=/host/backup of={FILE} bs=1M conv=notrunc,fsync"
MEMORY = "/var/lib/clusterd/mirrors.json"


def boot_restored(pair, scripts):
    """Each node's script runs before systemd."""
    for node, script in scripts.items():
        node.at_boot = f"{OWN_DISK}\n{script}"
    pair.boot(*scripts)
    for node in scripts:
        node.at_boot = OWN_DISK


def await_mark(pair, node):
    wait_for(f"a mark on {node.name}",
             lambda: [each["node"] for each in pair.other(node).status().get("old_copies", [])] == [node.name], 180, 2)


def await_further_writes(pair):
    enough = checker(pair).acknowledged() + 30
    wait_for("further writes", lambda: await_writes(pair) and checker(pair).acknowledged() > enough, 300, 1)


def back_up(pair, *nodes):
    """It returns when the backups are out of date."""
    for node in nodes:
        node.sh(f"dd if={FILE} of=/host/backup bs=1M iflag=direct; cp {MEMORY} /host/memory || true")
    await_further_writes(pair)
    for node in pair.both:
        if succeeds(node, f"test -e {MEMORY}"):
            for _ in range(2):
                before = position(node)
                wait_for("a further position", lambda node=node, before=before: position(node) > before, 120, 1)


def position(node):
    return json.loads(node.sh(f"cat {MEMORY}"))["mirrors"][0]["own"]["number"]


def cut_both(pair):
    for node in pair.both:
        node.power_cut()


def replace_half(pair, node):
    pair.alpha.clusterctl(f"mirror restore app-volume --erase {node.name} --yes")
    await_mirror(pair)
    move(node)
    await_writes(pair, node)


def expect_backup_unused(pair, node):
    await_writes(pair, pair.other(node))
    await_status(node, "is older than it was")
    node.sh(f"cmp /host/backup {FILE}")
    refuses(node, "mirror accept-loss app-volume", "no data needs to be lost")
    replace_half(pair, node)


def blackout(pair, *_):
    cut_both(pair)
    pair.boot(*pair.both)


def owner_is_restored(pair, owner, standby):
    """Its memory of the positions is restored too, as with a snapshot of the whole machine."""
    back_up(pair, owner)
    cut_both(pair)
    boot_restored(pair, {standby: "", owner: f"{RESTORE}; cp /host/memory {MEMORY} || true"})
    expect_backup_unused(pair, owner)


def restored_owner_returns_first(pair, owner, standby):
    """Alone, it cannot know. The group is offline, so nothing is written before the peer has told it."""
    back_up(pair, owner)
    pair.alpha.clusterctl("offline app")
    cut_both(pair)
    boot_restored(pair, {owner: f"{RESTORE}; cp /host/memory {MEMORY}"})
    wait_for("the attached backup", lambda: succeeds(owner, "grep WFConnection /proc/drbd"), 180, 2)
    pair.boot(standby)
    await_status(standby, "is older than it was")
    output_of(standby, "clusterctl online app")
    await_writes(pair, standby)
    replace_half(pair, owner)


def standby_is_restored(pair, _, standby):
    back_up(pair, standby)
    standby.power_cut()
    boot_restored(pair, {standby: RESTORE})
    expect_backup_unused(pair, standby)


def running_standby_is_restored(pair, owner, standby):
    """Nothing is written afterwards, so the move itself has to notice."""
    back_up(pair, standby)
    pair.alpha.clusterctl("offline writer")
    owner.sh(f"sync -f {VOLUME}")
    wait_for("the positions to pause", lambda: succeeds(owner, f"cp {MEMORY} /run/m; sleep 15; cmp {MEMORY} /run/m"), 120)
    standby.sh(RESTORE)
    refuses(owner, f"move app {standby.name}", "lacks data that was written")
    await_status(owner, "is older than it was")
    pair.alpha.clusterctl("online writer")
    replace_half(pair, standby)


def position_is_restored(pair, owner, standby):
    """A restore through the mount reaches both halves, and so is an ordinary write."""
    owner.sh(f"cp -a {VOLUME}/lost+found /run")
    back_up(pair)
    owner.sh(f"cp -a /run/lost+found {VOLUME}; sync")
    pair.alpha.clusterctl(f"move app {standby.name}")
    await_writes(pair, standby)


def both_are_restored(pair, owner, standby):
    """This loses writes, so it comes last."""
    pair.alpha.clusterctl("offline writer")
    owner.sh(f"touch {DATA}/saved; sync")
    for node in pair.both:
        node.sh(f"cp {FILE} /host/backup")
    owner.sh(f"rm {DATA}/saved; sync")
    pair.alpha.clusterctl(f"move app {standby.name}")
    cut_both(pair)
    boot_restored(pair, dict.fromkeys(pair.both, RESTORE))
    for node in pair.both:
        await_status(owner, f"{node.name} cannot start the mirror")
    say(owner.sh("echo app-volume | clusterctl mirror accept-loss app-volume"))
    wait_for("the backup's files", lambda: succeeds(owner, f"mountpoint {DATA}; test -e {DATA}/saved"), 180, 2)
    standby.sh(f"cmp /host/backup {FILE}")
    pair.alpha.clusterctl(f"mirror restore app-volume --erase {standby.name} --yes")
    await_mirror(pair)


def break_disk(node):
    node.sh(f"{DMSETUP} load data --table '{TABLE} error'; {SUSPEND}; {DMSETUP} resume data")


def expect_blamed(pair, node):
    await_mark(pair, node)
    await_writes(pair, pair.other(node))
    await_status(pair.other(node), "outdated")


def reboot(pair, node):
    node.power_cut()
    pair.boot(node)


def standbys_disk_fails(pair, owner, standby):
    """After a blackout the disk works again, and its node comes back first."""
    break_disk(standby)
    expect_blamed(pair, standby)
    cut_both(pair)
    pair.boot(standby)
    await_status(standby, "permit from the quorum disk")
    await_status(standby, "online --alone")
    assert not succeeds(standby, f"mountpoint {VOLUME}"), "the outdated half is mounted"
    pair.boot(owner)


def owners_disk_fails(pair, owner, _):
    break_disk(owner)
    expect_blamed(pair, owner)
    reboot(pair, owner)


def standbys_disk_hangs(pair, _, standby):
    standby.sh(SUSPEND)
    expect_blamed(pair, standby)
    standby.sh(f"{DMSETUP} resume data")


def owners_disk_hangs(pair, owner, _):
    """The former owner must not acknowledge anything when its disk answers again."""
    owner.sh(SUSPEND)
    expect_blamed(pair, owner)
    owner.sh(f"{DMSETUP} resume data")
    await_further_writes(pair)


def disks_fill(pair, owner, standby):
    """First the owner's disk is full, and after the move the standby's."""
    output_of(owner, "cat /dev/zero >/var/lib/clusterd-data/ballast")
    for node in (standby, owner):
        back_up(pair)
        assert "old_copies" not in pair.alpha.status(), "a full disk has disqualified a half"
        pair.alpha.clusterctl(f"move app {node.name}")
        await_writes(pair, node)
    owner.sh("rm /var/lib/clusterd-data/ballast")


@contextlib.contextmanager
def without_third_vote(node):
    node.sh(f"blockdev --setro {QUORUM}")
    yield
    node.sh(f"blockdev --setrw {QUORUM}")


def mirrored_owner_loses_its_permit(pair, owner, standby):
    """It has acknowledged nothing alone, so its half is discarded without a command."""
    with without_third_vote(owner), link_cut(owner, standby):
        await_writes(pair, standby)


def standbys_disk_fails_until_a_reboot(pair, _, standby):
    break_disk(standby)
    expect_blamed(pair, standby)
    reboot(pair, standby)


def standbys_disk_fails_without_a_mark(pair, owner, standby):
    """The write that reveals the failure may be acknowledged, so the owner's half is kept. No later one is."""
    pair.alpha.clusterctl("offline writer")
    with without_third_vote(owner), switch_drops("tcp dport 7780", "tcp sport 7780"):
        break_disk(standby)
        owner.sh(f"{{ touch {DATA}/first; sync -f {DATA}; }} &>/dev/null &")
        wait_for("the suspension", lambda: succeeds(owner, "drbdsetup events2 --now | grep suspended:user"), 60, 1)
        owner.sh(f"{{ dd if=/dev/zero of={DATA}/second count=1 conv=fsync && touch /run/acknowledged; }} &>/dev/null &")
        await_status(owner, "may not continue without the other half")
        with link_cut(owner, standby):
            reboot(pair, standby)
            wait_for("the takeover", lambda: succeeds(standby, f"mountpoint {VOLUME}"), 300, 2)
    await_status(owner, "may have writes that exist nowhere else")
    assert not succeeds(owner, "test -e /run/acknowledged"), "a write was acknowledged without a mirror and without a mark"


def roles(pair):
    """The pair, its owner and its standby."""
    await_mirror(pair)
    owner = await_writes(pair)
    return pair, owner, pair.other(owner)


def play(pair, faults):
    """`faults` has the incidents that each one provokes."""
    for node in pair.both:
        node.add_own_disk(SPARE, DISK_BYTES)
        node.at_boot = OWN_DISK
    start_with_data(pair)
    now = roles(pair)
    for fault, kinds in faults.items():
        say(f"fault: {fault.__name__}, with {now[1].name} as the owner")
        with pair.expecting(*kinds):
            fault(*now)
            now = roles(pair)
    say(f"all {checker(pair).acknowledged()} acknowledged writes are kept")
    return now


def test_restores(pair):
    # After a blackout, the node that is up first does not wait for the other. The group leaves a half that was restored.
    restored = ("takeover", "failover")
    now = play(pair, {blackout: ("takeover",), owner_is_restored: restored, standby_is_restored: (),
                      running_standby_is_restored: (), position_is_restored: (), restored_owner_returns_first: restored})
    with pair.expecting(*restored):
        both_are_restored(*now)


def test_ill_disks(pair):
    *_, standby = play(pair, {standbys_disk_fails: (), owners_disk_fails: ("failover",), disks_fill: (), standbys_disk_hangs: (),
                              owners_disk_hangs: ("failover",)})
    move(standby)
    await_writes(pair, standby)


def test_lone_writes(pair):
    split = ("takeover", "permit-ended", "two-owners")  # The former owner's filesystem is shut down, but mounted until its release.
    now = play(pair, {mirrored_owner_loses_its_permit: split, standbys_disk_fails_until_a_reboot: ()})
    with pair.expecting(*split):
        standbys_disk_fails_without_a_mark(*now)
