"""The managers of tests/bench/recommended. Each runs the matrix's application on DRBD, with a third machine as its third vote."""
import json
import socketserver
import threading
from xml.etree import ElementTree

from file_server_managers import FIRST_CIB
from harness.network import ADDRESSES, CLIENT, SERVICE, THIRD
from scenarios.matrix.clients import Client, install_application
from scenarios.matrix.judge import await_redundancy, await_service
from scenarios.matrix.sites import ACCOUNT, GROUP, Recommended, Site
from tools import wait_for

IN_SYNC = "UpToDate/UpToDate"


class Clusterd(Recommended):
    def await_rest(self, limit):
        """Returns the owner."""
        owner = await_redundancy(self, limit)
        await_service(self, limit)
        return owner

    def move(self, owner, _standby):
        owner.run(["clusterctl", "move", GROUP], timeout=200)

    def is_redundant(self, owner):
        drbd, _, status = owner.sh("cat /proc/drbd; clusterctl --json status").partition("{")
        group = json.loads("{" + status)["groups"][0]
        # Earlier faults make a node count as flapping, which prevents only a failback.
        may_fail_over = group["failover"]["answer"] == "automatic" or group["failover"]["code"] == "node-flapping"
        return IN_SYNC in drbd and may_fail_over and (group["state"], group["owner"]) == ("online", owner.name)


# A node is declared lost after token + consensus, and by qnetd after 1.2 times the device's timeout. Both are the permit's 6 s.
COROSYNC = f"""totem {{
    version: 2
    cluster_name: notes
    token: 2700
    consensus: 3300
}}
logging {{
    to_syslog: yes
}}
quorum {{
    provider: corosync_votequorum
    device {{
        model: net
        votes: 1
        timeout: 5000
        net {{
            host: {THIRD}
            algorithm: ffsplit
            tls: off
        }}
    }}
}}
nodelist {{
""" + "".join(f"node {{\nname: {name}\nnodeid: {number}\nring0_addr: {address}\n}}\n"
              for number, (name, address) in enumerate(ADDRESSES.items(), 1)) + "}\n"
# The pings and the rates are those that clusterd writes. With ko-count 1, a hung peer is given up after 6 s instead of 42.
DRBD = """resource notes {
  device /dev/drbd0; disk /dev/loop7; meta-disk internal;
  disk { fencing resource-and-stonith; c-min-rate 30M; c-fill-target 1M; }
  net { protocol C; ping-int 1; ping-timeout 40; socket-check-timeout 5; ko-count 1; }
  handlers { fence-peer "/usr/lib/drbd/crm-fence-peer.sh"; after-resync-target "/usr/lib/drbd/crm-unfence-peer.sh"; }
""" + "".join(f"  on {name} {{ address {address}:7789; }}\n" for name, address in ADDRESSES.items()) + "}\n"
RESOURCES = f"""property stonith-enabled=true
rsc_defaults resource-stickiness=100
primitive power stonith:fence_bench params pcmk_host_list="alpha beta" op monitor interval=60
primitive mirror ocf:linbit:drbd params drbd_resource=notes op start timeout=240 op stop timeout=100 op promote timeout=90 \
  op demote timeout=90 op notify timeout=90 op monitor interval=29 role=Promoted timeout=60 \
  op monitor interval=31 role=Unpromoted timeout=60
clone mirrors mirror meta promotable=true promoted-max=1 clone-max=2 notify=true
primitive data Filesystem params device=/dev/drbd0 directory=/var/lib/notes fstype=ext4 op start timeout=60 op stop timeout=60 \
  op monitor interval=20 timeout=40
primitive server systemd:notes op start timeout=100 op stop timeout=100 op monitor interval=60 timeout=100
primitive address IPaddr2 params ip={SERVICE} cidr_netmask=24 op monitor interval=30
group {GROUP} data server address
colocation on-mirror inf: {GROUP} mirrors:Promoted
order after-mirror Mandatory: mirrors:promote {GROUP}:start
"""
SWITCH_PORT = 7790
FENCE_AGENT = f"""#!/bin/bash
while IFS== read -r name value || [[ $name ]]; do
  case $name in action) action=$value ;; plug | port | nodename) node=$value ;; esac
done
case $action in
  off | reboot) exec 3<>/dev/tcp/{CLIENT}/{SWITCH_PORT} && echo "$node" >&3 && read -r _ <&3 ;;
  metadata) echo '<?xml version="1.0"?><resource-agent name="fence_bench"><parameters><parameter name="plug"/></parameters>
    <actions><action name="off"/><action name="reboot"/><action name="monitor"/></actions></resource-agent>' ;;
esac
"""
UNITS = "corosync corosync-qdevice pacemaker"


