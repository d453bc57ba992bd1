"""The three reference pairs. Each has the group "notes", and clients that write to it."""
import contextlib

from harness.fault_disk import FaultDisk
from harness.machine import Loop
from harness.network import SERVICE, ip
from harness.protect_steps import patiently
from harness.votes import QUORUM
from scenarios.matrix.clients import PORT, Client, ShareClient, install_application, request
from tools import LabError, run

GROUP = "notes"
ACCOUNT = "User=notes\nStateDirectory=notes"


class Site:
    """`vote` is the witness's machine, or None for a quorum disk. Each machine has one disk for its system and its data."""
    permit_s, vote = 6, None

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
        alpha.sh("useradd --system notes; systemctl enable --now notes")
        patiently("the application", lambda: request("files/0", alpha.address))
        self.pair.flush()
        return alpha.clusterctl(f"setup --peer {self.pair.beta.address} --address {SERVICE} --witness {self.vote.address} "
                                f"--protect notes --timing {self.permit_s}s --no-test --yes {options}")

    def set_disk(self, machine, mode):
        machine.disk.faults.set_mode(mode)

    def repair_disk(self, machine):
        """A filesystem that has met errors stays read-only, as on any machine."""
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


class Containers(Site):
    options = {"release": "bare", "installed": ("python3", "python3-psycopg2", "postgresql")}

    def build(self):
        alpha = self.pair.alpha
        install_application(alpha, ACCOUNT + "\nEnvironment=DATABASE=postgresql:///notes", "After=postgresql.service")
        self.boot_with_witness()
        patiently("PostgreSQL", lambda: alpha.sh("pg_isready"))
        alpha.sh("""cd /; runuser -u postgres -- sh -ec "createuser notes; createdb -O notes notes
                    psql notes -c 'set role notes; create table notes (number int)'" """)
        assert "replicated" in self.protect("--storage copy")
        return [Client("files", may_lose_s=30), Client("rows")]


class Classic(Site):
    """A node's disk faults strike its path to the shared disk. lab-faultdisk keeps that disk's reservations."""
    options, permit_s = {}, 3
    XML = f"""<cluster name="office">
  <node name="alpha"> <link address="192.168.50.1"/> <link address="10.0.0.11"/> </node>
  <node name="beta">  <link address="192.168.50.2"/> <link address="10.0.0.12"/> </node>
  <quorum disk="{QUORUM}"/>
  <timing heartbeat="150ms" suspect="900ms" permit="3s" kill="750ms"/>
  <group name="{GROUP}">
    <disk name="disk" device="/dev/cabinet" protection="reservation"/>
    <filesystem name="data" device="/dev/cabinet1" mount="/srv/notes" type="ext4" depends="disk"/>
    <service name="server" unit="notes.service" depends="data">
      <health type="http" url="http://127.0.0.1:{PORT}/" every="2s" timeout="2s"/>
    </service>
    <file-share name="share" protocol="smb" path="/srv/notes/share" guest="yes" options="sync always = yes" depends="data"/>
    <ip-address name="address" address="{SERVICE}/24" interface="eth0" depends="server and share"/>
  </group>
</cluster>
"""

    def build(self):
        pair, image = self.pair, f"{self.pair.base}/cabinet.img"
        run(["install", "-d", "-m", "777", f"{pair.base}/cabinet/share"])
        run(["mkfs.ext4", "-q", "-m", "0", "-d", f"{pair.base}/cabinet", image, "256M"])
        self.cabinet = FaultDisk(pair.bin_dir, image, *pair.nodes, is_shared=True)
        self.quorum = FaultDisk(pair.bin_dir, pair.disks[QUORUM], *pair.nodes)
        ip("link add direct type bridge", "link set direct up")
        for node in pair.both:
            node.switches.append("direct")
            node.write("/etc/systemd/network/11-eth1.network",
                       f"[Match]\nName=eth1\n[Network]\nAddress=192.168.50.{node.number}/24\nLinkLocalAddressing=no\n")
            node.write("/etc/samba/smb.conf",
                       "[global]\nmap to guest = bad user\nload printers = no\ninclude = /run/samba/clusterd.conf\n")
            install_application(node, "Environment=STATE_DIRECTORY=/srv/notes")
            node.devices["/dev/cabinet"] = self.cabinet.view(node.name)
            for path, disk in (("/dev/cabinet1", self.cabinet), (QUORUM, self.quorum)):
                node.devices[path] = pair.loops.enter_context(contextlib.closing(Loop(disk.view(node.name)))).device
        pair.install_and_boot()
        for node in pair.both:
            node.sh("mkdir /srv/notes; systemctl enable --now smbd")
        pair.start(self.XML, "office")
        patiently("Samba's warning", lambda: pair.alpha.sh("clusterctl status | grep state:smbd"))  # Guests have no passwords.
        pair.alpha.clusterctl("compare --acknowledge state:smbd.service")
        return [Client("files"), ShareClient("share")]

    def set_disk(self, machine, mode):
        self.cabinet.set_mode(mode, machine.name) if machine else self.quorum.set_mode(mode)

    def repair_disk(self, machine):
        """Nothing but clusterd uses these disks."""

    def ballast(self):
        return "/srv/notes/ballast"

    def check_storage(self):
        holder = None
        for first, second, *_ in map(str.split, self.cabinet.writes.read_text().split("\n")[:-1]):
            holder = second if first == "reserved" else holder
            if first not in ("reserved", holder):
                raise LabError(f"{first} has written to the disk that {holder} had reserved")


SITES = {"recommended": Recommended, "classic": Classic, "containers": Containers}
