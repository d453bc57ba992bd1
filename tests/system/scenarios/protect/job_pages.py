"""The manual's five job pages, with their commands and screens as printed, and some commands from their tables."""
import re

import pytest

from harness.application import fetch, options_for
from harness.domain_machine import ADMINISTRATOR, WORKGROUP, start_domain
from harness.network import SERVICE
from harness.page_player import CONFIRMATIONS, Page, play
from harness.protect_steps import audit, install, patiently, settle, store
from harness.setup_steps import CUT_OFF
from scenarios.kernels.stock_steps import boot_without_tools

from .own_unit import SHOP, OwnUnit
from .web import WordPress

pytestmark = pytest.mark.pair(release="bare")
SECOND_ADDRESS, PASSWORD = "10.0.0.106", "secret"
SAMBA = ("samba", "adduser", "smbclient")
NEW_USER = {r"(?i)new (SMB )?password: ?$": PASSWORD, r"\[Y/n\] $": ""}
JOINING = "Joining a domain"


def follow(pair, blocks, answers=None):
    """It goes on after a screen that differs, so one run shows all the screens that a page must get."""
    differences = list(filter(None, [play(pair, block, answers or {}) for block in blocks]))
    assert not differences, "\n".join(differences)


def page_for_storage(pair, name):
    """It sets up the pair. Containers have no DRBD, so they take the page's alternative, and skip the lines about the mirror."""
    page = Page(name)
    if pair.options.storage == "mirror":
        boot_without_tools(pair)
        skipped = r".*all well.*|\Z"  # User-Mode Linux causes warnings.
    else:
        pair.install_and_boot()
        page.blocks[0].commands = page.blocks[0].commands.replace(" --yes", " --storage copy --yes")
        skipped = r"(.*(mirror|DRBD|drbd|-volume).*\n)+"
        for block in page.blocks:
            block.shown = block.shown.replace("no flushed write", "at most 30 s of writes")
    for block in page.blocks:
        block.shown = re.sub(skipped, "...\n", block.shown)
    pair.setup()
    return page


def everyday(pair, page, *commands):
    follow(pair, [page.quoted("clusterctl " + command) for command in commands], CONFIRMATIONS)


def set_editor(node, script, text):
    """The editor runs a sed script, which can read `text` from /root/typed."""
    node.write("/root/typed", text)
    node.write("/root/editing", script)
    node.write("/usr/sbin/editor", '#!/bin/sh\nexec sed -i -E -f /root/editing "$1"\n', 0o755)


def edit_configuration(node, script, text=""):
    set_editor(node, script, text)
    node.sh("EDITOR=editor clusterctl edit --yes")
    node.clusterctl("show config")


@pytest.mark.load(0.8)
@pytest.mark.pair(**options_for(WordPress), stage="off")
def test_web_application(pair):
    page, app = page_for_storage(pair, "jobs/web-application.md"), WordPress(pair, SECOND_ADDRESS)
    if pair.options.storage != "mirror":
        page.blocks[0].commands = page.blocks[0].commands.rstrip() + " --storage copy --replicate no\n"
    install(app)
    follow(pair, page.blocks)
    app.address = SECOND_ADDRESS
    store(app, "in-the-cluster")
    everyday(pair, page, "restart apache2-server", "check-standby", "remove apache2 --hand-back")


class Shop(OwnUnit):
    def configure(self):
        self.alpha.write("/opt/shop/server", SHOP, 0o755)
        self.alpha.write("/etc/shop/env", "CURRENCY=EUR\n")
        self.alpha.sh("useradd --system shop; systemctl enable --now shop")


@pytest.mark.pair(**options_for(Shop), stage="off")
def test_own_program(pair):
    page, app = page_for_storage(pair, "jobs/own-program.md"), Shop(pair, SECOND_ADDRESS)
    pair.alpha.write("/etc/systemd/system/shop.service", page.listings["ini"])
    install(app)
    follow(pair, page.blocks)
    app.address = SECOND_ADDRESS
    audit(app)
    edit_configuration(pair.alpha, '/<service name="shop-server"/r /root/typed\n', page.listings["xml"])
    patiently("the page's health check", lambda: "/health" in app.read())
    everyday(pair, page, "protect shop", "is-owner shop", "check-standby", "remove shop --hand-back")


