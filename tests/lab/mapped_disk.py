"""A real disk with faults, made by the kernel's device mapper on top of it (dm-linear, dm-delay, dm-error, dm-flakey). Called by world.py and shared_disk.py where the lab
runs in a virtual machine (tests/vm/lab): containers' kernels often have no device mapper."""
import os

from tools import LabError, run


class MappedDisk:
    """A node's way to a disk. Its faults are of this way alone, as those of a cable or an adapter are."""

    def __init__(self, name, device):
        self.name, self.device, self.mode = name, device, "ok"
        self.path = f"/dev/mapper/{name}"

    def remove(self):
        if os.path.exists(self.path):
            self._dmsetup("remove", "--retry", self.name)

    def make(self):
        self.remove()
        self.sectors = int(run(["blockdev", "--getsz", self.device]).stdout)
        self._dmsetup("create", self.name, "--table", self._table("ok"))

    def order(self, mode):
        """ok, eio, slow MS, hang, wlost, flaky SECONDS-WELL SECONDS-FAILING (again and again)."""
        if self.mode == "hang":
            self._dmsetup("resume", self.name)
        if mode != "hang":
            self._dmsetup("load", self.name, "--table", self._table(mode))
        self._dmsetup("suspend", "--nolockfs", "--noflush", self.name)
        if mode != "hang":
            self._dmsetup("resume", self.name)
        self.mode = mode

    def _table(self, mode):
        words = mode.split()
        target = {"ok": "linear {0} 0", "eio": "error", "slow": "delay {0} 0 {1}", "flaky": "flakey {0} 0 {1} {2}", "wlost": "flakey {0} 0 0 1 1 drop_writes"}.get(words[0])
        if target is None:
            raise LabError(f"{self.name}: a real disk has no fault {mode}")
        return f"0 {self.sectors} {target.format(self.device, *words[1:])}"

    @staticmethod
    def _dmsetup(*arguments):
        run(["dmsetup", *arguments], env={"DM_DISABLE_UDEV": "1"})  # it makes the names itself


class MountedFile:
    """A file on a mount of the node's own, as of NFS. Its faults would be those of the network."""

    def __init__(self, path):
        self.path, self.mode = path, "ok"

    def make(self):
        with open(self.path, "ab") as file:
            file.truncate(16 << 20)

    def remove(self):
        pass

    def order(self, mode):
        if mode != "ok":
            raise LabError(f"{self.path} is a file and has no fault {mode}")


def quorum_disks(nodes):
    """CLUSTERD_QUORUM_DISKS="/dev/sdc /dev/sdd": one disk, or file, as each node sees it."""
    paths = zip(nodes, os.environ.get("CLUSTERD_QUORUM_DISKS", "").split())
    return {name: MappedDisk(f"quorum-{name}", path) if path.startswith("/dev/") else MountedFile(path) for name, path in paths}
