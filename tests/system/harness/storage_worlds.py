"""The bare pair with storage that loses no flushed write: a real mirror, or a shared disk for each application."""
import os

from harness.application import shell
from harness.bare_world import REPOSITORY, BareWorld
from harness.kernel_machine import PACKAGES, KernelMachine
from harness.machine import Loop, Machine
from harness.page_cache import lost_afterwards
from harness.protect_steps import INSTALL, announce, audit, clusterctl, install, settle
from tools import run


class MirrorWorld(BareWorld):
    """`protect` gets no --storage, because a mirror is its default."""
    machine_class, packages_of_nodes, loses_writes, timing = KernelMachine, PACKAGES, False, "15s"
    usual_warnings = (*BareWorld.usual_warnings, "start-warning", "address-gate")  # The kernel lacks SCHED_RR and nftables.

    def prepare(self, apps):
        """apt takes many minutes under emulation, so both nodes get their packages while they are still containers."""
        for app in apps:
            install(app)
            app.beta.run(["debconf-set-selections"], input=getattr(app, "answers", ""))
            shell(app.beta, f"SYSTEMD_OFFLINE=1 {INSTALL} {' '.join(app.packages)}")
        announce("Booting the kernels")
        for node in self.nodes.values():
            shell(node, INSTALL + " ".join(PACKAGES))
            node.get_kernel(self.base, (self.root.pool, REPOSITORY))
        for node in self.nodes.values():
            node.power_on()
        for node in self.nodes.values():
            node.boot()
        settle(self["alpha"])
        for app in apps:
            audit(app)

    def prepare_storage(self, app):
        """`protect` does that."""


class SharedDiskMachine(Machine):
    def power_cut(self):
        with lost_afterwards(self.init[0]):
            super().power_cut()


class SharedDiskWorld(BareWorld):
    machine_class, packages_of_nodes, loses_writes = SharedDiskMachine, ("e2fsprogs",), False

    def furnish(self, node):
        """Each node has its own loop device, because the kernel would share one filesystem between two mounts of a device."""
        super().furnish(node)
        self.unused_disks = [f"/dev/disk/by-id/scsi-shared{number}" for number in range(self.applications)]
        for disk in self.unused_disks if node.name != "workstation" else ():
            image = os.path.join(self.base, os.path.basename(disk))
            if not os.path.exists(image):
                run(["mkfs.ext4", "-q", image, "512M"])
            self.loops.append(Loop(image))
            node.devices[disk] = self.loops[-1].device

    def prepare_storage(self, app):
        for node in self.nodes.values():
            shell(node, INSTALL + " ".join(self.packages_of_nodes))
        clusterctl(app.alpha, "add", "filesystem", self.unused_disks.pop(), "--mount", f"/mnt/{app.group}", "--group", app.group,
                   "--protection", "permit", "--yes")
        app.options = (*app.options, "--group", app.group, "--storage", app.group + "-data")
