"""The cluster managers that failover measures, each with the same address and the same web server on the lab's two nodes. One that is added has the
functions of Manager; pacemaker.py has the largest."""
import json
import os
import re
import signal
import subprocess
import threading

import config
from machine import package_version
from power_switch import FENCE, PowerSwitch
from node import OURS, WITH_CLEAN_UP
from tools import LabError, signal_process, wait_for
from world import Lab

NGINX = "/usr/sbin/nginx -e stderr -p /run/lab/nginx/ -c nginx.conf"

QUICKER = ("power cut", "planned move", "service killed")  # what other timings change; whether there are two owners doesn't depend on them


class Manager:
    name = timing = ""        # what stands in the tables
    daemons = ()              # its programs, for what they cost
    beats_every = 0.1         # s between two signs of life of a node ...
    looks_every = 0.1         # ... and two looks at the service, where it doesn't notice by itself
    packets_every_ms = 50     # beside what it costs: a process that only sends packets so often
    patience = 0.0            # s after which a node that is cut off would certainly have been replaced
    disk = "none"
    idle = True               # its cost while idle isn't that of another one
    faults = ()               # those worth their time with this timing; none: all

    def __init__(self, bin_dir):
        self.lab = Lab(bin_dir, disk=self.disk, xml=self.xml())
        self.cut_power = lambda node: node.power_cut()  # what a fence device of its own is to do
        self.switching, self.switches = threading.Lock(), []

    def xml(self):
        return "<none/>"

    def up(self):
        self.lab.up()
        for node in self.nodes():  # as many connections as Debian's own nginx.conf has: the lab's ten times more cost a start time
            path = os.path.join(node.directory, "nginx/nginx.conf")
            with open(path) as file:
                text = file.read()
            with open(path, "w") as file:
                file.write(text.replace("worker_connections 8192", "worker_connections 768"))
        self.prepare()
        for node in self.nodes():
            self.start(node)

    def down(self):
        for each in self.switches:
            each.end()
        return self.lab.down()

    def has_switch(self, node):
        """The agent FENCE, started there, cuts the other node's power."""
        self.switches.append(PowerSwitch(self, node))

    def nodes(self):
        return list(self.lab.nodes.values())

    def other(self, node):
        return next(each for each in self.nodes() if each is not node)

    def prepare(self):
        """What an administrator does once."""

    def start(self, node):
        """What a machine starts when it is switched on."""
        raise NotImplementedError

    def owner(self):
        """The node that has the address and the service, once the other one is ready to take over; else LabError says what is missing."""
        raise NotImplementedError

    def move(self, owner):
        """By the operator's way. Returns when it was begun; the rest is waited for."""
        raise NotImplementedError

    def after_move(self, owner):
        """What the operator does so that the node can have it again."""

    def after_service_killed(self, node):
        """What is to be done by hand where the manager starts no services."""

    def phases(self):
        """Where the time of the last failover went, where the manager tells it."""
        return None

    def kill(self, node):
        """kill -9 of the manager, not of what it runs."""
        for each in node.processes(*self.daemons):
            signal_process(each.pid, signal.SIGKILL)

    def start_again(self, node):
        """After that."""
        self.start(node)


