"""A caching proxy. Only its configuration follows the group."""
from harness.application import Application
from harness.probe import expect


class Squid(Application):
    """The words are on a web server, which only the administrator's settings let the clients reach."""
    packages, clients, units = ("squid",), ("curl", "busybox"), ("squid",)

    def configure(self):
        self.alpha.write("/etc/squid/conf.d/office.conf", "cache_dir ufs /var/spool/squid 100 2 2\nhttp_access allow localnet\n")
        self.alpha.sh("systemctl kill -s KILL squid; systemctl restart squid")
        self.workstation.sh("mkdir /srv/origin; systemd-run -q busybox httpd -f -p 8080 -h /srv/origin")

    def write(self, word):
        self.workstation.write("/srv/origin/" + word, word)

    def read(self):
        return self.workstation.run(["curl", "-fsS", "-m", "10", "-x", self.address + ":3128",
                                     *(f"http://{self.workstation.address}:8080/{word}" for word in self.words)]).stdout

    def check_protected(self):
        expect(self.owner().run(["mountpoint", "/var/spool/squid"], check=False).returncode != 0, "a cache for each node", "a copy")
