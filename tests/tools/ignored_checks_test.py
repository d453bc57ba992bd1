#!/usr/bin/python3
"""Tests that the system tests refuse a shell's check that cannot fail, and that no scenario has one."""
import ast
import importlib
import pathlib
import subprocess
import sys
import unittest
import unittest.mock

TESTS = pathlib.Path(__file__).resolve().parents[1]
sys.path[:0] = [str(TESTS / "system"), str(TESTS / "lab")]
ignored_checks = importlib.import_module("harness.ignored_checks").ignored_checks
machine = importlib.import_module("harness.machine")

# In each script, the negated command succeeds.
IGNORED = ("! true; true", "! true\ntrue", "true; ! true; ! false", "! true && true; true", "true && ! true; true",
           "! echo 'a || b' | grep -q a # Or || not.\ntrue", "for each in true false; do ! $each; done", "{ ! true; }; true",
           "if true; then ! true; fi; true", "! test -n $(false || echo a) 2>&1; true", "case a in a) ! true ;; esac; true")
EFFECTIVE = ("! true", "true; ! true;\n", "! true || exit 1; true", "! true && true", "(! true); true", "! true ||\n exit 1\ntrue",
             "! true && true || exit 1; true", "! true 2>&1 # Last.\n")
HARMLESS = ("if ! true; then :; fi; true", "while true && ! true; do :; done; true", "test ! -e /none; true",
            "echo '; ! a; b'; true",
            "[[ a && ! -e /none ]]; true", "cat <<'END'\n! a\nEND\ntrue", "# ! a; b\ntrue", 'echo "a\n! b"; true')


def status_of(script):
    return subprocess.run(["bash", "-ec", script], capture_output=True).returncode


def text_of(node):
    """A part that is computed counts as one word."""
    if isinstance(node, ast.JoinedStr):
        return "".join(map(text_of, node.values))
    if isinstance(node, ast.BinOp):
        return text_of(node.left) + text_of(node.right)
    return str(node.value) if isinstance(node, ast.Constant) else "word"


def scripts_in(path):
    for node in ast.walk(ast.parse(path.read_text())):
        if isinstance(node, ast.Call) and getattr(node.func, "attr", getattr(node.func, "id", "")) in ("sh", "shell"):
            yield from node.args
        if isinstance(node, ast.List):
            yield from (script for options, script in zip(node.elts, node.elts[1:]) if text_of(options) == "-ec")


class IgnoredChecks(unittest.TestCase):
    def test_finds_what_bash_ignores(self):
        for script in IGNORED:
            self.assertEqual((status_of(script), len(ignored_checks(script))), (0, 1), script)

    def test_accepts_the_rest(self):
        for script in (*EFFECTIVE, *HARMLESS):
            self.assertEqual((status_of(script), ignored_checks(script)), (int(script in EFFECTIVE), []), script)

    def test_a_machine_refuses_it(self):
        node = object.__new__(machine.Machine)
        node.on, node.entrance = lambda: True, list
        with unittest.mock.patch.object(machine, "run") as run:
            for attempt in (node.sh, lambda script: node.run(["sh", "-ec", script]),
                            lambda script: node.terminal_command(["bash", "-ec", script])):
                with self.assertRaisesRegex(ValueError, "'! test -e /a' cannot fail"):
                    attempt("! test -e /a; true")
            run.assert_not_called()
            node.sh("! test -e /a || exit 1; true")
            run.assert_called_once()

    def test_no_scenario_has_one(self):
        self.assertEqual([f"{path.relative_to(TESTS)}:{script.lineno}: {check}" for path in sorted(TESTS.rglob("*.py"))
                          if "node_modules" not in path.parts
                          for script in scripts_in(path) for check in ignored_checks(text_of(script))], [])


if __name__ == "__main__":
    unittest.main()
