"""What the scenarios about routers and load balancers share: further hosts and networks, sockets in them, and frame counters."""
import concurrent.futures
import contextlib
import ctypes
import json
import os
import socket
import threading

import config
from recipe import EXAMPLES
from tools import LabError, end_process, namespace, wait_for
from tools import run as run_command

CLONE_NEWNET = 0x40000000
LIMIT_S = 120
TIMING = '<timing permit="3s" suspect="1s" heartbeat="100ms"/>'


def socket_in(pid, *arguments):
    """A socket in the network namespace of that process. Only a thread that ends at once enters the namespace."""
    def make():
        with open(f"/proc/{pid}/ns/net") as target:
            if ctypes.CDLL(None, use_errno=True).setns(target.fileno(), CLONE_NEWNET) != 0:
                raise LabError(f"setns: {os.strerror(ctypes.get_errno())}")
        return socket.socket(*arguments)
    with concurrent.futures.ThreadPoolExecutor(1) as thread:
        return thread.submit(make).result()


def cluster_with(groups, version=1):
    nodes = "".join(f'<node name="{name}"><link address="{config.HEARTBEAT_NET}.{host}"/></node>\n'
                    for host, name in enumerate(config.NODES, 1))
    return f'<cluster name="lab" version="{version}">\n{nodes}<quorum disk="/run/quorum"/>\n{TIMING}\n{groups}\n</cluster>\n'


def with_lab_addresses(text):
    for old, new in (("10.0.0.11", "10.0.0.1"), ("10.0.0.12", "10.0.0.2"), ("10.0.0.", config.SERVICE_NET + "."),
                     ("192.168.50", config.HEARTBEAT_NET)):
        text = text.replace(old, new)
    return text


def example(name, cluster, timing=TIMING):
    with open(os.path.join(EXAMPLES, name)) as file:
        text = with_lab_addresses(file.read()).replace(f'<cluster name="{cluster}"', '<cluster name="lab"')
    return text.replace('"/dev/disk/by-id/scsi-36001405a"/>', '"/run/quorum"/>' + timing)


class Connection:
    """A TCP connection to a Host's server. The server responds to each line with its own address and the client's address."""

    def __init__(self, pid, address, port=80, timeout=LIMIT_S):
        self.socket = socket_in(pid, socket.AF_INET6 if ":" in address else socket.AF_INET)
        self.socket.settimeout(timeout)
        try:
            self.socket.connect((address, port))
        except OSError as error:
            self.socket.close()
            raise LabError(f"cannot connect to {address}: {error}") from None

    def ask(self, line=b"who\n"):
        try:
            self.socket.sendall(line)
            words = self.socket.recv(200).decode().split()
        except OSError as error:
            raise LabError(f"no response: {error}") from None
        if not words:
            raise LabError("the connection was closed")
        return words

    def close(self):
        self.socket.close()


class Host:
    """A machine on one of the switch's bridges. Its servers are threads of the lab."""

    def __init__(self, site, name, bridge, commands):
        self.site, self.holder = site, None
        self.unhealthy = set()  # The addresses on which an HTTP request gets the status 500.
        self.held = []          # The connections on which a client has sent "hold".
        lab = site.lab
        lab.start_holder(["unshare", "--net", "sleep", "infinity"], lambda who: setattr(self, "holder", who))
        site.cleanup.callback(end_process, self.holder)
        self.pid = self.holder[0]
        wait_for("a new namespace", lambda: namespace(self.pid, "net") not in (None, namespace("self", "net")))
        lab.ip(f"link add {name} type veth peer name eth0 netns {self.pid}\nlink set {name} master {bridge} up\n")
        self.shell("ip link set lo up; ip link set eth0 up; " + commands)

    def shell(self, commands):
        return run_command(["nsenter", "-t", self.pid, "-n", "--", "sh", "-ec", commands]).stdout

    def listen(self, port=80):
        listener = socket_in(self.pid)
        self.site.cleanup.callback(listener.close)
        self.site.cleanup.callback(listener.shutdown, socket.SHUT_RDWR)
        listener.bind(("", port))
        listener.listen(64)
        threading.Thread(target=self._accept, args=(listener,), daemon=True).start()

    def _accept(self, listener):
        with contextlib.suppress(OSError):
            while True:
                threading.Thread(target=self._serve, args=listener.accept(), daemon=True).start()

    def _serve(self, connection, client):
        own = connection.getsockname()[0]
        connection.settimeout(10 * LIMIT_S)
        with contextlib.suppress(OSError), connection:
            while request := connection.recv(4096):
                if request.startswith(b"GET "):
                    connection.sendall(b"HTTP/1.0 %d X\r\nContent-Length: 0\r\n\r\n" % (500 if own in self.unhealthy else 200))
                    return
                if request.startswith(b"hold"):
                    self.held.append(connection)
                connection.sendall(f"{own} {client[0]}\n".encode())


