"""The two ways to run a kernel as a process. Neither needs KVM, and User-Mode Linux needs much less processor time."""
import lzma
import os
import pathlib
import resource
import shutil
import socket

import tools
from harness.bare_root import CACHE, digest, locked
from harness.network import ip
from tools import PATH, Skip, run

KERNELS = CACHE.parent / "kernels"
BOOT_MODULES = ("virtio_pci", "virtio_blk", "virtio_net", "crc32c_generic", "ext4", "9pnet_virtio", "9p")
INITRD_SCRIPT = """#!/busybox sh
/busybox mount -t devtmpfs dev /dev
for module in /modules/*; do /busybox insmod $module; done
/busybox mount -t ext4 /dev/vda /new
exec /busybox switch_root /new $first
"""
# With random addresses, QEMU translates the libraries again for every process. The kernel must log every denial of AppArmor.
QEMU_KERNEL_OPTIONS = ("console=ttyS0 panic=-1 no_timer_check tsc=reliable norandmaps mitigations=off cryptomgr.notests "
                       "possible_cpus=1 net.ifnames=0 sysctl.kernel.printk_ratelimit=0")


def require_programs(option, *names):
    if missing := [name for name in names if not shutil.which(name, path=PATH)]:
        raise Skip(f"not installed: {', '.join(missing)} (run 'sudo packaging/install-deps {option}')")


def cached(name, make):
    """A folder that `make` fills once."""
    KERNELS.mkdir(parents=True, exist_ok=True)
    folder, draft = KERNELS / name, KERNELS / f"{name}.draft"
    with locked(f"{folder}.lock"):
        if not folder.exists():
            shutil.rmtree(draft, ignore_errors=True)
            draft.mkdir()
            make(draft)
            draft.rename(folder)
    return folder


def plug_in(tap, switch):
    run(["ip", "link", "delete", tap], check=False)
    ip(f"tuntap add {tap} mode tap", f"link set {tap} master {switch} up")


class UserModeLinux:
    modules, disk_prefix = "/usr/lib/uml/modules", "/dev/ubd"
    usual_warnings = ("start-warning", "address-gate")  # The kernel lacks SCHED_RR and a part of nftables.

    def __init__(self, machine):
        require_programs("--system", "linux.uml", "c++")
        source = pathlib.Path(__file__).with_name("uml_xstate.cpp")
        folder = cached("uml-" + digest([source.read_text()]),
                        lambda draft: run(["c++", "-O2", "-shared", "-fPIC", "-Wl,-z,now", "-o", draft / "xstate.so", source]))
        self.machine, self.library = machine, folder / "xstate.so"

    @staticmethod
    def mount_command(folder, place, access):
        return f"mount -t hostfs -o {access},{folder} none {place}"

    def command(self, first_process, cards, images=(), _folders=()):
        """Without images, the root is this machine's own, read-only."""
        machine, processors = self.machine, sorted(os.sched_getaffinity(0))
        # System calls are much faster on one processor, and the kernel opens each file of this machine that it has cached.
        return ["taskset", "-c", str(processors[(os.getpid() + machine.number) % len(processors)]),
                "prlimit", "--core=0", f"--nofile={resource.getrlimit(resource.RLIMIT_NOFILE)[1]}",
                "unshare", "--pid", "--fork", "--kill-child", "setsid", "--fork", "--wait",
                "env", f"LD_PRELOAD={self.library}", f"TMPDIR={machine.directory}", "linux.uml", f"mem={machine.memory}",
                "con=null", "con0=null,fd:1", "ssl=null", f"uml_dir={machine.directory}", f"init={first_process}",
                *(("rw", "root=/dev/ubda") if images else ("ro", "root=/dev/root", "rootfstype=hostfs")),
                *(f"ubd{index}c={image}" for index, image in enumerate(images)),
                *(f"eth{index}=tuntap,{tap},{mac}" for index, (tap, mac) in enumerate(cards))]


