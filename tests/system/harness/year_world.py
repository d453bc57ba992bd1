"""Two booted containers with the Debian package, which are not a pair yet."""
from harness.package_world import PackageWorld


class YearWorld(PackageWorld):
    revisions = (1,)

    def __init__(self, bin_dir, package):
        super().__init__(bin_dir)
        self.package = package

    def build(self, revision):
        return self.package

    def up(self):
        super().up()
        for node in self.nodes.values():
            # The nodes reach no mirror, so apt must not know of newer packages.
            node.write("/etc/apt/apt.conf.d/99no-sources", 'Dir::Etc::sourcelist "/dev/null"; Dir::Etc::sourceparts "/dev/null";\n')
            node.boot()
            node.run(["dpkg", "--no-triggers", "--install", "/root/clusterd.deb"], timeout=300)
