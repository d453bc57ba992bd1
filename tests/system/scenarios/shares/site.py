"""The office: its administrator, the events of its days, and the facts that must hold after each event."""
import pathlib
import re

from harness.kernel_client import KernelClient
from harness.network import SERVICE
from harness.output import announce, say, show, typed
from harness.probe import expect
from harness.protect_steps import await_all_well, findings, settle
from tools import run

GROUP, TOP = "files", "/srv/files"
DISK = "/dev/disk/by-id/scsi-shared0"
SERVERS = "smbd nmbd winbind cups.service cups.socket cups.path nfs-server".split()


def has_resource_capability():
    """Without CAP_SYS_RESOURCE, a container cannot grow a mounted filesystem, and nfs-ganesha 6 needs a setting to start."""
    return int(pathlib.Path("/proc/self/status").read_text().split("CapBnd:")[1].split()[0], 16) >> 24 & 1


def disable_servers(node):
    """Those that the machine has from the start, to save the time of apt."""
    for unit in SERVERS:
        node.systemctl("disable", "--now", unit, check=False, timeout=300)
    node.flush()


def smbclient(user, password, command, share="office", text=None):
    """The output, and the first error of Samba's or else "OK". A user without a domain is one of the server's own."""
    done = run(["smbclient", f"//{SERVICE}/{share}", "--configfile=/dev/null", "--use-kerberos=off", "-U", f"{user}%{password}",
                "-c", command], input=text, check=False, timeout=120)
    error = re.search(r"NT_STATUS_(\w+)", done.stdout + done.stderr)
    expect(error or done.returncode == 0, "an answer of smbclient", done.stdout + done.stderr)
    return done.stdout, error[1] if error else "OK"


def gets(wanted, *arguments, **options):
    answer = smbclient(*arguments, **options)[1]
    expect(answer == wanted, wanted, answer)


class Office:
    def __init__(self, pair):
        self.pair, self.facts, self.writers = pair, {}, {}
        self.has_kernels = pair.options.storage == "mirror"
        self.pause_of_writers = 1 if self.has_kernels else 0.2
        self.client = KernelClient(pair)

    def check(self, name, action):
        say(name)
        action()

    def holds(self, name, action):
        """Checks it now, and after every later event."""
        self.facts[name] = action
        self.check(name, action)

    def owner(self):
        return self.pair.await_online(GROUP, limit=300)

    def type(self, script):
        """The administrator works on the owner."""
        owner = self.owner()
        typed(owner.name, script)
        output = owner.sh("exec 2>&1\n" + script)
        show(output)
        return output

    def clusterctl(self, *arguments):
        return self.owner().clusterctl(*arguments)

    def install(self, packages, unit):
        announce("Installing " + " ".join(packages))
        owner = self.owner()
        if set(packages) - set(self.pair.options.installed):
            owner.apt_install(*packages)
        elif unit:
            owner.systemctl("enable", "--now", unit, timeout=300)

    def has_happened(self, event):
        announce(f"Checking {len(self.facts)} facts after {event}")
        for name, action in self.facts.items():
            self.check(name, action)

    def all_well(self):
        await_all_well(self.pair)

    def settle(self):
        """Returns the owner, once the other node could take over."""
        owner = self.owner()
        settle(owner)
        return owner

    def move(self):
        owner = self.settle()
        owner.clusterctl("move", GROUP, self.pair.other(owner).name)
        self.has_happened(f"a move to {self.pair.other(owner).name}")

    def cut_power(self, just_before=lambda: None):
        """Returns the node, which stays off."""
        owner = self.settle()
        for writer in self.writers.values():
            writer.await_saves(5)
        just_before()
        owner.power_cut()
        announce(f"{owner.name} has lost its power")
        self.owner()
        self.has_happened(f"a power cut of {owner.name}")
        return owner

    def power_cut(self, just_before=lambda: None):
        node = self.cut_power(just_before)
        node.boot()
        self.excuse(node)

    def excuse(self, node):
        """The week passes in minutes, so status rightly warns of a node that is lost again and again."""
        owner = self.owner()
        if findings(owner, "node-flapping"):
            owner.clusterctl("resume", node.name)
