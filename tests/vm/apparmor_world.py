"""The bare pair as two virtual machines with the stock kernel of their Debian release, which enforces AppArmor's profiles."""
import lzma
import os
import pathlib
import shutil
import subprocess
import tempfile

from harness.application import shell
from harness.bare_world import REPOSITORY, BareWorld
from harness.kernel_machine import PACKAGES, UNUSED_UNITS, KernelMachine
from harness.machine import BRIDGE
from harness.package_world import QUORUM, ROUTER
from harness.protect_steps import INSTALL
from tools import dies_with_us, environment, identity, run

KERNEL_PACKAGE = "linux-image-amd64"
BOOT_MODULES = ("virtio_pci", "virtio_blk", "virtio_net", "crc32c_generic", "ext4")
INIT = """#!/busybox sh
/busybox mount -t devtmpfs dev /dev
for module in /modules/*; do /busybox insmod $module; done
/busybox mount -t ext4 /dev/vda /new
exec /busybox switch_root /new /lib/systemd/systemd
"""
# With random addresses, qemu translates the libraries again for every process. The kernel must log every denial.
KERNEL_OPTIONS = ("console=ttyS0 quiet panic=-1 no_timer_check tsc=reliable norandmaps mitigations=off cryptomgr.notests "
                  "sysctl.kernel.printk_ratelimit=0")
# Starting a program is slow under emulation, so this stands in for udev and networkd.
DEVICES_UNIT = f"""[Unit]
DefaultDependencies=no
Before=sysinit.target
[Service]
Type=oneshot
ExecStart=sh -ec 'ip link set eth0 up; ip address add {{}}/24 dev eth0; ip route add default via {ROUTER}; \\
  mkdir -p {os.path.dirname(QUORUM)}; ln -s /dev/vdb {QUORUM}; modprobe -a 9pnet_virtio loop; mount -t 9p -o ro pool {REPOSITORY}'
[Install]
WantedBy=sysinit.target
"""


def unpacked_kernel(root):
    """A cached folder with vmlinuz, initrd and lib/modules."""
    root.download([KERNEL_PACKAGE])
    package = max(root.pool.glob("linux-image-[0-9]*.deb"), key=os.path.getmtime)
    folder = root.folder / package.stem
    if not folder.exists():
        draft = pathlib.Path(tempfile.mkdtemp(dir=root.folder))
        run(["dpkg", "-x", package, draft], timeout=1800)
        if not (draft / "lib").exists():
            (draft / "usr/lib").rename(draft / "lib")
        version = next((draft / "lib/modules").iterdir()).name
        (draft / f"boot/vmlinuz-{version}").rename(draft / "vmlinuz")
        run(["depmod", "-b", draft, version], timeout=1800)
        write_initrd(draft, version)
        draft.rename(folder)
    return folder


def write_initrd(kernel, version):
    tree = kernel / "first"
    for name in ("dev", "new", "modules"):
        (tree / name).mkdir(parents=True)
    shutil.copy(shutil.which("busybox"), tree)
    (tree / "init").write_text(INIT)
    (tree / "init").chmod(0o755)
    listing = run(["modprobe", "-d", kernel, "-S", version, "--show-depends", "-a", *BOOT_MODULES]).stdout
    paths = dict.fromkeys(line.split()[1] for line in listing.splitlines() if line.startswith("insmod"))
    for number, path in enumerate(paths):
        content = pathlib.Path(path).read_bytes()
        (tree / f"modules/{number:02}.ko").write_bytes(lzma.decompress(content) if path.endswith(".xz") else content)
    run(["sh", "-ec", 'cd "$0"; find . | busybox cpio -o -H newc >../initrd', tree])


class VirtualMachine(KernelMachine):
    def become_virtual(self, folder, kernel, pool):
        """`folder` has the site's ssh key and quorum disk, and gets this machine's disk."""
        self.write("/etc/systemd/system/eth0.service", DEVICES_UNIT.format(self.address))
        self.write("/etc/systemd/system/clusterd.service.d/emulated.conf", "[Service]\nWatchdogSec=0\n")
        self.systemctl("reenable", "eth0.service")
        self.systemctl("mask", *UNUSED_UNITS)
        self.power_off()
        self.down()
        run(["cp", "-a", kernel / "lib/modules", self.root + "/usr/lib/"], timeout=600)
        self.image, self.key, self.quorum = f"{folder}/{self.name}.img", f"{folder}/id", f"{folder}/{os.path.basename(QUORUM)}"
        run(["mkfs.ext4", "-q", "-b", "4096", "-E", "lazy_itable_init=0", "-d", self.root, self.image, "8G"], timeout=600)
        self.kernel, self.pool, self.has_kernel = kernel, pool, True

    def power_on(self):
        tap = "tap-" + self.name
        run(["ip", "link", "delete", tap], check=False)
        run(["ip", "-batch", "-"], input=f"tuntap add {tap} mode tap\nlink set {tap} master {BRIDGE} up\n")
        with open(self.console, "ab") as console:
            self.nspawn = subprocess.Popen(
                ["qemu-system-x86_64", "-accel", "tcg", "-cpu", "qemu64", "-m", "1536", "-nodefaults", "-no-reboot",
                 "-display", "none", "-serial", "stdio", "-device", "virtio-rng-pci",
                 "-kernel", self.kernel / "vmlinuz", "-initrd", self.kernel / "initrd", "-append", KERNEL_OPTIONS,
                 "-drive", f"file={self.image},format=raw,if=virtio,cache=unsafe,discard=unmap",
                 "-drive", f"file={self.quorum},format=raw,if=virtio,cache=unsafe,file.locking=off",
                 "-virtfs", f"local,path={self.pool},mount_tag=pool,security_model=none,readonly=on",
                 "-netdev", f"tap,id=net,ifname={tap},script=no,downscript=no",
                 "-device", f"virtio-net-pci,netdev=net,mac={self.mac},romfile="],
                stdin=subprocess.DEVNULL, stdout=console, stderr=console, preexec_fn=dies_with_us, env=environment())
        self.init = identity(self.nspawn.pid)


class ConfinedWorld(BareWorld):
    """The nodes begin as containers, in which apt is much faster."""
    machine_class, timing = VirtualMachine, "15s"
    packages_of_nodes = (*PACKAGES, "apparmor", "podman", "runc", "busybox-static")

    def boot_kernels(self, kernel):
        for node in self.nodes.values():
            shell(node, INSTALL + " ".join(self.packages_of_nodes))
            node.become_virtual(self.base, kernel, self.root.pool)
        for node in self.nodes.values():
            node.power_on()
        for node in self.nodes.values():
            node.boot()
