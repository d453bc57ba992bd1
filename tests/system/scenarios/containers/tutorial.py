"""Types the commands of docs/tutorial.md into two containers, and compares their output with the page. Played by
containers.py --tutorial. package.py also tests the package itself."""
import glob
import os
import re

from harness import TOP
from harness.package_world import PackageWorld
from harness.probe import expect
from scenarios.containers import package
from tools import run, wait_for


class TutorialWorld(PackageWorld):
    def __init__(self, bin_dir):
        super().__init__(bin_dir)
        self.played = set()

    def build(self, revision):
        """Unlike packaging/build-release, this compiles nothing."""
        folder = os.path.join(self.base, f"package-{revision}")
        run(["cpack", "--config", os.path.join(os.path.dirname(self.bin_dir), "CPackConfig.cmake"), "-G", "DEB", "-B", folder,
             "-D", f"CPACK_DEBIAN_PACKAGE_RELEASE={revision}", "-D", "CPACK_DEBIAN_COMPRESSION_TYPE=zstd",
             *([] if revision == 1 else ["-D", "CPACK_DEBIAN_PACKAGE_SHLIBDEPS=OFF"])], timeout=600)
        return glob.glob(f"{folder}/*.deb")[0]

    def furnish(self, node):
        super().furnish(node)
        # The nodes reach no mirror, so apt must not know of a newer nginx.
        node.write("/etc/apt/apt.conf.d/99no-sources", 'Dir::Etc::sourcelist "/dev/null"; Dir::Etc::sourceparts "/dev/null";\n')

    def try_block(self, block):
        self.played.add(block.heading)
        super().try_block(block)


def pull_the_plug(world):
    package.pull_the_plug(world)
    history = world.type("beta", "clusterctl failovers")
    expect("drill: alpha is gone" in history and "  alpha is gone" in history, "setup's test and the power cut to differ", history)


def upgrade(world):
    def upgraded(node):
        return node.pids("clusterd-worker") not in ([], workers[node])

    workers = {node: node.pids("clusterd-worker") for node in world.nodes.values()}
    nginx = world["alpha"].pids("nginx")
    for node in workers:
        world.put(node, 1)
    world.play("Upgrade")
    wait_for("both nodes to run a new worker", lambda: all(map(upgraded, workers)), limit=60)
    package.both_up(world)
    expect(nginx and set(nginx) <= set(world["alpha"].pids("nginx")), "nginx to keep running on alpha", "it was stopped")


def uninstall(world):
    world.play("Uninstall")
    for node in world.nodes.values():
        package.nothing_left(node)


def nothing_was_left_out(world):
    with open(os.path.join(TOP, "docs/tutorial.md")) as page:
        sections = re.split(r"^## ", page.read(), flags=re.MULTILINE)
    missed = {section.splitlines()[0] for section in sections if "```sh" in section} - world.played
    expect(not missed, "a step for each section with commands", f"none for {missed}")


STEPS = [
    ("Two bare machines", package.bare),
    ("Install", lambda world: world.play("Install")),
    ("Set up the pair, and move the group", package.set_up),
    ("Simulate a power cut", pull_the_plug),
    ("Upgrade", upgrade),
    ("Uninstall", uninstall),
    ("Every section was played", nothing_was_left_out),
]
