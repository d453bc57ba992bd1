"""Two booted containers on a bare root, which have only our package, and a third one for command-line clients."""
import pathlib

from harness.domain_machine import DomainController
from harness.kernel_client import KernelClient
from harness.package_world import ADDRESSES, PackageWorld
from harness.setup_world import TIMING
from tools import run

REPOSITORY = "/mnt/debs"
APT_SOURCES = f"deb [trusted=yes] file:{REPOSITORY} ./\n"


def differences_of_beta(root):
    """The files that make beta another machine: the IDs that alpha gives to new accounts are taken."""
    files = {name: pathlib.Path(root, "etc", name).read_text() for name in ("passwd", "shadow", "group", "gshadow")}
    users, groups = ({int(line.split(":")[2]) for line in files[name].splitlines()} for name in ("passwd", "group"))
    for number in (*range(100, 130), *range(970, 1005)):
        name = f"other{number}"
        if number not in users:
            files["passwd"] += f"{name}:x:{number}:65534::/nonexistent:/usr/sbin/nologin\n"
            files["shadow"] += f"{name}:!:19000::::::\n"
        if number not in groups:
            files["group"] += f"{name}:x:{number}:\n"
            files["gshadow"] += f"{name}:!::\n"
    return {f"/etc/{name}": text for name, text in files.items()} | {"/etc/timezone": "Asia/Tokyo\n"}


class BareWorld(PackageWorld):
    """`nodes` has alpha and beta. `applications` is their number.

    `workstation`, `kernel_client` and `domain_controller` are on their network, and are not booted."""
    addresses, revisions = {**ADDRESSES, "workstation": "10.0.0.13"}, (1,)
    packages_of_nodes, loses_writes, timing = (), True, TIMING
    usual_warnings = ("quorum-slow", "cpu-starved")  # The machine of the test causes these, so they count as "all well".

    def __init__(self, bin_dir, package, root, applications, fanotify):
        super().__init__(bin_dir)
        self.package, self.root, self.fanotify, self.applications = package, root, fanotify, applications
        self.workstation = None
        self.kernel_client, self.domain_controller = KernelClient(self.base), DomainController(self.base, self.run_name)

    def build(self, revision):
        return self.package

    def make_disk(self, node):
        node.make_disk(str(self.root.path))
        node.write("/etc/apt/sources.list", APT_SOURCES)
        node.devices |= {REPOSITORY: str(self.root.pool)}
        node.system_calls += ["bpf", "@keyring"]
        for engine in ("containers", "docker"):  # The engines cannot keep their overlays on an overlay.
            node.devices[f"/var/lib/{engine}"] = f"{node.directory}/{engine}"
            pathlib.Path(node.directory, engine).mkdir()
        if self.fanotify:
            node.system_calls += ["fanotify_init", "fanotify_mark"]
        if node.name == "beta":
            for path, text in differences_of_beta(node.root).items():
                node.write(path, text)
            run(["ln", "-sf", "/usr/share/zoneinfo/Asia/Tokyo", node.root + "/etc/localtime"])

    def up(self):
        super().up()
        self.workstation = self.nodes.pop("workstation")
        for node in self.nodes.values():
            node.boot()
            node.run(["sh", "-ec", "dpkg --install /root/clusterd.deb; apt-get update"], timeout=300)

    def boot_others(self, names):
        for name in names:
            getattr(self, name).boot()
        if self.domain_controller.on():
            for node in (*self.nodes.values(), self.workstation):
                self.domain_controller.serve(node)
            if self.kernel_client.on():
                self.domain_controller.serve_client(self.kernel_client)

    def prepare(self, apps):
        """It is called when the pair exists, before the first application is installed."""

    def prepare_storage(self, app):
        app.options = (*app.options, "--storage", "copy")

    def down(self):
        if self.workstation:
            self.nodes["workstation"] = self.workstation
        self.kernel_client.down()
        self.nodes["dc"] = self.domain_controller
        return super().down()
