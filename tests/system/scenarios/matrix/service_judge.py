"""Plays one cell of the second axis. It judges only by what the clients meet, and by the number of moves."""
import contextlib
import json
import time

from harness.network import SERVICE
from harness.output import say
from harness.protect_steps import findings
from scenarios.matrix.judge import NOTICEABLE_PAUSE_S, Play, await_redundancy
from scenarios.matrix.service_faults import CIRCUMSTANCES, OPPOSITES, SERVICE_FAULTS, no_start
from scenarios.matrix.sites import GROUP
from tools import LabError, wait_for

LONGEST_OUTAGE_S, STEADY_S, SHORTEST_OUTAGE_S = 90, 10, 1
# A try takes a minute of outage, or five crashes. So these are long enough for one move more than is allowed.
TIME_FOR_ONE_MOVE_S, TIME_FOR_THREE_MOVES_S = 120, 240
HOLD_S = 30


class ServicePlay(Play):
    def __init__(self, site, cell, owner):
        super().__init__(site, cell, owner)
        self.client, self.earlier_moves = site.clients[0], set()
        self.earlier_moves = self.moves()

    def run(self):
        say(f"The owner is {self.owner.name}.")
        with self.check("setup"):
            self.play_fault()
        self.figures["outage"], self.moved = self.outage(self.began), len(self.moves())
        if self.moved > self.most_moves():
            self.failures.append(f"check moves: the group has moved {self.moved} times, and may move {self.most_moves()} times")
        with self.check("healing"):
            self.heal()
        with self.check("history"):
            self.expect_one_history(set())

    def heal(self):
        """These are the steps that status prints. Only a move shows that a start which has failed on the standby works again."""
        began, has_moved = time.time(), False

        def has_healed():
            nonlocal has_moved
            if getattr(self.cell, "fault", "") == "rejects-writes":
                self.site.repair_copy()
            owner = self.site.owner()
            if not has_moved and findings(owner, "start-failed"):
                has_moved = owner.run(["clusterctl", "move", GROUP], check=False, timeout=200).returncode == 0
            return self.is_steady() and await_redundancy(self.site, 1)
        self.pair.alpha.run(["clusterctl", "reset", GROUP], check=False, timeout=200)
        wait_for("the pair to heal", has_healed, 180, 2)
        self.figures["healed"] = time.time() - began

    def most_moves(self):
        """The third move is the first new try of the standby. The next one is due after the cell has ended."""
        return 0 if self.cell.circumstance == "outdated" else 3 if self.cell.node == "both" else 1

    def play_fault(self):
        cell, fault = self.cell, SERVICE_FAULTS[self.cell.fault]
        nodes = [self.owner, self.pair.other(self.owner)][:2 if cell.node == "both" else 1]
        options = {"is_ordered": True} if fault.strike is no_start and cell.circumstance == "upgrade" else {}
        with contextlib.ExitStack() as circumstance:
            circumstance.enter_context(CIRCUMSTANCES[cell.circumstance](self.site, nodes))
            say(f"{time.strftime('%T')} {cell.fault} strikes")
            with fault.strike(self.site, nodes, **options), self.check("service"):
                if cell.circumstance == "held":  # A hold may keep the group, and its time does not count.
                    time.sleep(HOLD_S)
                    circumstance.close()
                if not fault.lasts:
                    self.expect_service()
                elif cell.circumstance == "outdated":
                    time.sleep(TIME_FOR_ONE_MOVE_S)
                elif cell.node == "both":
                    time.sleep(TIME_FOR_THREE_MOVES_S)
                else:
                    self.expect_service(elsewhere=True)
            say(f"{time.strftime('%T')} {cell.fault} has ended")
            if fault.lasts and not self.failures:
                with self.check("return"):
                    self.expect_service()

    def moves(self):
        """Those since the cell began. A node with a full disk may have recorded none."""
        lines = [line for node in self.pair.both
                 for line in node.run(["clusterctl", "--json", "failovers"], check=False).stdout.splitlines()]
        return {move["id"] for move in map(json.loads, lines) if move.get("group") == GROUP} - self.earlier_moves

    def outage(self, start):
        return sum(pause for pause in self.client.pauses(start, time.time()) if pause > SHORTEST_OUTAGE_S)

    def is_steady(self):
        now = time.time()
        return max(self.client.pauses(now - STEADY_S, now)) < NOTICEABLE_PAUSE_S

    def expect_service(self, elsewhere=False):
        """Short runs between the failures do not end the wait, and do not count as outage."""
        start = time.time()
        time.sleep(STEADY_S)

        def is_decided():
            is_placed = not elsewhere or self.pair.other(self.owner).has_address(SERVICE)
            return self.outage(start) > LONGEST_OUTAGE_S or (is_placed and self.is_steady())
        wait_for("the clients to be served" + " by the other node" * elsewhere, is_decided, TIME_FOR_THREE_MOVES_S, 1)
        if self.outage(start) > LONGEST_OUTAGE_S:
            raise LabError(f"the clients were not served within {LONGEST_OUTAGE_S} s of outage")


class OppositePlay(ServicePlay):
    """The clients wait for two minutes, and nothing may move."""

    def most_moves(self):
        return 0

    def play_fault(self):
        with OPPOSITES[self.cell.case](self.site, [self.owner]):
            start = time.time()
            time.sleep(TIME_FOR_ONE_MOVE_S)
            if self.outage(start) < TIME_FOR_ONE_MOVE_S - STEADY_S and not self.moves():
                self.failures.append("check setup: the case has not kept the clients waiting")
        say(f"{time.strftime('%T')} {self.cell.case} has ended")
        with self.check("return"):
            self.expect_service()
