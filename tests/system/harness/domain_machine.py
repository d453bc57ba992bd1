"""A Samba domain controller in a container over this machine's own files. The provisioned domain is cached."""
import os
import pathlib

from harness.machine import Machine
from tools import LabError, run, wait_for

DOMAIN, WORKGROUP = "ad.example.com", "AD"
REALM = DOMAIN.upper()
ADMINISTRATOR = "administrator%Lab-admin-1"
CACHE = pathlib.Path("/var/cache/clusterd-tests")
STATE = ("etc/samba/smb.conf", "var/lib/samba")
TAR = ["tar", "--xattrs", "--xattrs-include=*", "--acls", "--numeric-owner"]
KERBEROS = f"[libdefaults]\ndefault_realm = {REALM}\ndns_lookup_kdc = true\ndns_lookup_realm = false\nrdns = false\n"
UNIT = "[Service]\nRuntimeDirectory=samba\nExecStart=/usr/sbin/samba --foreground --no-process-group\n"


class DomainController(Machine):
    is_provisioned = False

    def boot(self):
        """It returns when the controller serves, and does nothing if it is on."""
        if self.on():
            return
        if not os.path.isdir("/usr/share/samba/setup/ad-schema"):
            raise LabError("not installed: samba-ad-provision (run 'sudo packaging/install-deps --system')")
        if not self.is_provisioned:
            self.write("/etc/hosts", f"127.0.0.1 localhost\n{self.address} dc.{DOMAIN} dc\n")
            self.write("/etc/systemd/system/controller.service", UNIT)
            self.serve(self)
        super().boot()
        if not self.is_provisioned:
            self._provision()
            self.run(["sed", "-i", "/^.global.$/a old password allowed period = 0", "/etc/samba/smb.conf"])  # It is an hour.
            self.is_provisioned = True
        self.systemctl("start", "controller")
        wait_for("the domain controller", self._listens, limit=180, every=0.5)

    def _provision(self):
        version = self.run(["samba", "--version"]).stdout.split()[1]
        archive = CACHE / f"domain-{version}.tar"
        self.run(["sh", "-ec", "rm -rf /etc/samba/smb.conf /var/lib/samba/* /var/cache/samba/*"])
        if archive.exists():
            run([*TAR, "-C", self.root, "-xf", archive])
            return
        self.tool("domain", "provision", "--server-role=dc", f"--realm={REALM}", f"--domain={WORKGROUP}",
                  "--adminpass=" + ADMINISTRATOR.partition("%")[2], f"--host-ip={self.address}", "--option=dns forwarder = ",
                  "--option=prefork children = 1",
                  "--option=server services = -dnsupdate -kcc -drepl -ntp_signd")
        self.tool("user", "setexpiry", "administrator", "--noexpiry")
        CACHE.mkdir(exist_ok=True)
        draft = archive.with_suffix(f".{os.getpid()}")
        run([*TAR, "-C", self.root, "-cf", draft, *STATE])
        draft.rename(archive)

    def _listens(self):
        sockets = self.run(["ss", "-Hltn"]).stdout
        return all(f":{port} " in sockets for port in (53, 88, 135, 389, 445))

    def tool(self, *arguments):
        return self.run(["samba-tool", *arguments], timeout=600).stdout

    def serve(self, machine):
        """Makes it the machine's name server, as the site's DHCP would."""
        machine.write("/etc/resolv.conf", f"search {DOMAIN}\nnameserver {self.address}\n")

    def serve_client(self, client):
        self.serve(client)
        client.write("/etc/krb5.conf", KERBEROS)

    def register(self, name, address):
        self.tool("dns", "add", self.address, DOMAIN, name, "A", address, "-U", ADMINISTRATOR)


def start_domain(pair):
    """Boots pair["dc"] at 10.0.0.15, and makes it the name server of both nodes."""
    controller = pair.add_machine("dc", 5, release="host", kind=DomainController)
    controller.boot()
    for node in pair.both:
        controller.serve(node)
    return controller