@pytest.mark.pair(on_alpha=("haproxy",), on_workstation=("busybox",), stage="paired")
def test_proxy(pair):
    page, back_end = Page("jobs/proxy.md"), pair.workstation
    back_end.write("/srv/site/index.html", "The site.")
    back_end.sh("systemd-run -q busybox httpd -f -p 8080 -h /srv/site")
    pair.alpha.sh(f"printf 'listen site\\n bind :80\\n server one {back_end.address}:8080\\n' >>/etc/haproxy/haproxy.cfg\n"
                  "systemctl restart haproxy")
    follow(pair, page.blocks)
    edit_configuration(pair.alpha, 's/<group name="main"/& finish-connections="60s"/\n')
    pair.alpha.clusterctl("move main")
    assert fetch(SERVICE, "/") == "The site."
    everyday(pair, page, "add address 10.0.0.101 --group main", "check-standby")


@pytest.mark.pair(on_alpha=("postgresql",))
def test_database(pair):
    page = Page("jobs/database.md")
    pair.alpha.sh("runuser -u postgres -- psql -c \"create table words as select 'before-the-cluster'\"")
    with pair.expecting(*CUT_OFF):  # Setup tests a failover.
        follow(pair, page.blocks[:2])
    follow(pair, page.blocks[2:])
    assert pair.beta.sh("runuser -u postgres -- psql -Atc 'select *, pg_is_in_recovery() from words'") == "before-the-cluster|f\n"
    everyday(pair, page, "reload postgres-db", "remove postgres --hand-back")


def letter_follows(pair, user):
    def client(command):
        return pair.workstation.run(["smbclient", f"//{SERVICE}/office", "-U", f"{user}%{PASSWORD}", "-c", command],
                                    input="Saved.", timeout=300).stdout
    client("put - letter")
    settle(pair.alpha)
    pair.alpha.clusterctl("move files")
    assert "Saved." in client("get letter -")


@pytest.mark.load(1)
@pytest.mark.pair(machines="uml", storage="mirror", installed=SAMBA, on_workstation=("smbclient",), alike=True, stage="off")
def test_file_server(pair):
    """apt is too slow under emulation, so both nodes have the packages beforehand."""
    pair.beta.sh("systemctl disable smbd nmbd")
    for node in pair.both:
        node.install_clusterd()
    pair.boot()
    pair.setup("--group", "files")
    follow(pair, [block for block in Page("jobs/file-server.md").blocks if block.heading != JOINING], NEW_USER)
    letter_follows(pair, "dora")


@pytest.mark.pair(on_alpha=SAMBA, on_workstation=("smbclient",), available=("winbind", "libnss-winbind", "krb5-user"))
def test_domain_member(pair):
    """The rest of that page. The share is made with the page's alternative to DRBD, and local users keep their access."""
    page = Page("jobs/file-server.md")
    pair.beta.sh("for id in $(seq 1000 1004); do userdel other$id; groupdel -f other$id || true; done")
    start_domain(pair).register("files", SERVICE)
    pair.setup("--group", "files")
    share = page.blocks[0]
    share.commands, share.shown = share.commands.replace(" --yes", " --storage copy --yes"), None
    set_editor(pair.alpha, "/^\\s*(workgroup|server role) *=/d\n/^\\[global\\]/r /root/typed\n",
               page.listings["ini"].removeprefix("[global]\n"))
    follow(pair, [share, *(block for block in page.blocks if block.heading == JOINING)],
           NEW_USER | CONFIRMATIONS | {r"Password for .*: ?$": ADMINISTRATOR.partition("%")[2]})
    letter_follows(pair, "FILES\\dora")
    pair.beta.sh(f"net ads testjoin; id '{WORKGROUP}\\administrator'")
    pair.alpha.run(["smbclient", "-L", SERVICE, "-U", f"{WORKGROUP}\\{ADMINISTRATOR}"])
