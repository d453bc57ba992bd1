"""The lab's disk for data that both nodes reach: an emulated one and, in a virtual machine (tests/vm/lab), a real SCSI disk. Called by world.py; scenarios/reservations.py
asks it what came of it."""
import os
import pathlib
import re

import config
from mapped_disk import MappedDisk
from tools import run, wait_for


def shared_disk(lab):
    """CLUSTERD_SCSI_DISKS="/dev/sda /dev/sdb": one disk, as each node sees it."""
    real = os.environ.get("CLUSTERD_SCSI_DISKS")
    return ScsiDisk(lab, real.split()) if real else SharedDisk(lab)


def make_filesystem(path):
    run(["mkfs.ext4", "-q", "-F", "-E", "lazy_itable_init=0,lazy_journal_init=0", path])


class SharedDisk:
    """A disk for data that both nodes reach, as two servers do a disk cabinet's: it keeps reservations, and writes down who wrote. On each node it is
    /run/shared, a file, and /run/shared-fs, a block device on it, on which there is an ext4 filesystem. Here: lab-faultdisk."""

    def __init__(self, lab):
        self.lab, self.process = lab, None
        self.image, self.mountpoint, self.log = (os.path.join(lab.base, name) for name in ("shared.img", "shared", "shared.writes"))

    def make(self):
        with open(self.image, "wb") as file:
            file.truncate(64 << 20)
        make_filesystem(self.image)
        os.mkdir(self.mountpoint)
        self.lab.start_holder(["nsenter", "-t", self.lab.hub[0], "-m", "--", self.lab.program("lab-faultdisk"), "--writes", self.log, self.mountpoint, self.image,
                               *config.NODES], lambda who: setattr(self, "process", who))
        wait_for("the shared disk", lambda: os.path.exists(self._control()), limit=10)

    def _control(self):
        return f"/proc/{self.lab.hub[0]}/root{self.mountpoint}/control"

    def order(self, text):
        with open(self._control(), "w") as file:
            file.write(text + "\n")

    def fault(self, name, mode):
        """ok, eio, slow MS: of that node's way to the disk."""
        self.order(f"{name} {mode}")

    def report(self, node):
        """done, failed, refused, key ... of that node's end, and whether it holds the reservation."""
        with open(self._control()) as file:
            words = next(line.split()[2:] for line in file if line.startswith(node + " "))
        return {name: value for name, _, value in (word.partition("=") for word in words)}

    def connect(self, name):
        """When the node is switched on. The commands of its own that make the two names."""
        if f"shared-{name}" in self.lab.loops:
            self._disconnect(name)
        self.order(f"{name} ok")
        view = os.path.join(self.mountpoint, name)
        device = self.lab.attach(f"shared-{name}", view)
        return [f"touch /run/shared; mount --bind {view} /run/shared", f"mknod /run/shared-fs b 7 {device.removeprefix('/dev/loop')}", "mkdir /run/data"]

    def power_cut(self, name):
        """Nothing that the node still has in its memory reaches the disk."""
        self.order(f"{name} eio")

    def _disconnect(self, name):
        """Once its kernel, which is ours, has let go of the filesystem."""
        device = self.lab.loops.pop(f"shared-{name}")
        backing_file = pathlib.Path(f"/sys/block/{os.path.basename(device)}/loop/backing_file")
        ours = backing_file.read_text()
        run(["losetup", "-d", device], check=False)
        # Another lab may take the device as soon as it is free.
        wait_for(f"{name}'s end of the shared disk to be let go", lambda: _tried(backing_file.read_text) != ours, limit=60)

    def writers(self):
        """Who wrote, in order, and who reserved it, each only where it is another one than before: [("reserved", "alpha"), ("wrote", "alpha"), ...]"""
        seen = []
        with open(self.log) as file:
            for line in file:
                if not line.endswith("\n"):  # It is still being written.
                    break
                words = line.split()
                each = ("reserved", words[1]) if words[0] == "reserved" else ("wrote", words[0])
                if not seen or seen[-1] != each:
                    seen.append(each)
        return seen


class ScsiDisk:
    """The same on a real disk with SCSI's reservations. It doesn't write down who wrote; the records themselves say so. The filesystem is on a mapped disk on it, for faults."""

    def __init__(self, lab, devices):
        self.lab, self.process = lab, None
        self.devices = dict(zip(config.NODES, devices))
        self.mapped = {name: MappedDisk(f"data-{name}", device) for name, device in self.devices.items()}

    @property
    def image(self):
        """For who reads it while nobody has it mounted: past what this kernel still remembers of that end."""
        run(["blockdev", "--flushbufs", self.mapped["alpha"].path])
        return self.mapped["alpha"].path

    def make(self):
        device = self.devices["alpha"]
        run(["dmesg", "--clear"])  # report() counts in it
        for name in self.devices:
            self._state(name, "running")
            self.mapped[name].remove()
        for request in (["--register-ignore", "--param-sark=1"], ["--clear", "--param-rk=1"]):  # what the last world left
            run(["sg_persist", "--out", *request, device])
        make_filesystem(device)
        run(["blockdev", "--flushbufs", device])
        for disk in self.mapped.values():
            disk.make()

    def _state(self, name, state):
        with open(f"/sys/block/{os.path.basename(self.devices[name])}/device/state", "w") as file:
            file.write(state + "\n")

    def fault(self, name, mode):
        self.mapped[name].order(mode)

    def connect(self, name):
        self._state(name, "running")
        mapped = self.mapped[name].path

        def let_go():
            os.close(os.open(mapped, os.O_RDONLY | os.O_EXCL))
            return True
        wait_for(f"{name}'s old mount to be gone", lambda: _tried(let_go), limit=60)
        run(["blockdev", "--flushbufs", mapped])
        numbers = [(each, os.stat(path).st_rdev) for each, path in (("shared", self.devices[name]), ("shared-fs", mapped))]
        return [f"mknod /run/{each} b {os.major(number)} {os.minor(number)}" for each, number in numbers] + ["mkdir /run/data"]

    def power_cut(self, name):
        self._state(name, "offline")

    def report(self, name):
        """refused: writes that the disk refused for its reservation, by the kernel's log."""
        log = run(["dmesg"]).stdout
        return {"refused": len(re.findall(rf"(?:critical nexus|reservation conflict) error, dev {os.path.basename(self.devices[name])}, .*WRITE", log))}

    def writers(self):
        return []


def _tried(action):
    try:
        return action()
    except OSError:
        return False
