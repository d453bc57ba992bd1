"""Random faults of a node's data disk, which last until the healthy node serves."""
import random
import time
from collections.abc import Callable
from typing import Any

from node import Node
from replication.pair import Violation, status_of

DISK_FAULTS = ("failing_disk", "hanging_disk", "lasting_full_disk")


def storage_findings(seen_by: Node, ill: Node) -> list[str]:
    findings = status_of(seen_by)["diagnosis"]["findings"]
    return [each["message"] for each in findings
            if each["code"] in ("storage-failed", "storage-stalled") and f"On {ill.name}," in each["message"]]


def is_outdated(node: Node) -> bool:
    status = status_of(node)
    copies = [copy for group in status["groups"] for each in group["resources"]
              for copy in each.get("replication", {}).get("copies", []) if copy["outdated_since"] is not None]
    return any(each["node"] == node.name for each in copies + status.get("old_copies", []))


class DiskFaults:
    """A part of the class Fault, for copied directories and for databases. That class also provides `pair`."""

    victim: Node
    dice: random.Random

    def _serves_from_now(self, node: Node) -> Callable[[], bool]:
        """Returns a condition that is true once the node has acknowledged a new write."""
        raise NotImplementedError

    def _disk_is_ill(self, loses_cache: bool) -> None:
        """The fault has just begun."""

    def _suffer(self, inject: Callable[[], None], loses_cache: bool = False) -> None:
        healthy = self.pair.other(self.victim)
        self.pair.wait("a current copy on the healthy node", lambda: not is_outdated(healthy))
        inject()
        began = time.monotonic()
        self._disk_is_ill(loses_cache)
        named = self._await("status to name the disk", lambda: storage_findings(healthy, self.victim))
        self.pair.run.step(f"  after {time.monotonic() - began:.0f} s: {named[0]}")
        self._await(f"{healthy.name} to serve while the fault lasts", self._serves_from_now(healthy))
        self.pair.run.step(f"  after {time.monotonic() - began:.0f} s, {healthy.name} serves")
        self.victim.data_disk.repair()
        self.pair.wait("status to drop the fault", lambda: not storage_findings(healthy, self.victim))

    def _await(self, what: str, condition: Callable[[], Any]) -> Any:
        def look() -> Any:
            if self.victim.data_disk.is_full:  # Deleted files free some blocks.
                self.victim.data_disk.fill()
            if is_outdated(self.pair.other(self.victim)):
                raise Violation(f"the disk of {self.victim.name} is ill, but the other node's copy was marked as outdated")
            return condition()
        return self.pair.wait(what, look)

    def failing_disk(self) -> None:
        self._suffer(lambda: self.victim.data_disk.fail(below_filesystem=self.dice.random() < 0.5), loses_cache=True)

    def hanging_disk(self) -> None:
        self._suffer(self.victim.data_disk.hang)

    def lasting_full_disk(self) -> None:
        self._suffer(self.victim.data_disk.fill)
