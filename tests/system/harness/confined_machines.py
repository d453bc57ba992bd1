"""Machines on which root may not do everything: an unprivileged container, and a virtual machine with SELinux enforcing."""
import re
import shutil

from harness.kernel_machine import REPORTERS, KernelMachine
from harness.machine import Machine
from tools import LabError

IDS = 65536


class UnprivilegedContainer(Machine):
    """As on Proxmox, it has a user namespace with 65536 IDs. It needs a bare release, and cannot use the pair's disks."""
    namespaces = (*Machine.namespaces, "-U")
    has_wireguard = False

    def first_process(self):
        return [f"--private-users={(100 + self.number) * IDS}:{IDS}", "--private-users-ownership=map",
                "--rlimit=MEMLOCK=8M", *super().first_process()]

    def entrance(self):
        """Like lxc-attach, it enters the container's cgroup, which a command could not do from inside."""
        return ["sh", "-c", 'echo 0 >"$0/init.scope/cgroup.procs" && exec "$@"', self.payload(), *super().entrance()]


class SelinuxMachine(KernelMachine):
    """Debian's stock kernel enforces Debian's policy. The files get their labels just before the first boot."""
    packages = (*KernelMachine.packages, "selinux-policy-default")
    kernel_options, memory = "security=selinux enforcing=1", "1536M"

    def power_on(self):
        if self.is_new:
            self._label()
        super().power_on()

    def _label(self):
        """The folders of the test's machine have no labels, so the modules go onto the disk, without those for hardware."""
        shutil.copytree(self.devices.pop("/usr/lib/modules"), self.root + "/usr/lib/modules", symlinks=True, dirs_exist_ok=True,
                        ignore=shutil.ignore_patterns("ethernet", "gpu", "media", "sound", "wireless"))
        # Nobody may create a file in /host, and appending counts as that unless the kernel has the name in its cache.
        self.at_boot += "".join(f"\nmount --bind /host/{name} /host/{name}" for name in REPORTERS)
        self.sh("mkdir /run/root; mount --bind / /run/root\n"
                "setfiles -m -F -r /run/root /etc/selinux/default/contexts/files/file_contexts /run/root")

    def await_boot(self):
        super().await_boot()
        if self.sh("getenforce") != "Enforcing\n":
            raise LabError(f"SELinux is not enforcing on {self.name}")

    def denials(self):
        """Those of all its boots, without the numbers that differ each time."""
        return {re.sub(r" +(pid|ino|permissive)=\d+", "", line) for line in re.findall(r"avc: +denied +(.*)", self.whole_log())}
