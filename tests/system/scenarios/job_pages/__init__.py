"""The machines that each of the manual's five job pages assumes, and what must work after its commands."""
from harness.application import fetch, shell
from harness.bare_world import BareWorld
from harness.domain_machine import ADMINISTRATOR, WORKGROUP
from harness.office_worlds import MirrorOffice
from harness.package_world import ADDRESSES, QUORUM, SERVICE
from harness.page_player import CONFIRMATIONS, play
from harness.probe import expect
from harness.protect_steps import INSTALL, audit, clusterctl, install, patiently, settle, store
from harness.storage_worlds import MirrorWorld
from scenarios.protect.own_unit import SHOP, OwnUnit
from scenarios.protect.web import WordPress

SECOND_ADDRESS, PASSWORD = "10.0.0.106", "secret"


class Job:
    """`prepare` comes before the page's commands, and `check` after them. `everyday` are commands from the page's tables."""
    page_name, world_class, packages, answers, everyday = "", BareWorld, (), {}, ()

    def __init__(self, world, page):
        self.world, self.page, self.alpha = world, page, world["alpha"]

    @staticmethod
    def plays(_block):
        return True

    def make_pair(self, *options):
        clusterctl(self.alpha, "setup", "--peer", ADDRESSES["beta"], "--address", SERVICE, "--quorum-disk", QUORUM,
                   "--timing", self.world.timing, "--no-test", "--yes", *options)

    def set_editor(self, script, text):
        """The editor runs a sed script, which can read `text` from /root/typed."""
        self.alpha.write("/root/typed", text)
        self.alpha.write("/root/editing", script)
        self.alpha.write("/usr/sbin/editor", '#!/bin/sh\nexec sed -i -E -f /root/editing "$1"\n', 0o755)

    def edit_configuration(self, script, text=""):
        self.set_editor(script, text)
        shell(self.alpha, "EDITOR=editor clusterctl edit --yes")
        return clusterctl(self.alpha, "show", "config")


class WebApplication(Job):
    page_name, packages = "web-application.md", WordPress.packages + WordPress.available
    everyday = ("clusterctl restart apache2-server", "clusterctl check-standby", "clusterctl remove apache2 --hand-back")

    def prepare(self):
        self.make_pair()
        self.app = WordPress(self.world, SECOND_ADDRESS)
        install(self.app)

    def check(self):
        self.app.address = SECOND_ADDRESS
        store(self.app, "in-the-cluster")


class Shop(OwnUnit):
    def configure(self):
        self.alpha.write("/opt/shop/server", SHOP, 0o755)
        self.alpha.write("/etc/shop/env", "CURRENCY=EUR\n")
        shell(self.alpha, "useradd --system shop; systemctl enable --now shop")


class OwnProgram(Job):
    page_name, packages = "own-program.md", Shop.packages
    everyday = ("clusterctl restart shop-server", "clusterctl offline shop", "clusterctl online shop", "clusterctl protect shop",
                "clusterctl is-owner shop", "clusterctl check-standby", "clusterctl remove shop --hand-back")

    def prepare(self):
        self.make_pair()
        self.alpha.write("/etc/systemd/system/shop.service", self.page.listings["ini"])
        self.app = Shop(self.world, SECOND_ADDRESS)
        install(self.app)

    def check(self):
        self.app.address = SECOND_ADDRESS
        audit(self.app)
        self.edit_configuration('/<service name="shop-server"/r /root/typed\n', self.page.listings["xml"])
        expect(patiently("the page's health check", lambda: "/health" in self.app.read()), "its requests", "none")


class Proxy(Job):
    """The back end is on the workstation."""
    page_name, packages = "proxy.md", ("haproxy", "busybox")
    everyday = ("clusterctl add address 10.0.0.101 --group main", "clusterctl check-standby")

    def prepare(self):
        self.make_pair()
        back_end = self.world.workstation
        back_end.boot()
        back_end.write("/srv/site/index.html", "The site.")
        shell(back_end, f"apt-get update; {INSTALL} busybox; systemd-run -q busybox httpd -f -p 8080 -h /srv/site")
        shell(self.alpha, f"{INSTALL} haproxy\n"
              f"printf 'listen site\\n bind :80\\n server one {back_end.address}:8080\\n' >>/etc/haproxy/haproxy.cfg\n"
              "systemctl restart haproxy")

    def check(self):
        self.edit_configuration('s/<group name="main"/& finish-connections="60s"/\n')
        clusterctl(self.alpha, "move", "main")
        answer = fetch(SERVICE, "/")
        expect(answer == "The site.", "the back end's page", answer)


