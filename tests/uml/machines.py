"""Machines under User-Mode Linux: each is a real kernel with DRBD that runs as a process, on the host's files.

Killing it is a power cut that loses the page cache. eth0 is the cluster's link, and eth1 carries the test's commands.
"""
import contextlib
import os
import pathlib
import resource
import shutil
import signal
import socket
import subprocess
import sys
import tempfile

HERE = pathlib.Path(__file__).resolve().parent
TOP = HERE.parents[1]
sys.path[1:1] = [str(TOP / "tests"), str(TOP / "tests/lab")]

from tools import PATH, LabError, Skip, children, run, wait_for  # noqa: E402

PROGRAMS = {"clusterd": "usr/sbin", "clusterctl": "usr/bin", "clusterd-worker": "usr/libexec/clusterd",
            "clusterd-disk": "usr/libexec/clusterd", "cluster-agent": "usr/libexec/clusterd"}
KERNEL = ["unshare", "--pid", "--fork", "--kill-child", "setsid", "--fork", "--wait", "linux.uml", "root=/dev/root",
          "rootfstype=hostfs", "ro", "con=null", "con0=null,fd:1", "ssl=null"]
OBEY_UNIT = "[Service]\nExecStart=/usr/bin/python3 -BIS /host/obey.py\n"


def isolate(emulator="linux.uml"):
    """Runs this program again in its own namespaces, so that no process, mount or interface outlives it."""
    if os.getpid() == 1:
        signal.signal(signal.SIGTERM, lambda *_: sys.exit(1))
        return
    if os.geteuid() != 0 or not os.path.exists("/dev/net/tun"):
        raise Skip("root and /dev/net/tun are needed")
    if missing := [name for name in (emulator, "drbdadm", "insmod", "mkfs.ext4") if not shutil.which(name, path=PATH)]:
        raise Skip(f"not installed: {', '.join(missing)} (run 'sudo packaging/install-deps')")
    os.execvp("unshare", ["unshare", "--net", "--pid", "--fork", "--kill-child", "--mount-proc", sys.executable, "-B", *sys.argv])


@contextlib.contextmanager
def new_room(bin_dir, in_memory=True, kind=None):
    """The folder of the machines, and their switches. Its folder "shared" is /host in each machine."""
    resource.setrlimit(resource.RLIMIT_NOFILE, (resource.getrlimit(resource.RLIMIT_NOFILE)[1],) * 2)  # One for each cached file.
    resource.setrlimit(resource.RLIMIT_CORE, (0, 0))
    with tempfile.TemporaryDirectory(prefix="uml-", dir="/var/tmp") as name, contextlib.ExitStack() as mounts:
        room = pathlib.Path(name)
        for folder in [room] if in_memory else [room / "memory"]:
            folder.mkdir(exist_ok=True)
            run(["mount", "-t", "tmpfs", "none", folder])
            mounts.callback(run, ["umount", "--lazy", folder])
        (room / "memory").mkdir(exist_ok=True)
        (kind or Machine).try_kernel(room)
        (room / "shared/bin").mkdir(parents=True)
        for program in PROGRAMS:
            run(["strip", "-o", room / "shared/bin" / program, pathlib.Path(bin_dir, program)])
        for script in ("init", "obey.py"):
            shutil.copy(HERE / script, room / "shared")
        shutil.copytree(TOP / "tests/stores", room / "shared/stores")
        run(["ip", "-batch", "-"], input="link add switch type bridge\nlink add control type bridge\nlink set switch up\n"
                                         "link set control up\naddress add 198.51.100.254/24 dev control\n")
        try:
            yield room
        finally:
            run(["ip", "-batch", "-"], input="link delete switch\nlink delete control\n")


