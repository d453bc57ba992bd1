"""A node's own small disk for a database. The disk can fill, fail and hang, and a power cut loses what was not flushed."""
import contextlib
import errno
import fcntl
import os
import struct

from replication.adapter import DATA
from tools import run, wait_for

EXT4_IOC_SHUTDOWN = 0x8004587D
WITHOUT_FLUSHING_THE_JOURNAL = 2
LOOP_SET_STATUS64, LOOP_GET_STATUS64 = 0x4C04, 0x4C05
LOOP_INFO_BYTES, SIZE_LIMIT_OFFSET = 232, 32


class DataDisk:
    def __init__(self, node, mib, boot_commands):
        self.node = node
        self.is_full = self.has_failed = False
        self.image = os.path.join(node.directory, "data.img")
        self.boot_commands = [f"mkdir -p {DATA}", f"mount -o loop,noinit_itable /run/lab/data.img {DATA}", *boot_commands]
        with open(self.image, "wb") as file:
            file.truncate(mib << 20)
        run(["mkfs.ext4", "-q", "-m", "0", "-b", "4096", "-E", "lazy_journal_init=1,nodiscard", self.image])

    def path(self, name=""):
        """The path by which the lab reaches a file on the disk while the node is on."""
        return f"/proc/{self.node.init[0]}/root{DATA}/{name}"

    @contextlib.contextmanager
    def losing_power(self):
        """The open descriptor keeps the filesystem mounted while the node dies. An unmount would flush everything."""
        self.node.thaw_data_disk()
        self.has_failed = False
        root = os.open(self.path(), os.O_RDONLY | os.O_DIRECTORY)
        device = os.fstat(root).st_dev
        backing_file = f"/sys/dev/block/{os.major(device)}:{os.minor(device)}/loop/backing_file"
        try:
            yield
            fcntl.ioctl(root, EXT4_IOC_SHUTDOWN, struct.pack("I", WITHOUT_FLUSHING_THE_JOURNAL))
        finally:
            os.close(root)
        wait_for(f"{self.node.name}'s data disk to be released", lambda: not self._is_attached(backing_file), limit=60)

    def _is_attached(self, backing_file):
        """Another lab may get the same loop device at once, so the name of the file does not prove anything."""
        return os.path.exists(backing_file) and bool(run(["losetup", "--associated", self.image]).stdout.strip())

    def fail(self, below_filesystem=False):
        """Every access returns EIO. Below the filesystem, the device loses its blocks, and only what is not cached fails."""
        self.has_failed = True
        root = os.open(self.path(), os.O_RDONLY | os.O_DIRECTORY)
        try:
            if below_filesystem:
                self._shrink_device(os.fstat(root).st_dev)
            else:
                fcntl.ioctl(root, EXT4_IOC_SHUTDOWN, struct.pack("I", WITHOUT_FLUSHING_THE_JOURNAL))
        finally:
            os.close(root)

    @staticmethod
    def _shrink_device(number):
        name = os.path.basename(os.readlink(f"/sys/dev/block/{os.major(number)}:{os.minor(number)}"))
        with open(f"/dev/{name}", "rb") as device:
            settings = bytearray(LOOP_INFO_BYTES)
            fcntl.ioctl(device, LOOP_GET_STATUS64, settings)
            struct.pack_into("Q", settings, SIZE_LIMIT_OFFSET, 512)
            fcntl.ioctl(device, LOOP_SET_STATUS64, settings)

    def hang(self):
        """Each writer waits, and cannot be killed. A power cut ends the fault."""
        run(["fsfreeze", "--freeze", self.path()])

    def repair(self):
        """Ends any fault. A disk that has failed needs a reboot, and then has what was flushed before the fault."""
        self.node.thaw_data_disk()
        if self.has_failed:
            self.node.power_cut()
            self.node.power_on()
        if self.is_full:
            self.free()

    def fill(self):
        self.is_full = True
        with open(self.path("filler"), "ab") as file:
            step = 64 << 20
            while step >= 4096:
                try:
                    os.posix_fallocate(file.fileno(), os.fstat(file.fileno()).st_size, step)
                except OSError as error:
                    if error.errno != errno.ENOSPC:
                        raise
                    step //= 4

    def free(self):
        self.is_full = False
        with contextlib.suppress(FileNotFoundError):
            os.unlink(self.path("filler"))
        run(["sync", self.path()])  # Otherwise, the next power cut would bring the file back.
