"""Compares each group's failover verdict before a power cut with what the other node then does.

It costs one `status` before the cut. The outcome is read from the nodes' events when the scenario has ended, so nothing waits.
"""
import contextlib
import dataclasses
import json
import math
import subprocess
import threading
import time
from typing import Any

from harness.incidents import CLOCK_DIFFERENCE_S
from harness.output import say
from tools import LabError

Event = dict[str, Any]
TAKEOVER_LIMIT_S = 45
# After one of these events, the pair is no longer the one that the verdict described.
CHANGES = ("command", "config-counts", "copy-current", "copy-outdated", "crash", "fencing-failed", "gives-up", "joined",
           "loss-accepted", "node-stopping", "not-all-stopped", "quorum-forced", "state-unwritable")
SECOND_FAULTS = ("fencing", "quorum-blank", "quorum-unreachable", "quorum-unusable", "storage-failed", "storage-stalled")
# Other obstacles, such as an unreachable witness, can end without an event.
LASTING_OBSTACLES = ("copy-kept", "gateway-vote", "group-pinned", "no-third-vote", "node-paused", "outdated-replica",
                     "replica-not-current", "single-node")


@dataclasses.dataclass
class Forecast:
    group: str
    answer: str
    code: str | None
    survivor: str
    asked: float
    until: float = math.inf  # Then a node was booted or lost its power, or the scenario ended.
    loss: str = "unknown"


def unannounced_loss(forecast: Forecast, own: list[Event]) -> Event | None:
    """The survivor reports missing writes, although the verdict said that there would be none."""
    if forecast.answer != "automatic" or forecast.loss not in ("nothing", "no-data"):
        return None
    return next((each for each in own if each.get("group") == forecast.group
                 and (each["kind"] == "loss-accepted" or " from its copy" in each["message"])), None)


def compare(forecast: Forecast, events: list[Event]) -> tuple[str, str]:
    """Returns "agrees", "undecided" or "WRONG", and what happened."""
    seen = sorted((each for each in events
                   if forecast.asked - CLOCK_DIFFERENCE_S <= each["time"] <= forecast.until + CLOCK_DIFFERENCE_S),
                  key=lambda each: each["time"])
    own = [each for each in seen if each["node"] == forecast.survivor]
    end = next((each for each in own if each["kind"] in ("takeover", "old-copy") and each.get("group") == forecast.group), None)
    taken = end is not None and end["kind"] == "takeover"
    outcome = "it was taken over" if taken else "it was not taken over"
    if forecast.answer not in ("automatic", "manual", "no"):
        return "undecided", outcome
    noticed = any(each["kind"] in ("seeking", "alone") for each in own)
    if taken and (loss := unannounced_loss(forecast, own)):
        end, outcome = loss, f"it lost writes, although the loss was '{forecast.loss}': {loss['message']}"
    elif taken == (forecast.answer == "automatic"):
        return "agrees" if taken or noticed else "undecided", outcome
    decided = end["time"] if end else forecast.asked + TAKEOVER_LIMIT_S
    if decided > forecast.until or not noticed:
        return "undecided", outcome + ", but the scenario went on first"
    for each in seen:
        interferes = each["kind"] in CHANGES or each.get("code") in SECOND_FAULTS
        if interferes and each is not end and each["time"] <= decided + CLOCK_DIFFERENCE_S:
            return "undecided", f"{outcome}, after this event: {each['message']}"
    may_have_ended = taken and forecast.answer != "automatic" and forecast.code not in LASTING_OBSTACLES
    return "undecided" if may_have_ended else "WRONG", outcome


class Verdicts:
    def __init__(self) -> None:
        self.forecasts: list[Forecast] = []
        self.events: list[Event] = []

    def ask(self, victim: Any, survivor: Any) -> None:
        """A fence device cuts the power from another thread, and must not be delayed. An older daemon gives no verdict."""
        if threading.current_thread() is not threading.main_thread() or not victim.on() or not survivor.on():
            return
        asked = time.time()
        with contextlib.suppress(LabError, OSError, ValueError, subprocess.SubprocessError):
            status = json.loads(survivor.run(["clusterctl", "--json", "status"], timeout=10).stdout)
            self.forecasts += [Forecast(each["name"], each["failover"]["answer"], each["failover"]["code"], survivor.name, asked,
                                        loss=each["failover"]["loss"])
                               for each in status["groups"] if "failover" in each and each["owner"] not in (None, status["node"])]

    def close(self) -> None:
        for forecast in self.forecasts:
            forecast.until = min(forecast.until, time.time())

    def judge(self) -> None:
        self.close()
        wrong = []
        for each in self.forecasts:
            result, outcome = compare(each, self.events)
            line = (f"Verdict {result}: before the power cut at {time.strftime('%T', time.localtime(each.asked))}, {each.survivor} "
                    f"said '{each.answer}'{f' ({each.code})' if each.code else ''} of {each.group}, and {outcome}")
            say(line)
            wrong += [line] * (result == "WRONG")
        if wrong:
            raise LabError("\n".join(wrong))
