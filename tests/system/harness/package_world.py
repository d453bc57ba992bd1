"""Two containers with a real systemd and the Debian package, in which the commands of the manual's pages can be typed."""
import os
import re

from harness import TOP
from harness.container_world import World, say
from harness.machine import BRIDGE, Loop, Machine
from harness.probe import expect
from tools import LabError, run, wait_for

# Another root for the containers, such as a Debian 13 with systemd, D-Bus, sshd, the servers and the package's libraries.
ROOT = os.environ.get("TEST_ROOT", "")
QUORUM, ANOTHER = "/dev/disk/by-id/scsi-36001405a", "/dev/disk/by-id/scsi-36001405c"
ROUTER, CLIENT, SERVICE = "10.0.0.1", "10.0.0.9", "10.0.0.100"
ADDRESSES = {"alpha": "10.0.0.11", "beta": "10.0.0.12"}


class Block:
    """A block of commands, where they are typed, and what the page shows of their output (None: nothing)."""

    def __init__(self, heading, text):
        first, _, self.commands = text.partition("\n")
        places = {"# on both machines": ("alpha", "beta"), "# on alpha": ("alpha",), "# on beta": ("beta",),
                  "# on any other machine": ("client",)}
        expect(first in places, f"a block of commands begins with one of {', '.join(places)}", first)
        self.heading, self.places, self.shown = heading, places[first], None
        self.looks = all(re.match(r"clusterctl (status|check-standby|failovers|why)\b|curl ", line)
                         for line in self.commands.splitlines())


def blocks_of(name, wanted):
    """The page's blocks under that heading."""
    with open(os.path.join(TOP, "docs", name)) as file:
        page = file.read()
    found, heading = [], ""
    for kind, text, title in re.findall(r"^```(\w*)\n(.*?)^```$|^## ([^\n]*)$", page, re.M | re.S):
        if title:
            heading = title
        elif heading != wanted:
            continue
        elif kind == "sh":
            found.append(Block(heading, text))
        elif kind == "text":
            found[-1].shown = text
    expect(found, f"commands under '{wanted}' in docs/{name}", "none")
    return found


def alike(line):
    """What must agree: the words. Numbers, times and the width of columns don't."""
    return " ".join(re.sub(r"\d+", "0", line).split())


def lacks(shown, said):
    """The first line of the page that isn't in the output, in this order."""
    lines = iter([alike(line) for line in said.splitlines()])
    return next((line for line in shown.splitlines() if alike(line) and alike(line) not in lines), None)


