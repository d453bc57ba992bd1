"""Debian's own tests of its servers end on a pair's owner as on a plain machine. They are downloaded, and run without a way out."""
import pathlib
import tempfile

import pytest

from harness import isolation
from harness.application import Application, fetch, options_for
from harness.bare_root import own_release
from harness.output import announce
from tools import run

from scenarios.protect.directory import OpenLdap
from scenarios.protect.file_server import Samba
from scenarios.protect.mail import Mail
from scenarios.protect.network import Bind
from .notes import NotesOnMariaDb
from .oracle import Oracle

pytestmark = pytest.mark.pair(stage="paired", short_timers=True)


class Nginx(Application):
    packages, units = ("nginx",), ("nginx",)

    def configure(self):
        self.alpha.sh("chown -R www-data: /var/www/html; systemctl restart nginx")

    def write(self, word):
        self.alpha.sh(f"echo {word} >>/var/www/html/words")

    def read(self):
        return fetch(self.address, "/words")


class Redis(Application):
    packages, units = ("redis-server",), ("redis-server",)

    def configure(self):
        self.alpha.systemctl("restart", "redis-server")

    def write(self, word):
        self.alpha.sh(f"redis-cli append words {word}")

    def read(self):
        return (self.owner() if self.address == self.service_address else self.alpha).sh("redis-cli get words")


class LocalSamba(Samba):
    def configure(self):
        # On a shared disk, dora and the users that Debian's tests create need their own IDs.
        self.pair.both[-1].sh("for name in other{1000..1009}; do userdel $name || true; groupdel -f $name || true; done")
        super().configure()

    def read(self):
        return self.client("bob", self.words[-1], "; ".join(f"get {word} -" for word in self.words))

    def owner(self):
        return super().owner() if self.service_address else self.alpha


COMPRESSORS = [f"mariadb-plugin-provider-{name}" for name in ("bzip2", "lz4", "lzma", "lzo", "snappy")]
# Each server has its source package's tests, the packages that they need, and a command that starts the server again.
SUITES = {
    Bind: ({"bind9": ["simpletest"]}, ("bind9-dnsutils",), "systemctl start named"),
    OpenLdap: ({"openldap": ["slapd", "sha2-contrib"]}, ("ldap-utils", "openssl"), "true"),
    Nginx: ({"nginx": ["light-simple"]}, ("curl", "ssl-cert"), "true"),
    Mail: ({"dovecot": ["doveadm"]}, (), "systemctl restart postfix && systemctl reload postfix && systemctl is-active postfix"),
    NotesOnMariaDb: ({"mariadb": ["smoke"]}, ("mariadb-plugin-rocksdb", *COMPRESSORS), "true"),
    Redis: ({"redis": ["0001-redis-cli", "0004-redis-check-rdb", "0005-cjson"]}, (), "true"),
    LocalSamba: ({"samba": ["smbclient-anonymous-share-list", "smbclient-authenticated-share-list", "smbclient-share-access"]},
                 ("smbclient",), "sed -i '/^.myshare/,$d' /etc/samba/smb.conf; rm -r /myshare*; systemctl reload smbd"),
}


def download_tests(source, machines):
    with tempfile.TemporaryDirectory() as folder, isolation.downloading():
        pathlib.Path(folder, "lists/partial").mkdir(parents=True)
        pathlib.Path(folder, "sources.list").write_text("deb-src [signed-by=/usr/share/keyrings/debian-archive-keyring.gpg] "
                                                        f"http://deb.debian.org/debian {own_release()} main\n")
        apt = ["env", "-C", folder, "apt-get", "-qq", f"-oDir::Etc::sourcelist={folder}/sources.list", f"-oDir::Cache={folder}",
               "-oDir::Etc::sourceparts=/dev/null", f"-oDir::State::lists={folder}/lists", "-oAPT::Sandbox::User=root"]
        run([*apt, "update"], timeout=600)
        run([*apt, "source", "--diff-only", source], timeout=600)
        for machine in machines:
            pathlib.Path(machine.root, "root", source).mkdir()
            run(["tar", "-C", f"{machine.root}/root/{source}", "-xf", next(pathlib.Path(folder).glob("*.debian.tar.*")), "debian"])


def case(name, *kinds):
    options = options_for(*kinds)
    options["on_alpha"] += tuple(package for kind in kinds for package in SUITES[kind][1])
    return pytest.param(kinds, id=name, marks=pytest.mark.pair(**options, shared_disks=len(kinds)))


@pytest.mark.parametrize("kinds", [case("internet", Bind, OpenLdap, Nginx, Mail),
                                   case("office", Redis, NotesOnMariaDb, LocalSamba)])
def test_servers(pair, kinds):
    for number, kind in enumerate(kinds):
        oracle = Oracle(pair, kind, f"10.0.0.{101 + number}")
        sources, _, afterwards = SUITES[kind]
        for source, tests in sources.items():
            download_tests(source, (oracle.machine, pair.alpha))
            for test in tests:
                code, _ = oracle.run(f"cd {source}; chmod -R +x debian; AUTOPKGTEST_TMP=$(mktemp -d) debian/tests/{test} >&2")
                announce(f"{source}'s {test} has exited with {code} on both machines")
                assert code not in (126, 127)
        oracle.act("The server afterwards", afterwards)
        oracle.move()