class Database(Job):
    page_name, packages = "recipes/postgresql.md", ("postgresql",)
    everyday = ("clusterctl reload postgres-db", "clusterctl remove postgres --hand-back")

    def prepare(self):
        shell(self.alpha, f"{INSTALL} postgresql\n"
              "runuser -u postgres -- psql -c \"create table words as select 'before-the-cluster'\"")

    def check(self):
        rows = shell(self.world["beta"], "runuser -u postgres -- psql -Atc 'select *, pg_is_in_recovery() from words'")
        expect(rows == "before-the-cluster|f\n", "alpha's row, on a primary on beta", rows)


class MirrorPair(MirrorWorld):
    deliver, finish_machines = MirrorOffice.deliver, MirrorOffice.finish_machines


class FileServer(Job):
    """A mirror needs kernels with DRBD. apt is too slow under emulation, so both nodes get the packages beforehand."""
    page_name, world_class, packages = "file-server.md", MirrorPair, ("samba", "adduser", "smbclient")
    answers = {r"(?i)new (SMB )?password: ?$": PASSWORD, r"\[Y/n\] $": ""}

    @staticmethod
    def plays(block):
        return block.heading != "Joining a domain"

    def free_ids(self):
        shell(self.world["beta"], "for id in $(seq 1000 1004); do userdel other$id; groupdel -f other$id || true; done")

    def prepare(self):
        self.free_ids()
        self.world.deliver(self.packages)
        self.alpha.systemctl("enable", "--now", "smbd", "nmbd", timeout=300)
        self.make_pair("--group", "files")

    def client(self, user, command):
        return self.alpha.run(["smbclient", f"//{SERVICE}/office", "-U", user, "-c", command], input="Saved.", timeout=300).stdout

    def check(self):
        self.client("dora%" + PASSWORD, "put - letter")
        clusterctl(self.alpha, "move", "files")
        letter = self.client("dora%" + PASSWORD, "get letter -")
        expect("Saved." in letter, "dora's file on beta", letter)


class DomainMember(FileServer):
    """The rest of the page, in containers. The share is made with the page's alternative to DRBD."""
    world_class, packages = BareWorld, (*FileServer.packages, "winbind", "libnss-winbind", "krb5-user")
    answers = FileServer.answers | CONFIRMATIONS | {r"Password for .*: ?$": ADMINISTRATOR.partition("%")[2]}

    @staticmethod
    def plays(block):
        return not FileServer.plays(block)

    def prepare(self):
        self.free_ids()
        self.world.boot_others(["domain_controller"])
        self.world.domain_controller.register("files", SERVICE)
        self.make_pair("--group", "files")
        shell(self.alpha, INSTALL + "smbclient")
        share = self.page.blocks[0]
        share.commands, share.shown = share.commands.replace(" --yes", " --storage copy --yes"), None
        play(self.world, share, self.answers)
        self.set_editor("/^\\s*(workgroup|server role) *=/d\n/^\\[global\\]/r /root/typed\n",
                        self.page.listings["ini"].removeprefix("[global]\n"))

    def check(self):
        """Local users keep their access."""
        self.client("FILES\\dora%" + PASSWORD, "put - letter")
        settle(self.alpha)
        clusterctl(self.alpha, "move", "files")
        expect("Saved." in self.client("FILES\\dora%" + PASSWORD, "get letter -"), "dora's file on beta", "another text")
        shell(self.world["beta"], f"net ads testjoin; id '{WORKGROUP}\\administrator'")
        self.alpha.run(["smbclient", "-L", SERVICE, "-U", f"{WORKGROUP}\\{ADMINISTRATOR}"])


JOBS = {"own-program": OwnProgram, "proxy": Proxy, "database": Database, "web-application": WebApplication,
        "domain-member": DomainMember, "file-server": FileServer}
