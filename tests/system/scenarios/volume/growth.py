"""A group's mirror grows by itself, on real DRBD."""
import pytest

from harness.output import say
from harness.protect_steps import findings, settle
from scenarios.kernels.mirror_life import size_of
from scenarios.kernels.steps import SPARE, app, await_mirror, await_owner, await_status, start, succeeds, with_kernels
from scenarios.kernels.volume_places import AT_BOOT, LVM
from scenarios.matrix.judge import await_redundancy
from scenarios.matrix.sites import Recommended
from scenarios.migration.released_pairs import WITH_DRBD, of_each_release, unpack
from tools import run, wait_for

pytestmark = pytest.mark.load(1)
NOTES = "/srv/notes"
# Each mebibyte differs, and costs little to make and to check.
FILLER = """import os, sys
path, first, last, is_check = sys.argv[1], int(sys.argv[2]), int(sys.argv[3]), sys.argv[4] == "check"
with open(path, "rb" if is_check else "ab") as file:
    for number in range(first, last):
        block = (number + 1).to_bytes(8, "big") * (1 << 17)
        assert file.read(len(block)) == block if is_check else file.write(block), number
        if not is_check and (last - number) % int(sys.argv[4]) == 1:
            os.fsync(file.fileno())
"""
RESTORE = """import os, sys, time
path, mib, began, size = sys.argv[1], int(sys.argv[2]), time.monotonic(), 0
with open(path, "wb", buffering=0) as file:
    for number in range(mib):
        time.sleep(max(0, began + number * (1 << 20) / 50e6 - time.monotonic()))
        assert file.write(bytes([number % 256]) * (1 << 20)) == 1 << 20
        space = os.statvfs(path)
        if size != (size := space.f_blocks >> 8):
            print(f"After {time.monotonic() - began:.1f} s and {number} MiB, the filesystem has {size} MiB.")
print(f"{mib} MiB were written at {mib * 1.048576 / (time.monotonic() - began):.0f} MB/s.")
"""


class Filler:
    def __init__(self, folder):
        self.path, self.mib = folder + "/filler", 0

    def fill(self, node, mib, between_flushes=8):
        node.run(["python3", "-c", FILLER, self.path, str(self.mib), str(mib), str(between_flushes)], timeout=900)
        self.mib = mib

    def check(self, node):
        node.run(["python3", "-c", FILLER, self.path, "0", str(self.mib), "check"], timeout=900)


class UnderLoad(Recommended):
    """User-Mode Linux has no real-time scheduling, so writing at full speed delays its heartbeats."""
    permit_s = 15


def await_size(node, mib, folder=NOTES):
    wait_for(f"more than {mib} MiB", lambda: size_of(node, folder) > mib, 240, 2)


