"""A pair that an older release has made and protected gets the current package, one node at a time."""
import shutil

import pytest

from harness.application import options_for
from harness.output import announce
from harness.packages import package_of
from harness.probe import expect
from harness.protect_steps import audit, await_all_well, move, settle, store
from tools import wait_for

from . import trial
from .messaging import Mosquitto
from .own_unit import OwnUnit

COPIES = "/var/lib/clusterd-data/copies"


def identities(node):
    """A rebuild would replace the unchanged files, or set others aside."""
    return node.sh(f"stat -c '%n %i %w' {COPIES}/*/files/unchanged; find {COPIES} -maxdepth 2 -name 'kept-*'")


def move_both_ways(apps, stage):
    announce(f"Moves: {stage}")
    for app in apps:
        for node in (app.beta, app.alpha) if app.owner() is app.alpha else (app.alpha, app.beta, app.alpha):
            store(app, f"{stage}-{len(app.words)}.")
            move(app, node)
            audit(app)


def install_package(node, package):
    shutil.copy(package, node.root + "/root/clusterd.deb")
    node.install_clusterd()


def upgraded(pair, older, *kinds):
    """The standby comes first. The installation replaces a node's worker, and the restart its drivers."""
    alpha, beta = pair.both
    for node in pair.both:
        install_package(node, package_of(older))
    pair.setup()
    apps = trial.protected(pair, *kinds)
    alpha.sh(f"for files in {COPIES}/*/files; do seq 9000 >$files/unchanged; done")
    move_both_ways(apps, "before-the-upgrade")
    before = [identities(node) for node in (alpha, beta)]
    for node in (beta, alpha):
        version = node.sh("clusterd --version")
        install_package(node, pair.package)
        expect(node.sh("clusterd --version") != version, "a newer version", version)
        wait_for("the reload to start the guard's watch", lambda node=node: node.systemctl("is-active", "clusterd-watch"))
        move_both_ways(apps, f"{node.name}-installed")
        settle(node)
        node.systemctl("restart", "clusterd", timeout=300)
        settle(node)
        move_both_ways(apps, f"{node.name}-restarted")
    after = [identities(node) for node in (alpha, beta)]
    expect(after == before, f"the same files as before, {before}", after)
    await_all_well(pair)
    return apps


@pytest.mark.pair(**options_for(Mosquitto), stage="booted")
def test_upgrade(older, pair):
    trial.hand_back(pair, upgraded(pair, older, Mosquitto))


@pytest.mark.pair(**options_for(Mosquitto, OwnUnit), stage="booted")
def test_faults_after_an_upgrade(older, pair):
    apps = upgraded(pair, older, Mosquitto, OwnUnit)
    for step in (trial.power_cut, trial.reboots, trial.hand_back):
        step(pair, apps)
