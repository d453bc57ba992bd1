"""Two bare machines that rpm and dnf manage, with one local repository. Their programs are Debian's, and apt is still there."""
import glob
import os
import pathlib

from harness.bare_world import BareWorld
from harness.package_world import PackageWorld
from tools import run

FOLDER = "/mnt/rpms"
TOOLS, SERVERS = ["dnf", "rpm", "createrepo-c"], ["cron", "samba", "samba-vfs-modules", "smbclient"]
MACROS = "%_dbpath /var/lib/rpm\n%_binary_payload w0.ufdio\n%_build_id_links none\n%__check_files %{nil}\n"
SETTINGS = {"/etc/os-release": 'NAME="Test"\nID="test"\nID_LIKE="rhel centos fedora"\nVERSION_ID="9"\n',
            "/etc/rpm/macros": MACROS, "/etc/dnf/vars/releasever": "9\n",
            "/etc/yum.repos.d/test.repo": f"[test]\nname=test\nbaseurl=file://{FOLDER}/repository\ngpgcheck=0\n"}
RED_HAT_NAMES = """systemctl disable --now cron smbd nmbd samba-ad-dc; rm /etc/init.d/{cron,smbd,nmbd,samba-ad-dc}
    mv /usr/sbin/cron /usr/sbin/crond; cd /usr/lib/systemd/system; rm -f smb.service nmb.service samba.service
    mv smbd.service smb.service; mv nmbd.service nmb.service; mv cron.service crond.service
    sed -i 's|sbin/cron |sbin/crond |' crond.service; sed -i '/^Alias=/d; s/nmbd.service/nmb.service/' ?mb.service
    systemctl daemon-reload; systemctl enable --now crond smb nmb"""


def quick_rpm(bin_dir, folder):
    pathlib.Path(folder, ".rpmmacros").write_text("%_binary_payload w0.ufdio\n", encoding="ascii")
    run(["cpack", "--config", os.path.join(bin_dir, "../CPackConfig.cmake"), "-G", "RPM", "-B", folder], timeout=600,
        env={"HOME": folder})
    return glob.glob(f"{folder}/*.rpm")[0]


class RpmWorld(BareWorld):
    """Only alpha has clusterd, from /root/clusterd.rpm, and the SERVERS. They have Red Hat's names, and are in the repository."""

    def put(self, node, which):
        run(["cp", self.packages[which], node.root + "/root/clusterd.rpm"])

    def make_disk(self, node):
        super().make_disk(node)
        os.makedirs(f"{self.base}/rpms/repository", exist_ok=True)
        node.devices[FOLDER] = f"{self.base}/rpms"

    def up(self):
        PackageWorld.up(self)
        self.workstation = self.nodes.pop("workstation")
        install = "apt-get install -y --no-install-recommends "
        for node in self.nodes.values():
            node.boot()
            self.type(node.name, f"apt-get update; {install} {' '.join(TOOLS)}")
        self.type("alpha", f"dpkg-query --show --showformat='${{Package}} ' >system; {install} {' '.join(SERVERS)}")
        self.type("alpha", RED_HAT_NAMES)
        for node in self.nodes.values():
            os.unlink(node.root + "/etc/os-release")
            for path, text in SETTINGS.items():
                node.write(path, text)
        run(["cp", pathlib.Path(__file__).with_name("rpms_of_debs.py"), self["alpha"].root + "/root"])
        self.type("alpha", f"python3 rpms_of_debs.py {FOLDER} $(cat system)")
        self.publish_requirements()
        register = "rpm --install --justdb --nodeps --replacefiles --nodigest --nosignature"
        self.type("beta", f"{register} {FOLDER}/system/*/*.rpm")
        self.type("alpha", f"{register} {FOLDER}/*/*/*.rpm; dnf -y install ./clusterd.rpm")

    def publish_requirements(self):
        """The converted packages do not declare their libraries, so one package stands for all that ours requires."""
        needs = self.type("alpha", "rpm -qp --requires clusterd.rpm | grep -v '^rpmlib\\|^config'").splitlines()
        self.publish("requirements", 1, "".join(f"Provides: {each}\n" for each in needs) + "%description\n%files\n")

    def publish(self, name, version, rest):
        self["alpha"].write("/root/spec", f"Name: {name}\nVersion: {version}\nRelease: 1.el9\nSummary: Test\nLicense: MIT\n"
                                          f"BuildArch: noarch\nAutoReqProv: no\n{rest}")
        self.type("alpha", f"rpmbuild --quiet -bb -D '_rpmdir {FOLDER}/repository' spec\n"
                           f"createrepo_c -q --update {FOLDER}/repository")
