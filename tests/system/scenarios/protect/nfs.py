"""The two NFS servers. They exclude each other, and need a shared disk or a mirror.

The kernel's client holds locks from the protection until the hand-back, and every step checks that it still has them."""
import functools
import json
import pathlib
import shutil

from harness.application import Application
from harness.kernel_client import KernelClient
from harness.output import announce
from harness.probe import expect
from harness.protect_steps import settle
from tools import wait_for

LOCKING_PROGRAM = pathlib.Path(__file__).parents[2] / "harness/locking_program.py"
# Version 6 needs the second setting in a container. Version 4 only warns about it.
GANESHA_CORE = "NFS_CORE_PARAM { mount_path_pseudo = true; allow_set_io_flusher_fail = true; }\n"
GANESHA_EXPORTS = """\
EXPORT { Export_Id = 1; Path = /srv/projects; Pseudo = /srv/projects; Access_Type = RW; Squash = None; FSAL { Name = VFS; } }
%include media.conf
"""
GANESHA_MEDIA = """EXPORT {
  Export_Id = 2; Path = "/srv/media"; Pseudo = /srv/media; Access_Type = RW; Squash = None; FSAL { Name = VFS; }
}
"""
KERNEL_EXPORTS = """/srv/projects 10.0.0.0/24(rw,async,no_root_squash,no_subtree_check)
"/srv/media" \\
  *(rw,no_root_squash,no_subtree_check)
"""


class Lock:
    """`name` is a file in the exported `directory`, which the client has at `mount`."""

    def __init__(self, client, directory, mount, name):
        shutil.copy(LOCKING_PROGRAM, client.shared)
        self.path = f"{directory}/{name}"
        self.program = client.start(name, ["python3", "-BIS", f"/host/{LOCKING_PROGRAM.name}", f"{mount}/{name}"])
        wait_for(f"the lock on {self.path}", lambda: "locked" in self.program.output(), limit=120, every=0.2)

    def lines(self, kind):
        return [line for line in self.program.output().split("\n")[:-1] if line.startswith(kind)]

    def check(self, owner):
        counts = {kind: len(self.lines(kind)) + 2 for kind in ("wrote", "created")}
        wait_for(f"the holder of {self.path} to go on", lambda: self.lines("failed") or all(
            len(self.lines(kind)) >= count for kind, count in counts.items()), limit=120, every=0.2)
        expect(not self.lines("failed"), f"no error at {self.path}", self.lines("failed")[:3])
        wait_for(f"{owner.name} to know the lock on {self.path}",
                 lambda: owner.run(["sh", "-c", 'grep "WRITE.*:$(stat -c %i "$0") " /proc/locks', self.path]), limit=30, every=0.5)

    def longest_wait(self, since):
        return max(float(line.split()[1]) for line in self.lines("created")[since:])


class NfsServer(Application):
    flushes = True
    mounted_at, locks = None, ()

    @functools.cached_property
    def kernel_client(self):
        return KernelClient(self.pair)

    def mount(self, export, options="vers=4.2"):
        path = "/mnt/" + pathlib.Path(export).name + options[5]
        self.kernel_client.mount("nfs", f"{self.address}:{export}", path, options)
        return path

    def connect(self):
        """A client would take the server at a new address for the one that it knows, and wait for the old address."""
        client = self.kernel_client
        if self.mounted_at == self.address:
            return client
        client.power_cut()
        client.boot()
        self.locks = []
        self.mount("/srv/projects")
        if self.address == self.service_address:
            self.locks.append(Lock(client, "/srv/media", self.mount("/srv/media"), "held"))
        self.mounted_at = self.address
        return client

    def is_served(self):
        """In containers, only the shared disk is tested through NFS."""
        return self.address == self.service_address or self.pair.options.storage == "mirror"

    def write(self, word):
        script = f"echo {word} >new; mv new word-{word}"
        if self.is_served():
            self.connect().shell(f"cd /mnt/projects4; {script}")
        else:
            self.alpha.sh(f"cd /srv/projects; {script}")

    def read(self):
        if not self.is_served():
            return self.owner().sh("cat /srv/projects/word-*")
        text = self.connect().shell("echo 3 >/proc/sys/vm/drop_caches; cat /mnt/projects4/word-*")
        if self.address != self.service_address:
            self.kernel_client.shell("umount /mnt/projects4")
            self.mounted_at = None
        self.check_locks()
        return text

    def check_locks(self):
        for lock in self.locks:
            lock.check(self.owner())

    def survives(self, title, action, *incidents):
        """Returns the longest time for which the client could create no file."""
        announce(f"{self.group}: {title}")
        settle(self.alpha)
        since = len(self.locks[0].lines("created"))
        with self.pair.expecting(*incidents):
            action()
            settle(self.alpha)
        self.check_locks()
        waited = self.locks[0].longest_wait(since)
        announce(f"The locks are held. The client waited {waited} s for a new file.")
        return waited

    def downtimes_of_drill(self):
        return [leg["client_ms"] for leg in json.loads(self.alpha.clusterctl("drill", self.group, "--yes", "--json"))["legs"]]

    def drill(self):
        """The client doubles its pause after each refusal, so it may wait twice as long as the server refuses."""
        reported = []
        waited = self.survives("a drill", lambda: reported.extend(self.downtimes_of_drill()))
        expect(None not in reported and waited < 2 * sum(reported) / 1000 + 5, f"a downtime near {waited} s", reported)
        ends = self.alpha.sh(self.grace_ends)
        expect(ends, "a grace period that has ended early", ends)

    def move_there_and_back(self):
        for node in (self.beta, self.alpha):
            self.alpha.clusterctl("move", self.group, node.name)

    def add_share(self):
        self.alpha.sh("mkdir /srv/added")
        self.alpha.clusterctl("add", "share", "/srv/added", "--protocol", "nfs", "--address", self.address,
                              "--clients", "10.0.0.0/24", "--set", "squash=none", "--yes")
        self.locks.append(Lock(self.kernel_client, "/srv/added", self.mount(self.added_export), "added"))

    def freeze_worker(self):
        self.alpha.clusterctl("drill", self.group, "--hard", "--yes")
        journal = self.alpha.sh("journalctl -b -u clusterd | grep 'emergency stop'")
        expect("all resources were stopped" in journal and "could not be confirmed" not in journal, "a complete stop", journal)

    def restart(self):
        """If the restart is slow, the health check fails, and the cluster's own restart cancels it."""
        self.alpha.systemctl("reload", self.units[0])
        self.alpha.systemctl("restart", self.units[0], check=False)

    def check_protected(self):
        self.survives("a further share", self.add_share)
        self.check_nfs3()
        self.drill()
        self.survives("there and straight back", self.move_there_and_back)
        self.survives("a reload and a restart", self.restart, "restarted")
        self.survives("a crash", lambda: self.alpha.sh(self.crash), "restarted")
        self.alpha.clusterctl("reset", self.group)
        self.survives("an emergency stop", self.freeze_worker, "takeover", "permit-ended")
        self.alpha.clusterctl("failovers")


