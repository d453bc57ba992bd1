"""Servers of accounts."""
from .base import Application


class OpenLdap(Application):
    packages, clients, units = ("slapd",), ("ldap-utils",), ("slapd",)
    answers = ("slapd slapd/domain string example.org\nslapd slapd/password1 password secret\n"
               "slapd slapd/password2 password secret\n")

    def configure(self):
        """The package's questions have done that."""

    def client(self, program, *arguments, **options):
        return self.workstation.run([program, "-x", "-H", "ldap://" + self.address, "-D", "cn=admin,dc=example,dc=org", "-w", "secret",
                                     *arguments], **options).stdout

    def write(self, word):
        self.client("ldapadd", input=f"dn: ou={word},dc=example,dc=org\nobjectClass: organizationalUnit\n")

    def read(self):
        return self.client("ldapsearch", "-b", "dc=example,dc=org")
