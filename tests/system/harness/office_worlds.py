"""The office's machines, with a shared disk or with kernels for a mirror."""
import os
import pathlib

from harness.application import shell
from harness.bare_world import REPOSITORY
from harness.kernel_client import KernelClient
from harness.protect_steps import INSTALL, announce
from harness.storage_worlds import MirrorWorld, SharedDiskWorld
from tools import run

DISK = "/dev/disk/by-id/scsi-shared0"
SERVERS = "smbd nmbd winbind cups.service cups.socket cups.path nfs-server".split()


def has_resource_capability():
    """Without CAP_SYS_RESOURCE, a container cannot grow a mounted filesystem, and nfs-ganesha 6 needs a setting to start."""
    return int(pathlib.Path("/proc/self/status").read_text().split("CapBnd:")[1].split()[0], 16) >> 24 & 1


class Premises:
    """What both kinds of storage have."""

    def up(self):
        self.second_client = KernelClient(self.base, "client2", 16)
        super().up()
        self.kernel_client.boot()

    def furnish(self, node):
        super().furnish(node)
        if self.domain_controller.on():
            self.domain_controller.serve(node)

    def replace(self, name):
        """Boots a machine that has only our package, in place of one that is off."""
        old = self[name]
        old.down()
        new = self.nodes[name] = self.machine_class(old.directory, self.run_name, name, old.number, old.quorum)
        new.devices, new.address = dict(old.devices), old.address
        self.make_disk(new)
        self.furnish(new)
        new.boot()
        shell(new, "dpkg --install /root/clusterd.deb; apt-get update")
        self.finish_machines([new])
        return new

    def down(self):
        self.second_client.down()
        return super().down()


class SharedDiskOffice(Premises, SharedDiskWorld):
    has_kernels, nfs_packages, pause_of_writers = False, ("nfs-ganesha", "nfs-ganesha-vfs"), 0.2

    def deliver(self, _packages):
        self.finish_machines(self.nodes.values())

    def finish_machines(self, nodes):
        for node in nodes:
            shell(node, INSTALL + " ".join(self.packages_of_nodes))

    def install(self, node, packages, _unit):
        shell(node, INSTALL + " ".join(packages))

    def enlarge_disk(self, node, size):
        os.truncate(os.path.join(self.base, os.path.basename(DISK)), size)
        run(["losetup", "--set-capacity", node.devices[DISK]])


class MirrorOffice(Premises, MirrorWorld):
    """apt takes many minutes under emulation, so each node gets the packages while it is a container, with the servers disabled."""
    has_kernels, nfs_packages, pause_of_writers = True, ("nfs-kernel-server",), 1

    def deliver(self, packages):
        self.delivered = [*self.packages_of_nodes, *packages]
        self.finish_machines(self.nodes.values())

    def finish_machines(self, nodes):
        for node in nodes:
            shell(node, f"SYSTEMD_OFFLINE=1 {INSTALL} {' '.join(self.delivered)}")
            for unit in SERVERS:
                node.systemctl("disable", "--now", unit, check=False)
            image = f"{self.base}/{node.name}.img"
            if os.path.exists(image):
                os.unlink(image)
            node.get_kernel(self.base, (self.root.pool, REPOSITORY))
        announce("Booting the kernels")
        for node in nodes:
            node.power_on()
        for node in nodes:
            node.boot()

    def install(self, node, _packages, unit):
        if unit:
            node.systemctl("enable", "--now", unit, timeout=300)


WORLDS = {"shared-disk": SharedDiskOffice, "mirror": MirrorOffice}
