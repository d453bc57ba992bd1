"""Stands in for the WireGuard of a container's kernel. Like a kernel's module, it is invisible among the container's processes."""
import subprocess

from tools import dies_with_us

SCRIPT = """mount -t tmpfs none /run; mkdir -p /proc/$0/root/run/wireguard; ln -s /proc/$0/root/run/wireguard /run/wireguard
exec wireguard-go --foreground clusterd0"""


def start_wireguard(init):
    """`init` is the ID of the container's first process."""
    return subprocess.Popen(["nsenter", "--target", str(init), "--net", "unshare", "--mount", "--propagation", "private",
                             "sh", "-ec", SCRIPT, str(init)], stdin=subprocess.DEVNULL, stdout=subprocess.DEVNULL,
                            stderr=subprocess.DEVNULL, preexec_fn=dies_with_us)