class Clusterd(Manager):
    name = "clusterd"
    daemons = OURS
    disk = "fault"  # the quorum disk, well all the time
    timing_attributes = ""  # These attributes of <timing> replace the profile's values.

    def __init__(self, bin_dir, timing, fence=False):
        self.timing, self.patience, self.packets_every_ms = timing, *{"default": (1.5, 50), "fast": (0.7, 20), "ultra": (0.3, 2)}[timing]
        self.profile, self.fence = timing, fence
        if fence:
            self.timing, self.idle, self.faults = timing + ", fenced", False, ("power cut", "owner frozen")  # the others have nothing to do with it
        self.told = None  # the start of the newest failover
        super().__init__(bin_dir)

    def xml(self):
        devices = "".join(f'  <fence name="power-{name}" node="{name}" agent="/run/lab/fence" action="off" always="yes"/>\n' for name in config.NODES)
        xml = config.cluster_xml(timing=self.profile, restart_limit=1000, warm=True, extra=devices if self.fence else "")
        xml = xml.replace("<timing ", f"<timing {self.timing_attributes} ")
        if self.profile != "ultra":
            return xml
        # Starting nginx would take a third of the downtime. It runs on both nodes, as it does with keepalived.
        return xml.replace(' depends="web-ip"', "").replace('warm="yes"', 'runs="both"').replace(f"http://{config.ADDRESS}/", "http://127.0.0.1/")

    def version(self):
        told = subprocess.run([self.lab.program("clusterd"), "--version"], capture_output=True, text=True).stdout
        found = re.search(r"\d+\.\d+[.\d]*", told)
        return found.group(0) if found else told.strip()

    def prepare(self):
        self.lab.prepare_cluster()
        for node in self.nodes() if self.fence else ():
            path = os.path.join(node.directory, "fence")
            with open(path, "w") as file:
                file.write(FENCE)
            os.chmod(path, 0o755)
            self.has_switch(node)

    def start(self, node):
        node.start(under=WITH_CLEAN_UP)

    def owner(self):
        seen = []
        for node in self.nodes():
            status = node.status()
            if status is None:
                raise LabError(f"{node.name}: clusterctl status: nothing answers")
            web = next(group for group in status["groups"] if group["name"] == "web")
            if {each["state"] for each in status["nodes"]} != {"up"} or status["permit"]["source"] != "joined" or web["state"] != "online":
                raise LabError(f"{node.name}: permit {status['permit']}, web is {web['state']}")
            seen.append(web["owner"])
        if len(set(seen)) != 1:
            raise LabError(f"the nodes name {seen} as owner")
        return self.lab[seen[0]]

    def move(self, owner):
        owner.ctl("move", "web", check=True)

    def kill(self, node):
        for each in sorted(node.ours(), key=lambda process: process.name != "clusterd"):  # the guard first, or it would restart the others
            signal_process(each.pid, signal.SIGKILL)

    def start_again(self, node):
        wait_for(f"{node.name}'s hosts to end with their guard", lambda: not node.ours(), limit=10)
        self.start(node)

    def phases(self):
        """Of the newest failover, if it wasn't told yet: what it did for how many ms."""
        newest = {}
        for node in filter(lambda each: each.on(), self.nodes()):
            for line in node.ctl("--json", "failovers").stdout.splitlines():
                each = json.loads(line)
                if "error" in each:
                    continue
                newest = max(newest, each, key=lambda one: one.get("start", ""))
        if newest.get("start") == self.told:
            return None
        self.told = newest.get("start")
        return {re.sub(f" on ({'|'.join(config.NODES)})$", "", phase["name"]): phase["ms"] for phase in newest["phases"]}


class Keepalived(Manager):
    """It moves the address only; the web server runs on both nodes all the time, as is usual with it."""
    name = "keepalived"
    daemons = ("keepalived",)

    def __init__(self, bin_dir, advert):
        """advert: seconds between two adverts."""
        self.advert = self.beats_every = advert
        self.looks_every, self.patience = 1, 3.5 * advert + 0.5
        self.timing = "default" if advert == 1 else f"{advert * 1000:g} ms"
        if advert != 0.1:
            self.faults = QUICKER
        super().__init__(bin_dir)

    def version(self):
        return package_version("keepalived")

    def configuration(self):
        # Priority 254: the nearer to 255, the shorter the wait after a master's goodbye. Below a second only VRRP 3 has such adverts.
        return f"""global_defs {{
    script_user root
    enable_script_security
    {"vrrp_version 3" if self.advert < 1 else ""}
    {"max_auto_priority 99" if self.advert < 1 else ""}
}}
vrrp_script web {{
    script "/usr/bin/killall -0 nginx"
    interval 1
    fall 1
    rise 1
}}
track_file away {{
    file /run/lab/away
    weight 0
    init_file 0 overwrite
}}
vrrp_instance web {{
    interface eth0
    state BACKUP
    nopreempt
    virtual_router_id 77
    priority 254
    advert_int {self.advert:g}
    virtual_ipaddress {{
        {config.ADDRESS}/24 dev eth0
    }}
    track_script {{
        web
    }}
    track_file {{
        away
    }}
}}
"""

    def prepare(self):
        for node in self.nodes():
            with open(os.path.join(node.directory, "keepalived.conf"), "w") as file:
                file.write(self.configuration())

    def log(self, node):
        return os.path.join(node.directory, "keepalived.log")

    def start(self, node):
        if not node.runs_service():
            node.background(NGINX, "nginx.log")
        open(self.log(node), "w").close()
        node.background("/usr/sbin/keepalived --dont-fork --vrrp --log-console --log-detail --use-file /run/lab/keepalived.conf", "keepalived.log")

    def state(self, node):
        with open(self.log(node), errors="replace") as file:
            told = re.findall(r"\(web\) Entering (\w+) STATE", file.read())
        return told[-1] if told else "unknown"

    def owner(self):
        states = {self.state(node): node for node in self.nodes()}
        if set(states) != {"MASTER", "BACKUP"}:
            raise LabError(f"keepalived's states: {[self.state(node) for node in self.nodes()]}")
        if not states["MASTER"].has_address() or states["BACKUP"].has_address():
            raise LabError("the address isn't where the master is")
        return states["MASTER"]

    def set_away(self, node, value):
        with open(os.path.join(node.directory, "away"), "w") as file:
            file.write(f"{value}\n")

    def move(self, owner):
        self.set_away(owner, 1)

    def after_move(self, owner):
        self.set_away(owner, 0)

    def after_service_killed(self, node):
        node.background(NGINX, "nginx.log")
