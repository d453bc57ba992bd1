"""A pair of the last release has a mirror, copies, a shared disk and a replicated database. It is upgraded while clients write."""
import shutil

import pytest

from harness.network import SERVICE
from harness.output import announce
from harness.packages import package_of
from harness.protect_steps import patiently, settle
from scenarios.databases.stored import install_notes
from scenarios.matrix.clients import Client
from scenarios.matrix.judge import await_redundancy, await_service
from scenarios.matrix.sites import Site

GROUPS = ("notes", "drafts", "letters")
IDLE_UNIT = "[Service]\nType=exec\nExecStart=/bin/sleep infinity\nStateDirectory={}\n[Install]\nWantedBy=multi-user.target\n"


class ReleasedPair(Site):
    def build(self):
        alpha = self.pair.alpha
        install_notes(alpha)
        alpha.sh("cd /; runuser -u postgres -- psql notes -c 'drop table cache'")  # A move would empty it.
        # Under emulation, the application's exit without its database races with the end of a trial, whose results then differ.
        alpha.sh("""sed -i 's/^    database = connect()/    database = None/; s/psycopg2.Error/Exception/' /opt/notes/server
                    systemctl restart notes""")
        for name in GROUPS[1:]:
            alpha.write(f"/etc/systemd/system/{name}.service", IDLE_UNIT.format(name))
            alpha.sh(f"systemctl enable --now {name}; echo kept >/var/lib/{name}/word")
        self.pair.flush()
        self.pair.setup("--protect", "notes", "--storage", "mirror", "--replicate", "yes")
        alpha.clusterctl("protect drafts --address 10.0.0.101 --storage copy --no-test --yes")
        alpha.clusterctl("protect", "letters", *self.pair.storage_for("letters"), "--address", "10.0.0.102", "--no-test", "--yes")
        xml = alpha.clusterctl("show config")
        assert all(part in xml for part in ("<mirror ", 'storage="copy"', "scsi-shared0", "<postgres ", SERVICE, 'defaults="0.7"'))
        return [Client("files"), Client("rows")]

    def audit(self, owner):
        for group in GROUPS:
            self.pair.await_online(group, on=owner, limit=300)
        await_service(self, 180)
        for client in self.clients:
            written = {write.number for write in client.writes}
            assert written <= patiently(f"the {client.name}", client.read)
        assert owner.sh("cat /var/lib/drafts/word /var/lib/letters/word") == "kept\nkept\n"

    def move_all_to(self, node):
        await_redundancy(self, 300)
        settle(node)
        for group in GROUPS:
            node.clusterctl("--timeout", "5min", "move", group, node.name)
        self.audit(node)


def servers_on(node):
    return node.sh(f"systemctl show --value -p MainPID {' '.join(GROUPS)}; head -qn 1 /var/lib/postgresql/*/main/postmaster.pid")


def upgrade(site, node):
    """The node owns every group, so the upgrade in place could restart any of them."""
    announce(f"The upgrade of {node.name}")
    site.move_all_to(node)
    version, servers = node.sh("clusterd --version"), servers_on(node)
    shutil.copy(site.pair.package, node.shared / "clusterd.deb")
    node.sh("dpkg --install /host/clusterd.deb; sync")
    await_redundancy(site, 300)
    site.audit(node)
    assert node.sh("clusterd --version") != version and servers_on(node) == servers
    settle(node)
    node.systemctl("restart", "clusterd", timeout=300)


def cut_power(site, owner):
    site.move_all_to(owner)
    await_redundancy(site, 300)
    settle(owner)
    announce(f"A power cut of {owner.name}")
    owner.power_cut()
    site.audit(site.pair.other(owner))
    site.pair.boot(owner)


@pytest.mark.load(1)
@pytest.mark.pair(machines="uml", release="bare", storage="shared-disk", vote="disk", stage="off",
                  installed=("python3", "python3-psycopg2", "postgresql"))
def test_upgrade_and_power_cut(older, pair):
    alpha, beta = pair.both
    for node in pair.both:
        shutil.copy(package_of(older), node.root + "/root/clusterd.deb")
    pair.install_and_boot()
    site = ReleasedPair(pair)
    upgrade(site, alpha)
    cut_power(site, alpha)
    upgrade(site, beta)
    cut_power(site, beta)
    site.move_all_to(beta)
