"""Two lab nodes that run a replicated resource, with a writer, the checks, and an operator who answers refusals."""
import collections
import contextlib
import http.client
import json
import os
import socket
import time

import config
from replication.data_disk import DataDisk
from replication.history import overlapping_primaries, stale_primaries
from replication.writer import ADDRESSES, FLOATING, Pace, Writer, in_network_of
from tools import LabError, alive, boot_ms, identity, wait_for

LIMIT_S = 180
POLL_S = 0.2
REFUSAL_STANDS_S = 2  # The decision follows the nodes' reports, so a refusal counts only when it has lasted this long.


class Violation(Exception):
    """A promise is broken. Unlike a LabError, this ends a wait at once."""


def status_of(node):
    """Asks the daemon's socket, which costs much less than running clusterctl in the node."""
    if not node.on():
        raise LabError(f"{node.name} is off")
    try:
        with socket.socket(socket.AF_UNIX) as local:
            local.settimeout(30)
            local.connect(f"/proc/{node.init[0]}/root/run/clusterd/clusterd.sock")
            connection = http.client.HTTPConnection("localhost")
            connection.sock = local
            connection.request("GET", "/v1/status")
            response = connection.getresponse()
            if response.status != 200:
                raise LabError(f"{node.name} has no status: {response.read()!r}")
            return json.load(response)
    except (OSError, http.client.HTTPException) as error:
        raise LabError(f"{node.name} has no status: {error}") from error


def is_outvoted(status):
    """Whether the node's data is outdated, and its absent peer has taken the only vote for that reason."""
    return any(each["code"] == "vote-returned" and "outdated" in each["message"] for each in status["diagnosis"]["findings"])


