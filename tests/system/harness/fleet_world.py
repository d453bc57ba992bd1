"""The site of `fleet`: three machines without clusterd."""
import os

from harness.container_world import say
from harness.package_world import PackageWorld
from harness.setup_world import SetupWorld
from harness.web_pair import build_package
from tools import run

DOWNLOADS = "/var/cache/clusterd-fleet-packages"
APT_INSTALL = ["apt-get", "-qq", "-o", f"Dir::Cache::archives={DOWNLOADS}", "install", "--no-install-recommends"]


def download(packages):
    os.makedirs(f"{DOWNLOADS}/partial", exist_ok=True)
    run([*APT_INSTALL, "--download-only", *packages], timeout=900)


class FleetWorld(SetupWorld):
    def __init__(self, bin_dir, package):
        super().__init__(bin_dir)
        self.package = package

    def build(self, revision):
        return self.package or build_package(self.bin_dir, self.base)

    def up(self):
        PackageWorld.up(self)
        for node in self.nodes.values():
            node.boot()
            node.run(["rm", "-f", "/var/lib/man-db/auto-update"])
            node.write("/var/www/html/index.html", node.name + "\n")
            node.systemctl("start", "nginx")

    def install(self, name, *packages):
        say(f"{name} installs {', '.join(packages)}")
        self.type(name, " ".join([*APT_INSTALL, "--no-download", *packages]))

    def forget_mirrors(self):
        for name in self.nodes:
            self.type(name, "rm -rf /etc/apt/sources.list /etc/apt/sources.list.d/* /var/lib/apt/lists/*")

    def version(self, name):
        return self[name].run(["dpkg-query", "-W", "-f", "${Version}", "clusterd"], check=False).stdout
