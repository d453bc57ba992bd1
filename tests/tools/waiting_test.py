"""Checks which failures of a condition the lab waits out, and which ones end the wait."""
import sys
import unittest
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "lab"))

from tools import LabError, wait_for  # noqa: E402


class WaitFor(unittest.TestCase):
    def test_incomplete_status_counts_as_false(self):
        statuses = iter([None, {}, {"groups": []}, {"groups": [{"owner": None}]}, {"groups": [{"owner": "beta"}]}])
        self.assertEqual(wait_for("an owner", lambda: next(statuses)["groups"][0]["owner"].upper(), every=0), "BETA")

    def test_lasting_absence_fails_with_its_cause_and_place(self):
        with self.assertRaisesRegex(LabError, r"an owner \(KeyError\('owner'\) at .*waiting_test.py:\d+\)"):
            wait_for("an owner", lambda: {}["owner"], limit=0)

    def test_failed_assertion_ends_the_wait(self):
        with self.assertRaisesRegex(AssertionError, "two owners"):
            wait_for("an owner", lambda: self.fail("two owners"))

    def test_wrong_call_ends_the_wait(self):
        with self.assertRaises(TypeError):
            wait_for("an owner", lambda: len("alpha", "beta"))


if __name__ == "__main__":
    unittest.main()
