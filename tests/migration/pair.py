"""The lab's two nodes, on which keepalived, Pacemaker and clusterd can each run with one of the configurations in data/."""
import glob
import os
import shutil
import time

import config
from pacemaker import Pacemaker
from peers import NGINX
from tools import LabError, wait_for

DATA = os.path.join(os.path.dirname(os.path.abspath(__file__)), "data")
GATEWAY = f"{config.SERVICE_NET}.{config.CLIENT_HOST}"
NODE_OPTIONS = [word for number, name in enumerate(config.NODES, 1)
                for word in ("--node", f"{name}={config.HEARTBEAT_NET}.{number},{config.SERVICE_NET}.{number}")]
NOTIFY = '#!/bin/sh\necho "$1 $2 $3" >/run/lab/notified\n'
# This stands in for the hypervisor. It cuts the power only if the plugin names the other node's guest.
VIRSH = """#!/bin/sh
[ "$3" = version ] || {{ [ "$3 $4" = "destroy guest-{other}" ] && echo action=off | /usr/sbin/fence_lab; }}
"""
KEEPALIVED = "/usr/sbin/keepalived --dont-fork --vrrp --log-console --pid /run/keepalived.pid --use-file"


class Pair(Pacemaker):
    """`files` has the configuration's one file, or a file for each node. `manager` is the program that a node starts at boot."""

    def __init__(self, bin_dir, files, manager):
        self.files, self.manager = files, manager
        self.peer = "pacemaker" if files[0].endswith(".crm") else "keepalived"
        self.fenced = files[0] in ("fenced.crm", "plugin.crm")
        super().__init__(bin_dir, fence=self.fenced)
        self.alpha, self.beta = self.nodes()
        self.cut_power = lambda node: node.on() and node.power_cut()

    def resources(self):
        return "<resources/>"

    def prepare(self):
        super().prepare()
        for node in self.nodes():
            for path in glob.glob(os.path.join(DATA, "*")):
                shutil.copy(path, node.directory)
            self.put(node, "notify", NOTIFY, 0o755)
            self.put(node, "sbin/virsh", VIRSH.format(other="beta" if node is self.alpha else "alpha"), 0o755)
        self.lab.prepare_cluster()
        if self.manager == "clusterd":
            self.lab.write_config(self.imported())

    def imported(self, live=False, check=True):
        """The import must find no difference. The longer permit is for a busy test machine."""
        files = [] if live else [f"/run/lab/{name}" for name in self.files]
        vote = [] if self.fenced else ["--gateway", GATEWAY]
        done = self.alpha.ctl("import", self.peer, *files, *([] if live else NODE_OPTIONS), *vote, "--cluster", "lab")
        if check and done.returncode != 0:
            raise LabError(f"clusterctl import exited with {done.returncode}: {done.stderr}")
        return done.stdout.replace("</cluster>", '  <timing suspect="1s" permit="3s"/>\n</cluster>')

    def up(self):
        super().up()
        if self.manager == "pacemaker":
            wait_for("Pacemaker to elect its controller",
                     lambda: self.look(self.alpha).find(".//current_dc[@present='true']") is not None, limit=120, every=1)
            self.alpha.run(["crm", "--force", "configure", "load", "update", f"/run/lab/{self.files[0]}"], timeout=180)

    def start(self, node):
        node.run(["rm", "-f", "/run/lab/nginx/nginx.pid"])
        if self.peer == "pacemaker":
            self.connect(node)
        else:
            self.start_service(node)
        self.start_manager(node, self.manager)

    def start_manager(self, node, manager):
        if manager == "clusterd":
            node.start()
        elif manager == "pacemaker":
            self.start_again(node)
        else:
            name = self.files[0 if node is self.alpha else -1]
            # The init script, with which a check script stops keepalived, does nothing unless this file exists.
            node.run(["sh", "-c", "mount -t tmpfs tmpfs /etc/keepalived && touch /etc/keepalived/keepalived.conf"])
            node.background(f"{KEEPALIVED} /run/lab/{name}", "keepalived.log")

    def start_service(self, node):
        node.background(NGINX, "nginx.log")
        wait_for(f"nginx on {node.name}", node.runs_service)

    def owners(self):
        """The nodes that have the virtual IP address. Under Pacemaker's configurations, an owner also runs the server."""
        return [node.name for node in self.nodes()
                if node.on() and node.has_address() and (self.peer == "keepalived" or node.runs_service())]

    def stable_owners(self, seconds, expected=None):
        """Waits until the owners have not changed for `seconds`, and are the expected ones."""
        last, since = None, 0.0

        def look():
            nonlocal last, since
            if (owners := self.owners()) != last:
                last, since = owners, time.monotonic()
            if time.monotonic() - since < seconds or expected not in (None, last):
                raise LabError(f"the owners are {last}")
            return True
        wait_for(f"the owners {expected or 'to settle'}", look, limit=seconds + 120, every=0.5)
        return last
