"""A machine of machines.py under the QEMU of tests/vm/run. It is slower, but works on every processor."""
import shutil

from machines import TOP, Machine, run

RUN = TOP / "tests/vm/run"


class QemuMachine(Machine):
    program = "qemu-system-x86_64"

    @staticmethod
    def fetch_kernel():
        if not (TOP / "build/vm/kernel/ready").exists():
            run([RUN, "true"], timeout=900)

    @staticmethod
    def try_kernel(room):
        """fetch_kernel() has booted it."""

    def command(self, cards, variables):
        folder = self.room / f"{self.name}.vm"
        shutil.rmtree(folder, ignore_errors=True)
        options = [f"-virtfs local,path={self.room}/shared,mount_tag=host,security_model=none"]
        options += [f"-nic tap,ifname={tap},script=no,downscript=no,model=virtio-net-pci,mac={mac}" for tap, mac in cards]
        options += [f"-drive file={image},format=raw,if=virtio,cache=unsafe,file.locking=off"
                    for image in (self.image, *self.disks)]
        return ["unshare", "--pid", "--fork", "--kill-child", "env", f"VM_DIR={folder}", "VM_CLOCK=host",
                f"VM_QEMU={' '.join(options)}", RUN, "env", "QEMU=yes", *variables, f"{self.room}/shared/init"]
