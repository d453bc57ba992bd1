"""A machine's own disk: a real ext4 in an image, so that a power cut can lose what was not flushed."""
import os
import pathlib

from harness.fault_disk import FaultDisk
from harness.page_cache import shut_down
from tools import run


def format_image(path, size, *options):
    run(["mkfs.ext4", "-qF", "-b", "4096", "-m", "0", "-J", "size=32", "-E", "lazy_journal_init=1", *options, path, size],
        timeout=600)


class SystemDisk:
    """`root` is the machine's root directory. With `lower`, it is an overlay of that directory, and the image has the changes."""

    def __init__(self, directory, lower=None):
        self.image, self.root, self.lower = f"{directory}/disk.img", f"{directory}/root", lower
        self.filesystem = f"{directory}/changes" if lower else self.root
        self.bin_dir = self.faults = None
        for each in (self.root, self.filesystem):
            os.makedirs(each, exist_ok=True)

    def allow_faults(self, bin_dir):
        """From now on, `faults` is the FaultDisk below the running machine."""
        self.flush()
        self.stop()
        self.release()
        self.bin_dir = bin_dir
        self.mount()

    def served_image(self):
        if self.bin_dir and not self.faults:
            self.faults = FaultDisk(self.bin_dir, self.image, "disk")
        return self.faults.view("disk") if self.faults else self.image

    def mount(self):
        run(["mount", "-t", "ext4", "-o", "loop,noinit_itable", self.served_image(), self.filesystem])
        if self.lower:
            for name in ("up", "work"):
                pathlib.Path(self.filesystem, name).mkdir(exist_ok=True)
            layers = f"lowerdir={self.lower},upperdir={self.filesystem}/up,workdir={self.filesystem}/work"
            # The rebuild of a database renames directories.
            run(["mount", "-t", "overlay", "-o", layers + ",redirect_dir=on", "overlay", self.root])

    def flush(self):
        run(["sync", "--file-system", self.filesystem], timeout=300)

    def stop(self):
        """Nothing more reaches the image."""
        shut_down(os.open(self.filesystem, os.O_RDONLY | os.O_DIRECTORY))

    def release(self):
        """It follows `stop`. Other mount namespaces still hold the stopped filesystem, so a copy takes the image's place."""
        for each in dict.fromkeys((self.root, self.filesystem)):
            run(["umount", "--lazy", each])
        if self.faults:
            self.faults.close()
            self.faults = None
        run(["cp", "--sparse=always", self.image, self.image + ".new"], timeout=600)
        os.truncate(self.image, 0)
        os.rename(self.image + ".new", self.image)
