"""A machine that begins as a container, and can get a kernel of its own: User-Mode Linux, which has DRBD.

It then has a real ext4 disk, and a power cut loses its page cache. Commands reach it through one ssh connection."""
import os
import resource
import shlex
import subprocess

from harness.machine import BRIDGE, Machine
from harness.network import ROUTER
from harness.votes import QUORUM
from tools import LabError, children, dies_with_us, environment, identity, run, wait_for

PACKAGES = ("drbd-utils", "e2fsprogs", "kmod")
MODULES = "/usr/lib/uml/modules"
# Starting a program is slow under emulation, so this stands in for udev and networkd.
DEVICES_UNIT = f"""[Unit]
DefaultDependencies=no
Before=sysinit.target
[Service]
Type=oneshot
ExecStart=sh -ec 'ip link set eth0 up; ip address add {{0}}/24 dev eth0; ip route add default via {ROUTER}; \\
  mkdir -p {os.path.dirname(QUORUM)}; ln -s /dev/ubdb {QUORUM}; mount -t hostfs -o {{1}} none {{2}}'
[Install]
WantedBy=sysinit.target
"""
UNUSED_UNITS = ("getty@.service getty-static.service serial-getty@.service systemd-logind.service systemd-networkd.service "
                "systemd-networkd.socket systemd-networkd-wait-online.service dev-mqueue.mount modprobe@.service "
                "e2scrub_reap.service").split()


class KernelMachine(Machine):
    has_kernel, connection = False, None

    def get_kernel(self, folder, repository):
        """`folder` has the site's ssh key and quorum disk, and gets this machine's disk.

        `repository` is a path of the host, and its mount point."""
        self.write("/etc/systemd/system/eth0.service", DEVICES_UNIT.format(self.address, *repository))
        self.write("/etc/systemd/system/clusterd.service.d/emulated.conf", "[Service]\nWatchdogSec=0\n")
        self.write("/etc/drbd.d/global_common.conf", "global { usage-count no; cmd-timeout-short 120; }\n")
        self.systemctl("reenable", "eth0.service")
        self.systemctl("mask", *UNUSED_UNITS)
        self.power_off()
        self.down()
        run(["cp", "-a", MODULES, self.root + "/usr/lib/"])
        self.image, self.key, self.quorum = f"{folder}/{self.name}.img", f"{folder}/id", f"{folder}/{os.path.basename(QUORUM)}"
        run(["mkfs.ext4", "-q", "-b", "4096", "-E", "lazy_itable_init=0", "-d", self.root, self.image, "8G"], timeout=600)
        self.has_kernel = True

    def power_on(self):
        def before():
            dies_with_us()
            resource.setrlimit(resource.RLIMIT_CORE, (0, 0))
            processors = sorted(os.sched_getaffinity(0))
            os.sched_setaffinity(0, [processors[self.number % len(processors)]])  # System calls are much faster on one.
        tap = "tap-" + self.name
        run(["ip", "link", "delete", tap], check=False)
        run(["ip", "-batch", "-"], input=f"tuntap add {tap} mode tap\nlink set {tap} master {BRIDGE} up\n")
        with open(self.console, "ab") as console:
            self.nspawn = subprocess.Popen(
                ["unshare", "--pid", "--fork", "--kill-child", "setsid", "--fork", "--wait", "linux.uml", "mem=768M", "rw",
                 "root=/dev/ubda", f"ubd0={self.image}", f"ubd1c={self.quorum}", f"eth0=tuntap,{tap},{self.mac}", "con=null",
                 "con0=null,fd:1", "ssl=null", f"uml_dir={self.directory}"],
                stdin=subprocess.DEVNULL, stdout=console, stderr=console, preexec_fn=before,
                env=environment({"TMPDIR": self.directory}))
        self.init = identity(wait_for(f"{self.name}'s kernel", lambda: children(self.nspawn.pid)[0]))

    def boot(self):
        if not self.has_kernel:
            return super().boot()
        if not self.on():
            self.power_on()
        wait_for(f"{self.name} to have booted", lambda: not self.on() or self._connect(), limit=300, every=1)
        if not self.on():
            raise LabError(f"{self.name} did not boot: {self.console_tail()}")

    def _ssh(self):
        return ["ssh", "-F", "/dev/null", "-i", self.key, "-S", f"{self.directory}/ssh", "-oBatchMode=yes", "-oConnectTimeout=20",
                "-oStrictHostKeyChecking=accept-new", f"-oUserKnownHostsFile={self.directory}/known_hosts", "-oLogLevel=ERROR",
                f"root@{self.address}"]

    def _connect(self):
        if not self.connection or self.connection.poll() is not None:
            self.connection = subprocess.Popen([*self._ssh(), "-MN"], stdin=subprocess.DEVNULL, stderr=subprocess.DEVNULL,
                                               preexec_fn=dies_with_us)
        return os.path.exists(f"{self.directory}/ssh") and self.systemctl("is-active", "multi-user.target")

    def _disconnect(self):
        if self.connection:
            self.connection.terminate()
            self.connection.wait()

    def entrance(self):
        if not self.has_kernel:
            return super().entrance()
        return ["nsenter", "-t", str(os.getpid()), "-m", "-n", "--", *self._ssh()]

    def terminal_command(self, arguments):
        if not self.has_kernel:
            return super().terminal_command(arguments)
        *ssh, host = self._ssh()
        return [*ssh, "-qtt", host, "LANG=C.UTF-8 " + shlex.join(arguments)]

    def run(self, arguments, **options):
        if not self.has_kernel or not self.on():
            return super().run(arguments, **options)
        return run([*self._ssh(), "LANG=C.UTF-8 " + shlex.join(map(str, arguments))], **options)

    def write(self, path, text, mode=0o644):
        if not self.has_kernel:
            return super().write(path, text, mode)
        self.run(["install", "-D", "-m", f"{mode:o}", "/dev/stdin", path], input=text)

    def power_cut(self):
        super().power_cut()
        self._disconnect()

    def power_off(self):
        if not self.has_kernel:
            return super().power_off()
        self.systemctl("poweroff", check=False)
        self._disconnect()
        self.nspawn.wait(timeout=300)

    def down(self):
        self._disconnect()
        return super().down()
