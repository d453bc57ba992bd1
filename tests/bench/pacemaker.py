"""Pacemaker and Corosync on the lab's nodes, for failover: each node has its own /var/lib/pacemaker, /etc/corosync and /dev/shm; the two programs that the
machine doesn't have, a resource agent for the web server and a fence agent, are laid over its folders, in the node's mounts only."""
import os
import pwd
import xml.etree.ElementTree as ElementTree

import config
from machine import package_version
from peers import NGINX, QUICKER, Manager
from power_switch import FENCE
from tools import LabError, wait_for

DAEMONS = ("pacemakerd", "pacemaker-based", "pacemaker-fenced", "pacemaker-execd", "pacemaker-attrd", "pacemaker-schedulerd", "pacemaker-controld")
PRIVATE = ("etc/corosync", "var/lib/corosync", "var/log/corosync", "var/lib/pacemaker", "var/log/pacemaker")  # below /run/lab

# As fast as an agent can be: heartbeat:nginx waits whole seconds for the server's end.
WEB = f"""#!/bin/sh
pid=/run/lab/nginx/nginx.pid
running() {{ [ -s $pid ] && kill -0 "$(cat $pid)" 2>/dev/null; }}
case $1 in
  start)
    running && exit 0
    rm -f $pid
    setsid --fork {NGINX} >>/run/lab/nginx.log 2>&1
    until running; do sleep 0.005; done ;;
  stop)
    running || exit 0
    kill -QUIT "$(cat $pid)"
    while running; do sleep 0.005; done ;;
  monitor) running || exit 7 ;;
  meta-data) cat <<END
<?xml version="1.0"?>
<resource-agent name="web" version="1"><version>1</version><longdesc lang="en">web</longdesc><shortdesc lang="en">web</shortdesc><parameters/>
<actions><action name="start" timeout="20s"/><action name="stop" timeout="20s"/><action name="monitor" timeout="20s" interval="10s"/><action name="meta-data" timeout="5s"/></actions></resource-agent>
END
  ;;
  validate-all) ;;
  *) exit 3 ;;
esac
exit 0
"""


