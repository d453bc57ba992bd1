"""Measures the longest gap between two heartbeats of a node during each operation on a large configuration, for tests/bench/scale.

A sniffer on each node's switch port records when the node's heartbeats arrive, by the kernel's clock.
"""

import contextlib
import os
import statistics
import time
from collections.abc import Callable, Iterator
from dataclasses import dataclass

import config
from heartbeats import without_rests
from helper import Helper
from many import FILE, dummies, started
from node import Node
from runner import Run, Scenario
from tools import LabError, wait_for
from world import Lab

INTERVALS_MS = {"default": 50, "fast": 20}
# Work that follows an operation, such as the peer's handling of a report, belongs to that operation.
AFTERMATH_MS = 250
APPLY_ATTEMPTS = 5
GET_METRICS = """
import socket
with socket.socket(socket.AF_UNIX) as api:
    api.connect("/run/clusterd/clusterd.sock")
    api.sendall(b"GET /metrics?wait_ms=30000 HTTP/1.1\\r\\nHost: clusterd\\r\\nConnection: close\\r\\n\\r\\n")
    assert api.makefile("rb").read().startswith(b"HTTP/1.1 200")
"""


@dataclass
class Gap:
    """The time between two heartbeats of one node."""

    node: str
    start_ms: float  # CLOCK_REALTIME
    length_ms: float


def wall_ms() -> float:
    return time.time() * 1000


def longest_gap(node: str, arrivals: list[float], start_ms: float, end_ms: float) -> Gap:
    """Returns the longest gap that overlaps the given period."""
    pairs = zip(arrivals, arrivals[1:], strict=False)
    gaps = [Gap(node, earlier, later - earlier) for earlier, later in pairs if later > start_ms and earlier < end_ms]
    return max(gaps, key=lambda gap: gap.length_ms)