class Qemu:
    """It runs the stock kernel of the machine's Debian release, which has AppArmor."""
    disk_prefix, usual_warnings = "/dev/vd", ()

    def __init__(self, machine):
        require_programs("--vm", "qemu-system-x86_64", "busybox", "depmod")
        tools.slowness = 3
        machine.pair.download("linux-image-amd64", system=machine.system)
        package = max(machine.system.pool.glob("linux-image-[0-9]*.deb"), key=os.path.getmtime)
        self.kernel = cached(f"{package.stem}-{digest([INITRD_SCRIPT, *BOOT_MODULES])}", lambda draft: unpack(package, draft))
        self.machine, self.modules = machine, str(self.kernel / "lib/modules")

    @staticmethod
    def mount_command(folder, place, access):
        return f"mount -t 9p -o {access},msize=512000,cache={'loose' if access == 'ro' else 'none'} t{digest([folder])} {place}"

    def command(self, first_process, cards, images, folders):
        devices = [f"-drive file={image},format=raw,if=virtio,cache=unsafe,discard=unmap,file.locking=off" for image in images]
        devices += [f"-virtfs local,path={folder},mount_tag=t{digest([folder])},security_model=none" for folder in folders]
        devices += [f"-nic tap,ifname={tap},script=no,downscript=no,model=virtio-net-pci,mac={mac}" for tap, mac in cards]
        # With room for only one processor, QEMU 7 omits the guest's memory barriers, and a busy virtio queue can stall for good.
        return ["qemu-system-x86_64", "-accel", "tcg", "-cpu", "qemu64", "-smp", "1,maxcpus=2",
                "-m", self.machine.memory, "-nodefaults", "-no-reboot",
                "-display", "none", "-serial", "stdio", "-device", "virtio-rng-pci", "-kernel", self.kernel / "vmlinuz",
                "-initrd", self.kernel / "initrd",
                "-append", f"{QEMU_KERNEL_OPTIONS} {self.machine.kernel_options} first={first_process}",
                "-monitor", f"unix:{self.machine.directory}/monitor,server=on,wait=off",
                *(word for device in devices for word in device.split(" ", 1))]

    def tell(self, command):
        """A command of QEMU's monitor, such as "stop" and "cont"."""
        with socket.socket(socket.AF_UNIX) as monitor:
            monitor.settimeout(60)
            monitor.connect(f"{self.machine.directory}/monitor")
            monitor.sendall(f"{command}\ninfo status\n".encode())
            next(line for line in monitor.makefile() if "VM status" in line)


def unpack(package, folder):
    """The folder gets vmlinuz, initrd and lib/modules."""
    run(["dpkg", "-x", package, folder], timeout=1800)
    if not (folder / "lib").exists():
        (folder / "usr/lib").rename(folder / "lib")
    version = next((folder / "lib/modules").iterdir()).name
    (folder / f"boot/vmlinuz-{version}").rename(folder / "vmlinuz")
    run(["depmod", "-b", folder, version], timeout=1800)
    tree = folder / "first"
    for name in ("dev", "new", "modules"):
        (tree / name).mkdir(parents=True)
    shutil.copy(shutil.which("busybox", path=PATH), tree)
    (tree / "init").write_text(INITRD_SCRIPT)
    (tree / "init").chmod(0o755)
    listing = run(["modprobe", "-d", folder, "-S", version, "--show-depends", "-a", *BOOT_MODULES]).stdout
    paths = dict.fromkeys(line.split()[1] for line in listing.splitlines() if line.startswith("insmod"))
    for number, path in enumerate(paths):
        content = pathlib.Path(path).read_bytes()
        (tree / f"modules/{number:02}.ko").write_bytes(lzma.decompress(content) if path.endswith(".xz") else content)
    run(["sh", "-ec", 'cd "$0"; find . | busybox cpio -o -H newc >../initrd', tree])