class Pacemaker(Manager):
    name = "Pacemaker"
    daemons = ("corosync", *DAEMONS)

    def __init__(self, bin_dir, token=None, fence=False):
        """token: ms; None: corosync's default."""
        self.token, self.fence = token, fence
        self.timing = ("default" if token is None else f"{token} ms") + (", fenced" if fence else "")
        self.patience = 12.0 if token is None else 5.0
        self.beats_every, self.looks_every = 0.3, 10 if token is None else 1
        self.idle = not fence
        if fence:
            self.faults = ("power cut", "links cut", "owner frozen", "manager killed")  # the others have nothing to do with it
        elif token is None:
            self.faults = QUICKER
        super().__init__(bin_dir)

    def version(self):
        return f"{package_version('pacemaker')}, Corosync {package_version('corosync')}"

    # ---- files

    def corosync_conf(self):
        nodes = "".join(f"""  node {{
    name: {name}
    nodeid: {number}
    ring0_addr: {config.HEARTBEAT_NET}.{number}
    ring1_addr: {config.SERVICE_NET}.{number}
  }}
""" for number, name in enumerate(config.NODES, 1))
        return f"""totem {{
  version: 2
  cluster_name: lab
  transport: knet
  {f"token: {self.token}" if self.token else ""}
}}
nodelist {{
{nodes}}}
quorum {{
  provider: corosync_votequorum
  two_node: 1
}}
system {{
  move_to_root_cgroup: no
}}
logging {{
  to_stderr: no
  to_syslog: no
  to_logfile: yes
  logfile: /run/lab/corosync.log
  timestamp: hires
}}
"""

    def resources(self):
        every = "10s" if self.token is None else "1s"
        def operations(name):
            return f'<operations><op id="{name}-monitor" name="monitor" interval="{every}" timeout="20s"/></operations>'
        fences = "".join(f"""<primitive id="power-{name}" class="stonith" type="fence_lab"><instance_attributes id="power-{name}-a">
<nvpair id="power-{name}-hosts" name="pcmk_host_list" value="{name}"/></instance_attributes></primitive>""" for name in config.NODES) if self.fence else ""
        return f"""<resources>{fences}<group id="web">
<primitive id="web-ip" class="ocf" provider="heartbeat" type="IPaddr2"><instance_attributes id="web-ip-a">
<nvpair id="web-ip-ip" name="ip" value="{config.ADDRESS}"/><nvpair id="web-ip-nic" name="nic" value="eth0"/><nvpair id="web-ip-mask" name="cidr_netmask" value="24"/>
</instance_attributes>{operations("web-ip")}</primitive>
<primitive id="web-server" class="ocf" provider="lab" type="web">{operations("web-server")}</primitive></group></resources>"""

    def options(self):
        # dc-deadtime: how long the very first start waits for others.
        values = {"stonith-enabled": str(self.fence).lower(), "stonith-action": "off", "dc-deadtime": "2s"}
        return '<crm_config><cluster_property_set id="options">' + "".join(
            f'<nvpair id="option-{name}" name="{name}" value="{value}"/>' for name, value in values.items()) + "</cluster_property_set></crm_config>"

    def cib(self):
        nodes = "".join(f'<node id="{number}" uname="{name}"/>' for number, name in enumerate(config.NODES, 1))
        return (f'<cib crm_feature_set="3.16.1" validate-with="pacemaker-3.9" admin_epoch="0" epoch="1" num_updates="0"><configuration>{self.options()}'
                f'<nodes>{nodes}</nodes>{self.resources()}<constraints/></configuration><status/></cib>')

    def put(self, node, path, text, mode=0o644):
        path = os.path.join(node.directory, path)
        os.makedirs(os.path.dirname(path), exist_ok=True)
        with open(path, "w") as file:
            file.write(text)
        os.chmod(path, mode)

    def prepare(self):
        who = pwd.getpwnam("hacluster")
        for node in self.nodes():
            for each in PRIVATE:
                os.makedirs(os.path.join(node.directory, each))
            for each in ("", "/cib", "/cores", "/pengine", "/blackbox"):
                path = os.path.join(node.directory, "var/lib/pacemaker" + each)
                os.makedirs(path, exist_ok=True)
                os.chown(path, who.pw_uid, who.pw_gid)
            os.chown(os.path.join(node.directory, "var/log/pacemaker"), who.pw_uid, who.pw_gid)
            self.put(node, "etc/corosync/corosync.conf", self.corosync_conf())
            self.put(node, "var/lib/pacemaker/cib/cib.xml", self.cib(), 0o600)
            os.chown(os.path.join(node.directory, "var/lib/pacemaker/cib/cib.xml"), who.pw_uid, who.pw_gid)
            self.put(node, "ocf/lab/web", WEB, 0o755)
            self.put(node, "sbin/fence_lab", FENCE, 0o755)
            if self.fence:
                self.has_switch(node)

    def connect(self, node):
        """Its mounts. The last ones keep Pacemaker's ways to restart a machine from ours."""
        lines = ["mount -t tmpfs tmpfs /dev/shm", "mkdir -p /run/resource-agents /run/lock"]
        lines += [f"mkdir -p /{each}; mount --bind /run/lab/{each} /{each}" for each in PRIVATE]
        lines += ["mount -t overlay overlay -o lowerdir=/run/lab/ocf:/usr/lib/ocf/resource.d /usr/lib/ocf/resource.d",
                  "mount -t overlay overlay -o lowerdir=/run/lab/sbin:/usr/sbin /usr/sbin",
                  "touch /run/nothing", "for each in sysrq-trigger sys/kernel/sysrq; do [ ! -e /proc/$each ] || mount --bind /run/nothing /proc/$each; done"]
        node.run(["sh", "-ec", "\n".join(lines)])

    # ---- the manager

    def start(self, node):
        self.connect(node)
        self.start_again(node)

    def start_again(self, node):
        wait_for(f"{node.name}'s old daemons to end", lambda: not node.processes(*self.daemons), limit=60)
        node.background("/usr/sbin/corosync -f", "corosync.out")
        wait_for("corosync to answer", lambda: node.run(["corosync-cfgtool", "-s"], check=False).returncode == 0, limit=30, every=0.05)
        node.background("env PCMK_logfile=/run/lab/pacemaker.log PCMK_logfacility=none /usr/sbin/pacemakerd", "pacemaker.out")

    def look(self, node):
        told = node.run(["crm_mon", "--one-shot", "--output-as=xml"], check=False)
        if told.returncode != 0:
            raise LabError(f"{node.name}: crm_mon: {told.stderr.strip() or told.returncode}")
        return ElementTree.fromstring(told.stdout)

    def owner(self):
        seen = []
        for node in self.nodes():
            view = self.look(node)
            states = {each.get("name"): (each.get("online"), each.get("pending"), each.get("unclean")) for each in view.findall("./nodes/node")}
            if states != dict.fromkeys(config.NODES, ("true", "false", "false")):
                raise LabError(f"{node.name} sees nodes {states}")
            where = set()
            for each in view.findall("./resources//resource"):
                if each.get("failed") == "true" or each.get("pending") not in (None, "Monitoring") or each.get("role") != "Started":
                    raise LabError(f"{node.name}: {each.get('id')} is {each.get('role')}, {each.get('pending')}")
                if each.get("id").startswith("web"):
                    where |= {on.get("name") for on in each.findall("node")}
            if len(where) != 1:
                raise LabError(f"{node.name} sees web on {where}")
            seen += where
        if seen[0] != seen[1]:
            raise LabError(f"the nodes name {seen} as owner")
        return self.lab[seen[0]]

    def move(self, owner):
        owner.run(["crm_resource", "--move", "--resource", "web", "--node", self.other(owner).name])

    def after_move(self, owner):
        owner.run(["crm_resource", "--clear", "--resource", "web"])

