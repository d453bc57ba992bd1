"""Changes of real servers that an administrator makes on purpose, and orders of upgrades that could skip a migration."""
import dataclasses
import re

import pytest

from harness.application import options_for
from harness.protect_steps import audit, await_all_well, findings, settle
from tools import wait_for

from scenarios.update.migrations import protected
from scenarios.units.notes import Notes, NotesOnMariaDb, publish
from .catalogue import with_servers
from .servers import DOVECOT, POSTFIX

pytestmark = pytest.mark.pair(stage="paired", short_timers=True)
ADDRESS = "10.0.0.101"


def protect_servers(pair, *servers):
    for server in servers:
        pair.alpha.sh(f"{server.preparation}; systemctl restart {server.units}")
    pair.alpha.clusterctl("protect", *(each.name for each in servers), "--address", ADDRESS,
                          "--storage", "copy", "--yes", "--no-test")
    await_all_well(pair)


@with_servers("bookworm", (POSTFIX, DOVECOT))
def test_other_ports(pair):
    alpha = pair.alpha
    protect_servers(pair, POSTFIX, DOVECOT)
    alpha.write("/etc/dovecot/conf.d/99-closed.conf", "service imap-login {\n inet_listener imap {\n  port = 0\n }\n}\n")
    alpha.sh("systemctl restart dovecot; sed -i 's/^smtp *inet/2525 inet/' /etc/postfix/master.cf; systemctl reload postfix")
    wait_for("both warnings", lambda: str(findings(alpha, "resource-unhealthy")).count("its settings have changed") == 2, 90, 1)
    alpha.clusterctl("status")
    for finding in findings(alpha, "resource-unhealthy"):
        alpha.clusterctl(*re.search(r"clusterctl (protect \S+service)", finding["message"])[1].split(), "--yes", "--no-test")
    assert {"993", "2525"} <= set(re.findall(r'port="(\d+)"', alpha.sh("clusterctl show config")))
    alpha.run(["clusterctl", "clients", "accept", "postfix"], check=False)
    await_all_well(pair)
    settle(alpha)
    alpha.clusterctl("move postfix beta")
    assert dataclasses.replace(POSTFIX, port=2525).answers_at(ADDRESS)


@pytest.mark.pair(**options_for(Notes))
def test_skipped_migration(pair):
    app, (alpha, beta) = protected(pair, Notes), pair.both
    upgrade = "apt-get update; apt-get install -y notes"
    publish(pair.both, 2)
    beta.sh(upgrade)
    alpha.power_off()
    alpha.boot()
    alpha.sh(upgrade)
    finding = wait_for("the warning", lambda: findings(alpha, "data-version"), 90, 1)[0]
    assert "notes 1, but beta runs version 2" in finding["message"]
    alpha.clusterctl("status")
    command = finding["next"].split("'")[1].split()[1:]
    alpha.clusterctl(*command, code=5)
    for _ in range(2):
        beta.clusterctl(*command)
    audit(app)
    assert app.read().count("migrated to 2") == 1
    await_all_well(pair)

    publish(pair.both, 3)
    for node in pair.both:
        node.sh(upgrade)
    beta.power_off()
    beta.boot()
    audit(app)
    assert "Running" not in alpha.clusterctl(*command) and app.read().count("migrated to 3") == 1


def install_variant(node, package, version, broken=None):
    """Installs the package's present files under another version. The file `broken` becomes a program that fails."""
    damage = f"ln -sf /bin/false tree{broken}" if broken else ""
    node.sh(f"""rm -rf tree; /usr/libexec/clusterd/package-manager deb rebuild /root {package}; dpkg-deb -R {package}.deb tree
        sed -i 's/^Version: .*/Version: {version}/' tree/DEBIAN/control; rm -f tree/DEBIAN/preinst
        echo '#!/bin/sh' >tree/DEBIAN/postinst; chmod +x tree/DEBIAN/postinst; {damage}
        dpkg-deb -b tree variant.deb; dpkg -i variant.deb""")


@pytest.mark.pair(**options_for(Notes))
def test_upgrade_of_the_owner_only(pair):
    """After a planned move, the other node needs that version too. After a failover, it must not get it."""
    app, (alpha, beta) = protected(pair, Notes), pair.both
    wait_for("the end of the probation", lambda: not any("probation" in each for each in alpha.group("notes")["resources"]), 120, 1)

    def await_advice(code, words):
        wait_for(f"the advice '{words}'", lambda: words in str(findings(alpha, code)), 120, 1)
        return " ".join(alpha.clusterctl("status --verbose").split())

    install_variant(alpha, "notes", "1+dfsg-1")  # Only the package manager knows that it is newer than 1-1.
    install_variant(beta, "notes", "1-1")
    await_advice("machines-differ", "Install the same version of notes on beta")
    alpha.clusterctl("move notes beta --force")
    await_advice("data-version", "install notes 1+dfsg-1 on beta")
    install_variant(beta, "notes", "1+dfsg-1")
    beta.clusterctl("update --migrated notes")
    await_all_well(pair)

    install_variant(beta, "sqlite3", "9")
    install_variant(beta, "notes", "2", broken="/usr/sbin/notesd")
    await_advice("machines-differ", "Install the same version of notes on alpha")
    with pair.expecting("restarted", "restarts-used-up", "failover"):
        beta.sh("systemctl kill --signal KILL notes")
        pair.await_online("notes", on=alpha)
    audit(app)
    await_advice("data-version", "do not install that version on alpha")
    screen = await_advice("machines-differ", "notes failed on beta after that node got notes 2 (instead of 1+dfsg-1), sqlite3 9")
    assert "Do not repeat that upgrade on alpha" in screen
    assert "Install the same" not in screen + alpha.clusterctl("compare", code=1)


@pytest.mark.pair(**options_for(NotesOnMariaDb))
def test_shutdown_by_a_script(pair):
    """A UPS runs the same script on both nodes."""
    app = protected(pair, NotesOnMariaDb)
    pair.alpha.sh("systemctl isolate multi-user.target; systemctl is-active mariadb")
    audit(app)
    for stops_first in (False, True):
        owner = app.owner()
        with pair.expecting("takeover"):
            if stops_first:
                pair.other(owner).systemctl("stop", "mariadb")
            for node in (owner, pair.other(owner)):
                node.systemctl("stop", "mariadb")
                node.power_off()
            pair.boot()
            audit(app)
            await_all_well(pair)


@pytest.mark.parametrize("storage", [pytest.param(each, marks=pytest.mark.pair(storage=each)) for each in ("copy", "shared-disk")])
@pytest.mark.pair(**options_for(Notes), disk_size="1G")
def test_cured_faults_of_the_disk(pair, storage):
    protected(pair, Notes)
    alpha, beta = pair.both
    node, folder = (beta, "/var/crumbs") if storage == "copy" else (alpha, "/var/lib/notes/crumbs")
    node.sh(f"mkdir {folder}; cd {folder}; seq $(df --output=iavail . | tail -1) | xargs touch")
    wait_for("the finding", lambda: "is full (it has no free inodes)" in str(findings(alpha, "storage-failed")), 60, 1)
    node.sh(f"rm -r {folder}")
    await_all_well(pair)
    if storage == "shared-disk":
        device = re.search('device="([^"]*)"', alpha.sh("clusterctl show config"))[1]
        beta.sh(f"mount -o ro,noload {device} /mnt")
        wait_for("the warning", lambda: findings(alpha, "stray-found"))
        await_all_well(pair)
        assert "outside the cluster" in " ".join(alpha.clusterctl("status --verbose").split())