class Pacemaker(Site):
    """As in Clusters from Scratch and DRBD's guide. The mirror is in a file, as clusterd's is. Fencing takes no time."""
    options = Recommended.options | {"installed": ("python3", "pacemaker", "pacemaker-cli-utils", "corosync", "corosync-qdevice",
                                                   "crmsh", "resource-agents", "psmisc")}

    def build(self):
        pair = self.pair
        self.vote = pair.add_machine("witness", installed=("corosync-qnetd",))
        for node in pair.both:
            self.prepare(node)
        for machine in pair.machines.values():
            machine.disk.allow_faults(pair.bin_dir)
        self.start_power_switch()
        pair.boot(self.vote, *pair.both)
        for node in pair.both:
            node.sh("drbdadm create-md --force notes; drbdadm up notes")
        pair.alpha.sh("drbdadm wait-connect notes; drbdadm new-current-uuid --clear-bitmap notes/0; drbdadm primary notes\n"
                      "mkfs.ext4 -q -b 4096 -i 8192 -m 0 -E nodiscard,lazy_itable_init=0 /dev/drbd0; drbdadm secondary notes")
        for node in pair.both:
            node.sh(f"drbdadm down notes; systemctl enable --now {UNITS}")
        wait_for("Pacemaker", lambda: self.has_both_nodes(self.view(pair.alpha)), 300, 2)
        pair.alpha.run(["crm", "--force", "configure", "load", "update", "-"], input=RESOURCES, timeout=300)
        self.await_rest(300, serves=False)
        pair.flush()
        return [Client("files")]

    @staticmethod
    def prepare(node):
        install_application(node, ACCOUNT)
        node.write("/etc/corosync/corosync.conf", COROSYNC)
        node.write("/etc/drbd.d/notes.res", DRBD)
        node.write("/usr/sbin/fence_bench", FENCE_AGENT, 0o755)
        node.write("/var/lib/pacemaker/cib/cib.xml", FIRST_CIB, 0o600)
        node.sh("useradd --system --uid 900 notes; mkdir /var/lib/notes; chown hacluster: /var/lib/pacemaker/cib/cib.xml\n"
                f"fallocate -l 1400M /var/lib/notes.img; systemctl disable {UNITS}")
        node.at_boot = "losetup --direct-io=on /dev/loop7 /var/lib/notes.img"

    def start_power_switch(self):
        pair = self.pair

        class Switch(socketserver.StreamRequestHandler):
            def handle(self):
                pair[self.rfile.readline().decode().strip()].power_cut(at_once=True)
                self.wfile.write(b"off\n")
        server = pair.enter_context(socketserver.TCPServer((CLIENT, SWITCH_PORT), Switch))
        threading.Thread(target=server.serve_forever, daemon=True).start()
        pair.callback(server.shutdown)

    @staticmethod
    def view(node):
        return ElementTree.fromstring(node.sh("crm_mon --one-shot --output-as=xml --include=bans"))

    @staticmethod
    def has_both_nodes(view):
        return [(node.get("online"), node.get("pending")) for node in view.findall("./nodes/node")] == [("true", "false")] * 2

    @staticmethod
    def owner_in(view):
        return next((node.get("name") for node in view.findall(".//resource[@id='address'][@role='Started']/node")), None)

    def is_redundant(self, owner):
        """It does not wait for the standby's promotion score, which follows with the next check."""
        if IN_SYNC not in owner.run(["cat", "/proc/drbd"]).stdout:
            return False
        view = self.view(owner)
        roles = sorted(each.get("role") for each in view.findall(".//resource[@id='mirror']"))
        return (self.has_both_nodes(view) and roles == ["Promoted", "Unpromoted"] and self.owner_in(view) == owner.name
                and not view.findall("./bans/ban"))

    def await_rest(self, limit, serves=True):
        def owner():
            self.pair.alpha.sh(f"crm_resource --clear --resource {GROUP}; crm_resource --wait")
            view = self.view(self.pair.alpha)
            scores = [each.get("value") for each in view.findall(".//attribute[@name='master-mirror']")]
            name = self.owner_in(view)
            return name and scores == ["10000"] * 2 and self.is_redundant(self.pair[name]) and self.pair[name]
        found = wait_for("Pacemaker to rest", owner, limit, 2)
        if serves:
            await_service(self, limit)
        return found

    def move(self, owner, standby):
        owner.run(["crm_resource", "--move", "--resource", GROUP, "--node", standby.name])


MANAGERS = {"clusterd": Clusterd, "Pacemaker": Pacemaker}
