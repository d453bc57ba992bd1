"""The storage gets quotas, and grows."""
import os

from harness.output import say
from harness.probe import expect
from scenarios.shares.site import DISK, GROUP, TOP, gets, has_resource_capability, smbclient
from tools import run

from .opening import PACKAGES, SHARE, new_user

MIB = 1 << 20
MIRROR = f"/var/lib/clusterd-data/volumes/{GROUP}-volume"


def size_of(office):
    return int(office.owner().sh(f"df --output=size -B1 {SHARE}").split()[-1])


def filesystem_of(office):
    group = office.owner().status()["groups"][0]
    return next(resource["name"] for resource in group["resources"] if resource["type"] == "filesystem")


def quota_holds():
    gets("OK", "quinn", "first", "put - small", text="x" * 1000)
    try:
        gets("DISK_FULL", "quinn", "first", "put - too-large", text="x" * 3 * MIB)
    finally:
        smbclient("quinn", "first", "del too-large")


def has_quotas(office):
    settings = run(["sh", "-c", "zcat /proc/config.gz || cat /boot/config-$(uname -r)"], check=False).stdout
    return office.has_kernels or "CONFIG_QFMT_V2=" in settings


def limit_user(office):
    office.install(PACKAGES["disk"], None)
    office.clusterctl("quota", "on", SHARE, "--yes")
    office.type(new_user("quinn") + f"\nsetquota -u quinn 1024 1024 0 0 {MIRROR if office.has_kernels else TOP}")
    office.holds("A quota holds", quota_holds)


def grow_by_hand(office):
    """Only the owner is rescanned."""
    os.truncate(office.pair.disks[DISK], 768 * MIB)
    run(["losetup", "--set-capacity", office.owner().devices[DISK]])
    if has_resource_capability():
        office.type(f"resize2fs {DISK}")
    else:
        office.type(f"clusterctl offline files-data >/dev/null\ne2fsck -fp {DISK}; resize2fs {DISK}\n"
                    f"clusterctl online files-data >/dev/null; clusterctl online {GROUP} >/dev/null")


def day(office):
    if has_quotas(office):
        office.check("Quotas can be switched on", lambda: limit_user(office))
    else:
        say("Quotas are skipped, because the kernel of the containers has no quota format.")
    before = size_of(office)
    if office.has_kernels:
        office.clusterctl("grow", filesystem_of(office), "--size", f"{before // MIB + 256}M", "--yes")
    else:
        grow_by_hand(office)
    office.holds("The disk has grown", lambda: expect(size_of(office) > before + 128 * MIB, f"more than {before} bytes", "no more"))
    office.move()
    office.power_cut()
    office.all_well()
