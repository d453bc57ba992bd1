"""The recommended pair of the last release gets the current package one node at a time, while a client writes to its mirror."""
import shutil

import pytest

from harness.output import announce, say
from harness.packages import package_of
from harness.protect_steps import settle
from scenarios.kernels.mirror_alone import expect_every_write
from scenarios.kernels.mirror_life import size_of
from scenarios.matrix.judge import await_redundancy, await_service
from scenarios.matrix.sites import GROUP, MIRROR_FILE, VOLUME, WithDirectCable


def install(site, node):
    version = node.sh("clusterd --version")
    shutil.copy(site.pair.package, node.shared / "clusterd.deb")
    node.sh("dpkg --force-unsafe-io --install /host/clusterd.deb; sync", timeout=300)
    assert node.sh("clusterd --version") != version


def restart(site, node):
    settle(node)
    node.systemctl("restart", "clusterd", timeout=300)


def move(site, owner):
    settle(owner)
    owner.clusterctl(f"--timeout 3min move {GROUP}")


def grow(site, owner):
    """The versions differ in which node resizes the mirror."""
    before, size = size_of(owner, VOLUME), int(owner.sh(f"stat -c %s {MIRROR_FILE}")) >> 20
    owner.clusterctl(f"grow {GROUP}-data --size {size + 64}M")
    assert size_of(owner, VOLUME) > before + 50


def cut_power(site, owner):
    with site.pair.expecting("takeover"):
        owner.power_cut(at_once=True)
        await_service(site, 60)
    site.pair.boot(owner)


@pytest.mark.load(1)
@pytest.mark.pair(**WithDirectCable.options, stage="off")
def test_under_a_writer(older, pair):
    current, pair.package = pair.package, package_of(older)  # The witness gets it too, and keeps it.
    for node in pair.both:
        shutil.copy(pair.package, node.root + "/root/clusterd.deb")
    site = WithDirectCable(pair)
    pair.package = current
    alpha, beta = pair.both
    assert await_redundancy(site, 300) is alpha
    for step, node in ((install, beta), (restart, beta), (grow, alpha), (move, alpha), (grow, beta), (cut_power, beta),
                       (install, alpha), (restart, alpha), (cut_power, beta)):
        announce(f"{step.__name__} {node.name}")
        step(site, node)
        await_redundancy(site, 300)
        await_service(site, 60)
        expect_every_write(site)
    assert "are equal" in alpha.clusterctl(f"copy verify {GROUP}-volume", timeout=900)
    say(f"All {len(site.clients[0].writes)} acknowledged writes are there.")
