"""Further ways to one Samba server, on a shared disk. Each needs a pair of its own."""
import json

from harness.probe import expect
from harness.protect_steps import store
from harness.roots import INSTALL
from scenarios.protect.file_server import USERS, Samba
from scenarios.protect.untidy import state_findings
from tools import wait_for


class NewShare(Samba):
    """Only alpha has Samba, and the pair has its address already."""

    def configure(self):
        self.beta.sh("userdel other1000; groupdel -f other1000 || true")  # On a shared disk, dora needs her own ID.
        self.alpha.sh(f"{USERS}install -d -g staff -m 2770 /srv/office\n"
                      "printf '[office]\\n  path = /srv/office\\n  read only = no\\n' >> /etc/samba/smb.conf\n"
                      "systemctl restart smbd")

    def add(self, path, *options, code=0):
        return self.alpha.clusterctl("add", "share", path, "--protocol", "smb", "--address", self.service_address, *self.options,
                                     *options, code=code)

    def adopt(self):
        self.add("/srv/scans", "--dry-run")
        expect("needs --yes" in self.add("/srv/scans", code=5), "a refusal", "none")
        self.alpha.sh("test ! -e /srv/scans")
        self.add("/srv/scans", "--yes")
        expect("Nothing to do" in self.add("/srv/scans", "--yes"), "no change", "a change")
        expect("mount option sync" in self.add("/srv/scans/quick", "--no-sync", code=5), "a refusal", "none")
        expect(json.loads(self.add("/srv/scans/quick", "--yes", "--json")), "one JSON document", "none")
        self.alpha.sh("chown dora /srv/scans /srv/scans/quick")
        self.alpha.clusterctl("show", "config")

    def read(self):
        if self.address == self.service_address:
            for share in ("scans", "quick"):
                self.workstation.run(["smbclient", f"//{self.address}/{share}", "-U", "dora%secret", "-c", "put - file"], input="x")
        return super().read()

    def check_protected(self):
        self.owner().sh("test -s /srv/scans/quick/file; findmnt --options sync /srv/scans")


class OldShare(NewShare):
    """Each node runs a Samba of its own, and only the share and the address move."""

    def adopt(self):
        # Files that are directly on a shared disk need equal IDs.
        self.beta.sh(f"{INSTALL} samba; useradd -u 1000 dora")
        for node in (self.alpha, self.beta):
            node.sh("printf '[global]\\n include = /run/samba/clusterd.conf\\n' >> /etc/samba/smb.conf; systemctl reload smbd")
        self.alpha.clusterctl("add", "address", self.service_address, "--group", self.group)
        self.alpha.sh(f"install -d -o dora /mnt/{self.group}/scans /mnt/{self.group}/quick")
        for share in ("scans", "quick"):
            self.alpha.clusterctl("add", "share", f"/mnt/{self.group}/{share}", "--protocol", "smb", "--no-files", "--yes")
        finding = wait_for("the warning", lambda: state_findings(self.alpha), limit=60)[0]
        expect("clusterctl protect smbd" in json.dumps(finding), "the remedy", finding)
        self.alpha.clusterctl("status")
        store(self, "before-the-conversion")
        expect("and back" in self.alpha.clusterctl("protect", "smbd", "--yes"), "a test", "none")
        self.alpha.clusterctl("show", "config")

    def check_protected(self):
        expect(not state_findings(self.alpha), "no warning", state_findings(self.alpha))
        expect(not self.beta.systemctl("is-active", "smbd", check=False).stdout.startswith("active"), "no smbd on beta", "one")
