"""Two nodes with podman, Docker and libvirt, and a client of each guest. guest_pair.py has the steps.

Each guest holds a lock on a file that both nodes see. A guest that finds its lock taken notes that in the file `overlaps`, so no
overlap is too short to be noticed.
"""
import http.client
import os
import shutil
import threading
import time

from scenarios.containers.web_group import DISK, cluster_with
from tools import PATH, Skip, run, wait_for

GUESTS = ("podman", "docker", "machine")
SERVERS = {"podman": ("10.0.0.100", 8080), "docker": ("10.0.0.101", 8080)}
VOLUMES = "--volume /srv/shared:/shared --volume /srv/node:/node"
CLUSTER = cluster_with(f"""
  <group name="podman-group" preferred="alpha" failback="never">
    <ip-address name="podman-ip" address="10.0.0.100/24" interface="eth0"/>
    <filesystem name="podman-data" device="{DISK}" mount="/srv/data" type="ext4" protection="permit"/>
    <container name="podman" engine="podman" image="localhost/tiny" command="/serve podman" depends="podman-ip podman-data"
               options="--publish 10.0.0.100:8080:80 --volume /srv/data:/data {VOLUMES}"/>
  </group>
  <group name="docker-group" preferred="alpha" failback="never">
    <ip-address name="docker-ip" address="10.0.0.101/24" interface="eth0"/>
    <container name="docker" engine="docker" container="web" depends="docker-ip"/>
  </group>
  <group name="machine-group" preferred="alpha" failback="never">
    <vm name="machine" domain="counter" stop-timeout="1s" protection="permit"/>
  </group>
  <expected-difference in="state:/srv/shared"/>
  <expected-difference in="state:/srv/node"/>
""")
TAKE_LOCK = """exec 200>>$shared/$guest.lock
flock --nonblock 200 || echo $guest >>$shared/overlaps
echo $guest >>$shared/starts"""
SERVER = f"""#!/bin/bash
shared=/shared guest=$1
{TAKE_LOCK}
if [[ -d /data ]]; then echo start >>/data/starts; busybox sync /data/starts /data; fi
trap exit TERM
busybox httpd -f -p 80 -h /node &
wait
"""
# While /run/hold exists, the start of each guest is held up outside clusterd's processes.
HOLD = "if [ -e /run/hold ]; then echo >>/run/held; while [ -e /run/hold ]; do sleep 0.1; done; fi"
RUNTIME = f"""#!/bin/sh
case " $* " in *" create "*) {HOLD};; esac
exec /usr/sbin/runc "$@"
"""
# libvirt also runs the emulator to query its features.
EMULATOR = f"""#!/bin/bash
shared=/srv/shared guest=machine
if [[ $* == *guest=counter,* ]]; then
{HOLD}
{TAKE_LOCK}
fi
exec /usr/bin/qemu-system-x86_64 "$@"
"""
# Without <shareable/>, QEMU would notice the other node's QEMU, because both nodes have the same kernel.
DOMAIN = """<domain type="qemu"><name>counter</name><memory unit="MiB">16</memory><os><type machine="pc">hvm</type></os>
  <devices><emulator>/usr/local/bin/emulator</emulator><memballoon model="none"/>
    <disk type="file"><driver type="raw"/><source file="/srv/shared/disk"/><target dev="vda"/><shareable/></disk>
  </devices></domain>
"""
# The whole guest system: at each timer interrupt, it increments a number in the disk's second sector.
BOOT_SECTOR = bytes.fromhex(
    "31c0 8ed8 8ec0 fb"              # xor ax,ax; mov ds,ax; mov es,ax; sti
    "bb0080 b90200 30f6"             # again: mov bx,0x8000; mov cx,2; xor dh,dh
    "b80102 cd13 66ff07 b80103 cd13"  # read the sector; inc dword [bx]; write the sector
    "f4 ebe8"                        # hlt; jmp again
).ljust(510, b"\0") + b"\x55\xaa"
SETTINGS = {
    "/etc/containers/containers.conf": "[containers]\npids_limit = 0\ndefault_ulimits = []\n[engine]\nruntime = \"runc\"\n"
                                       "[engine.runtimes]\nrunc = [\"/usr/local/bin/runc\"]\n",
    "/etc/libvirt/qemu.conf": 'security_driver = "none"\nremember_owner = 0\nuser = "root"\ngroup = "root"\n',
    # If Docker has to enable forwarding, Docker also makes the firewall drop the traffic to podman's published ports.
    "/etc/sysctl.d/forward.conf": "net.ipv4.ip_forward = 1\n",
    "/srv/counter.xml": DOMAIN,
}


