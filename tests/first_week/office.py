"""The site: two machines with a service network, a heartbeat cable, a quorum disk and three shared data disks."""
import fcntl
import json
import os
import shutil
import struct

from harness import container_world
from harness.machine import BRIDGE, Loop, Machine
from tools import run, wait_for

HEARTBEAT_BRIDGE = "br1"
DISKS = {"shop": "/var/lib/mysql", "books": "/var/lib/postgresql", "files": "/srv/files"}
FS_IOC_SHUTDOWN, WITHOUT_FLUSH = 0x8004587D, 2


class Server(Machine):
    def install_system(self, root):
        """`root` has Debian's servers and our package installed. If it is None, this machine's own files are used."""
        if root is None:
            self.make_disk()
        else:
            self.make_disk_from(root)
        self.write("/etc/systemd/network/10-beat0.network",
                   f"[Match]\nName=beat0\n\n[Network]\nAddress=10.80.0.{self.number}/24\nLinkLocalAddressing=no\n")

    def boot(self):
        """The heartbeat cable appears late, as a slow adapter does."""
        super().boot()
        run(["ip", "link", "delete", f"beat-{self.name}"], check=False)
        run(["ip", "-batch", "-"], input=f"link add beat-{self.name} type veth peer name beat0 netns {self.init[0]}\n"
            f"link set beat-{self.name} master {HEARTBEAT_BRIDGE} up\n")

    def begin_reboot(self):
        self.systemctl("reboot", check=False)

    def wait_until_off(self):
        self.nspawn.wait(timeout=240)

    def power_cut(self):
        """The kernel is shared and would write the node's dirty pages, so its filesystems are shut down without a flush."""
        mounted = [f"/proc/{self.init[0]}/root{path}" for path in DISKS.values() if self.has_mounted(path)]
        directories = [os.open(path, os.O_RDONLY) for path in mounted]
        super().power_cut()
        for directory in directories:
            fcntl.ioctl(directory, FS_IOC_SHUTDOWN, struct.pack("I", WITHOUT_FLUSH))
            os.close(directory)

    def has_mounted(self, path):
        return self.run(["mountpoint", "-q", path], check=False).returncode == 0

    def switch_port(self):
        index = json.loads(self.run(["ip", "-j", "link", "show", "host0"]).stdout)[0]["link_index"]
        return next(each["ifname"] for each in json.loads(run(["ip", "-j", "link"]).stdout) if each["ifindex"] == index)

    def ctl(self, *arguments, **options):
        return self.run(["clusterctl", *arguments], timeout=240, **options)

    def unit_property(self, unit, name):
        return self.systemctl("show", unit, "--value", "-p", name).stdout.strip()


def set_ports(ports, state):
    run(["ip", "-batch", "-"], input="".join(f"link set {port} {state}\n" for port in ports))


class Office(container_world.World):
    def __init__(self, package, root):
        super().__init__(bin_dir=".")
        self.package, self.system_root = package, root
        self.postgres = os.listdir((root or "") + "/etc/postgresql")[0]
        self.units = {"web": "nginx.service", "shop": "mariadb.service", "books": f"postgresql@{self.postgres}-main.service"}
        self.clients = {}

    def up(self):
        os.mkdir(self.base, mode=0o700)
        run(["mount", "-t", "tmpfs", "-o", "mode=755", self.run_name, self.base])
        run(["ip", "-batch", "-"], input=f"link set lo up\nlink add {BRIDGE} address 02:79:00:00:00:fe type bridge\n"
            f"address add {container_world.CLIENT}/24 dev {BRIDGE}\nlink set {BRIDGE} up\n"
            f"link add {HEARTBEAT_BRIDGE} type bridge\nlink set {HEARTBEAT_BRIDGE} up\n"
            # A port that stays up keeps the client's own carrier.
            f"link add uplink type veth peer name router\nlink set uplink master {BRIDGE} up\nlink set router up\n")
        for name in ("quorum", *DISKS):
            run(["truncate", "--size=16M" if name == "quorum" else "--size=512M", self.image(name)])
        for number, name in enumerate(container_world.NODES, 1):
            node = self.nodes[name] = Server(self.base, self.run_name, name, number, self.attach("quorum"))
            node.devices.update({f"/dev/{disk}": self.attach(disk) for disk in DISKS})
            node.install_system(self.system_root)
            shutil.copy(self.package, node.root + "/root/clusterd.deb")

    def image(self, name):
        return os.path.join(self.base, name + ".img")

    def attach(self, name):
        self.loops.append(Loop(self.image(name)))
        return self.loops[-1].device

    def down(self):
        for client in self.clients.values():
            client.stop()
        return super().down()

    def groups(self, node):
        return {group["name"]: group for group in (node.status() or {"groups": []})["groups"]}

    def owner(self):
        """Waits until all groups are online on one node, as every running node sees it."""
        def look():
            seen = {(group["state"], group["owner"], each.get("health") in ("failed", "degraded"))
                    for node in self.nodes.values() if node.on()
                    for group in self.groups(node).values() or [{"state": "?", "owner": "?", "resources": [{}]}]
                    for each in group["resources"]}
            if len(seen) != 1 or next(iter(seen))[::2] != ("online", False):
                raise container_world.LabError(f"the nodes see {seen}")
            return self.nodes[next(iter(seen))[1]]
        return wait_for("all groups to be online and healthy on one node", look, limit=180, every=0.3)

    def roles(self):
        """Waits for a healthy pair. Returns the owner and the standby."""
        for node in self.nodes.values():
            wait_for(f"{node.name} to be joined", lambda: (node.status() or {}).get("permit", {}).get("source") == "joined",
                     limit=120, every=0.2)
        owner = self.owner()
        return owner, self.nodes[self.other(owner.name)]
