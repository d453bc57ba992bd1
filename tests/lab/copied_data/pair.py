"""Two lab nodes whose group runs the writer of tests/stores on copied directories, with the checker and an operator."""
import collections
import contextlib
import json
import pathlib
import shlex
import shutil
import time

import config
from copied_data import TESTS
from planned_moves import move_when_possible
from replication.adapter import DATA, timing_element
from replication.data_disk import DataDisk
from replication.pair import Violation, status_of, is_outvoted
from stores.checker import Checker
from stores.model import STORES
from tools import LabError, wait_for
from var_lib import give_own_var_lib, inside

GROUP = "app"
ROOT = "/var/lib/stores"
COPIES = "/var/lib/clusterd-data/copies"
PERMIT_S = 4
LIMIT_S = 120
WRITE = ["env", "TMPDIR=/run", "/usr/bin/python3", "-B", str(TESTS / "stores/write")]
# This file travels with the data. Until that is adopted, the other node must not start a history of its own.
GENUINE = f"{ROOT}/mail/genuine"
APPLICATION = f"""test -e {GENUINE} || exec sleep infinity
exec {shlex.join(WRITE)} {ROOT} /run/lab/writes.jsonl
"""


def cluster_xml(resources, permit_s=PERMIT_S):
    nodes = "".join(f'  <node name="{name}"> <link address="{config.HEARTBEAT_NET}.{host}"/> '
                    f'<link address="{config.SERVICE_NET}.{host}"/> </node>\n' for host, name in enumerate(config.NODES, 1))
    return f"""<cluster name="lab" version="1">
{nodes}  <quorum disk="/run/quorum"/>
  {timing_element(permit_s)}
  <group name="{GROUP}" preferred="alpha" failback="never" failover-limit="100">
    {resources}
  </group>
</cluster>
"""


def writer_xml(depends=()):
    after = f' depends="{" ".join(depends)}"' if depends else ""
    return f'<process name="writer" command="/bin/sh /run/lab/application"{after}> <restart limit="100"/> </process>'


def stores_xml(max_loss_s):
    """One element for each store, so that a moment has to span three directories."""
    data = [f'<data name="{name}" path="{ROOT}/{name}" storage="copy" max-loss="{max_loss_s}s"/>' for name in STORES]
    return "\n    ".join([*data, writer_xml(STORES)])


def prepare_node(node, disk_mib):
    """The node gets one disk for /var/lib, which loses unflushed data in a power cut."""
    node.data_disk = DataDisk(node, disk_mib, [])
    node.run(["sh", "-ec", "\n".join(node.data_disk.boot_commands)])
    give_own_var_lib(node, f"{DATA}/var-lib")


def prepare_stores(node):
    for name in STORES:
        inside(node, f"{ROOT}/{name}").mkdir(parents=True)
    pathlib.Path(node.directory, "application").write_text(APPLICATION)


def copying_jobs(node, with_children=True):
    jobs = [each for each in node.processes("cluster-job") if each.arguments[1:3] == ["job", "copies"]]
    return [each for each in jobs if with_children or each.parent not in {job.pid for job in jobs}]