@pytest.mark.pair(**Recommended.options, stage="off")
def test_three_times_the_first_size(pair):
    site, folder, (alpha, beta) = UnderLoad(pair), "/var/lib/notes", pair.both
    await_redundancy(site, 300)
    alpha.sh(f"dd if=/dev/zero of={folder}/sector bs=512 count=1 oflag=direct")
    first, data = int(alpha.sh("stat -c %s /var/lib/clusterd-data/mirrors/notes-volume.img")) >> 20, Filler(folder)
    data.fill(alpha, first, between_flushes=first)  # This is like a restore, and the rest like uploads.
    beta.power_cut()
    data.fill(alpha, first * 3 // 2)
    pair.boot(beta)
    await_mirror(pair)
    await_size(alpha, first * 2, folder)
    data.fill(alpha, first * 3)
    await_status(alpha, "reached its ceiling")
    before = size_of(alpha, folder)
    alpha.clusterctl(findings(alpha, "storage-filling")[0]["next"].split("clusterctl ")[-1])
    assert size_of(alpha, folder) > before
    say(f"{first} MiB have grown to {before} MiB without a command")
    await_redundancy(site)
    alpha.power_cut()
    await_owner(beta, "notes")
    data.check(beta)
    assert "mount -t ext4" in beta.sh(f"mount --bind / /mnt; cat /mnt{folder}/*; umount /mnt")


@pytest.mark.pair(**Recommended.options, stage="off")
def test_restore(pair):
    """The restore is larger than the new mirror, and writes 50 MB a second without flushing."""
    site, folder, alpha = UnderLoad(pair), "/var/lib/notes", pair.alpha
    await_redundancy(site, 300)
    first = size_of(alpha, folder)
    say(alpha.run(["python3", "-c", RESTORE, folder + "/restored", str(first * 5 // 4)], timeout=900).stdout)
    assert size_of(alpha, folder) > first * 3 // 2


def cut_power_at(pair, program, argument, cause):
    """Both nodes lose their power when alpha is about to run the program."""
    reached = pair.alpha.shared / program
    pair.alpha.sh(f"cp -L /usr/sbin/{program} /usr/lib/{program}")
    pair.alpha.write(f"/usr/sbin/{program}", f"""#!/bin/sh
case " $* " in *" {argument}"*) mkdir /host/{program} 2>/dev/null && sleep 1h; esac
exec /usr/lib/{program} "$@"
""", 0o755)
    pair.flush()
    cause()
    wait_for(program, reached.exists, 240, 0.2)
    with pair.expecting("takeover", "failover", "permit-ended"):  # The node that is ready first does not wait for the other.
        for node in pair.both:
            node.power_cut(at_once=True)
        pair.boot(*pair.both)
        await_mirror(pair)
    settle(pair.alpha)
    pair.alpha.clusterctl("move app alpha")


@with_kernels("python3", "lvm2", storage="mirror")[1]
@pytest.mark.parametrize("storage", ["mirror", "mirror:pool"], ids=["file", "group"])
def test_interruptions(pair, storage):
    (alpha, beta), data = pair.both, Filler(NOTES)
    for node in pair.both:
        node.add_own_disk(SPARE, "700M")
        run(["shred", "--iterations", "1", node.devices[SPARE]])
        node.write("/etc/lvm/lvmlocal.conf", LVM)
        node.at_boot = AT_BOOT["group"]
    alpha.sh(f"mkdir {NOTES}")
    start(pair, app(), 8)
    alpha.clusterctl(f"add data {NOTES} --group app --storage {storage} --size 64M --name notes")
    await_mirror(pair)
    data.fill(alpha, 35)
    assert alpha.clusterctl("grow notes --as-needed 50") == "", "a size that the user gave is a limit"
    cut_power_at(pair, "drbdadm", "resize",
                 lambda: alpha.sh("""clusterctl show config | sed 's/grow="no"/grow="yes"/' | clusterctl apply - --yes"""))
    await_size(alpha, 100)
    cut_power_at(pair, "resize2fs", "/dev/drbd", lambda: alpha.sh(f"cd {NOTES}; touch $(seq 4500); sync"))
    await_size(alpha, 200)
    beta.power_cut()
    data.fill(alpha, 190)
    await_status(alpha, "the other node is not connected")
    assert size_of(alpha, NOTES) < 256
    alpha.clusterctl("grow app-volume-data")
    data.fill(alpha, 270)
    pair.boot(beta)
    await_mirror(pair)
    await_size(alpha, 520)
    alpha.clusterctl("copy verify notes")
    alpha.power_cut()
    await_owner(beta)
    data.check(beta)
    assert not succeeds(beta, "lvs | grep reserved")


@WITH_DRBD
@of_each_release("positions")
def test_released_mirror(pair, archive, tmp_path):
    unpack(pair, tmp_path, archive)
    for node in pair.both:
        run(["tar", "--extract", "--file", tmp_path / f"{node.name}.tar", "--directory", node.root])
        node.sh(f"mkdir {NOTES}")
    pair.install_and_boot()
    for node in pair.both:
        node.start_clusterd()
    await_mirror(pair)
    pair.alpha.clusterctl("online app")
    pair.alpha.sh(f"fallocate -l 40M {NOTES}/large")
    assert pair.alpha.clusterctl("grow notes --as-needed 50") == "", "a stored mirror does not grow unasked"
    pair.alpha.sh("""clusterctl show config | sed 's/<mirror /&grow="yes" /' | clusterctl apply - --yes""")
    await_size(pair.alpha, 100)
    pair.alpha.clusterctl("move app beta")
    assert pair.beta.sh(f"cat {NOTES}/word") == "kept\n"