class Site(contextlib.AbstractContextManager):
    """A lab whose nodes run the scenario's own configuration, with one group."""

    def __init__(self, run, group):
        self.run, self.lab, self.group = run, run.lab, group
        self.nodes = (run.alpha, run.beta)
        self.client_pid = run.lab.client_holder[0]
        self.cleanup = contextlib.ExitStack()

    def __exit__(self, *_):
        self.cleanup.close()

    def add_network(self, bridge):
        """Connects eth2 of both nodes to a new bridge."""
        self.lab.ip(f"link add {bridge} type bridge mcast_snooping 0\nlink set {bridge} up\n" + "".join(
            f"link add {node.port(2)} type veth peer name eth2 address {config.mac(node.host + 32)} netns {node.init[0]}\n"
            f"link set {node.port(2)} master {bridge} up\n" for node in self.nodes))
        for node in self.nodes:
            node.run(["ip", "link", "set", "eth2", "up"])

    def on_switch(self, *arguments, **options):
        return run_command(["nsenter", "-t", self.lab.hub[0], "-n", "--", *arguments], **options).stdout

    def count_frames(self, matches):
        """Counts the frames that enter the switch, for each name and nftables match."""
        counters = "".join(f"counter {name} {{}}\n" for name in matches)
        rules = "".join(f"{match} counter name {name}\n" for name, match in matches.items())
        chain = f"chain frames {{\ntype filter hook prerouting priority 0;\n{rules}}}\n"
        self.on_switch("nft", "-f", "-", input=f"table bridge seen {{\n{counters}{chain}}}\n")

    def frames(self):
        listed = json.loads(self.on_switch("nft", "-j", "list", "counters"))["nftables"]
        return {each["counter"]["name"]: each["counter"]["packets"] for each in listed if "counter" in each}

    def start(self, xml):
        self.lab.write_config(xml)
        self.lab.prepare_cluster()
        self.run.alpha.start(wait=False)
        self.wait_online(self.run.alpha)
        self.run.beta.start(wait=False)
        self.wait_joined()

    def wait_joined(self):
        def joined(node):
            return self.run.permit(node) == "joined" and self.group_on(node)["state"] == "online"
        wait_for("the nodes to join", lambda: all(joined(node) for node in self.nodes), LIMIT_S, every=0.2)

    def group_on(self, node):
        return next(each for each in self.run.view(node)["groups"] if each["name"] == self.group)

    def resources(self, node):
        return {each["name"]: each for each in self.group_on(node)["resources"]}

    def wait_online(self, owner):
        def look():
            group = self.group_on(owner)
            if (group["state"], group["owner"]) != ("online", owner.name):
                raise LabError(f"{group['state']} on {group['owner']}: {[each['message'] for each in group['resources']]}")
            return True
        wait_for(f"{self.group} to be online on {owner.name}", look, LIMIT_S, every=0.2)

    def move(self, to):
        to.ctl("move", self.group, "--to", to.name, check=True, timeout=LIMIT_S)
        self.wait_online(to)

    def apply(self, xml):
        with open(os.path.join(self.run.alpha.directory, "next.xml"), "w") as file:
            file.write(xml)
        return self.run.alpha.ctl("apply", "/run/lab/next.xml", "--yes", check=True, timeout=LIMIT_S).stdout

    def connect(self, address, **options):
        return self.cleanup.enter_context(contextlib.closing(Connection(self.client_pid, address, **options)))

    def ask_once(self, address, **options):
        with contextlib.closing(Connection(self.client_pid, address, **options)) as connection:
            return connection.ask()
