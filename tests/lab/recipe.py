"""Runs a file of config/examples in the lab, through a move, a kill -9 of the server, and a power cut.

The file is used as it is, except for its addresses, devices and timing. A subclass installs the server and is its client.
"""
import os
import re
import shlex
import shutil
import signal

import config
from tools import LabError, Skip, boot_ms, identity, signal_process, wait_for

EXAMPLES = os.path.join(os.path.dirname(os.path.abspath(__file__)), "../../config/examples")
LIMIT_S = 300


def own_address(node):
    return f"{config.SERVICE_NET}.{node.host}"


def write_file(path, text):
    os.makedirs(os.path.dirname(path), exist_ok=True)
    with open(path, "w") as file:
        file.write(text)


class Recipe:
    example = group = ""
    program = ""            # The base name of the server's executable.
    needs = ()              # The programs that must be installed.
    own_directories = ()    # Each node has its own copy of these directories, which survives a power cut.
    boot_commands = ()

    def __init__(self, run):
        self.run, self.nodes = run, (run.alpha, run.beta)
        if missing := [each for each in self.needs if not shutil.which(each, path="/usr/sbin:/usr/bin")]:
            raise Skip(f"{', '.join(missing)} (sudo packaging/install-deps)")

    def install(self):
        """Sets the server up on both nodes, before clusterd runs."""
        raise NotImplementedError

    def serves(self, owner):
        """Returns true if a client is served through the virtual IP address. It may raise LabError instead of returning false."""
        raise NotImplementedError

    def first_use(self):
        """Runs when the group is online for the first time."""

    def configuration(self):
        with open(os.path.join(EXAMPLES, self.example)) as file:
            text = file.read()
        service = config.SERVICE_NET
        for old, new in (("10.0.0.100", config.ADDRESS), ("10.0.0.11", f"{service}.1"), ("10.0.0.12", f"{service}.2"),
                         ("192.168.50", config.HEARTBEAT_NET), ("/dev/disk/by-id/scsi-36001405b", "/run/shared-fs"),
                         ('"/dev/disk/by-id/scsi-36001405a"/>', '"/run/quorum"/> <timing permit="3s" suspect="1s"/>')):
            text = text.replace(old, new)
        return re.sub(r'<cluster name="\w+"', '<cluster name="lab"', text)

    def path(self, node, name):
        """The lab's path to a file in one of the node's own directories."""
        return f"{node.directory}/root{name}"

    def prepare_boot(self, node):
        lines = []
        for directory in self.own_directories:
            os.makedirs(self.path(node, directory), exist_ok=True)
            lines.append(f"mount --bind {shlex.quote('/run/lab/root' + directory)} {shlex.quote(directory)}")
        node.run(["sh", "-ec", "\n".join([*lines, *self.boot_commands])])

    def servers(self, node):
        """The server's processes that no other of them has started."""
        processes = node.processes(self.program)
        return [each for each in processes if each.parent not in {other.pid for other in processes}]

    def server_identities(self, node):
        return {tuple(identity(each.pid)) for each in self.servers(node)}

    def group_seen_by(self, node):
        return next(each for each in self.run.view(node)["groups"] if each["name"] == self.group)

    def wait_online(self, owner):
        def look():
            group = self.group_seen_by(owner)
            if (group["state"], group["owner"]) != ("online", owner.name):
                raise LabError(f"{group['state']} on {group['owner']}: {[each['message'] for each in group['resources']]}")
            return True
        wait_for(f"{self.group} to be online on {owner.name}", look, LIMIT_S, every=0.2)

    def wait_served(self, owner, after, since):
        self.wait_online(owner)
        wait_for(f"the client to be served by {owner.name} after {after}", lambda: self.serves(owner), LIMIT_S, every=0.1)
        self.run.step(f"{after}: {owner.name} serves the client after {(boot_ms() - since) / 1000:.1f} s")

    def play(self):
        alpha, beta = self.nodes
        self.run.lab.write_config(self.configuration())
        self.run.lab.prepare_cluster()
        for node in self.nodes:
            self.prepare_boot(node)
        self.install()
        began = boot_ms()
        alpha.start()
        wait_for("alpha to own the group", lambda: self.group_seen_by(alpha)["owner"] == "alpha", LIMIT_S)
        beta.start()
        wait_for("both nodes to be up", lambda: all(each["state"] == "up" for each in self.run.view(alpha)["nodes"]), LIMIT_S)
        self.wait_online(alpha)
        self.first_use()
        self.wait_served(alpha, "the start", began)

        began = boot_ms()
        alpha.ctl("move", self.group, "--to", "beta", check=True, timeout=LIMIT_S)
        self.wait_served(beta, "a move", began)

        began = boot_ms()
        killed = self.server_identities(beta)
        self.run.expect(killed, f"no {self.program} runs on beta")
        for pid, _ in killed:
            signal_process(pid, signal.SIGKILL)
        wait_for("a new server", lambda: self.was_replaced(beta, killed), LIMIT_S, every=0.1)
        self.wait_served(beta, "kill -9", began)

        self.wait_served(alpha, "a power cut", beta.power_cut())

    def was_replaced(self, node, killed):
        restarted = any(each["restarts_in_window"] for each in self.group_seen_by(node)["resources"])
        return restarted and bool(self.server_identities(node) - killed)
