"""A pair of real clusterd nodes under User-Mode Linux, with a quorum disk and the group "app"."""
import contextlib
import json
import os
import time

from machines import LabError, Machine, new_room, wait_for
from stores.checker import Broken, Checker

DATA = "/srv/stores"
VOLUME = "/var/lib/clusterd-data/volumes/app-volume"
FILE = "/var/lib/clusterd-data/mirrors/app-volume.img"
# The working directory makes the writer wait on a node that lacks the stores.
WRITER = f"""<process name="writer" working-directory="{DATA}/mail" stop-timeout="60s"
  command="/bin/sh -c 'exec /usr/bin/python3 -B /host/stores/write {DATA} /host/$(uname -n).log --interval 0.2'">
  <restart limit="1000"/></process>"""
CONFIGURATION = """<cluster name="mirrored">
  <node name="alpha"><link address="192.0.2.1"/></node>
  <node name="beta"><link address="192.0.2.2"/></node>
  <quorum disk="/dev/ubdb"/>
  <timing heartbeat="{heartbeat}ms" suspect="{suspect}ms" permit="{permit}ms" kill="{kill}ms"/>
  <group name="app" preferred="alpha" order="{order}">
    {resources}
  </group>
</cluster>
"""
STARTED = time.monotonic()
BLOCKED_TASKS = """grep . /sys/block/*/inflight
for each in $(grep -l '^State:.D' /proc/*/task/*/status); do head -n 14 "${each%/*}/comm" "${each%/*}/stack"; done"""


def say(text):
    print(f"{time.monotonic() - STARTED:6.1f} s  {text}", flush=True)


def expect(condition, text):
    if not condition:
        raise LabError(text)


def new_image(path, size):
    path.touch()
    os.truncate(path, size)
    return path


class Pair:
    """With `spare_disk` bytes, each node has its own /dev/ubdc. `shared_disk` is one disk for both, and comes next.

    Without systemd, the script `at_boot` runs before each start of the daemon."""
    machine_class = Machine

    def __init__(self, room, *, resources=WRITER, order="depends", permit_s=8, spare_disk=0, shared_disk=0, at_boot="",
                 **machine):
        self.room, self.shared, self.permit_s, self.at_boot = room, room / "shared", permit_s, at_boot
        common = [new_image(room / "common.img", shared_disk)] if shared_disk else []
        self.nodes = []
        for number, name in enumerate(("alpha", "beta"), 1):
            spare = [new_image(room / f"{name}-spare.img", spare_disk)] if spare_disk else []
            disks = [new_image(room / "quorum.img", 16 << 20), *spare, *common]
            self.nodes.append(self.machine_class(room, name, number, disks=disks, **machine))
        self.alpha, self.beta = self.nodes
        permit = permit_s * 1000
        (self.shared / "cluster.xml").write_text(CONFIGURATION.format(
            heartbeat=permit // 16, suspect=permit // 3, permit=permit, kill=permit // 8, resources=resources, order=order))
        self.checker = Checker(*(self.shared / f"{node.name}.log" for node in self.nodes))

    def start(self, on_alpha=f"mkdir -p {DATA}/mail"):
        for node in self.nodes:
            node.power_on()
        self.alpha.await_boot()
        self.alpha.run(f"clusterctl key new /host/key; clusterctl quorum init /dev/ubdb --cluster mirrored; {on_alpha}")
        self.beta.await_boot()
        for node in self.nodes:
            node.run("install -m 600 /host/key /host/cluster.xml /etc/clusterd; sync")
            if node.systemd:
                node.run("systemctl enable clusterd; sync; systemctl start --no-block clusterd")
            node.run(self.at_boot)
            self.start_daemon(node)
        wait_for("the daemon", lambda: self.status(self.alpha), 60, 1)
        self.await_owner(self.alpha)

    @staticmethod
    def start_daemon(node):
        if not node.systemd:
            node.run(f"mkdir -p /run/clusterd; clusterd --node {node.name} --log-format text &>>/host/{node.name}.journal &")

    def power_on(self, *nodes, before=None):
        """`before` has further scripts by node, which run before the daemons start."""
        for node in nodes:
            node.power_on()
        for node in nodes:
            node.await_boot()
            node.run(self.at_boot + "\n" + (before or {}).get(node, ""))
        for node in nodes:
            self.start_daemon(node)

    def other(self, node):
        return self.nodes[1 - self.nodes.index(node)]

    def ctl(self, arguments, node=None):
        return (node or next(each for each in self.nodes if each.is_on())).run(f"clusterctl --timeout 5min {arguments}", 400)

    def show(self, arguments, node=None):
        output = self.ctl(arguments, node)
        say(f"clusterctl {arguments}\n{output}")
        return output

    def refuses(self, arguments, text, node=None):
        status, output = (node or self.alpha).attempt(f"clusterctl {arguments}")
        expect(status != 0 and text in " ".join(output.split()), f"clusterctl {arguments} should refuse with '{text}':\n{output}")
        say(f"clusterctl {arguments}\n{output}")

    def status(self, node=None):
        node = node or next(each for each in self.nodes if each.is_on())
        output = node.attempt("clusterctl status --json")[1]
        expect(output.startswith("{") and '"groups"' in output, f"{node.name} has no status: {output}")
        return json.loads(output)

    def await_owner(self, node):
        def is_owner():
            group = self.status(node)["groups"][0]
            return group["owner"] == node.name and group["state"] in ("online", "degraded")
        wait_for(f"the group on {node.name}", is_owner, 240, 1)

    def await_writes(self, node=None):
        """Returns the node whose writer has had a write acknowledged from now on, with no earlier one lost."""
        since = time.time()
        wanted = [each.name for each in ([node] if node else self.nodes)]
        try:
            wait_for(f"a write on {' or '.join(wanted)}", lambda: self.checker.writing_host(since) in wanted, 300, 0.1)
            self.checker.check()
        except Broken as broken:
            raise LabError(broken) from None
        return next(each for each in self.nodes if each.name == self.checker.writing_host(since))

    def await_mirror(self):
        wait_for("two equal copies", lambda: all("UpToDate/UpToDate" in node.run("cat /proc/drbd") for node in self.nodes), 300, 1)
        wait_for("the end of the mark", lambda: not any("old_copies" in self.status(node) for node in self.nodes), 120, 2)

    def add_data(self, size="64M"):
        return self.show(f"add data {DATA} --group app --storage mirror --size {size} --name stores")

    def missing_bytes(self, node):
        """How much of the mirror's file is not allocated."""
        size, blocks = map(int, node.run(f"stat -c '%s %b' {FILE}").split())
        return max(size - blocks * 512, 0)

    def report(self):
        for node in self.nodes:
            console = node.console.read_text(errors="replace") if node.console.exists() else ""
            print(f"---- {node.name}\n{console.split('as init process')[-1][-3000:]}")
            journal = self.shared / f"{node.name}.journal"
            print(journal.read_text(errors="replace")[-6000:] if journal.exists() else "")
            with contextlib.suppress(LabError):
                more = "journalctl -u clusterd -n 40 --no-pager" if node.systemd else BLOCKED_TASKS
                print(node.attempt(f"set +e; cat /proc/drbd; clusterctl status; {more}", 30)[1] if node.is_on() else "It is off.")


@contextlib.contextmanager
def new_pair(bin_dir, in_memory=True, **options):
    with new_room(bin_dir, in_memory, Pair.machine_class) as room:
        pair = Pair(room, **options)
        try:
            yield pair
        except Exception:
            pair.report()
            raise
        finally:
            for node in pair.nodes:
                node.cut_power()