class Ganesha(NfsServer):
    packages, units = ("nfs-ganesha", "nfs-ganesha-vfs"), ("nfs-ganesha",)
    added_export, crash = "/added", "systemctl kill -s KILL --kill-whom=main nfs-ganesha"
    grace_ends = r"grep -E 'reclaim complete\(([1-9])\) clid count\(\1\)' /var/log/ganesha/ganesha.log"

    def configure(self):
        self.alpha.write("/etc/ganesha/media.conf", GANESHA_MEDIA)
        self.alpha.run(["tee", "-a", "/etc/ganesha/ganesha.conf"],
                       input=GANESHA_CORE + GANESHA_EXPORTS + "NFSv4 { Graceless = true; }\n")
        self.alpha.sh("mkdir /srv/projects /srv/media; systemctl restart nfs-ganesha")

    def check_nfs3(self):
        text = self.kernel_client.shell(f"cd {self.mount('/srv/projects', 'vers=3,nolock')}; echo three >three; cat three")
        expect(text == "three\n", "a file through NFSv3", text)

    def drill(self):
        super().drill()
        self.alpha.sh("grep -q ganesha-grace.so /proc/$(systemctl show -P MainPID nfs-ganesha)/maps")


class GaneshaOnBoth(Ganesha):
    """Each node runs a server of its own, with grace="yes" and the recovery records on the shared disk."""

    def adopt(self):
        disk, client = f"/mnt/{self.group}", self.kernel_client
        self.beta.apt_install(*self.packages)
        self.alpha.sh(f"mkdir -p {disk}/old {disk}/.ganesha/v4recov/node0 {disk}/.ganesha/v4old/node0")
        settings = (f'NFSv4 {{ RecoveryRoot = "{disk}/.ganesha"; Server_Scope = "files";\n'
                    "  Grace_Period = 12; Lease_Lifetime = 10; }\n" + GANESHA_CORE)
        for node in (self.alpha, self.beta):
            node.write("/etc/ganesha/ganesha.conf", settings)
            node.systemctl("restart", "nfs-ganesha")
        self.alpha.clusterctl("add", "address", self.service_address, "--group", self.group)
        self.alpha.clusterctl("add", "share", f"{disk}/old", "--protocol", "nfs", "--set", "grace=yes", "--set", "squash=none",
                              "--clients", "*", "--no-files", "--yes")
        self.address = self.service_address
        client.boot()
        mount = self.mount("/old")
        reported = self.downtimes_of_drill()
        expect(min(reported) >= 12000, "the whole grace period as downtime", reported)
        lock = Lock(client, f"{disk}/old", mount, "old")
        self.alpha.write("/etc/ganesha/ganesha.conf", settings + GANESHA_EXPORTS)
        expect("and back" in self.alpha.clusterctl("protect", "nfs-ganesha", "--yes"), "a test", "none")
        self.locks, self.mounted_at = [lock], self.address
        self.mount("/srv/projects")

    def check_protected(self):
        self.drill()


class KernelNfs(NfsServer):
    packages, units = ("nfs-kernel-server",), ("nfs-kernel-server",)
    added_export, crash = "/srv/added", "systemctl kill -s KILL nfs-mountd"
    grace_ends = "dmesg | grep 'all clients done reclaiming'"

    def configure(self):
        self.alpha.write("/etc/exports", KERNEL_EXPORTS)
        self.alpha.sh("mkdir /srv/projects /srv/media; systemctl restart nfs-server")

    def check_nfs3(self):
        self.kernel_client.shell("mkdir -p /run/rpcbind; mount -t tmpfs none /var/lib/nfs\n"
                                 "mkdir /var/lib/nfs/sm /var/lib/nfs/sm.bak; rpcbind; rpc.statd")
        self.locks.append(Lock(self.kernel_client, "/srv/projects", self.mount("/srv/projects", "vers=3"), "three"))
