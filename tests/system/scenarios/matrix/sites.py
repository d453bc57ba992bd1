"""The reference pairs. Each has the group "notes", and clients that write to it."""
import dataclasses

from harness import classic_pair
from harness.direct_cable import DirectCable, direct_address
from harness.network import SERVICE
from harness.protect_steps import patiently
from harness.votes import QUORUM
from scenarios.matrix import work
from scenarios.matrix.clients import Client, ShareClient, install_application, request
from tools import LabError

GROUP = "notes"
VOLUME, MIRROR_FILE = "/var/lib/clusterd-data/volumes/notes-volume", "/var/lib/clusterd-data/mirrors/notes-volume.img"
ACCOUNT = "User=notes\nStateDirectory=notes"


class Site:
    """`vote` is the witness's machine, or None for a quorum disk. Each machine has one disk for its system and its data."""
    permit_s, vote, direct_cable, lock_server = 6, None, None, None

    def __init__(self, pair):
        self.pair, self.unguarded = pair, []  # The periods in which a kernel that lacks the address gate has resumed.
        if pair.options.machines == "qemu":
            self.permit_s = 15
        self.clients = self.build()
        for client in self.clients:
            client.start()
            pair.callback(client.stop)

    def boot_with_witness(self):
        pair = self.pair
        self.vote = pair.add_machine("witness")
        for machine in pair.machines.values():
            machine.disk.allow_faults(pair.bin_dir)
        pair.install_and_boot()
        self.vote.boot()
        self.vote.install_clusterd()

    def protect(self, options=""):
        """The permit is the one that setup chooses on virtual machines."""
        alpha = self.pair.alpha
        alpha.sh("id notes || useradd --system notes; systemctl enable --now notes")
        patiently("the application", lambda: request("files/0", alpha.address))
        self.pair.flush()
        return alpha.clusterctl(f"setup --peer {self.pair.beta.address} --address {SERVICE} --witness {self.vote.address} "
                                f"--protect notes --timing {self.permit_s}s --no-test --yes {options} {self.pair.private_links()}")

    def new_machine(self, name):
        """It takes a lost node's place, and has only clusterd."""
        self.pair.options = dataclasses.replace(self.pair.options, installed=("python3",))
        node = self.pair.replace(name)
        self.plug_in(node)
        self.pair.install_and_boot(node)
        return node

    def plug_in(self, node):
        """Connects a new machine that is off."""

    def reinstall_vote(self):
        self.vote.power_cut(at_once=True)
        self.vote = self.pair.add_machine("witness")
        self.vote.boot()
        self.vote.install_clusterd()

    def lose_vote(self):
        self.vote.power_cut(at_once=True)

    def set_disk(self, machine, mode):
        machine.disk.faults.set_mode(mode)

    def repair_disk(self, machine):
        """A filesystem that has met errors stays read-only, as on any machine."""
        if not machine.on() and self.pair.options.machines == "containers":  # The errors have ended its first process.
            machine.lose_page_cache()
        machine.power_cut(at_once=True)
        self.pair.boot(machine)

    def ballast(self):
        return "/var/lib/ballast"

    def check_storage(self):
        """It raises a LabError unless the storage is as it should be, without asking clusterd."""


class Recommended(Site):
    options = {"machines": "uml", "release": "bare", "storage": "mirror", "installed": ("python3",)}

    def build(self):
        install_application(self.pair.alpha, ACCOUNT)
        self.boot_with_witness()
        assert "On a new mirror" in self.protect()
        return [Client("files")]

    def check_storage(self):
        states = "".join(node.run(["cat", "/proc/drbd"]).stdout for node in self.pair.both)
        if states.count("UpToDate/UpToDate") != 2 or states.count("ro:Primary") != 1:
            raise LabError(f"DRBD reports {states}")


