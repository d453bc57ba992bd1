"""DRBD 9 for machines under QEMU, from the directory in CLUSTERD_DRBD9. docs/internals/system-tests.md describes its layout."""
import os
import pathlib
import shutil

from harness.bare_root import digest
from harness.emulators import cached
from tools import Skip, run

VARIABLE = "CLUSTERD_DRBD9"
STOCK, PLAIN, COMPATIBLE = "stock", "plain", "with-8.4"  # The first is the kernel's own module.
MODULE_TREES = "/usr/lib/drbd-modules"


def given_directory():
    return pathlib.Path(os.environ[VARIABLE]).resolve()


def offer_modules(node):
    """Before its first boot, it gives the machine the tools, and every module to choose from."""
    stock = pathlib.Path(node.emulator.modules)
    kernel = next(stock.iterdir()).name
    given = {kind: sorted(given_directory().glob(f"{kind}/{kernel}/*.ko")) for kind in (PLAIN, COMPATIBLE)}
    for needed in ("tools/usr/sbin/drbdadm", *(f"{kind}/{kernel}/drbd.ko" for kind in given)):
        if not (given_directory() / needed).exists():
            raise Skip(f"{given_directory()}, which is {VARIABLE}, lacks {needed}")

    def make_trees(folder):
        for kind in (STOCK, *given):
            tree = folder / kind / "lib/modules" / kernel
            shutil.copytree(stock / kernel, tree, symlinks=True, copy_function=os.link)
            (tree / "updates").mkdir()
            for module in given.get(kind, ()):
                shutil.copy(module, tree / "updates")
            run(["depmod", "-b", folder / kind, kernel], timeout=1800)
    stamps = [f"{module}:{module.stat().st_mtime_ns}" for modules in given.values() for module in modules]
    node.devices[MODULE_TREES] = str(cached("drbd-" + digest([str(stock), *stamps]), make_trees))
    run(["cp", "-a", "--remove-destination", f"{given_directory()}/tools/usr/.", node.root + "/usr"])


def install_module(node, kind):
    """As after a package's installation, the machine has the module at once, and loads it at its next boot."""
    node.at_boot = f"mount --bind {MODULE_TREES}/{kind}/lib/modules /usr/lib/modules"
    if node.on():
        node.sh(node.at_boot)
