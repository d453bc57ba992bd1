"""The managers of tests/bench/file_server. Each runs the groups smb and nfs, which begin on alpha."""
import concurrent.futures
from xml.etree import ElementTree

from harness.network import ADDRESSES
from harness.old_managers import COROSYNC
from harness.protect_steps import settle
from harness.roots import INSTALL
from harness.votes import QUORUM
from tools import wait_for

PACKAGES = ("e2fsprogs", "samba", "nfs-ganesha", "nfs-ganesha-vfs")
ADDRESS_OF = {"smb": "10.0.0.100", "nfs": "10.0.0.101"}
DISK_OF = {"smb": "/dev/disk/by-id/scsi-shared0", "nfs": "/dev/disk/by-id/scsi-shared1"}
SHARE_OF = {"smb": "/srv/smb/office", "nfs": "/srv/nfs/projects"}
NEW_PASSWORD = "printf 'secret\\nsecret\\n' | smbpasswd -s -a dora"


class Manager:
    packages = ()

    def __init__(self, pair, timing):
        self.pair, self.timing, self.alpha = pair, timing, pair.alpha

    def install(self):
        packages = " ".join((*PACKAGES, *self.packages))
        script = f"SYSTEMD_OFFLINE=1 {INSTALL} {packages}; systemctl daemon-reload; useradd -u 2000 dora"
        with concurrent.futures.ThreadPoolExecutor() as pool:
            list(pool.map(lambda node: node.sh(script), self.pair.both))

    def owner(self, group):
        return next(node for node in self.pair.both if node.sh("ip address show to " + ADDRESS_OF[group]))


class Clusterd(Manager):
    def title(self):
        return f"clusterd, {self.timing}"

    def start(self):
        self.install()
        self.alpha.sh(f"{NEW_PASSWORD}; systemctl start smbd nfs-ganesha\n"
                      f"clusterctl setup --peer {ADDRESSES['beta']} --address {ADDRESS_OF['smb']} --group smb "
                      f"--service none --quorum-disk {QUORUM} --timing {self.timing} --no-test --yes")
        for group, share in SHARE_OF.items():
            self.alpha.sh(f"clusterctl add filesystem {DISK_OF[group]} --mount /srv/{group} --group {group} "
                          "--protection permit --yes")
            self.owner_of_disk(group).sh(
                f"install -d -m 1777 {share}\n"
                f"clusterctl add share {share} --protocol {group} --group {group} --address {ADDRESS_OF[group]} --yes"
                + (" --clients '*'" if group == "nfs" else ""))

    def owner_of_disk(self, group):
        """A new group starts on the node with fewer groups."""
        if any(each["name"] == group and each["owner"] != "alpha" for each in self.alpha.status()["groups"]):
            self.move(group, self.alpha, "alpha")
        return self.alpha

    def settle(self):
        settle(self.alpha)

    def move(self, group, owner, target):
        owner.run(["clusterctl", "move", group, target], timeout=180)


SMB_CONF = f"""[global]
netbios name = FILES
private dir = /srv/smb/private
state directory = /srv/smb/state
[office]
path = {SHARE_OF["smb"]}
read only = no
"""
GANESHA_CONF = f"""NFS_CORE_PARAM {{ Protocols = 4; Enable_NLM = false; Enable_RQUOTA = false; }}
NFSV4 {{ RecoveryRoot = "/srv/nfs/recovery"; Server_Scope = "files"; }}
EXPORT {{ Export_Id = 1; Path = {SHARE_OF["nfs"]}; Pseudo = /projects; Access_Type = RW; FSAL {{ Name = VFS; }} }}
"""
UNIT_OF = {"smb": "smbd", "nfs": "nfs-ganesha"}
OPTIONS_OF = {"smb": "sync", "nfs": "defaults"}  # As clusterd mounts them.
# dc-deadtime is only how long the very first start waits for other nodes.
FIRST_CIB = """<cib validate-with="pacemaker-3.9" admin_epoch="0" epoch="1" num_updates="0"><configuration><crm_config>
<cluster_property_set id="options"><nvpair id="fencing" name="stonith-enabled" value="false"/>
<nvpair id="first-start" name="dc-deadtime" value="3s"/></cluster_property_set></crm_config>
<nodes/><resources/><constraints/></configuration><status/></cib>
"""
RESOURCES = "rsc_defaults resource-stickiness=100\n" + "".join(f"""
primitive {group}-disk Filesystem params device=/root/{group} directory=/srv/{group} fstype=ext4 options={OPTIONS_OF[group]} \
  op monitor interval=20 timeout=60
primitive {group}-server systemd:{unit} op monitor interval=20 timeout=100
primitive {group}-address IPaddr2 params ip={ADDRESS_OF[group]} cidr_netmask=24 op monitor interval=10
group {group} {group}-disk {group}-server {group}-address
location {group}-home {group} 50: alpha
""" for group, unit in UNIT_OF.items())


class Pacemaker(Manager):
    packages = ("pacemaker", "pacemaker-cli-utils", "corosync", "crmsh", "resource-agents", "psmisc", "kmod")

    def title(self):
        return " ".join(self.alpha.sh("pacemakerd --version").split()[:2])

    def start(self):
        self.install()
        for node in self.pair.both:
            node.write("/etc/corosync/corosync.conf", COROSYNC.replace("    token: 10000\n", ""))
            node.write("/etc/samba/smb.conf", SMB_CONF)
            node.write("/etc/ganesha/ganesha.conf", GANESHA_CONF)
            node.write("/var/lib/pacemaker/cib/cib.xml", FIRST_CIB, 0o600)
            node.sh("chown hacluster: /var/lib/pacemaker/cib/cib.xml")
            # The container's devices are bind mounts, which the agent Filesystem would unmount.
            node.sh("".join(f"cp --archive {disk} /root/{group}; mkdir /srv/{group}\n" for group, disk in DISK_OF.items()) +
                    "systemctl disable smbd nmbd nfs-ganesha; systemctl enable --now corosync pacemaker")
        self.alpha.sh(f"mount /root/smb /srv/smb; mount /root/nfs /srv/nfs; install -d -m 1777 {' '.join(SHARE_OF.values())}\n"
                      f"mkdir /srv/smb/private /srv/smb/state /srv/nfs/recovery; {NEW_PASSWORD}; umount /srv/smb /srv/nfs")
        wait_for("Pacemaker", self.has_both_nodes, limit=180, every=1)
        self.alpha.run(["crm", "--force", "configure", "load", "update", "-"], input=RESOURCES, timeout=180)

    def has_both_nodes(self):
        view = ElementTree.fromstring(self.alpha.sh("crm_mon --one-shot --output-as=xml"))
        return [(node.get("online"), node.get("pending")) for node in view.findall("./nodes/node")] == [("true", "false")] * 2

    def settle(self):
        wait_for("both nodes", self.has_both_nodes, limit=180, every=1)
        self.alpha.sh("crm_resource --clear --resource smb; crm_resource --clear --resource nfs; crm_resource --wait")

    def move(self, group, owner, target):
        owner.run(["crm_resource", "--move", "--resource", group, "--node", target])
        wait_for("the address to have moved", lambda: self.owner(group).name == target, limit=180, every=0.3)


MANAGERS = {"clusterd": Clusterd, "Pacemaker": Pacemaker}
