"""An image behind lab-faultdisk, so that it can be slow, hang or fail for each of its users separately."""
import os
import pathlib
import subprocess
import tempfile

from tools import dies_with_us, environment, run, wait_for


class FaultDisk:
    """`writes` lists in order who has written, and who has reserved the disk, if it `is_shared`."""

    def __init__(self, bin_dir, image, *users, is_shared=False):
        self.folder = pathlib.Path(tempfile.mkdtemp(dir=os.path.dirname(image)))
        self.users, self.writes = users, pathlib.Path(f"{image}.writes")
        self.process = subprocess.Popen(
            [f"{bin_dir}/lab-faultdisk", *["--writes", self.writes] * is_shared, self.folder, image, *users],
            stdin=subprocess.DEVNULL, preexec_fn=dies_with_us, env=environment())
        wait_for("the disk", (self.folder / "control").exists)

    def view(self, user):
        return str(self.folder / user)

    def set_mode(self, mode, *users):
        """The modes are those of tests/lab/faultdisk.cpp. The default is every user."""
        for user in users or self.users:
            (self.folder / "control").write_text(f"{user} {mode}\n")

    def close(self):
        self.process.kill()
        self.process.wait()
        run(["umount", "--lazy", "--no-canonicalize", self.folder])
