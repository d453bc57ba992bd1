"""The pair on which every system test runs. docs/internals/system-tests.md shows how a scenario uses it."""
import contextlib
import dataclasses
import functools
import os
import pathlib
import shutil

import spent
from config import with_private_links
from harness import TOP, isolation, votes
from harness.bare_root import RELEASES, own_release
from harness.confined_machines import SelinuxMachine, UnprivilegedContainer
from harness.direct_cable import direct_address
from harness.incidents import Incidents
from harness.kernel_machine import KernelMachine
from harness.machine import Loop, Machine
from harness.namespace_machine import NamespaceMachine
from harness.network import ADDRESSES, SERVICE, make_switch
from harness.output import announce, say
from harness.owners import OwnerWatch
from harness.packages import package_of
from harness.roots import DebianRoot, HostRoot
from harness.verdicts import Verdicts
from harness.votes import QUORUM
from tools import LabError, run, wait_for

DEFAULT_BIN = os.path.join(TOP, "build/release/bin")
MACHINES = {"namespaces": NamespaceMachine, "containers": Machine, "uml": KernelMachine, "qemu": KernelMachine,
            "unprivileged": UnprivilegedContainer, "selinux": SelinuxMachine}
STAGES = ("off", "booted", "installed", "paired")
CHOICES = {"machines": tuple(MACHINES), "release": ("host", "bare", *RELEASES), "storage": ("copy", "shared-disk", "mirror"),
           "vote": tuple(votes.VOTES)}


@dataclasses.dataclass(frozen=True)
class Options:
    machines: str = "containers"
    # "host" is this machine's own files, and a path is another installed system. The others are a bare Debian, and "bare" is
    # that of this machine's release.
    release: str = "host"
    storage: str = "copy"
    vote: str = "disk"
    stage: str = "installed"  # One of STAGES: how far the machines are when the scenario begins.
    installed: tuple = ()  # Packages that both nodes of a bare Debian have.
    on_alpha: tuple = ()  # Further packages that only alpha has.
    on_workstation: tuple = ()
    available: tuple = ()  # Further packages that apt can install.
    alike: bool = False  # Otherwise a bare beta differs from alpha; see roots.make_different.
    fanotify: bool = True
    wireguard: bool = True  # Containers get wireguard-go in place of the module.
    short_timers: bool = False  # The worker's background checks run four times as often.
    disk_size: str = "8G"
    shared_disks: int = 1  # How many there are with the storage "shared-disk".


