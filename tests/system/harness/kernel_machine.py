"""A bare Debian that boots its own kernel, under User-Mode Linux or QEMU. Commands reach it through one ssh connection.

Before its first boot, `root` has its files, and commands run there without a network, which is much faster."""
import json
import os
import pathlib
import shlex
import string
import subprocess
import time

from harness.bare_root import TOOL
from harness.emulators import Qemu, UserModeLinux, plug_in
from harness.ignored_checks import refuse_ignored_checks
from harness.incidents import events_in_journal
from harness.machine import Machine
from harness.network import ROUTER
from harness.roots import REPOSITORY
from tools import LabError, dies_with_us, environment, identity, run, wait_for

FIRST_PROCESS = "/usr/sbin/first-process"
# Their output is in /host at once, so it outlasts a power cut. The priority reports an unmount before the peer can hear of it.
REPORTERS = {"journal": "journalctl --follow --boot --no-tail --all -q -o json "
                        "--output-fields=MESSAGE,CLUSTER_KIND,CLUSTER_GROUP,CLUSTER_CODE,"
                        "_SOURCE_REALTIME_TIMESTAMP,SYSLOG_IDENTIFIER,UNIT",
             "mounts": "nice -n -20 stdbuf -oL findmnt --poll --raw --noheadings -o ACTION,TARGET,MAJ:MIN,FS-OPTIONS,SOURCE"}
REPORTER_UNIT = """[Unit]
DefaultDependencies=no
After=systemd-journal-flush.service
[Service]
ExecStart={1}
StandardOutput=append:/host/{0}
StandardError=journal
Restart=always
CPUWeight=10000
[Install]
WantedBy=sysinit.target
"""
UNUSED_UNITS = ("getty@.service getty-static.service serial-getty@.service systemd-logind.service systemd-networkd.service "
                "systemd-networkd.socket systemd-networkd-wait-online.service dev-mqueue.mount modprobe@.service "
                "e2scrub_reap.service ldconfig.service apt-daily.timer apt-daily-upgrade.timer").split()
# Each one would slow down every reload of systemd.
UNUSED_GENERATORS = "cryptsetup debug getty gpt-auto hibernate-resume integritysetup rc-local run system-update veritysetup".split()


