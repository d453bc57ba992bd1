"""Servers of accounts."""
from harness.application import Application


class OpenLdap(Application):
    packages, clients, units = ("slapd",), ("ldap-utils",), ("slapd",)
    answers = ("slapd slapd/domain string example.org\nslapd slapd/password1 password secret\n"
               "slapd slapd/password2 password secret\n")

    def configure(self):
        """The package's questions have done that."""

    def client(self, program, *arguments, **options):
        return self.workstation.run([program, "-x", "-H", "ldap://" + self.address, "-D", "cn=admin,dc=example,dc=org",
                                     "-w", "secret", *arguments], **options).stdout

    def write(self, word):
        self.client("ldapadd", input=f"dn: ou={word},dc=example,dc=org\nobjectClass: organizationalUnit\n")

    def read(self):
        return self.client("ldapsearch", "-b", "dc=example,dc=org")


class FreeRadius(Application):
    """Each word is an accounting record. The words are read only if a user can log in."""
    packages, clients, units = ("freeradius",), ("freeradius-utils",), ("freeradius",)

    def configure(self):
        self.alpha.sh("cd /etc/freeradius/3.0; sed -i '1i ann Cleartext-Password := \"secret\"' mods-config/files/authorize\n"
                      "printf 'client office {\\n ipaddr = 10.0.0.0/24\\n secret = shared\\n}\\n' >> clients.conf\n"
                      "systemctl enable freeradius; systemctl restart freeradius")

    def write(self, word):
        self.workstation.run(["radclient", "-r", "1", self.address, "acct", "shared"],
                             input=f"User-Name=ann, Acct-Status-Type=Start, Acct-Session-Id={word}\n")

    def read(self):
        self.workstation.run(["radtest", "ann", "secret", self.address, "0", "shared", "0", self.workstation.address])
        return self.owner().sh("cat /var/log/freeradius/radacct/*/detail-*")
