"""Two containers with the Debian package and nginx, made a pair by `clusterctl setup`. Used by `pair` and `all_well`."""
import contextlib
import glob
import http.client
import os
import signal
import sys

from harness import TOP
from harness.container_world import remove_leftovers
from harness.package_world import CLIENT, QUORUM, SERVICE, PackageWorld
from harness.setup_world import QUICK
from tools import LabError, run

DEFAULT_BIN = os.path.join(TOP, "build/release/bin")
REMOTE_CLIENT = "192.168.7.9"
OWN_NAMESPACES = ["unshare", "--mount", "--net", "--propagation", "private", sys.executable, "-B"]


def build_package(bin_dir, folder):
    run(["cpack", "--config", os.path.join(bin_dir, "../CPackConfig.cmake"), "-G", "DEB", "-B", folder,
         "-D", "CPACK_DEBIAN_COMPRESSION_TYPE=zstd", "-D", "CPACK_DEBIAN_PACKAGE_SHLIBDEPS=OFF"], timeout=600)
    return glob.glob(f"{folder}/*.deb")[0]


def quick_package(bin_dir, folder):
    run(["cpack", "--config", os.path.join(bin_dir, "../CPackConfig.cmake"), "-G", "DEB", "-B", folder,
         "-D", "CPACK_DEBIAN_COMPRESSION_TYPE=none", "-D", "CPACK_DEBIAN_PACKAGE_SHLIBDEPS=OFF"], timeout=600)
    return glob.glob(f"{folder}/*.deb")[0]


def fetch_page(source):
    """The HTTP status that a client with this address gets, or the error."""
    with contextlib.closing(http.client.HTTPConnection(SERVICE, timeout=3, source_address=(source, 0))) as connection:
        try:
            connection.request("GET", "/")
            response = connection.getresponse()
            return response.status if response.read() or response.status != 200 else "an empty page"
        except (OSError, http.client.HTTPException) as error:
            return str(error)


def clients_are_served():
    results = {source: fetch_page(source) for source in (CLIENT, REMOTE_CLIENT)}
    if set(results.values()) != {200}:
        raise LabError(f"the clients get {results}")
    return True


class WebPair(PackageWorld):
    revisions = (1,)

    def __init__(self, bin_dir, package):
        super().__init__(bin_dir)
        self.package = package

    def build(self, revision):
        return self.package or build_package(self.bin_dir, self.base)

    def make_disk(self, node):
        """Each node's disk can be filled without harm to the other's."""
        os.mkdir(node.directory)
        run(["mount", "-t", "tmpfs", "-o", "mode=755,size=1g", node.machine, node.directory])
        super().make_disk(node)

    def up(self):
        super().up()
        run(["ip", "address", "add", REMOTE_CLIENT, "dev", "lo"])
        run(["sysctl", "net.ipv4.conf.all.arp_ignore=1", "net.ipv4.conf.all.arp_announce=2"])
        for node in self.nodes.values():
            node.boot()
            node.run(["dpkg", "--no-triggers", "--install", "/root/clusterd.deb"], timeout=300)
            node.write("/var/www/html/index.html", "The site.\n")
            node.systemctl("enable", "--now", "nginx")
        self["alpha"].run([*QUICK, "--quorum-disk", QUORUM], timeout=400)


@contextlib.contextmanager
def running_pair(bin_dir, package, world_class=WebPair):
    """The process must have been started with OWN_NAMESPACES."""
    if run(["ip", "-brief", "link", "show", "up"]).stdout:
        raise LabError("a pair needs a new network namespace")
    for number in (signal.SIGTERM, signal.SIGHUP):
        signal.signal(number, lambda received, _: sys.exit(128 + received))
    with contextlib.suppress(FileNotFoundError):  # Another pair may be removing the same leftovers.
        remove_leftovers()
    world = world_class(bin_dir, package)
    try:
        world.up()
        yield world
    finally:
        if not world.down():
            raise LabError("something is left of the containers")
