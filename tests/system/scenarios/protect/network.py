"""Servers that a network itself needs."""
from tools import run

from harness.application import Application


class Bind(Application):
    packages, units = ("bind9",), ("named",)

    def configure(self):
        self.alpha.write("/etc/bind/named.conf.options",
                         'options { directory "/var/cache/bind"; recursion no; notify no; dnssec-validation no; };\n')
        self.alpha.write("/etc/bind/named.conf.local", 'zone "site.test" { type primary; file "/var/lib/bind/site.zone";\n'
                         "  allow-update { 10.0.0.0/24; }; allow-transfer { 10.0.0.0/24; }; };\n")
        self.alpha.write("/var/lib/bind/site.zone", "$TTL 60\n@ SOA ns root 1 60 60 60 60\n@ NS ns\nns A 10.0.0.103\n")
        self.alpha.sh("chown bind: /var/lib/bind/site.zone; systemctl restart named")

    def write(self, word):
        run(["nsupdate", "-v"], input=f"server {self.address}\nzone site.test\nupdate add {word}.site.test 60 TXT a\nsend\n")

    def check_protected(self):
        """Zones with relative file names are kept there."""
        self.alpha.sh("mountpoint /var/cache/bind")

    def read(self):
        return run(["dig", "@" + self.address, "+time=2", "+tries=1", "site.test", "AXFR"]).stdout