class PackageWorld(World):
    addresses, revisions, machine_class = ADDRESSES, (1, 2), Machine

    def up(self):
        os.mkdir(self.base, mode=0o700)
        run(["mount", "-t", "tmpfs", "-o", "mode=755", self.run_name, self.base])
        run(["ip", "-batch", "-"],
            input=f"link set lo up\nlink add {BRIDGE} address 02:79:00:00:00:fe type bridge mcast_snooping 0\n"
            f"address add {CLIENT}/24 dev {BRIDGE}\naddress add {ROUTER}/24 dev {BRIDGE}\nlink set {BRIDGE} up\n")
        self.packages = [self.build(revision) for revision in self.revisions]
        images = {path: os.path.join(self.base, os.path.basename(path)) for path in (QUORUM, ANOTHER)}
        for image in images.values():
            with open(image, "wb") as file:
                file.truncate(16 << 20)
        run(["ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-f", os.path.join(self.base, "id")])
        for number, (name, address) in enumerate(self.addresses.items(), 1):
            loops = {path: Loop(image) for path, image in images.items()}
            self.loops += loops.values()
            node = self.nodes[name] = self.machine_class(self.base, self.run_name, name, number, loops[QUORUM].device)
            node.devices = {path: loop.device for path, loop in loops.items()}
            node.address = address
            self.make_disk(node)
            self.furnish(node)

    def make_disk(self, node):
        node.make_disk(ROOT or "/")

    def furnish(self, node):
        """What the page's table says that you need: eth0, ssh from alpha to beta, the package."""
        # The container's cable is called host0 by systemd-nspawn.
        node.write("/etc/systemd/system/eth0.service",
                   "[Unit]\nDefaultDependencies=no\nBefore=systemd-networkd.service\n\n[Service]\nType=oneshot\n"
                   "ExecStart=/bin/sh -c 'ip link set host0 down; ip link set host0 name eth0'\n\n"
                   "[Install]\nWantedBy=systemd-networkd.service\n")
        network = node.root + "/etc/systemd/network/10-host0.network"
        with open(network) as file:
            text = file.read()
        node.write("/etc/systemd/network/10-host0.network", text.replace("Name=host0", "Name=eth0") + f"Gateway={ROUTER}\n")
        run(["systemctl", "--root", node.root, "enable", "eth0.service", "ssh.service"])
        for name in ("id", "id.pub"):
            with open(os.path.join(self.base, name)) as file:
                node.write("/root/.ssh/" + {"id": "id_ed25519", "id.pub": "authorized_keys"}[name], file.read(), 0o600)
        os.chmod(node.root + "/root", 0o700)
        # The router forwards nothing, so every lookup must fail at once. Fence agents look up the machine's own name.
        node.write("/etc/hosts", f"127.0.0.1 localhost\n127.0.1.1 {node.name}\n")
        node.write("/etc/resolv.conf", "")
        node.write("/root/.ssh/config", "StrictHostKeyChecking accept-new\n", 0o600)
        run(["ssh-keygen", "-A", "-f", node.root])
        if os.path.exists(node.root + "/usr/sbin/policy-rc.d"):  # of Docker's images: packages may start nothing
            os.unlink(node.root + "/usr/sbin/policy-rc.d")
        self.put(node, 0)

    def put(self, node, which):
        run(["cp", self.packages[which], node.root + "/root/clusterd.deb"])

    def build(self, revision):
        done = run([os.path.join(TOP, "packaging/build-release"), "--format", "deb", "--revision", revision,
                    "--build", os.path.dirname(self.bin_dir), "--output", os.path.join(self.bin_dir, "../packages")], timeout=1200)
        path = done.stdout.splitlines()[-1]
        needs = run(["dpkg-deb", "-f", path, "Depends"]).stdout
        if "libcurl4" not in needs:  # loaded, not linked; these machines would have it anyway
            raise LabError(f"{path} doesn't depend on libcurl4: {needs}")
        say(f"{os.path.basename(path)}, {os.path.getsize(path) >> 10} KiB")
        return path

    def type(self, place, commands):
        """As typed into root's shell there; the output. A command that fails ends the block."""
        if place == "client":
            return run(["bash", "-ec", commands], timeout=120).stdout
        node = self[place]
        script = f"cd /root; export HOME=/root DEBIAN_FRONTEND=noninteractive\n{commands}"
        return node.run(["bash", "-ec", script], timeout=300).stdout

    def play(self, heading, page="tutorial.md"):
        for block in blocks_of(page, heading):
            self.try_block(block)

    def try_block(self, block):
        for place in block.places:
            print(f"   {place}# " + block.commands.strip().replace("\n", "\n   > "), flush=True)
            self.try_at(place, block)

    def try_at(self, place, block):
        def once():
            said = self.type(place, block.commands)
            missing = lacks(block.shown, said) if block.shown else None
            if missing:
                raise LabError(f"the page shows '{missing}', {place} says:\n{said}")
            return [said]
        # Who only looks, and is faster than the nodes are, looks again.
        said = wait_for("what the page shows", once, limit=90, every=0.5)[0] if block.looks else once()[0]
        print("".join(f"   | {line}\n" for line in said.splitlines() if line and "(Reading database" not in line),
              end="", flush=True)