class KernelMachine(Machine):
    """The directory `shared` is /host in it. The script `at_boot` runs before systemd. `devices` has images and directories."""
    packages, timing, installs_before_boot = ("drbd-utils", "e2fsprogs", "kmod"), "15s", True
    memory, at_boot, is_new, connection = "768M", "", True, None
    kernel_options = ""  # Only for QEMU.

    def make_disk(self, packages, is_different):
        if not self.system.pool:
            raise LabError("A machine with its own kernel needs a bare release.")
        self.emulator = (UserModeLinux if self.pair.options.machines == "uml" else Qemu)(self)
        self.usual_warnings += self.emulator.usual_warnings
        self.has_wireguard = self.pair.options.machines != "uml"
        self.usual_warnings += ("clear-text",) * (not self.has_wireguard)  # An older release cannot declare a link private.
        super().make_disk(packages, is_different)
        self.devices["/usr/lib/modules"] = self.emulator.modules
        self.shared = pathlib.Path(self.directory, "shared")
        for each in (self.shared, self.root + "/host"):
            os.mkdir(each)
        mount = self.emulator.mount_command(str(self.shared), "/host", "rw")
        self.write(FIRST_PROCESS, f"#!/bin/bash -e\nexport PATH=/usr/sbin:/usr/bin\n{mount}\n. /host/boot\n", 0o755)
        self.write("/etc/systemd/system/clusterd.service.d/emulated.conf", "[Service]\nWatchdogSec=0\n")
        self.write("/etc/drbd.d/global_common.conf", "global { usage-count no; cmd-timeout-short 120; }\n")
        for name in UNUSED_GENERATORS:
            self.write(f"/etc/systemd/system-generators/systemd-{name}-generator", "")
        for name, command in REPORTERS.items():
            (self.shared / name).touch()
            self.write(f"/etc/systemd/system/report-{name}.service", REPORTER_UNIT.format(name, command))
        run(["systemctl", "--root", self.root, "enable", *(f"report-{name}" for name in REPORTERS)])
        run(["systemctl", "--root", self.root, "mask", *UNUSED_UNITS])

    def add_own_disk(self, path, size):
        """Only this machine has it, from its next boot."""
        self.devices[path] = f"{self.directory}/{os.path.basename(path)}.img"
        run(["truncate", "--size", size, self.devices[path]])

    def write(self, path, text, mode=0o644):
        if self.is_new:
            return super().write(path, text, mode)
        script = 'test ! -L "$0" || rm "$0"; test -e "$0" || install -D -m $1 /dev/null "$0"; dd of="$0" conv=fsync'
        self.run(["sh", "-ec", script, path, f"{mode:o}"], input=text)

    def flush(self):
        if self.is_new:
            super().flush()
        elif self.on():
            self.run(["sync", "--file-system", "/"], timeout=300)

    # ---- on and off

    def _boot_script(self, disks, folders):
        """Starting a program is slow under emulation, so this stands in for udev and networkd."""
        return "\n".join([
            "mount -t proc proc /proc; mount -t sysfs sys /sys; [[ -e /dev/kmsg ]] || mount -t devtmpfs dev /dev",
            shlex.join(["mkdir", "-p", *folders, *map(os.path.dirname, disks)]),
            *(f"ln -s {self.emulator.disk_prefix}{letter} {path}" for letter, path in zip(string.ascii_lowercase[1:], disks)),
            *(self.emulator.mount_command(folder, place, "ro") for place, folder in folders.items()),
            f"ip -batch - <<<'link set eth0 up\naddress add {self.address}/24 dev eth0\nroute add default via {ROUTER}'",
            "modprobe loop", self.at_boot, "exec /lib/systemd/systemd --show-status=no\n"])

    def power_on(self):
        self.down()
        if self.is_new:
            self.flush()
            self.disk.stop()
            self.disk.release()
            self.is_new = False
        folders = {place: source for place, source in self.devices.items() if os.path.isdir(source)}
        disks = {path: self.pair.disks.get(path, source) for path, source in self.devices.items() if path not in folders}
        (self.shared / "boot").write_text(self._boot_script(disks, folders))
        (self.shared / "mounts").write_text("")
        self.earlier_entries = len(self._reported("journal"))
        for port, switch in zip(self.ports(), self.switches):
            plug_in(port, switch)
        cards = [(port, f"{self.mac[:12]}{index:02x}{self.mac[14:]}") for index, port in enumerate(self.ports())]
        images = [self.disk.served_image(), *disks.values()]
        with open(self.console, "ab") as console:
            self.nspawn = subprocess.Popen(
                self.emulator.command(FIRST_PROCESS, cards, images, [str(self.shared), *folders.values()]), env=environment(),
                stdin=subprocess.DEVNULL, stdout=console, stderr=console, preexec_fn=self.enter_cgroups, start_new_session=True)
        self.init = identity(self.nspawn.pid)

    def has_booted(self):
        return any('"UNIT":"multi-user.target"' in line for line in self._reported("journal")[self.earlier_entries:])

    def await_boot(self):
        wait_for(f"{self.name} to have booted", lambda: not self.on() or (self.has_booted() and self._connect()), 400, every=0.3)
        if not self.on():
            raise LabError(f"{self.name} did not boot: {self.console_tail(60)}")
        self.systemctl("is-active", "report-mounts")

    def payload(self):
        return os.path.dirname(super().payload())

    def lose_power(self):
        self.down()
        self.unplug()
        self.collect_events()

    def power_off(self):
        self.systemctl("poweroff", check=False)
        self.nspawn.wait(timeout=300)
        self.down()

    def down(self):
        super().down()
        if self.connection:
            self.connection.terminate()
            self.connection.wait()

    # ---- in it

    def _ssh(self):
        return ["ssh", "-F", "/dev/null", "-i", f"{self.pair.base}/id", "-S", f"{self.directory}/ssh", "-oBatchMode=yes",
                "-oConnectTimeout=60", "-oStrictHostKeyChecking=accept-new", f"-oUserKnownHostsFile={self.directory}/known_hosts",
                "-oLogLevel=ERROR", "-oKexAlgorithms=curve25519-sha256", f"root@{self.address}"]

    def _connect(self):
        if not self.connection or self.connection.poll() is not None:
            self.connection = subprocess.Popen([*self._ssh(), "-MN"], stdin=subprocess.DEVNULL, stderr=subprocess.DEVNULL,
                                               preexec_fn=dies_with_us)
        return os.path.exists(f"{self.directory}/ssh")

    def entrance(self, *ssh_options):
        return ["nsenter", "-t", str(os.getpid()), "-m", "-n", "--", "bash", "-c",
                f'exec {shlex.join([*self._ssh(), *ssh_options])} "LANG=C.UTF-8 exec ${{*@Q}}"', self.name]

    def terminal_command(self, arguments):
        refuse_ignored_checks(arguments)
        return [*self.entrance("-qtt"), *arguments]

    def run(self, arguments, **options):
        if self.is_new:
            refuse_ignored_checks(arguments)
            return run(["unshare", "--net", "--uts", "--ipc", "--pid", "--fork", "--kill-child", "--mount-proc", TOOL, "run",
                        "--bind", f"{self.system.pool}:{REPOSITORY}", self.root, *arguments], **options)
        try:
            return super().run(arguments, **options)
        except LabError as error:
            raise LabError(str(error).replace(" ".join(self.entrance()), self.name + ":")) from None

    def _reported(self, name):
        return (self.shared / name).read_text(errors="replace").split("\n")[:-1]

    def _journal_entries(self):
        """A power cut can leave half a line."""
        for line in self._reported("journal"):
            try:
                yield json.loads(line)
            except ValueError:
                continue

    def whole_log(self):
        return "".join(f"{time.strftime('%T', time.localtime(int(entry['__REALTIME_TIMESTAMP']) / 1e6))} "
                       f"{entry.get('SYSLOG_IDENTIFIER')}: {entry.get('MESSAGE')}\n" for entry in self._journal_entries())

    def events(self):
        return list(events_in_journal("\n".join(
            json.dumps(entry) for entry in self._journal_entries()
            if entry.get("SYSLOG_IDENTIFIER") == "clusterd" or entry.get("UNIT") == "clusterd.service")))

    def mounted_shared_disks(self):
        """The writable mount points of mirrors and of all further disks, except those that `at_boot` has mounted.

        A scenario gives a mapping of a node's own disk a name that begins with "own-"."""
        own, places = ("/dev/root", "/dev/loop", "/dev/mapper/own-", self.emulator.disk_prefix + "a"), set()
        for action, place, number, options, source in (line.split(" ") for line in self._reported("mounts") if line):
            places.discard(place)
            if action != "umount" and options.startswith("rw") and not number.startswith("0:") and not source.startswith(own):
                places.add(place)
        return places if self.on() else set()
