"""Some cells on Debian's own kernel, which has the address gate and device-mapper's real counters."""
import pytest

from harness.direct_cable import direct_address
from harness.fault_disk import FaultDisk
from scenarios.kernels.steps import SPARE
from scenarios.kernels.volume_places import AT_BOOT, LVM
from scenarios.matrix.cells import Cell
from scenarios.matrix.play import Run
from scenarios.matrix.sites import Recommended, WithDirectCable
from tools import LabError


class OnLvm(Recommended):
    """The mirror is in a volume group, and a disk's fault strikes only the disk below that."""

    def build(self):
        self.disks = {}
        for node in self.pair.both:
            node.add_own_disk(SPARE, "128M")
            self.disks[node] = FaultDisk(self.pair.bin_dir, node.devices[SPARE], "disk")
            node.devices[SPARE], node.at_boot = self.disks[node].view("disk"), AT_BOOT["group"]
            node.write("/etc/lvm/lvmlocal.conf", LVM)
        return super().build()

    def protect(self):
        for node in self.pair.both:
            node.sh("lvcreate --name notes-volume --size 96M pool")
        return super().protect("--storage mirror:/dev/pool/notes-volume")

    def set_disk(self, machine, mode):
        """A reader keeps submitting requests to the hung disk, which must not pass for progress."""
        reader = "while sleep 10; do dd if=/dev/pool/notes-volume of=/dev/null count=1 iflag=direct & done"
        self.disks[machine].set_mode(mode)
        machine.sh("systemctl stop reader" if mode == "ok" else f"systemd-run --collect --unit reader sh -c '{reader}'")


class Encrypted(WithDirectCable):
    def check_storage(self):
        super().check_storage()
        for node, peer in (self.pair.both, self.pair.both[::-1]):
            if "clusterd0" not in (route := node.sh(f"ip route get {direct_address(peer)} ipproto tcp dport 7789")):
                raise LabError(f"the mirror is outside the tunnel on {node.name}: {route}")


@pytest.mark.load(2)
@pytest.mark.pair(**Recommended.options | {"machines": "qemu", "installed": ("python3", "lvm2")})
def test_stock_kernel(request, bin_dir):
    blows = ("cable/owner", "hung-disk/owner", "hung-disk/standby", "freeze/owner")
    Run(request, bin_dir, continues=False).play([Cell.named(f"one-link/{blow}") for blow in blows], OnLvm)


@pytest.mark.load(2)
@pytest.mark.pair(**Recommended.options | {"machines": "qemu"})
def test_encrypted(request, bin_dir):
    """User-Mode Linux has no WireGuard, so the regular cells see only a mirror on a private link."""
    blows = ("one-cable/owner", "direct-cable/standby", "one-cable/standby", "direct-link/standby", "cable/owner",
             "power-cut/owner")
    Run(request, bin_dir, continues=False).play([Cell.named(f"recommended/{blow}") for blow in blows], Encrypted)
