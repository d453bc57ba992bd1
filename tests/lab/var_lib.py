"""Gives a node its own /var/lib, so that <data> and <filesystem> store nothing on the machine that runs the lab."""
import os
import pathlib

MACHINES = "/run/machine-var-lib"
STORE = "/var/lib/clusterd-data"
SHARED = ("dpkg", "rpm", "dnf", "apt")  # The nodes compare their packages.


def give_own_var_lib(node, folder):
    """`folder` is the node's path of a new directory that outlasts a power cut. The node must be on."""
    node.boot_commands = [f"mkdir -p {folder} {MACHINES}", f"mount --rbind /var/lib {MACHINES}", f"mount --bind {folder} /var/lib"]
    node.run(["sh", "-ec", "\n".join(node.boot_commands)])
    checkouts = {path.parts[3] for path in map(pathlib.Path, (__file__, node.lab.bin_dir)) if path.is_relative_to("/var/lib")}
    for name in set(os.listdir("/var/lib")) & {*SHARED, *checkouts}:
        inside(node, f"/var/lib/{name}").symlink_to(f"{MACHINES}/{name}")
    node.mounts_at_boot = node.mounts()
    node.lab.save()


def inside(node, path):
    """The path by which the lab sees what the node has at an absolute path, with the node's mounts."""
    return pathlib.Path(f"/proc/{node.init[0]}/root{path}")
