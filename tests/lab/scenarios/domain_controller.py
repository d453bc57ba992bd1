"""The recipe domain-controller.xml: two Samba domain controllers, and a client that knows only the virtual IP address."""
import os
import signal

import config
from recipe import LIMIT_S, Recipe, own_address, write_file
from runner import scenario
from tools import Skip, signal_process, wait_for

DOMAIN = "ad.example.com"
REALM = DOMAIN.upper()
ADMIN_PASSWORD, USER_PASSWORD = "Lab-admin-1", "Lab-user-1"


def kerberos_settings(kdc):
    return (f"[libdefaults]\ndefault_realm = {REALM}\ndns_lookup_kdc = false\ndns_lookup_realm = false\nrdns = false\n"
            f"[realms]\n{REALM} = {{\nkdc = {kdc}\n}}\n")


class DomainControllers(Recipe):
    example, group, program = "domain-controller.xml", "domain", "samba"
    needs = ("samba", "samba-tool", "winbindd", "kinit", "smbclient", "dig")
    own_directories = ("/etc/samba", "/var/lib/samba", "/var/cache/samba", "/var/log/samba")
    boot_commands = ("mkdir -p /run/samba", "echo 1 > /proc/sys/net/ipv4/ip_nonlocal_bind",
                     f"echo 'nameserver {config.SERVICE_NET}.1' > /run/resolv.conf",
                     "mount --bind /run/resolv.conf /etc/resolv.conf")

    def __init__(self, run):
        super().__init__(run)
        if not os.path.isdir("/usr/share/samba/setup/ad-schema"):
            raise Skip("samba-ad-provision (sudo packaging/install-deps)")

    def options(self, node):
        settings = (f"interfaces = 127.0.0.1 {own_address(node)}/24", "bind interfaces only = yes",
                    f"dns update command = /usr/sbin/samba_dnsupdate --use-samba-tool --current-ip {own_address(node)}",
                    "prefork children = 1")
        # By default Samba forwards to the name server in resolv.conf, which here is the first controller itself.
        return [f"--option={each}" for each in (*settings, "dns forwarder = ")]

    def wait_until_listening(self, node):
        def listens():
            sockets = node.run(["ss", "-Hltn"]).stdout
            return all(f":{port} " in sockets for port in (88, 135, 389, 445))
        wait_for(f"Samba on {node.name}", listens, LIMIT_S, every=0.5)

    def install(self):
        alpha, beta = self.nodes
        alpha.run(["samba-tool", "domain", "provision", "--server-role=dc", f"--realm={REALM}", "--domain=AD",
                   f"--adminpass={ADMIN_PASSWORD}", f"--host-ip={own_address(alpha)}", *self.options(alpha)], timeout=600)
        alpha.background("samba --foreground --no-process-group", "samba.log")
        self.wait_until_listening(alpha)
        beta.run(["samba-tool", "domain", "join", DOMAIN, "DC", f"--server={own_address(alpha)}",
                  f"--user=AD\\administrator%{ADMIN_PASSWORD}", *self.options(beta)], timeout=600)
        for each in self.servers(alpha):
            signal_process(each.pid, signal.SIGTERM)
        wait_for("Samba to stop", lambda: not alpha.processes("samba", "smbd", "winbindd"), 60)
        for node in self.nodes:
            path = self.path(node, "/etc/samba/smb.conf")
            with open(path) as file:
                settings = file.read()
            write_file(path, settings.replace("interfaces = 127.0.0.1", f"interfaces = 127.0.0.1 {config.ADDRESS}/24"))
        write_file(f"{self.run.lab.base}/krb5.conf", kerberos_settings(config.ADDRESS))

    def first_use(self):
        """The user is created on alpha, and reaches beta only through Samba's replication."""
        alpha, beta = self.nodes
        self.wait_until_listening(beta)
        alpha.run(["samba-tool", "user", "create", "carol", USER_PASSWORD], timeout=LIMIT_S)
        wait_for("the user to be replicated", lambda: self.opens_share(own_address(beta)), 400, every=2)

    def resolves(self, server):
        answer = self.run.client.run(["dig", "+short", "+time=2", "+tries=1", f"@{server}", DOMAIN]).stdout.split()
        self.run.expect(config.ADDRESS not in answer, "a controller has registered the virtual IP address as its own")
        return bool(answer)

    def opens_share(self, server):
        return self.run.client.run(["smbclient", f"//{server}/netlogon", "--configfile=/dev/null", "--use-kerberos=off",
                                    f"--user=AD\\carol%{USER_PASSWORD}", "--command=ls"])

    def serves(self, owner):
        base = self.run.lab.base
        self.run.client.run(["kinit", "carol"], input=USER_PASSWORD + "\n",
                            env={"KRB5_CONFIG": f"{base}/krb5.conf", "KRB5CCNAME": f"FILE:{base}/tickets"})
        return owner.has_address() and self.resolves(config.ADDRESS) and self.opens_share(config.ADDRESS)


@scenario(daemons=False, fresh=True)
def recipe_domain_controllers(run):
    """A user gets a Kerberos ticket, resolves the domain and opens a share after a move, a kill -9 of Samba and a power cut."""
    DomainControllers(run).play()
