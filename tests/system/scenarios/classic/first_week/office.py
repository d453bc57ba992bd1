"""The site: two machines with a service network, a heartbeat cable, a quorum disk and three shared data disks."""
import os

from harness.network import ip
from tools import LabError, run, wait_for

HEARTBEAT_BRIDGE = "br1"
DISKS = {"shop": "/var/lib/mysql", "books": "/var/lib/postgresql", "files": "/srv/files"}


def boot(node):
    """The heartbeat cable appears late, as a slow adapter does."""
    node.boot()
    run(["ip", "link", "delete", f"beat-{node.name}"], check=False)
    ip(f"link add beat-{node.name} type veth peer name beat0 netns {node.init[0]}",
       f"link set beat-{node.name} master {HEARTBEAT_BRIDGE} up")


def unit_property(node, unit, name):
    return node.systemctl("show", unit, "--value", "-p", name).stdout.strip()


def set_ports(ports, state):
    ip(*(f"link set {port} {state}" for port in ports))


def wire(pair):
    ip(f"link add {HEARTBEAT_BRIDGE} up type bridge")
    for disk in DISKS:
        pair.add_disk(f"/dev/{disk}", "512M", filesystem="ext4")
    for node in pair.both:
        node.write("/etc/systemd/network/10-beat0.network",
                   f"[Match]\nName=beat0\n\n[Network]\nAddress=10.80.0.{node.number}/24\nLinkLocalAddressing=no\n")


class Office:
    """The four services, and their clients."""

    def __init__(self, pair, is_short):
        self.pair, self.is_short, self.clients = pair, is_short, {}
        self.postgres = os.listdir(pair.alpha.root + "/etc/postgresql")[0]
        self.units = {"web": "nginx.service", "shop": "mariadb.service", "books": f"postgresql@{self.postgres}-main.service"}

    def groups(self, node):
        return {group["name"]: group for group in (node.status() or {"groups": []})["groups"]}

    def owner(self):
        """Waits until all groups are online on one node, as every running node sees it."""
        def look():
            seen = {(group["state"], group["owner"], each.get("health") in ("failed", "degraded"))
                    for node in self.pair.both if node.on()
                    for group in self.groups(node).values() or [{"state": "?", "owner": "?", "resources": [{}]}]
                    for each in group["resources"]}
            if len(seen) != 1 or next(iter(seen))[::2] != ("online", False):
                raise LabError(f"the nodes see {seen}")
            return self.pair[next(iter(seen))[1]]
        return wait_for("all groups to be online and healthy on one node", look, limit=180, every=0.5)

    def roles(self):
        """Waits for a healthy pair. Returns the owner and the standby."""
        for node in self.pair.both:
            wait_for(f"{node.name} to be joined", lambda: (node.status() or {}).get("permit", {}).get("source") == "joined",
                     limit=120, every=0.5)
        owner = self.owner()
        return owner, self.pair.other(owner)
