"""By the default answers, an application's SQL server stays as it is on the group's mirror, and its own manual applies to it."""
import re
import subprocess

import pytest

from harness import TOP, isolation
from harness.application import fetch, options_for
from harness.incidents import KINDS
from harness.network import SERVICE
from harness.output import announce, say
from harness.protect_steps import findings, install, patiently
from harness.terminal import Terminal
from scenarios.databases.first_year.step6_b_major_upgrade import unpack_newer_servers
from scenarios.matrix.cells import Cell
from scenarios.matrix.clients import Client, install_application, request
from scenarios.matrix.judge import Play, await_redundancy, await_service
from scenarios.matrix.sites import ACCOUNT, GROUP, Site
from scenarios.protect.web import WordPress
from scenarios.units.catalogue import AGEING
from tools import wait_for

pytestmark = [pytest.mark.pair(machines="uml", release="bare", storage="mirror", vote="witness"), pytest.mark.load(1)]
ROWS_PAGE = """<?php define('SHORTINIT', true); require '/usr/share/wordpress/wp-load.php';
if ($_GET['n'] == 'all') echo implode($wpdb->get_col("SELECT meta_value FROM wp_postmeta WHERE meta_key = 'note'"));
elseif (!$wpdb->insert('wp_postmeta', ['meta_key' => 'note', 'meta_value' => "<$_GET[n]>"])) http_response_code(500);
"""


class BlogClient(Client):
    interval_s = 2

    def write(self, number):
        return fetch(SERVICE, f"/tools/rows.php?n={number}", timeout=10)

    def read(self):
        return set(map(int, re.findall(r"<(\d+)>", self.write("all"))))


class Stored(Site):
    def __init__(self, pair, unit, client):
        self.unit, self.client = unit, client
        super().__init__(pair)

    def build(self):
        self.pair.flush()
        self.pair.setup(address="10.0.0.99")
        storage = self.pair.storage_for(GROUP) or ("--group", GROUP)
        command = ("protect", self.unit, "--address", SERVICE, "--no-test", *storage)
        assert "kept with the data" in " ".join(self.pair.alpha.clusterctl(*command, "--dry-run").split())
        terminal = Terminal(self.pair.alpha, ["clusterctl", *command])
        terminal.wait(r"Continue\?", 900)
        terminal.type("y\n")
        terminal.wait("The group notes is", 1500)
        self.plan = terminal.finish(0)
        assert "A failover includes its crash recovery" in self.plan and "is protected" in self.plan
        return [self.client]

    def owner(self):
        return await_redundancy(self, 300)

    def strike(self, fault):
        owner = self.owner()
        await_service(self, 60)
        play = Play(self, Cell.named(f"recommended/{fault}/owner"), owner)
        play.run()
        say(play.figures)
        assert not play.failures

    def restore(self, unit, data, mistake):
        """The client's writes between the backup and the restore are given up."""
        announce("A cold backup and its restore")
        owner = self.owner()
        owner.sh(f"systemctl stop {unit}; tar -C {data} -cf /root/backup.tar .")
        kept = list(self.client.writes)
        owner.sh(f"systemctl start {unit}; {mistake}; systemctl stop {unit}")
        self.client.writes[:] = kept
        owner.sh(f"rm -r {data}/*; tar -C {data} -xf /root/backup.tar; sync; systemctl start {unit}")
        self.strike("cable")
        self.owner().sh(mistake)  # It works only on the restored data.

    def upgrade(self, package):
        announce("An upgrade of the package")
        owner = self.owner()
        for node in (self.pair.other(owner), owner):
            node.run(["bash", "-c", f"apt-get -qq update; {AGEING.format(package)}; "
                                    f"DEBIAN_FRONTEND=noninteractive apt-get -y install {package} && sync"], timeout=900)
        self.strike("power-cut")


@pytest.mark.pair(**options_for(WordPress))
def test_wordpress(pair):
    app = WordPress(pair, SERVICE)
    for node in pair.both:  # By default, MariaDB reserves more address space than User-Mode Linux has.
        node.write("/etc/mysql/conf.d/small.cnf", "[mysqld]\nloose-innodb_buffer_pool_size_max=128M\n")
    pair.alpha.write("/var/www/tools/rows.php", ROWS_PAGE)
    install(app)
    pair.alpha.sh("mariadb -e 'CREATE DATABASE old; CREATE TABLE old.visits (n INT) ENGINE MyISAM; "
                  "SET GLOBAL innodb_flush_log_at_trx_commit = 2'")
    site = Stored(pair, "apache2", BlogClient("rows"))
    assert all(part in site.plan for part in ("old.visits (MyISAM)", "at_trx_commit=2", "databases: old, wordpress"))
    with pair.expecting(*KINDS):
        site.restore("mariadb", "/var/lib/mysql", "mariadb -e 'DROP DATABASE old'")
        site.upgrade("mariadb-server")
    assert "before-the-cluster" in fetch(SERVICE, "/tools/words.php")


def install_notes(alpha):
    install_application(alpha, ACCOUNT + "\nEnvironment=DATABASE=postgresql:///notes", "After=postgresql.service")
    patiently("PostgreSQL", lambda: alpha.sh("pg_isready"))
    alpha.sh("""cd /; runuser -u postgres -- sh -ec "createuser notes; createdb -O notes notes
                psql notes -c 'set role notes; create table notes (number int); create unlogged table cache ()'"
                useradd --system notes; systemctl daemon-reload; systemctl enable --now notes""")
    patiently("the application", lambda: request("files/0", alpha.address))


@pytest.mark.pair(installed=("python3",), on_alpha=("python3-psycopg2", "postgresql"))
def test_postgres(pair):
    install_notes(pair.alpha)
    site = Stored(pair, "notes", Client("rows"))
    assert "notes.public.cache" in site.plan
    with pair.expecting(*KINDS):
        site.restore("postgresql@15-main", "/var/lib/postgresql/15/main",
                     "cd /; runuser -u postgres -- psql notes -c 'DROP TABLE cache'")
        site.upgrade("postgresql-15")


@pytest.mark.pair(installed=("python3", "python3-psycopg2", "postgresql"), stage="off")
def test_major_upgrade(pair):
    with isolation.downloading():
        subprocess.run([f"{TOP}/tests/servers/with", "debian13", "true"], check=True)
    for node in pair.both:
        unpack_newer_servers(node)
    pair.install_and_boot()
    install_notes(pair.alpha)
    site = Stored(pair, "notes", Client("rows"))
    owner = site.owner()
    with pair.expecting(*KINDS):
        announce("pg_upgradecluster")
        owner.run(["sh", "-c", "cd /; pg_upgradecluster --method upgrade 15 main"], timeout=900)
        await_service(site, 60)
        owner.clusterctl("move", GROUP, code=5)
        assert "If pg_upgradecluster has replaced it" in owner.clusterctl("status", GROUP)
        wait_for("the new unit to be named", lambda: "postgresql@17-main" in str(findings(owner, "state-unprotected")), 600, 15)
        owner.clusterctl("move", GROUP, code=5)
        owner.clusterctl("protect", "notes", "--yes", "--no-test")
        owner.sh("pg_dropcluster 15 main")
        site.strike("power-cut")
    assert "PostgreSQL 17" in site.owner().sh("cd /; runuser -u postgres -- psql -c 'SELECT version()'")