class StoresPair:
    """Use it as `with StoresPair(run) as pair:` in a scenario with `daemons=False`. The group then runs on alpha."""
    disk_mib = 512

    def __init__(self, run, max_loss_s=30, resources=None):
        self.run, self.lab, self.max_loss_s = run, run.lab, max_loss_s
        self.nodes = list(self.lab.nodes.values())
        self.resources = resources or stores_xml(max_loss_s)
        self.checker = Checker(*(f"{node.directory}/writes.jsonl" for node in self.nodes))
        self.counts = collections.Counter()
        self.cause = "fault"  # The kind of the current fault.
        self.ages_s = collections.defaultdict(list)  # For each kind, the time that the lost writes spanned.
        self._copied = []  # Pairs of times: from the first, the standby was known to have every write before the second.

    def prepare(self, node):
        prepare_node(node, self.disk_mib)
        prepare_stores(node)

    def __enter__(self):
        xml = cluster_xml(self.resources)
        self.lab.write_config(config.with_private_links(xml) if "<redis " in xml else xml)
        self.lab.prepare_cluster()
        for node in self.nodes:
            self.prepare(node)
        inside(self.run.alpha, GENUINE).touch()
        try:
            for node in self.nodes:
                node.run(["sync", "--file-system", DATA])
                node.start()
            self.settle(self.run.alpha)
            self.check()
        except BaseException:
            self._keep_evidence()
            raise
        return self

    def __exit__(self, kind, *_):
        self.run.numbers.update(self.counts, acknowledged=self.checker.acknowledged())
        self.run.notes["ages_s"] = self.ages_s
        if kind or self.run.wrong:
            self._keep_evidence()

    def _keep_evidence(self):
        for node in self.nodes:
            with contextlib.suppress(LabError):
                pathlib.Path(node.directory, "status.json").write_text(json.dumps(status_of(node), indent=1))
                print(node.ctl("status").stdout, flush=True)
                pathlib.Path(node.directory, "files.log").write_text(node.run(["ls", "-lAR", "/var/lib"], check=False).stdout)

    # ---- Looking at the pair.

    @staticmethod
    def wait(what, condition, every=0.2):
        return wait_for(what, condition, LIMIT_S, every)

    def other(self, node):
        return next(each for each in self.nodes if each is not node)

    @staticmethod
    def group(node):
        return next(each for each in status_of(node)["groups"] if each["name"] == GROUP)

    @staticmethod
    def marks(seen_by):
        """For each resource with an outdated copy, the name of that copy's node."""
        return {each["mirror"]: each["node"] for each in status_of(seen_by).get("old_copies", [])}

    @staticmethod
    def findings(node, code):
        return [each["message"] for each in status_of(node)["diagnosis"]["findings"] if each["code"] == code]

    def wait_for_write(self, node):
        since = time.time()
        self.wait(f"a write on {node.name}", lambda: self.checker.writing_host(since) == node.name)

    def refuses(self, node):
        """Whether the node is without its peer, and does not run the group because its copy is outdated."""
        status = status_of(node)
        return is_outvoted(status) or (status["leader"] == node.name and node.name in self.marks(node).values()
                                       and any(each["state"] == "down" for each in status["nodes"]))

    @staticmethod
    def _require_ready_standby(status):
        findings = status["diagnosis"]["findings"]
        if (status.get("old_copies") or any(each["state"] != "up" for each in status["nodes"])
                or any(each["code"] == "group-held" for each in findings)):
            raise LabError(f"{status['node']} reports {[each['message'] for each in findings]}")

    def settle(self, owner=None):
        """Waits until the group is writing and the standby has a moment from after this call. Returns the owner."""
        began = time.time()

        def look():
            groups = [self.group(node) for node in self.nodes]
            self.reset_if_failed(groups[0])
            writing = self.checker.writing_host(began)
            seen = {(each["state"], each["owner"]) for each in groups}
            if seen != {("online", writing)} or owner not in (None, self.lab[writing]):
                raise LabError(f"the group is {seen}, and the writer runs on {writing}")
            for node in self.nodes:
                self._require_ready_standby(status_of(node))
            waited_ms = (time.time() - began) * 1000
            group = self.group(self.lab[writing])
            shown = {each["resource"]: each["standby_age_ms"] for each in group.get("data", [])}
            ages = [shown.get(each["name"]) for each in group["resources"] if each["type"] == "data"]
            if any(age is None or not 0 <= age < waited_ms for age in ages):
                raise LabError(f"the standby's ages are {ages} ms")
            return self.lab[writing]
        found = self.wait("a writing group and a current standby", look)
        self.note_copied(began)
        if mounts := [each for each in self.other(found).mounts() if each.startswith(ROOT)]:
            raise Violation(f"the standby has mounted {mounts}")
        return found

    # ---- The operator.

    def reset_if_failed(self, group):
        has_failed = group["state"] == "failed" or any(each["state"] == "failed" for each in group["resources"])
        if has_failed and self.nodes[0].ctl("reset", GROUP).returncode == 0:
            self.counts["resets"] += 1
            self.run.step(f"  reset the group, which was {group['state']}")

    def move(self, target):
        """A move is refused until the target's next look has shown that its first copy is there."""
        move_when_possible(target, GROUP, target, LIMIT_S)
        self.settle(target)

    def accept_loss(self, node):
        """One command covers all directories of the group."""
        name = min(self.marks(node))
        node.ctl("copy", "accept-loss", name, input=name + "\n", check=True, timeout=LIMIT_S)
        self.counts["losses_accepted"] += 1

    @staticmethod
    def kept_trees(node, store=""):
        return sorted(inside(node, COPIES).glob(f"*{store}/kept-*"))

    def delete_kept_trees(self):
        for node in self.nodes:
            for tree in self.kept_trees(node):
                shutil.rmtree(tree)
                self.counts["kept_trees"] += 1

    # ---- The promises.

    def note_copied(self, until):
        """No later fault may lose a write from before that time, whatever max-loss allows."""
        self._copied.append((time.time(), until))

    def check(self, max_age_s=None, unflushed=True):
        """Judges the writer's starts since the last call, as Checker.check() does, and returns them."""
        starts = self.checker.check(max_age_s, unflushed)
        self.counts.update(starts=len(starts), lost=sum(start.lost for start in starts))
        for start in starts:
            if any(known < start.time and start.lost_since < until for known, until in self._copied):
                raise Violation(f"writes are lost that the standby was said to have: {start}")
            if start.lost:
                self.run.step(f"  {start.host} began without the last {start.lost} writes, of {start.age_s:.2f} s")
                self.ages_s[self.cause].append(round(start.age_s, 2))
        return starts

    def check_preserved(self, node):
        """The old owner's newest preserved trees must have the writes that the last failover lost."""
        scratch = pathlib.Path(node.directory, "preserved")
        scratch.mkdir()
        for store in ("sqlite", "ldap"):  # Each database must open with nothing but its preserved files.
            if not (trees := self.kept_trees(node, store)):
                raise Violation(f"{node.name} has preserved nothing of {store}")
            node.run(["cp", "--archive", f"{COPIES}/{trees[-1].parent.name}/{trees[-1].name}", f"/run/lab/preserved/{store}"])
        node.run([*WRITE, "/run/lab/preserved", "/run/lab/preserved/log", "--writes", "0"], check=False)
        self.checker.check_preserved(scratch / "log", self.kept_trees(node, "mail"))
        shutil.rmtree(scratch)
        self.counts["preserved_checked"] += 1