class Pair(contextlib.ExitStack):
    """`nodes` has alpha and beta, and `machines` also the others. `callback` and `enter_context` add to the clean-up."""

    def __init__(self, bin_dir=DEFAULT_BIN, *, package=None, logs=None, watched=True, **options):
        """Only benchmarks turn `watched` off."""
        super().__init__()
        self.bin_dir, self.options, self.logs, self.watched = os.path.realpath(bin_dir), Options(**options), logs, watched
        self.package = self.given_package = package
        self.kind = MACHINES[self.options.machines]
        self.nodes, self.machines, self.disks, self.probes, self.unused_disks = {}, {}, {}, [], []
        self.incidents, self.verdicts, self.has_failed = Incidents(), Verdicts(), False
        self.expecting = self.incidents.expecting

    def __getitem__(self, name):
        return self.machines[name]

    alpha = property(lambda self: self["alpha"])
    beta = property(lambda self: self["beta"])
    both = property(lambda self: (self.alpha, self.beta))

    def other(self, node):
        """It returns a name for a name, and a machine for a machine."""
        among = tuple(self.nodes) if isinstance(node, str) else self.both
        return among[1 - among.index(node)]

    # ---- beginning and end

    def __enter__(self):
        try:
            with spent.spending("preparing the disks"):
                self._build()
            stage = STAGES.index(self.options.stage)
            if stage == STAGES.index("booted"):
                self.boot()
            if stage >= STAGES.index("installed"):
                self.install_and_boot()
            if stage >= STAGES.index("paired"):
                self.setup()
        except BaseException:
            self.has_failed = True
            self.close()
            raise
        return self

    def _build(self):
        options = self.options
        self.package = self.package or package_of(self.bin_dir)
        self.system = self.system_of(options.release)
        self.download(*options.available)
        self.base = self.enter_context(isolation.isolated())
        self.package = shutil.copy(self.package, self.base)  # A build during the scenario discards the cached one.
        self.run_name = os.path.basename(self.base)
        self.loops = self.enter_context(contextlib.ExitStack())
        make_switch()
        run(["ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-f", f"{self.base}/id"])
        self.add_disk(QUORUM, "16M")
        for number in range(options.shared_disks if options.storage == "shared-disk" else 0):
            self.unused_disks.append(f"/dev/disk/by-id/scsi-shared{number}")
            self.add_disk(self.unused_disks[-1], "512M", filesystem="ext4")
        self.callback(self._switch_off)
        for name in ADDRESSES:
            self.replace(name)
        if self.watched:
            self.watch = OwnerWatch(self.nodes, self.incidents.add)
            self.watch.start()

    def __exit__(self, kind, error, trace):
        """The verdict comes before the scenario's own clean-up, which may disturb the pair."""
        try:
            self.has_failed |= kind is not None
            if hasattr(self, "watch"):
                self.watch.stop()
                for node in self.both:
                    node.collect_events()
            if self.logs and (self.has_failed or self.incidents.unexpected()):
                self.save_logs(self.logs)
            if self.watched:
                self.incidents.judge()
                self.verdicts.judge()
        finally:
            super().__exit__(kind, error, trace)

    def _switch_off(self):
        for probe in self.probes:
            probe.end()
        for machine in self.machines.values():
            machine.down()

    def save_logs(self, directory):
        os.makedirs(directory, exist_ok=True)
        for name, machine in self.machines.items():
            with contextlib.suppress(LabError, OSError):
                pathlib.Path(directory, f"{name}-console.log").write_text(machine.console_tail(1000))
                pathlib.Path(directory, f"{name}-journal.log").write_text(machine.whole_log())
                state = machine.run(["sh", "-c", "clusterctl status 2>&1; ip address"], check=False, timeout=30).stdout
                pathlib.Path(directory, f"{name}-status.log").write_text(state)
        say(f"The journals are in {directory}.")

    # ---- machines, disks and packages

    def system_of(self, release):
        if release == "host" or release.startswith("/"):
            return HostRoot("/" if release == "host" else release)
        system = DebianRoot(own_release() if release == "bare" else release, self.bin_dir)
        with isolation.downloading():
            system.create()
        return system

    def download(self, *packages, system=None):
        """Puts them into the repository of a bare Debian. A machine that runs sees them after `apt-get update`."""
        if packages and (system or self.system).pool:
            with isolation.downloading(), spent.spending("downloads"):
                (system or self.system).download(packages)

    def add_machine(self, name, number=3, *, installed=(), release=None, kind=Machine):
        """A machine that is off, with the address 10.0.0.(10 + number) and the file /root/clusterd.deb."""
        system = self.system_of(release) if release else self.system
        installed = (*kind.packages, *installed)
        self.download(*installed, system=system)
        machine = self.machines[name] = kind(self, name, number, system)
        machine.make_disk(installed, is_different=name == "beta" and not self.options.alike)
        return machine

    def replace(self, name):
        """Puts a new machine, which is off, in the place of a node."""
        former, options = self.nodes.get(name), self.options
        if former and former.on():
            former.power_cut()
        installed = (*options.installed, *options.on_alpha * (name == "alpha" and not former),
                     *("e2fsprogs",) * (options.storage == "shared-disk"))
        node = self.add_machine(name, 1 + list(ADDRESSES).index(name), installed=installed, kind=self.kind)
        for path in self.disks:
            self.attach(node, path)
        node.absence = former.absence if former else node.absence
        self.nodes[name] = node
        return node

    @functools.cached_property
    def workstation(self):
        """A third machine, for clients or a witness. It boots at its first use."""
        machine = self.add_machine("workstation", installed=self.options.on_workstation)
        machine.boot()
        return machine

    def add_disk(self, path, size, filesystem=None):
        """A disk that both nodes have at `path` from their next boot. It returns the image."""
        image = self.disks[path] = f"{self.base}/{os.path.basename(path)}.img"
        run(["truncate", "--size", size, image])
        if filesystem:
            run([f"mkfs.{filesystem}", "-q", image])
        for node in self.nodes.values():
            self.attach(node, path)
        return image

    def attach(self, machine, path):
        """Each machine has its own loop device, because the kernel would share one filesystem between two mounts of a device."""
        machine.devices[path] = self.loops.enter_context(contextlib.closing(Loop(self.disks[path]))).device

    def boot(self, *machines):
        """Boots them side by side. The default is both nodes."""
        with spent.spending("booting"):
            for machine in machines or self.both:
                machine.power_on()
            for machine in machines or self.both:
                machine.boot()

    def install_and_boot(self, *nodes):
        """Gives new nodes clusterd's package. dpkg is slow under an emulated kernel, so there it runs before the boot."""
        if not self.kind.installs_before_boot:
            self.boot(*nodes)
        for node in nodes or self.both:
            node.install_clusterd()
        if self.kind.installs_before_boot:
            self.boot(*nodes)

    def flush(self):
        """Makes what the scenario has prepared survive a power cut. Never call it for data whose survival is asserted."""
        for node in self.both:
            node.flush()

    # ---- the cluster

    def setup(self, *arguments, address=SERVICE):
        """`clusterctl setup` with the pair's third vote, and without its test failover. By default, only the address moves."""
        # Some scenarios begin with a release that has no `--service none`.
        if not {"--service", "--protect", "--database"} & set(arguments) and "--no-protect" in self.alpha.sh("clusterctl setup -h"):
            arguments += ("--service", "none")
        return self.alpha.clusterctl("setup", "--peer", self.beta.address, "--address", address, *votes.prepare(self),
                                     "--timing", self.kind.timing, "--no-test", "--yes", *arguments, *self.private_links().split())

    def private_links(self):
        """The options of `setup` that machines without WireGuard need."""
        ends = (self.alpha.address, direct_address(self.alpha))[:len(self.alpha.switches)] if self._needs_private_links() else ()
        return " ".join(f"--private-link={each}" for each in ends)

    def _needs_private_links(self):
        return not self.alpha.has_wireguard and "--private-link" in self.alpha.sh("clusterctl setup -h")

    def configure(self, xml):
        """Writes a configuration and a key to both nodes, as for a setup by hand."""
        xml = with_private_links(xml) if self._needs_private_links() else xml
        self.alpha.run(["sh", "-ec", "mkdir -p /etc/clusterd; clusterctl key new /etc/clusterd/key"])
        self.beta.write("/etc/clusterd/key", self.alpha.run(["cat", "/etc/clusterd/key"]).stdout, 0o600)
        for node in self.both:
            node.write("/etc/clusterd/cluster.xml", xml)

    def start(self, xml, cluster):
        """A whole setup by hand, with the quorum disk."""
        self.configure(xml)
        self.alpha.clusterctl("quorum", "init", QUORUM, "--cluster", cluster)
        for node in self.both:
            node.start_clusterd()

    def storage_for(self, group):
        """Prepares the pair's kind of storage, and returns the options with which `protect` uses it."""
        if self.options.storage != "shared-disk":
            return ("--storage", "copy") if self.options.storage == "copy" else ()  # A mirror is the default.
        self.alpha.clusterctl("add", "filesystem", self.unused_disks.pop(), "--mount", f"/mnt/{group}", "--group", group,
                              "--protection", "permit", "--yes")
        return ("--group", group, "--storage", f"{group}-data")

    def await_online(self, group, on=None, limit=180):
        """Waits until every node that is on has joined and sees the group online, and returns the owner."""
        def agreed():
            nodes = [node for node in self.both if node.on()]
            views = [node.status() for node in nodes]
            seen = {(each["state"], each["owner"]) for view in views for each in view["groups"] if each["name"] == group}
            joined = all(each["state"] == "up" for view in views for each in view["nodes"] if self[each["name"]] in nodes)
            owner = next((node for node in ([on] if on else nodes) if seen == {("online", node.name)}), None)
            if not joined or not owner:
                raise LabError(f"the nodes see {seen}{'' if joined else ', and have not joined'}")
            return owner
        return wait_for(f"{group} to be online", agreed, limit, every=0.5)

    def play(self, steps):
        """Each step is a title, a function of the pair, and the kinds of incident that it expects."""
        for title, step, *kinds in steps:
            announce(title)
            with self.expecting(*kinds):
                step(self)