def shared(pair):
    return f"{pair.base}/shared"


def prepare_engines(node):
    for program in ("podman", "dockerd", "libvirtd"):
        if not shutil.which(program, path=PATH):
            raise Skip(f"{program} is missing; run 'sudo packaging/install-deps --guests'")
    for engine in ("containers", "docker"):  # The engines cannot keep their overlays on an overlay.
        node.devices[f"/var/lib/{engine}"] = os.path.join(node.directory, engine)
        os.mkdir(node.devices[f"/var/lib/{engine}"])
    run(["rm", "-f", node.root + "/usr/local/bin/docker"])  # The nodes use the distribution's client.


def prepare(pair):
    for node in pair.both:
        prepare_engines(node)
        os.makedirs(node.root + "/srv/data")
        node.devices["/srv/shared"] = shared(pair)
        for path, text in SETTINGS.items():
            node.write(path, text)
        node.write("/srv/node/index.html", node.name)
        node.write("/usr/local/bin/emulator", EMULATOR, 0o755)
        node.write("/usr/local/bin/runc", RUNTIME, 0o755)
    os.mkdir(shared(pair))
    make_image(pair)
    with open(os.path.join(shared(pair), "disk"), "wb") as disk:
        disk.write(BOOT_SECTOR.ljust(1 << 20, b"\0"))


def make_image(pair):
    image = os.path.join(pair.base, "image")
    programs = ["/bin/bash", "/bin/busybox", "/usr/bin/flock"]
    libraries = {word for word in run(["ldd", "/bin/bash", "/usr/bin/flock"]).stdout.split() if "/lib" in word}
    os.mkdir(image)
    run(["cp", "--parents", "--dereference", *programs, *libraries, image])
    with open(os.path.join(image, "serve"), "w") as file:
        file.write(SERVER)
    os.chmod(os.path.join(image, "serve"), 0o755)
    run(["tar", "-C", image, "-cf", os.path.join(shared(pair), "image.tar"), "."])


def noted(pair, name):
    path = os.path.join(shared(pair), name)
    if not os.path.exists(path):
        return []
    with open(path) as file:
        return file.read().split()


def response(pair, guest, limit=1):
    """The name of the node on which a container responds, or the machine's counter. None if there is no response."""
    if guest == "machine":
        return counter(pair)
    connection = http.client.HTTPConnection(*SERVERS[guest], timeout=limit)
    try:
        connection.request("GET", "/")
        return connection.getresponse().read().decode()
    except (OSError, http.client.HTTPException):
        return None
    finally:
        connection.close()


def counter(pair):
    with open(os.path.join(shared(pair), "disk"), "rb") as disk:
        return int.from_bytes(disk.read(516)[512:], "little")


class Clients:
    """Polls each guest every 200 ms in a `with` block. `gaps` then has each guest's longest time without a sign of life."""

    def __init__(self, pair):
        self.pair, self.ended = pair, threading.Event()
        self.seen = {guest: [] for guest in GUESTS}
        self.threads = [threading.Thread(target=self._poll, args=(guest,)) for guest in GUESTS]

    def __enter__(self):
        for thread in self.threads:
            thread.start()
        try:
            self._wait_for_all()
        except BaseException:
            self._end()
            raise
        return self

    def __exit__(self, error, *_):
        try:
            if not error:
                self._wait_for_all()
        finally:
            self._end()

    @property
    def gaps(self):
        return {guest: max((later - earlier for earlier, later in zip(times, times[1:])), default=0)
                for guest, times in self.seen.items()}

    def _wait_for_all(self):
        now = time.monotonic()
        wait_for("a sign of life from each guest", lambda: all(times and times[-1] > now for times in self.seen.values()), 120)

    def _end(self):
        self.ended.set()
        for thread in self.threads:
            thread.join()

    def _poll(self, guest):
        previous = response(self.pair, guest)
        while not self.ended.wait(0.2):
            answer = response(self.pair, guest)
            if answer != previous if guest == "machine" else answer:
                self.seen[guest].append(time.monotonic())
            previous = answer