class Machine:
    """`disks` are further images, which become /dev/ubdb and so on. Several machines may share one."""
    program = "linux.uml"

    def __init__(self, room, name, number, *, disks=(), memory="384M", systemd=False, system_disk="1G"):
        self.room, self.name, self.number, self.disks, self.memory, self.systemd = room, name, number, disks, memory, systemd
        self.system_disk = system_disk
        self.image, self.console = room / f"{name}.img", room / f"{name}.console"
        self.kernel = None
        self.install()

    def install(self):
        """Makes it a new machine, which has only the programs."""
        tree = self.room / "tree"
        for folder in ("work", "state", "data", "root/host", "root/var/lib/clusterd", "root/var/lib/clusterd-data",
                       "root/etc/clusterd"):
            (tree / folder).mkdir(parents=True)
        files = {"etc/hosts": "127.0.0.1 localhost\n192.0.2.1 alpha\n192.0.2.2 beta\n", "etc/hostname": self.name + "\n",
                 "etc/drbd.d/global_common.conf": "global { usage-count no; cmd-timeout-short 120; }\n"}
        links = {f"{folder}/{program}": f"/host/bin/{program}" for program, folder in PROGRAMS.items()}
        if self.systemd:
            self._add_systemd(tree / "root", files, links)
        for path in (*files, *links):
            (tree / "root" / path).parent.mkdir(parents=True, exist_ok=True)
        for path, text in files.items():
            (tree / "root" / path).write_text(text)
        for path, target in links.items():
            (tree / "root" / path).symlink_to(target)
        self.image.unlink(missing_ok=True)
        run(["mkfs.ext4", "-q", "-b", "4096", "-E", "lazy_itable_init=0", "-d", tree, self.image, self.system_disk])
        shutil.rmtree(tree)

    def _add_systemd(self, root, files, links):
        """The host's own services are hidden by the overlay's whiteouts."""
        units = "usr/lib/systemd/system"
        for name in ("clusterd.service", "clusterd-resources.target", "clusterd-activation-delay@.service"):
            files[f"{units}/{name}"] = (TOP / "packaging" / name).read_text()
        files |= {"usr/lib/sysusers.d/clusterd.conf": (TOP / "packaging/clusterd.sysusers").read_text(),
                  "usr/lib/tmpfiles.d/clusterd.conf": (TOP / "packaging/clusterd.tmpfiles").read_text(),
                  f"{units}/obey.service": OBEY_UNIT, "etc/machine-id": f"{self.number:032x}\n", "etc/fstab": "",
                  "etc/tmpfiles.d/tmp.conf": "",
                  "etc/systemd/system/clusterd.service.d/emulated.conf": "[Service]\nWatchdogSec=0\n"}
        links |= {f"{units}/multi-user.target.wants/obey.service": "../obey.service"}
        links |= {f"etc/systemd/system/{name}.service": "/dev/null" for name in ("ldconfig", "getty-static", "systemd-logind")}
        hidden = [*pathlib.Path("/etc/systemd/system").glob("*.wants/*"),
                  *pathlib.Path("/usr/lib/systemd/system-generators").iterdir(), pathlib.Path("/.dockerenv")]
        for path in hidden:
            (root / path.relative_to("/")).parent.mkdir(parents=True, exist_ok=True)
            os.mknod(root / path.relative_to("/"), 0o020000)

    @staticmethod
    def try_kernel(room):
        tried = run(["timeout", "--signal=KILL", 120, *KERNEL, "mem=64M", f"uml_dir={room}", "init=/bin/echo", "has-booted"],
                    check=False, timeout=180, env={"TMPDIR": str(room / "memory")})
        if "has-booted" not in tried.stdout.partition("Run /bin/echo")[2]:
            raise Skip(f"User-Mode Linux does not run on this processor or kernel: {(tried.stdout + tried.stderr)[-400:]}")

    def command(self, cards, variables):
        devices = [f"eth{index}=tuntap,{tap},{mac}" for index, (tap, mac) in enumerate(cards)]
        devices += [f"ubd{index}c={image}" for index, image in enumerate((self.image, *self.disks))]
        return [*KERNEL, f"mem={self.memory}", f"uml_dir={self.room}", f"init={self.room}/shared/init", *devices, *variables,
                f"SHARED={self.room}/shared"]

    def power_on(self):
        cards = []
        for index, switch in enumerate(("switch", "control")):
            tap = f"{self.name}{index}"
            run(["ip", "link", "delete", tap], check=False)
            run(["ip", "-batch", "-"], input=f"tuntap add {tap} mode tap\nlink set {tap} master {switch} up\n")
            cards.append((tap, f"02:00:00:00:0{index}:0{self.number}"))
        variables = [f"NAME={self.name}", f"NUMBER={self.number}", f"SYSTEMD={'yes' if self.systemd else 'no'}"]
        with self.console.open("ab") as console:
            self.kernel = subprocess.Popen(
                self.command(cards, variables),
                stdin=subprocess.DEVNULL, stdout=console, stderr=console, env={"PATH": PATH, "TMPDIR": str(self.room / "memory")})

    def await_boot(self):
        wait_for(f"the boot of {self.name}", lambda: not self.is_on() or self.succeeds("true"), 300, 0.3)
        if not self.is_on():
            raise LabError(f"{self.name} did not boot:\n{self.console.read_text()[-3000:]}")

    def is_on(self):
        return self.kernel is not None and self.kernel.poll() is None

    def cut_power(self):
        """It returns when every process of the machine has ended."""
        if self.is_on():
            for child in children(self.kernel.pid) or [self.kernel.pid]:
                os.kill(child, signal.SIGKILL)
            self.kernel.wait()

    def set_link(self, up):
        run(["ip", "link", "set", f"{self.name}0", *(("master", "switch") if up else ("nomaster",))])

    def attempt(self, script, timeout=300):
        """The exit status and the output of a bash script, which ends at its first error."""
        try:
            with socket.create_connection((f"198.51.100.{self.number}", 7), min(timeout, 20)) as connection:
                connection.settimeout(timeout)
                connection.sendall(script.encode())
                connection.shutdown(socket.SHUT_WR)
                with connection.makefile(errors="replace") as reply:
                    return int(reply.readline()), reply.read()
        except (OSError, ValueError) as error:
            raise LabError(f"{self.name} did not finish '{script}': {error}") from None

    def succeeds(self, script):
        return self.attempt(script)[0] == 0

    def run(self, script, timeout=300):
        status, output = self.attempt(script, timeout)
        if status != 0:
            raise LabError(f"on {self.name}, '{script}' exited with {status}:\n{output}")
        return output