class WithDirectCable(Recommended):
    """`setup` finds the second cable, and puts the mirror on it."""

    def build(self):
        self.direct_cable = DirectCable(self.pair)
        clients = super().build()
        assert direct_address(self.pair.alpha) in self.pair.alpha.sh("cat /etc/drbd.d/*.res"), "the mirror is not on the cable"
        return clients

    def plug_in(self, node):
        self.direct_cable.plug_in(node)


class Containers(Site):
    options = {"release": "bare", "installed": ("python3", "python3-psycopg2", "postgresql")}
    settings = ""  # Further lines for the unit.

    def build(self):
        alpha = self.pair.alpha
        install_application(alpha, f"{ACCOUNT}\nEnvironment=DATABASE=postgresql:///notes\n{self.settings}",
                            "After=postgresql.service")
        self.boot_with_witness()
        patiently("PostgreSQL", lambda: alpha.sh("pg_isready"))
        alpha.sh("""cd /; runuser -u postgres -- sh -ec "createuser notes; createdb -O notes notes
                    psql notes -c 'set role notes; create table notes (number int)'" """)
        assert "replicated" in self.protect("--storage copy")
        return [Client("files", may_lose_s=30), Client("rows")]


class Workers(Containers):
    """Its group also has work of its own, which the sixth check watches."""
    options = Containers.options | {"installed": (*Containers.options["installed"], *work.PACKAGES)}

    def protect(self, options=""):
        alpha = self.pair.alpha
        self.lock_server = self.pair.enter_context(work.LockServer())
        work.install_workers(self.pair)
        alpha.sh("useradd --system notes; systemctl daemon-reload; systemctl enable --now notes-sender notes-job.timer")
        screen = super().protect(f"{options} --protect notes-sender")
        xml = alpha.run(["clusterctl", "show", "config"]).stdout
        alpha.write("/root/workers.xml", xml.replace("</group>", work.CONTAINERS + "</group>"))
        alpha.clusterctl("apply /root/workers.xml --yes")
        return screen


class Classic(Site):
    """The pair of the manual's page, with the matrix's program. A node's disk faults strike its path to the shared disk."""
    options, permit_s = {}, 3

    def build(self):
        pair = self.pair
        self.cabinet, self.quorum = classic_pair.wire_up(pair)
        pair.install_and_boot()
        classic_pair.prepare(pair)
        self.early_writes = self.cabinet.writes.read_text().count("\n")  # The page creates the filesystem without a reservation.
        for node in pair.both:
            install_application(node, "Environment=STATE_DIRECTORY=/srv/office/notes")
            node.systemctl("daemon-reload")
        pair.configure(classic_pair.quick_xml())
        pair.flush()
        for node in pair.both:
            node.sh("mkdir /srv/office; systemctl enable --now clusterd")
        return [Client("files"), ShareClient("docs")]

    def plug_in(self, node):
        classic_pair.plug_in(self.pair, node, self.cabinet, self.quorum)

    def reinstall_vote(self):
        self.pair.alpha.run(["dd", "if=/dev/zero", f"of={QUORUM}", "bs=1M", "count=16", "oflag=direct"])

    def lose_vote(self):
        self.quorum.set_mode("eio")

    def set_disk(self, machine, mode):
        self.clients[1].patience_s = 120 if mode.startswith("slow") else ShareClient.patience_s
        self.cabinet.set_mode(mode, machine.name) if machine else self.quorum.set_mode(mode)

    def repair_disk(self, machine):
        """Nothing but clusterd uses these disks."""

    def ballast(self):
        return "/srv/office/ballast"

    def check_storage(self):
        holder = None
        for first, second, *_ in map(str.split, self.cabinet.writes.read_text().split("\n")[self.early_writes:-1]):
            holder = second if first == "reserved" else holder
            if first not in ("reserved", holder):
                raise LabError(f"{first} has written to the disk that {holder} had reserved")


SITES = {"recommended": WithDirectCable, "one-link": Recommended, "classic": Classic, "containers": Containers, "workers": Workers}
