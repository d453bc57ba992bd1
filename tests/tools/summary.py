#!/usr/bin/env python3
"""Summarises CTest's JUnit reports for tests/run: the failed tests with their causes, and the skipped tests with their reasons.

Exits with status 1 if a test failed or if no test ran. With --strict, a skip that is not on the expected list fails too.
"""
import argparse
import fnmatch
import pathlib
import re
import sys
from typing import Iterator, NamedTuple
from xml.etree import ElementTree

EXCERPT_LINES = 25
EXCERPT_COLUMNS = 300


class Outcome(NamedTuple):
    name: str
    state: str  # passed, failed or skipped
    reason: str = ""
    output: str = ""


def skip_reason(output: str, fallback: str) -> str:
    """GoogleTest prints the reason below a line that ends in "Skipped". Scripts print a line that starts with SKIPPED."""
    found = re.findall(r": Skipped\n(?!\[)(.+)", output) or re.findall(r"^SKIPPED:? (.+)", output, re.MULTILINE)
    return "; ".join(dict.fromkeys(found)) or fallback


def lab_failures(output: str) -> list[str]:
    """The lab prints the end of each node's log, then the failed scenario's row, and then what was wrong."""
    causes: list[str] = []
    logs: dict[str, list[str]] = {}
    for line in output.splitlines():
        if re.match(r"\| \w+ \| \d+ \| FAIL |    wrong: ", line) and line not in causes:
            causes.append(line)
        elif (logged := re.match(r" +(alpha|beta)\| ", line)) and not causes:
            logs.setdefault(logged[1], []).append(line)
    if not causes:
        return []
    causes = causes[:EXCERPT_LINES // 2]
    per_node = (EXCERPT_LINES - len(causes)) // 2
    return causes + [line for log in logs.values() for line in log[-per_node:]]


def excerpt(output: str) -> list[str]:
    """The lines that name the cause of a failure, or else the end of the output. CI shows only the end of a long run."""
    reports = re.findall(r"^.*(?:: Failure$|ERROR: \w+Sanitizer|: runtime error: )(?:.*\n?){1,7}", output, re.MULTILINE)
    lines = lab_failures(output) or "".join(reports).splitlines() or output.splitlines()[-EXCERPT_LINES:]
    return [line.strip()[:EXCERPT_COLUMNS] for line in lines[:EXCERPT_LINES] if line.strip()]


def outcomes(report: pathlib.Path) -> Iterator[Outcome]:
    for case in ElementTree.parse(report).iter("testcase"):
        name, status = case.get("name", ""), case.get("status")
        skipped = case.find("skipped")
        message = "" if skipped is None else skipped.get("message", "")
        if status == "run":
            yield Outcome(name, "passed")
        elif status == "disabled":
            yield Outcome(name, "skipped")
        elif message.startswith("SKIP_"):
            yield Outcome(name, "skipped", skip_reason(case.findtext("system-out", ""), "no reason was given"))
        else:  # CTest also reports a test as skipped if its program is missing.
            yield Outcome(name, "failed", message, case.findtext("system-out", ""))


def slowest(reports: list[pathlib.Path]) -> str:
    cases = [case for report in reports for case in ElementTree.parse(report).iter("testcase")]
    times = sorted(((float(case.get("time", 0)), case.get("name")) for case in cases), reverse=True)
    return ", ".join(f"{name} {seconds:.0f} s" for seconds, name in times[:10])


def expected_skips(path: pathlib.Path) -> dict[str, str]:
    """Maps each pattern to the comment above it, which is the reason for a disabled test."""
    patterns, comment = {}, ""
    for line in map(str.strip, path.read_text(encoding="utf-8").splitlines()):
        if line.startswith("#"):
            comment = line.lstrip("# ")
        elif line:
            patterns[line] = comment
    return patterns


def why_expected(name: str, patterns: dict[str, str]) -> str | None:
    return next((comment for pattern, comment in patterns.items() if fnmatch.fnmatchcase(name, pattern)), None)


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--expected", type=pathlib.Path, required=True, help="the list of expected skips")
    parser.add_argument("--strict", action="store_true", help="fail if any other test was skipped")
    parser.add_argument("reports", type=pathlib.Path, nargs="*")
    arguments = parser.parse_args()

    patterns = expected_skips(arguments.expected)
    results = [outcome for report in arguments.reports for outcome in outcomes(report)]
    skipped = [each for each in results if each.state == "skipped"]
    failed = [each for each in results if each.state == "failed"]
    unexpected = [each for each in skipped if why_expected(each.name, patterns) is None]

    print(f"Slowest: {slowest(arguments.reports)}")
    for each in skipped:
        reason = each.reason or why_expected(each.name, patterns) or "the test is disabled"
        print(f"Skipped{' unexpectedly' if each in unexpected else ''}: {each.name}: {reason}")
    for each in failed:
        print(f"FAILED: {each.name} {each.reason}".rstrip())
        for line in excerpt(each.output):
            print(f"    {line}")
    if unexpected and arguments.strict:
        print(f"In CI, only the tests in {arguments.expected} may be skipped. Install or enable what the other tests need.")
    print(f"{len(results) - len(skipped) - len(failed)} passed, {len(failed)} failed, {len(skipped)} skipped")
    return int(bool(failed or not results or (unexpected and arguments.strict)))


if __name__ == "__main__":
    sys.exit(main())
