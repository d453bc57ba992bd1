#!/usr/bin/python3
"""Tests how the system tests compare a failover verdict with the events after a power cut."""
import importlib
import pathlib
import sys
import unittest

TESTS = pathlib.Path(__file__).resolve().parents[1]
sys.path[:0] = [str(TESTS / "system"), str(TESTS / "lab")]
verdicts = importlib.import_module("harness.verdicts")
MESSAGES = {"note": "beta has taken over /srv from its copy, and up to 2 s of the last writes on alpha may be missing"}


def result(answer: str, *kinds: str, until: float = 100, loss: str = "nothing") -> str:
    events = [{"kind": kind, "time": 3 + index, "node": "beta", "group": "web", "message": MESSAGES.get(kind, "")}
              for index, kind in enumerate(("seeking", *kinds))]
    return verdicts.compare(verdicts.Forecast("web", answer, "gateway-vote", "beta", 0, until, loss), events)[0]


class Comparison(unittest.TestCase):
    def test_true_verdicts(self) -> None:
        self.assertEqual(result("automatic", "takeover"), "agrees")
        self.assertEqual(result("manual"), "agrees")

    def test_false_verdicts(self) -> None:
        self.assertEqual(result("automatic"), "WRONG")
        self.assertEqual(result("automatic", "old-copy", until=10), "WRONG")
        self.assertEqual(result("manual", "takeover"), "WRONG")

    def test_lost_writes(self) -> None:
        self.assertEqual(result("automatic", "takeover", "note", loss="recent-writes"), "agrees")
        self.assertEqual(result("automatic", "takeover", "note"), "WRONG")
        self.assertEqual(result("automatic", "takeover", "loss-accepted"), "WRONG")
        self.assertEqual(result("automatic", "takeover", "command", "loss-accepted"), "undecided")

    def test_the_scenario_interferes(self) -> None:
        self.assertEqual(result("automatic", until=5), "undecided")
        self.assertEqual(result("automatic", "fencing-failed"), "undecided")
        self.assertEqual(result("manual", "quorum-forced", "takeover"), "undecided")


if __name__ == "__main__":
    unittest.main()
