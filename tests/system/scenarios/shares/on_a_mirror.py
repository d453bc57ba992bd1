"""clusterctl's commands make a file server on mirrored disks, and the kernel's clients write to it through power cuts."""
import pathlib

from harness import TOP
from harness.kernel_client import KernelClient
from harness.network import SERVICE
from harness.votes import QUORUM
from scenarios.kernels.steps import (SPARE, app, await_mirror, await_owner, await_status, move, refuses, start,
                                     with_join, with_kernels)
from tools import wait_for

pytestmark = with_kernels("samba", "nfs-kernel-server", storage="mirror")
SMALL = "/dev/small"
FILES = ["/usr/bin/python3", "-B", f"{TOP}/tests/system/harness/numbered_files.py"]
# The setting of `add share`, and the client's type, source and options.
SHARES = {"smb": ("guest=yes", "cifs", f"//{SERVICE}/smb", "guest,echo_interval=10"),
          "nfs": ("server=kernel --clients 10.0.0.0/24", "nfs", f"{SERVICE}:/mnt/files/nfs", "vers=3,nolock,timeo=100")}


def furnish(node, *unused_units):
    node.add_own_disk(SMALL, "16M")
    node.add_own_disk(SPARE, "64M")
    node.write("/etc/samba/smb.conf", "[global]\nmap to guest = bad user\nload printers = no\ninclude = /run/samba/clusterd.conf\n")
    node.systemctl("mask", "nmbd", "samba-ad-dc", *unused_units)


def mount(client, protocol):
    _, kind, source, options = SHARES[protocol]
    client.mount(kind, source, f"/mnt/{protocol}", options)


def serve(pair, owner, protocols):
    """Returns the client, which writes to each share."""
    owner.clusterctl(f"add address {SERVICE}")
    for protocol in protocols:
        owner.sh(f"mkdir -m 777 /mnt/files/{protocol}")
        owner.clusterctl(f"add share /mnt/files/{protocol} --protocol {protocol} --set {SHARES[protocol][0]} --yes")
    client = KernelClient(pair)
    client.boot()
    wait_for("the address", lambda: owner.has_address(SERVICE), 300, 1)
    await_mirror(pair)
    for protocol in protocols:
        mount(client, protocol)
        (client.shared / protocol).touch()
        client.start(protocol, [*FILES, "write", f"/mnt/{protocol}", f"/host/{protocol}"])
    await_writes(client, protocols)
    return client


def await_writes(client, protocols):
    def counts():
        return [(client.shared / protocol).read_text().count("\n") for protocol in protocols]
    before = counts()
    wait_for("further writes", lambda: all(now > then + 5 for now, then in zip(counts(), before)), 300, 1)


def verify(client, protocols):
    """A new mount has no cache."""
    await_writes(client, protocols)
    for protocol in protocols:
        client.shell(f"touch /host/{protocol}.stop; while test -e /host/{protocol}.stop; do sleep 1; done; umount /mnt/{protocol}")
        mount(client, protocol)
        client.run([*FILES, "verify", f"/mnt/{protocol}", f"/host/{protocol}"])
    client.power_cut()


def test_kernel_nfs(pair):
    for node in pair.both:
        furnish(node, "smbd")
    start(pair, app())
    pair.alpha.clusterctl(f"add mirror {SPARE} --mount /mnt/files --group app")
    client = serve(pair, pair.alpha, ["nfs"])
    pair.alpha.power_cut()
    verify(client, ["nfs"])


def refuse_and_undo(pair):
    def contents():
        return [hash(pathlib.Path(node.devices[SMALL]).read_bytes()) for node in pair.both]
    alpha, beta = pair.both
    add = f"add mirror {SMALL} --mount /mnt/old"
    alpha.sh(f"mkdir /run/old; echo precious >/run/old/file; mkfs.ext4 -qF -d /run/old {SMALL}")
    beta.sh(f"mkswap -q {SMALL}")
    before, system_disk = contents(), beta.emulator.disk_prefix + "a"
    refuses(alpha, f"add mirror {QUORUM} --mount /mnt/old --erase alpha --erase beta", "quorum disk")
    refuses(alpha, f"{add} --peer-disk {system_disk} --erase beta", f"on beta, {system_disk} is in use")
    refuses(alpha, add, "on alpha with --keep-data")
    refuses(alpha, f"{add} --keep-data", "--erase beta")
    refuses(beta, f"{add} --keep-data --erase alpha", "--keep-data needs")
    alpha.clusterctl(f"{add} --keep-data --erase beta --dry-run")
    assert contents() == before
    beta.sh("mount --bind /bin/false /sbin/drbdmeta")
    refuses(alpha, f"{add} --keep-data --erase beta", "The mirror was removed again")
    beta.sh("umount /sbin/drbdmeta")
    assert not any("old" in node.sh("ls /etc/drbd.d; drbdsetup show") for node in pair.both)


def keep_and_release(pair):
    alpha, beta = pair.both
    alpha.clusterctl(f"add mirror {SMALL} --mount /mnt/old --keep-data")
    alpha.sh("grep precious /mnt/old/file")
    await_mirror(pair)
    refuses(beta, "mirror release old", "uses the mirror")
    beta.clusterctl("remove old")
    beta.clusterctl("mirror release old")
    beta.sh(f"e2fsck -fn {SMALL}; debugfs -R 'cat file' {SMALL} | grep precious")


def test_replaced_node(pair):
    alpha, beta = pair.both
    for node in pair.both:
        furnish(node)
        # The first synchronisation must last until the test has seen it.
        node.sh("echo 'common { disk { c-max-rate 1M; } }' >>/etc/drbd.d/global_common.conf")
    pair.install_and_boot()
    with_join(alpha, f"setup --peer {beta.address} --address 10.0.0.99 --group first --quorum-disk {QUORUM} --timing 20s --no-test "
              + pair.private_links(), beta)
    alpha.clusterctl("remove first")
    refuse_and_undo(pair)
    keep_and_release(pair)

    beta.clusterctl(f"add mirror {SPARE} --mount /mnt/files")
    assert "Nothing to do" in beta.clusterctl(f"add mirror {SPARE} --mount /mnt/files")
    await_status(alpha, "% done")
    refuses(alpha, "move files", "outdated")
    client = serve(pair, beta, SHARES)

    beta = pair.replace("beta")
    await_writes(client, SHARES)
    furnish(beta)
    pair.install_and_boot(beta)
    with_join(alpha, "replace-node beta", beta)
    await_mirror(pair)
    await_writes(client, SHARES)
    alpha.power_cut()
    verify(client, SHARES)

    alpha.devices[SMALL], alpha.devices[SPARE] = alpha.devices[SPARE], alpha.devices[SMALL]
    alpha.boot()
    await_mirror(pair)
    alpha.sh(f"test /dev/clusterd/files -ef {SMALL}")
    move(alpha, "files")
    await_owner(alpha, "files")
