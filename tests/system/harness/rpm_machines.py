"""Two bare machines that rpm and dnf manage, with one local repository. Their programs are Debian's, and apt is still there."""
import glob
import os
import pathlib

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


def boot_with_rpm(pair):
    """Only alpha gets clusterd, from /root/clusterd.rpm, and the SERVERS. They have Red Hat's names, and are in the repository."""
    alpha, beta = pair.both
    os.makedirs(f"{pair.base}/rpms/repository")
    for node in pair.both:
        node.devices[FOLDER] = f"{pair.base}/rpms"
        os.unlink(node.root + "/root/clusterd.deb")
    run(["cp", quick_rpm(pair.bin_dir, pair.base), alpha.root + "/root/clusterd.rpm"])
    run(["cp", pathlib.Path(__file__).with_name("rpms_of_debs.py"), alpha.root + "/root"])
    pair.boot()
    alpha.sh("dpkg-query --show --showformat='${Package} ' >system")
    alpha.apt_install(*SERVERS)
    alpha.sh(RED_HAT_NAMES)
    for node in pair.both:
        for path, text in SETTINGS.items():
            node.write(path, text)
    alpha.sh(f"python3 rpms_of_debs.py {FOLDER} $(cat system)")
    publish_requirements(alpha)
    register = "rpm --install --justdb --nodeps --replacefiles --nodigest --nosignature"
    beta.sh(f"{register} {FOLDER}/system/*/*.rpm")
    alpha.sh(f"{register} {FOLDER}/*/*/*.rpm; dnf -y install ./clusterd.rpm")


def publish_requirements(node):
    """The converted packages do not declare their libraries, so one package stands for all that ours requires."""
    needs = node.sh("rpm -qp --requires clusterd.rpm | grep -v '^rpmlib\\|^config'").splitlines()
    publish(node, "requirements", 1, "".join(f"Provides: {each}\n" for each in needs) + "%description\n%files\n")


def publish(node, name, version, rest):
    node.write("/root/spec", f"Name: {name}\nVersion: {version}\nRelease: 1.el9\nSummary: Test\nLicense: MIT\n"
                             f"BuildArch: noarch\nAutoReqProv: no\n{rest}")
    node.sh(f"rpmbuild --quiet -bb -D '_rpmdir {FOLDER}/repository' spec; createrepo_c -q --update {FOLDER}/repository")
