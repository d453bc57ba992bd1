"""A machine with systemd: a container (systemd-nspawn). Made by pair.py, which runs in a mount and a network namespace of its own, so that
disks, bridge and cables are gone when it is, however it ends."""
import contextlib
import fcntl
import json
import os
import pathlib
import shutil
import signal
import subprocess
import tempfile
import threading
import uuid

from harness.commands import Commands
from harness.ignored_checks import refuse_ignored_checks
from harness.incidents import JOURNAL_QUERY, events_in_journal
from harness.isolation import cgroup_mounts, remove_cgroups
from harness.network import BRIDGE, ROUTER, ip
from harness.page_cache import open_disk_filesystems, shut_down
from harness.roots import inside
from harness.wireguard import start_wireguard
from spent import spending
from tools import LabError, alive, cgroup2_mount, children, dies_with_us, end_process, environment, identity, run, wait_for

LOOP_CLR_FD = 0x4C01


class Loop:
    """A loop device that goes away by itself when nothing has it open any more, even if we are killed."""

    def __init__(self, image):
        self.device = run(["losetup", "--find", "--show", image]).stdout.strip()
        self.fd = os.open(self.device, os.O_RDWR | os.O_CLOEXEC)
        second = os.open(self.device, os.O_RDWR | os.O_CLOEXEC)  # cleared at once where only one has it open, else at the last close
        fcntl.ioctl(second, LOOP_CLR_FD)
        os.close(second)

    def close(self):
        os.close(self.fd)