class Pair:
    """Use it as `with Pair(run, adapter) as pair:` in a scenario with `daemons=False`. The end of the block runs check()."""

    def __init__(self, run, adapter, *, start=True, write_interval_s=0.05):
        self.run, self.lab, self.adapter = run, run.lab, adapter
        self._restored = 0
        self.nodes = list(self.lab.nodes.values())
        self.counts = collections.Counter()
        self.writer = None
        self._starts, self._write_interval_s = start, write_interval_s
        self._gone = set()  # Acknowledged writes that were found missing.
        self._loss_accepted = False
        self._servers = {}  # Each node's server process when the pair last settled.
        self._refusing_since = None

    def prepare(self):
        xml = self.adapter.cluster_xml(config.quorum_of(self.lab.disk_kind))
        self.lab.write_config(config.with_private_links(xml) if self.run.declares_private_links else xml)
        self.lab.prepare_cluster()
        for node in self.nodes:
            node.data_disk = DataDisk(node, self.adapter.disk_mib, self.adapter.boot_commands(node))
            node.run(["sh", "-ec", "\n".join(node.data_disk.boot_commands)])
            self.adapter.prepare(node)
            node.run(["sync", "--file-system", "/run/data"])

    def __enter__(self):
        self.prepare()
        if self._starts:
            with self._keeping_evidence():
                self.start()
        return self

    def __exit__(self, kind, error, _):
        with self._keeping_evidence():
            if kind is None and self.writer:
                self.check()
        self._finish(failed=kind is not None)

    @contextlib.contextmanager
    def _keeping_evidence(self):
        try:
            yield
        except BaseException:
            self._finish(failed=True)
            raise

    def _finish(self, failed):
        if self.writer:
            self.writer.stop()
            acks = self.writer.acks()
            self.counts.update(acknowledged=len(acks), confirmed=sum(ack.confirmed for ack in acks))
        self.run.numbers.update({"lost": 0, **self.counts})
        for node in self.nodes if failed else []:
            with contextlib.suppress(LabError), open(os.path.join(node.directory, "status.json"), "w") as file:
                json.dump(node.status(), file, indent=1)
                print(node.ctl("status").stdout, flush=True)

    def start(self):
        """Starts clusterd on both nodes, creates the schema and starts the writer."""
        for node in self.nodes:
            node.start(wait=False)
        self.start_writer()
        self.settle()

    def start_writer(self):
        self.wait("the schema to be created", lambda: self.ask(self.adapter.create_schema) or True)
        self.writer = Writer(self.lab, self.adapter, Pace(self._write_interval_s))

    # ---- Looking at the pair.

    def wait(self, what, condition, limit=LIMIT_S, every=POLL_S):
        return wait_for(what, condition, limit, every)

    def other(self, node):
        return next(each for each in self.nodes if each is not node)

    def in_client(self):
        """A context in which this thread's new sockets belong to the client."""
        return in_network_of(self.lab.client_holder[0])

    def ask(self, function, target=FLOATING):
        """Calls function(connection) as the client. The target is FLOATING or a node's name. A failure is a LabError."""
        try:
            with self.in_client(), contextlib.closing(self.adapter.connect(ADDRESSES[target])) as connection:
                return function(connection)
        except Exception as error:  # Each client library has its own exceptions.
            raise LabError(f"the {target} address: {type(error).__name__}: {error}") from error

    status = staticmethod(status_of)

    def group(self, node):
        return next(group for group in self.status(node)["groups"] if group["name"] == self.adapter.group)

    def replication(self, node):
        """The resource's member `replication` in the node's status."""
        return self._replication_in(self.group(node))

    def _replication_in(self, group):
        resource = next(each for each in group["resources"] if each["name"] == self.adapter.resource)
        if "replication" not in resource:
            raise LabError(f"the status of {resource['name']} has no member 'replication'")
        return resource["replication"]

    def copy(self, node, seen_by=None):
        return next(each for each in self.replication(seen_by or node)["copies"] if each["node"] == node.name)

    def server(self, node):
        """The identity of the server's main process, or None."""
        processes = self.adapter.server_processes(node)
        pids = {each.pid for each in processes}
        return next((identity(each.pid) for each in processes if each.parent not in pids), None)

    def wait_for_write(self, since=None, target=FLOATING, confirmed=False):
        """Waits until a write that began after `since` (boot_ms, by default now) is acknowledged, and returns the Ack."""
        since = boot_ms() if since is None else since
        return wait_for("an acknowledged write", lambda: self.writer.first_ack(since, target, confirmed), LIMIT_S)

    def settle(self, primary=None):
        """Waits for a primary, a current replica and confirmed writes, and returns the primary's node.

        On the way, the harness does what an operator must do: it answers a justified refusal, discards a kept copy, and resets
        a failed group.
        """
        began = boot_ms()
        self._refusing_since = None

        def look():
            groups = [self.group(node) for node in self.nodes]
            self._operate(groups[0])
            for group in groups:
                seen = self._replication_in(group)
                healthy = all(each["current"] and each["role"] in ("primary", "replica") for each in seen["copies"])
                if not healthy or group["state"] != "online" or seen["primary"] != (primary or groups[0]["owner"]):
                    raise LabError(f"the group is {group['state']}: {seen['summary']}")
            for target in (FLOATING, seen["primary"]) if self.writer else ():
                self.writer.first_ack(began, target, confirmed=not self.adapter.may_lose)
            return self.lab[seen["primary"]]
        found = self.wait(f"a primary{f' on {primary}' if primary else ''} and a current replica", look)
        self._servers = {node.name: self.server(node) for node in self.nodes}
        return found

    def begin_on_alpha(self):
        """Settles with the primary on alpha. Beta gets the group if beta starts a moment earlier."""
        if self.settle() is not self.run.alpha:
            self.run.alpha.ctl("move", self.adapter.group, "--to", "alpha", check=True, timeout=LIMIT_S)
            self.settle("alpha")

    # ---- The operator.

    def _operate(self, group):
        seen = self._replication_in(group)
        if group["state"] in ("failed", "partial-online") and self.nodes[0].ctl("reset", self.adapter.group).returncode == 0:
            self.counts["resets"] += 1
        if not self.adapter.accepts_loss and self.refuses(self.nodes, seen):
            self.accept_loss(self.lab[seen["last_primary"]])
        for copy in seen["copies"]:
            if copy["role"] == "stopped" and not seen["primary"] and self.adapter.repair(self.lab[copy["node"]], copy["progress"]):
                self.run.step(f"  repaired by hand: {copy['progress']}")
            if copy["kept"] and seen["primary"] and copy["role"] != "unknown":
                self.copy_command(self.lab[copy["node"]], "discard")
                self.counts["discards"] += 1

    def refuses(self, nodes, seen=None):
        """Whether the given nodes, which are all that run, refuse to promote. An unjustified refusal is a Violation."""
        if len(nodes) == 1 and is_outvoted(self.status(nodes[0])):
            self.counts["refusals"] += 1
            return True
        seen = seen or self.replication(nodes[0])
        copies = [each for each in seen["copies"] if self.lab[each["node"]] in nodes]
        stuck = all(not each["current"] and each["role"] in ("replica", "stopped") for each in copies)
        stuck = stuck and self.status(nodes[0])["leader"]  # A node without quorum has not decided anything yet.
        if not (self.adapter.managed and stuck and seen["last_primary"] and not seen["primary"]):
            self._refusing_since = None
            return False
        self._refusing_since = self._refusing_since or time.monotonic()
        if time.monotonic() - self._refusing_since < REFUSAL_STANDS_S or any(each["role"] != "replica" for each in copies):
            return False
        self.justify_refusal(copies, seen)
        return True

    def is_stranded(self, node):
        """Whether the node has lost the primary in the middle of a rebuild. Only the primary's return helps then."""
        seen = self.replication(node)
        own = next(each for each in seen["copies"] if each["node"] == node.name)
        is_unusable = own.get("incomplete") or (own["role"] == "stopped" and own["needs_rebuild"])
        return not seen["primary"] and not own["current"] and is_unusable

    def justify_refusal(self, copies, seen):
        for copy in copies:
            ended = self.adapter.copy_ends_with_process and not alive(self._servers.get(copy["node"]))
            outdated = copy["outdated_since"] is not None and copy["node"] != seen["last_primary"]
            if not ended and not outdated:
                raise Violation(f"nothing is promoted, although the copy on {copy['node']} is intact: {seen['summary']}")
        self._refusing_since = None
        self.counts["refusals"] += 1
        self.run.step(f"  justified refusal: {seen['summary']}")

    def accept_loss(self, node, verb="accept-loss"):
        """The next check() forgives the writes that are missing then."""
        self._loss_accepted = True
        self.copy_command(node, verb)
        self.counts["losses_accepted"] += 1

    def give_up(self, keys, restored):
        """The operator has restored a backup that lacks these writes, at the time `restored` (boot_ms)."""
        self._restored = restored
        self._gone.update(keys)
        self.counts["given_up_by_restore"] += len(keys)

    def copy_command(self, node, verb, *options):
        node.ctl("copy", verb, self.adapter.resource, *options, input=self.adapter.resource + "\n", check=True, timeout=LIMIT_S)

    # ---- The promises.

    def promised_keys(self):
        return {ack.key for ack in self.writer.acks() if ack.confirmed} - self._gone

    def stored_keys(self):
        return set(self.wait("the primary to list its keys", lambda: self.ask(self.adapter.keys)))

    def compare_copies(self):
        """Waits until each node has every key that the other node has."""
        def equal():
            keys = {node: set(self.ask(self.adapter.keys, node.name)) for node in self.nodes}
            for node in self.nodes:
                lacking = keys[self.other(node)] - keys[node]  # The writer may have added these meanwhile.
                if lacking and not self.ask(lambda each: all(self.adapter.contains(each, key) for key in lacking), node.name):
                    raise LabError(f"{node.name} lacks {len(lacking)} keys, from {min(lacking)} to {max(lacking)}")
            return True
        self.wait("the copies to be equal", equal)

    def check(self):
        """Raises a Violation if the primary lacks a confirmed write, or if two primaries have accepted writes.

        Returns the acknowledged writes that have gone missing since the last check without breaking a promise.
        """
        def read():
            acks = list(self.writer.acks())
            return acks, self.ask(lambda connection: (self.adapter.write(connection, -round(boot_ms())),
                                                      set(self.adapter.keys(connection)))[1])
        acks, stored = self.wait("the primary to list its keys", read)  # The write proves that a primary answers.
        # The kernel can deliver the old server's last answer after the restore, when the address has returned.
        self._gone.update(ack.key for ack in acks if ack.began < self._restored < ack.ended and ack.key not in stored)
        missing = [ack for ack in acks if ack.key not in stored and ack.key not in self._gone]
        lost = [ack for ack in missing if ack.confirmed]
        self._gone.update(ack.key for ack in missing)
        self.counts.update({"given_up" if self._loss_accepted else "lost": len(lost), "unconfirmed_lost": len(missing) - len(lost)})
        if lost and not self._loss_accepted and not self.adapter.may_lose:
            raise Violation(f"{len(lost)} confirmed writes are lost, from {lost[0]} to {lost[-1]}")
        self._loss_accepted = False
        for problem in overlapping_primaries(acks) + stale_primaries(acks, self._gone):
            raise Violation(f"two primaries: {problem}")
        return missing