class Operations:
    """Performs the operations on a running pair, and keeps the longest gap of each repetition."""

    def __init__(self, run: Run, xml: Callable[..., str], count: int, stack: contextlib.ExitStack) -> None:
        self.run = run
        self.xml = xml
        self.count = count
        self.stack = stack
        self.sniffers: dict[str, Helper] = {}  # By the name of the sender.
        self.gaps: dict[str, list[Gap]] = {}
        self.sniff(run.alpha)
        self.sniff(run.beta)

    def sniff(self, node: Node) -> None:
        """A power cut removes the node's port, so the node needs a new sniffer after each boot."""
        lab = self.run.lab
        sniffer = Helper(lab, lab.hub, "heartbeats.py", lambda path: [node.port(1), path, "7780"], instance=node.name)
        self.sniffers[node.name] = self.stack.enter_context(sniffer)
        wait_for(f"a heartbeat of {node.name}", lambda: len(sniffer.lines()) > 1)

    @contextlib.contextmanager
    def measuring(self, operation: str, *senders: Node) -> Iterator[None]:
        """Measures the heartbeats of the given nodes, or else of both nodes."""
        sniffers = {node.name: self.sniffers[node.name] for node in senders} or self.sniffers
        start_ms = wall_ms()
        yield
        end_ms = wall_ms() + AFTERMATH_MS
        time.sleep(AFTERMATH_MS / 1000)
        wait_for("the next heartbeats", lambda: all(each.lines()[-1] > end_ms for each in sniffers.values()), every=0.05)
        gaps = [longest_gap(name, sniffer.lines()[1:], start_ms, end_ms) for name, sniffer in sniffers.items()]
        self.gaps.setdefault(operation, []).append(max(gaps, key=lambda gap: gap.length_ms))

    def apply(self, count: int, restart_limit: int = 3) -> None:
        """A long gap makes the nodes lose contact, which interrupts the command. The table shows that gap, so the run continues."""
        alpha = self.run.alpha
        with open(os.path.join(alpha.directory, os.path.basename(FILE)), "w") as file:
            file.write(self.xml(extra=dummies(count), restart_limit=restart_limit))
        for _ in range(APPLY_ATTEMPTS):
            result = alpha.ctl("apply", "--yes", FILE, timeout=600)
            if result.returncode == 0:
                return
            wait_for("the nodes to join again", lambda: self.run.permit(alpha) == "joined", every=0.2)
        raise LabError(f"apply failed {APPLY_ATTEMPTS} times: {result.stderr.strip()}")

    def wait_until_settled(self, *nodes: Node) -> None:
        """Waits until the given nodes, or else both nodes, see all groups online. After a long gap, the owner may have changed."""
        watched = nodes or (self.run.alpha, self.run.beta)
        wait_for("all dummies", lambda: sum(len(started(node)) for node in watched) == self.count, limit=300, every=0.2)

        def is_settled(node: Node) -> bool:
            status = self.run.view(node)
            joined = bool(nodes) or status["permit"]["source"] == "joined"
            return joined and all(group["state"] == "online" and not group["draining_to"] for group in status["groups"])

        for node in watched:
            wait_for(f"{node.name} to see all groups online", lambda node=node: is_settled(node), limit=300, every=0.2)

    def drain(self, node: Node) -> None:
        """The command fails if the nodes lose contact, so the result is read from the status."""
        def is_drained() -> bool:
            node.ctl("pause", node.name, "--drain", timeout=600)
            self.wait_until_settled()
            return not started(node)

        wait_for(f"{node.name} to be drained", is_drained, limit=300)

    def return_groups_to_alpha(self) -> None:
        beta = self.run.beta
        if started(beta):
            self.drain(beta)
            beta.ctl("resume", "beta", check=True)

    def replace_worker(self, node: Node, how: Callable[[], object]) -> None:
        old = node.the("clusterd-worker").pid
        how()
        wait_for("the new worker", lambda: node.the("clusterd-worker").pid != old and node.status(), every=0.3)
        self.wait_until_settled()

    def query(self) -> None:
        alpha = self.run.alpha
        with self.measuring("status"):
            alpha.ctl("--json", "status", check=True)
        with self.measuring("metrics"):
            alpha.run(["python3", "-c", GET_METRICS])
        with self.measuring("plan the loss of a node"):
            alpha.ctl("plan", "fail", "alpha", check=True)
        with self.measuring("check-standby"):
            alpha.ctl("check-standby")

    def repeat_once(self) -> None:
        """Begins and ends with a small configuration."""
        alpha, beta = self.run.alpha, self.run.beta
        with self.measuring("no operation"):
            time.sleep(0.5)
        with self.measuring("add all resources"):
            self.apply(self.count)
            self.wait_until_settled()
        self.return_groups_to_alpha()
        with self.measuring("change one attribute"):
            self.apply(self.count, restart_limit=4)
        self.query()
        for operation, node, how in (("reload the owner", alpha, alpha.reload), ("reload the standby", beta, beta.reload),
                                     ("kill the owner's worker", alpha, alpha.kill_worker)):
            with self.measuring(operation):
                self.replace_worker(node, how)
            self.return_groups_to_alpha()
        with self.measuring("move all groups"):
            self.drain(alpha)
        alpha.ctl("resume", "alpha", check=True)
        with self.measuring("take over all groups", alpha):
            beta.power_cut()
            self.wait_until_settled(alpha)
        with self.measuring("admit the returning node", alpha):
            beta.power_on()
            self.wait_until_settled()
        self.sniff(beta)
        with self.measuring("remove all resources"):
            self.apply(0)


def measure_gaps(programs: str, count: int, repetitions: int, timing: str) -> dict[str, list[Gap]]:
    """Returns the longest gap of each repetition, by operation."""

    def xml(**options: object) -> str:
        return without_rests(config.cluster_xml(health=False, timing=timing, **options), INTERVALS_MS[timing])

    lab = Lab(programs, xml=xml())
    try:
        lab.up()
        lab.prepare_cluster()
        run = Run(lab, Scenario(measure_gaps, "bench", "fault", True, True, {}))
        run.start_both()
        with contextlib.ExitStack() as stack:
            operations = Operations(run, xml, count - 2, stack)
            for _ in range(repetitions):
                operations.repeat_once()
        return operations.gaps
    finally:
        lab.down()


def gaps_table(gaps: dict[str, list[Gap]], count: int, timing: str) -> str:
    """A heartbeat may be one interval late, so the goal for a gap is two intervals."""
    interval = INTERVALS_MS[timing]
    lines = [
        f"The longest gap between two heartbeats, with {count:,} resources and the profile `{timing}`.",
        f"The interval is {interval} ms, and the goal is a gap of at most {2 * interval} ms.",
        "",
        "| Operation | Median, ms | Worst, ms | Repetitions within the goal |",
        "|---|---:|---:|---:|",
    ]
    for operation, found in gaps.items():
        lengths = [gap.length_ms for gap in found]
        within = sum(length <= 2 * interval for length in lengths)
        lines.append(f"| {operation} | {statistics.median(lengths):.0f} | {max(lengths):.0f} | {within} of {len(lengths)} |")
    return "\n".join(lines) + "\n"