class Machine(Commands):
    packages = ()  # what this kind of machine needs on a bare Debian
    installs_before_boot = False
    namespaces = ("-m", "-u", "-i", "-n", "-p", "-C")  # as nsenter names them
    timing = os.environ.get("CLUSTERD_SETUP_TIMING", "3s")  # keeps the pair stable on a busy machine; the benchmarks set "default"
    usual_warnings = ("quorum-slow", "cpu-starved")  # the machine of the test causes these, so they count as "all well"
    has_wireguard, wireguard = True, None

    def __init__(self, pair, name, number, system):
        self.pair, self.name, self.number, self.system = pair, name, number, system
        self.directory = tempfile.mkdtemp(prefix=name + "-", dir=pair.base)
        self.root = os.path.join(self.directory, "root")
        self.console = os.path.join(self.directory, "console.log")
        self.machine = f"{pair.run_name}-{name}"
        self.mac = f"02:79:00:00:00:{number:02x}"
        self.address = f"10.0.0.{10 + number}"
        self.port = name + "0"  # the switch's end of eth0
        self.switches = [BRIDGE]  # of eth0, eth1 and so on
        self.cgroups = [os.path.join(mount, pair.run_name, name) for mount in cgroup_mounts()]
        self.nspawn = self.init = self.disk = None
        # nspawn forbids them by default; nfs-ganesha opens files with the first
        self.system_calls = ["open_by_handle_at", "bpf", "@keyring", *["fanotify_init", "fanotify_mark"] * pair.options.fanotify]
        self.devices = {}  # what it sees: this machine's device or directory
        self.power = threading.Lock()  # a fence device cuts the power from another thread
        self.absence = contextlib.ExitStack()  # from a power cut to the end of the next boot

    # ---- its disk

    def make_disk(self, packages, is_different):
        """With a name, an address, ssh to the other machines, and the package in /root."""
        self.disk = self.system.new_disk(self, self.pair.options.disk_size, packages, is_different)
        self.write("/etc/machine-id", uuid.uuid4().hex + "\n")
        self.write("/etc/fstab", "")
        self.write("/etc/hostname", self.name + "\n")
        # Nothing but clusterd has an address on the service net; the cable is the container's own.
        self.write("/etc/systemd/network/10-eth0.network", f"[Match]\nName=eth0\n\n[Link]\nMACAddress={self.mac}\nRequiredForOnline=yes\n\n"
                   f"[Network]\nAddress={self.address}/24\nLinkLocalAddressing=no\nIPv6AcceptRA=no\nGateway={ROUTER}\n")
        # The router forwards nothing, so every lookup must fail at once. Fence agents look up the machine's own name.
        self.write("/etc/hosts", f"127.0.0.1 localhost\n127.0.1.1 {self.name}\n")
        self.write("/etc/resolv.conf", "")
        for name, key in (("id_ed25519", "id"), ("authorized_keys", "id.pub")):
            self.write("/root/.ssh/" + name, pathlib.Path(self.pair.base, key).read_text(), 0o600)
        self.write("/root/.ssh/config", "StrictHostKeyChecking accept-new\n", 0o600)
        os.chmod(self.root + "/root", 0o700)
        os.makedirs(self.root + "/var/log/journal", exist_ok=True)
        if self.pair.options.short_timers:
            self.write("/etc/systemd/system.conf.d/timers.conf", "[Manager]\nDefaultEnvironment=CLUSTERD_SHORT_TIMERS=1\n")
        has_ssh = os.path.exists(self.root + "/usr/sbin/sshd")
        if has_ssh:
            run(["ssh-keygen", "-A", "-f", self.root])
        run(["systemctl", "--root", self.root, "enable", "systemd-networkd.service", *["ssh.service"] * has_ssh])
        shutil.copy(self.pair.package, self.root + "/root/clusterd.deb")

    def write(self, path, text, mode=0o644):
        """As an editor does, it flushes the file."""
        path = inside(self.root, path)
        os.makedirs(os.path.dirname(path), exist_ok=True)
        if os.path.islink(path):  # it would lead out of the machine
            os.unlink(path)
        with open(path, "w", opener=lambda name, flags: os.open(name, flags, mode)) as file:
            file.write(text)
            file.flush()
            os.fsync(file.fileno())

    def flush(self):
        self.disk.flush()

    def mounted_shared_disks(self):
        """Those that it can write to."""
        numbers = {"7:" + self.devices.get(path, "").removeprefix("/dev/loop"): path for path in list(self.pair.disks)[1:]}
        with contextlib.suppress(OSError):
            mounts = pathlib.Path(f"/proc/{self.init[0]}/mountinfo").read_text().splitlines() if numbers and self.on() else []
            return {numbers[words[2]] for words in map(str.split, mounts) if words[2] in numbers and words[-1].startswith("rw")}
        return set()

    # ---- on and off

    def first_process(self):
        return ["--boot"]

    def ports(self):
        return [f"{self.name}{index}" for index in range(len(self.switches))]

    def unplug(self):
        run(["ip", "-force", "-batch", "-"], input="".join(f"link delete {port}\n" for port in self.ports()), check=False)

    def enter_cgroups(self):
        dies_with_us()
        for each in self.cgroups:
            os.makedirs(each, exist_ok=True)
            with open(os.path.join(each, "cgroup.procs"), "w") as file:
                file.write("0")

    def power_on(self):
        self.down()
        self.unplug()
        self.flush()
        with open(self.console, "a") as log:
            self.nspawn = subprocess.Popen(
                # In a pid namespace of nspawn's own: a container outlives an nspawn that is killed, and isn't to outlive us.
                ["unshare", "--mount", "--propagation", "private", "--pid", "--fork", "--kill-child=SIGKILL", "--mount-proc",
                 "systemd-nspawn", "-q", "-D", self.root, f"--machine={self.machine}", f"--hostname={self.name}",
                 "--register=no", "--keep-unit", "--console=pipe", "--link-journal=no",
                 *(f"--network-veth-extra={port}:eth{index}" for index, port in enumerate(self.ports())),
                 "--resolv-conf=off", "--timezone=off", "--capability=all", "--drop-capability=CAP_SYS_TIME",
                 "--system-call-filter=" + " ".join(self.system_calls),
                 *(f"--bind={there}:{here}" for here, there in self.devices.items()), *self.first_process()],
                stdin=subprocess.DEVNULL, stdout=log, stderr=log, preexec_fn=self.enter_cgroups, start_new_session=True,
                env=environment({"SYSTEMD_NSPAWN_UNIFIED_HIERARCHY": "1", "SYSTEMD_NSPAWN_API_VFS_WRITABLE": "network", "SYSTEMD_NSPAWN_LOCK": "0"}))
        self.init = identity(wait_for(f"{self.name}'s first process", self._find_init))
        if self.has_wireguard and self.pair.options.wireguard and self.name in self.pair.nodes:
            self.wireguard = start_wireguard(self.init[0])
        ip(*(f"link set {port} master {switch} up" for port, switch in zip(self.ports(), self.switches)))

    def await_boot(self):
        wait_for(f"{self.name} to have booted", lambda: self.run(["systemctl", "is-active", "multi-user.target"], check=False).stdout == "active\n", limit=120,
                 every=0.1)

    def boot(self):
        if self.name in self.pair.nodes:
            self.pair.verdicts.close()
        with spending("booting"):
            with self.power:
                if not self.on():
                    self.power_on()
            self.await_boot()
        self.absence.close()

    def _find_init(self):
        if self.nspawn.poll() is not None:
            raise LabError(f"systemd-nspawn ended ({self.nspawn.returncode}): {self.console_tail()}")
        for pid in (init for each in children(self.nspawn.pid) for init in children(each)):
            try:
                with open(f"/proc/{pid}/status") as status:
                    if "nspawn" not in os.readlink(f"/proc/{pid}/exe") and [each for each in status if each.startswith("NSpid:")][0].split()[-1] == "1":
                        return pid
            except OSError:
                pass
        return None

    def console_tail(self, lines=15):
        with open(self.console, errors="replace") as file:
            return "".join(file.readlines()[-lines:])

    def on(self):
        return alive(self.init)

    def payload(self):
        """The cgroup of all its processes."""
        return os.path.join(cgroup2_mount(), self.pair.run_name, self.name, "payload")

    def power_cut(self, at_once=False):
        """Until it has booted again, the other node may take over. `at_once` saves the moment in which the verdicts are read."""
        if self.on():
            self.pair.verdicts.close()
        if self.name in self.pair.nodes:
            if self.pair.watched and not at_once:
                self.pair.verdicts.ask(self, self.pair[self.pair.other(self.name)])
            self.absence.enter_context(self.pair.expecting("takeover"))
        with spending("power cuts"), self.power:
            self.lose_power()

    def lose_power(self):
        """Every process stops in the same instant, and the network with them. What was not flushed to a disk is lost."""
        if not self.on():
            return
        pathlib.Path(self.payload(), "cgroup.freeze").write_text("1")
        self.unplug()
        # Its own disk comes last. The others may be those of the machine that runs the test.
        spared = {os.stat(path).st_dev for path in (self.disk.filesystem, "/", *self.devices.values())}
        for directory in open_disk_filesystems(self.init[0]):
            (os.close if os.fstat(directory).st_dev in spared else shut_down)(directory)
        with open(self.console, "a") as log:  # the journal's end is about to be lost
            log.write("".join(self.whole_log().splitlines(True)[-200:]))
        self.collect_events()
        self.lose_page_cache()

    def lose_page_cache(self):
        self.disk.stop()
        self.down()
        self.disk.release()
        self.disk.mount()

    def power_off(self):
        """As the machine's button does: every unit is stopped first."""
        os.kill(self.init[0], signal.SIGRTMIN + 4)
        self.nspawn.wait(timeout=120)

    def down(self):
        """Off, in whatever state it is, and its cgroups gone."""
        def is_gone():
            return remove_cgroups(f"{self.pair.run_name}/{self.name}") and (not self.nspawn or self.nspawn.poll() is not None) and not self.on()
        end_process(self.init)
        if self.wireguard:
            self.wireguard.kill()
            self.wireguard.wait()
        wait_for(f"{self.name}'s cgroups to be empty", is_gone, limit=60)

    # ---- in it

    def run(self, arguments, **options):
        if not self.on():
            raise LabError(f"{self.name} is off")
        refuse_ignored_checks(arguments)
        return run([*self.entrance(), *arguments], **options)

    def entrance(self):
        """The words before a command that is to run in it."""
        # A container shares the clock of the machine that runs the tests, and nsenter would keep the right to set it.
        return ["setpriv", "--bounding-set=-sys_time", "--inh-caps=-sys_time",
                "nsenter", "-t", str(self.init[0]), *self.namespaces, "-r", "-w", "--", "env", "-i", "LANG=C.UTF-8",
                "PATH=/usr/sbin:/usr/bin:/sbin:/bin"]

    def terminal_command(self, arguments):
        """The command line that runs a program in it, with the standard input as its terminal."""
        refuse_ignored_checks(arguments)
        return [*self.entrance(), "setsid", "--ctty", "--wait", *arguments]

    def systemctl(self, *arguments, **options):
        return self.run(["systemctl", *arguments], **options)

    def unit(self, *properties):
        """`systemctl show` of the unit, as a dictionary."""
        shown = self.systemctl("show", "clusterd.service", "-p", ",".join(properties)).stdout
        return dict(line.split("=", 1) for line in shown.splitlines() if "=" in line)

    def main_pid(self):
        return int(self.unit("MainPID")["MainPID"])

    def pids(self, *names):
        """By the container's own numbers, of programs by name. The worker's jobs and trial starts come and go, so they are left out."""
        def finder(name):
            return ["pgrep", "-f", r"^[^ ]*cluster-agent [^ ]+$"] if name == "cluster-agent" else ["pidof", name]
        found = [f"/proc/{each}/cgroup" for name in names for each in self.run(finder(name), check=False).stdout.split()]
        lines = self.run(["grep", "-sH", "^0::", "/dev/null", *found], check=False).stdout.splitlines()
        return sorted(int(line.split("/")[2]) for line in lines if "/clusterd-trial-" not in line)

    def is_frozen(self, pid):
        return "frozen 1" in self.sh(f"cat /sys/fs/cgroup$(sed -n 's/^0:://p' /proc/{pid}/cgroup)/cgroup.events")

    def cgroup_of(self, pid):
        lines = self.run(["cat", f"/proc/{pid}/cgroup"]).stdout.splitlines()
        return next(line[3:] for line in lines if line.startswith("0::"))

    def in_unit(self):
        """Everything that runs in the unit's cgroup, as "pid name"."""
        return self.run(["sh", "-c", "cat $(find /sys/fs/cgroup/system.slice/clusterd.service -name cgroup.procs 2>/dev/null) /dev/null | "
                                     "while read p; do echo $p $(cat /proc/$p/comm); done"]).stdout.splitlines()

    def has_address(self, address):
        listed = json.loads(self.run(["ip", "-j", "address", "show", "dev", "eth0"]).stdout)
        return any(each.get("local") == address for item in listed for each in item.get("addr_info", []))

    def signal(self, pid, number):
        self.run(["kill", f"-{signal.Signals(number).name[3:]}", pid])

    def status(self):
        done = self.run(["clusterctl", "--json", "status"], check=False)
        return json.loads(done.stdout) if done.returncode == 0 else None

    def journal(self, *arguments):
        return self.run(["journalctl", "-u", "clusterd", "--no-pager", *arguments], check=False).stdout

    def journal_objects(self):
        return [json.loads(line) for line in self.journal("-o", "json").splitlines()]

    def whole_log(self):
        return self.read_journal("-o", "short-precise")

    def read_journal(self, *arguments):
        """Also while it is off or frozen."""
        return run(["journalctl", "--directory", self.root + "/var/log/journal", *arguments], check=False).stdout

    def events(self):
        if self.init and not self.read_journal("-q", "-n", "1"):
            raise LabError(f"{self.name}'s journal cannot be read, so nothing has watched it")
        return list(events_in_journal(self.read_journal(*JOURNAL_QUERY)))

    def collect_events(self):
        for event in self.events():
            self.pair.incidents.add(event, self.name)
            self.pair.verdicts.events.append(event | {"node": self.name})
