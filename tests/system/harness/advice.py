"""Does what the first screen of status says, literally and on the node that it names."""
import re
import shlex
import time
from collections.abc import Callable, Collection
from typing import Any

from harness.output import announce, typed
from harness.protect_steps import complaints
from harness.terminal import Terminal
from tools import LabError, wait_for

CONTROL = re.compile(r"\x1b\[[0-9;]*m")
QUESTION = re.compile(r"(?:type (?:the node's name \()?([^\s)]+)\)?|\(yes/no\)(?: \[\w+\])?): $")
SAFE = ("nothing", "work-done")
REPEAT_AFTER_S = 60


def first_screen(node: Any) -> str:
    terminal = Terminal(node, ["sh", "-c", "stty rows 24 cols 100; clusterctl status || :"])
    terminal.finish(0)
    return " ".join(CONTROL.sub("", terminal.screen).split())


def enter_as_printed(node: Any, command: str) -> str:
    """It answers each question as the prompt asks, and returns the screen."""
    typed(node.name, command)
    terminal = Terminal(node, ["sh", "-c", command])

    def has_ended() -> bool:
        if question := QUESTION.search(terminal.screen, terminal.seen):
            terminal.seen = len(terminal.screen)
            terminal.type((question[1] or "yes") + "\n")
        return not terminal.read()
    wait_for(f"{shlex.quote(command)} to end", has_ended, limit=900, every=0)
    return terminal.finish(0)


class Administrator:
    """`repairs` has a function for each code whose finding asks for physical work. `knows` has further values of a step's `first`.

    `done` lists the commands that were entered. A step that is a choice, or that only silences a finding, is never taken."""

    def __init__(self, pair: Any, repairs: dict[str, Callable[[], object]] | None = None, knows: Collection[str] = ()) -> None:
        self.pair, self.repairs, self.knows = pair, dict(repairs or {}), (*SAFE, *knows)
        self.repaired: set[str] = set()
        self.done: list[str] = []
        self.screens: list[str] = []
        self.entered: dict[str, float] = {}

    def may_take(self, problem: dict[str, Any], step: dict[str, Any], node: Any) -> bool:
        is_allowed = step["first"] in self.knows or (step["first"] == "cause-removed" and problem["code"] in self.repaired)
        is_recent = time.monotonic() < self.entered.get(step["command"], -REPEAT_AFTER_S) + REPEAT_AFTER_S
        return is_allowed and not is_recent and self.pair[step["node"] or node.name].on()

    def follow(self, node: Any, problem: dict[str, Any]) -> bool:
        """Returns whether there was anything to do."""
        repair = self.repairs.pop(problem["code"], None)
        if repair:
            self.repaired.add(problem["code"])
        steps = [step for step in problem["steps"] if self.may_take(problem, step, node)]
        if not repair and not steps:
            return False
        screen = first_screen(node)
        if repair:
            announce(f"The repair that {problem['code']} asks for")
            repair()
        # A problem may end at any moment, and one that is folded away is not followed.
        for step in (each for each in steps if each["command"] in screen):
            if step["first"] == "peer-off" and self.pair.other(node).on():
                self.pair.other(node).power_cut()
            self.screens.append(enter_as_printed(self.pair[step["node"] or node.name], step["command"]))
            self.done.append(step["command"])
            self.entered[step["command"]] = time.monotonic()
        return True

    def work_until(self, node: Any, what: str, is_reached: Callable[[], object], limit: float = 240) -> list[str]:
        def step() -> object:
            if is_reached():
                return True
            status = node.status()
            if not status:
                raise LabError(f"{node.name} gives no status")
            return any(self.follow(node, each) for each in status["diagnosis"]["problems"]) and is_reached()
        try:
            wait_for(what, step, limit=limit, every=1)
        except LabError:
            first_screen(node)
            raise
        return self.done

    def heal(self, node: Any, limit: float = 240) -> list[str]:
        return self.work_until(node, "the advice to heal the pair", lambda: not any(map(complaints, self.pair.both)), limit)
