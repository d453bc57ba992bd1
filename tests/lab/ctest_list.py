"""ctest_list.py BUILD-TREE prints the lab's tests as CTest commands. CTest runs it each time that it starts.

The scenarios of a file form one test, because they continue with one running pair if they can. The test is lab/FILE, except for
the scenarios that need an older release (upgrade/FILE) and those that CI leaves out (long/FILE)."""
import pathlib
import re
import sys
from collections import defaultdict

from runner import load_scenarios

HERE = pathlib.Path(__file__).resolve().parent
LONG = {line for line in (HERE / "long.txt").read_text().splitlines() if line and not line.startswith("#")}
# These files need more than the lab, and have their own suites in tests/suites.txt.
OWN_SUITES = {"active_directory_name", "domain_controller", "ipvs", "load", "search"}
# These files, and all with replicated servers, need much processor time. They run apart from those that count lost requests.
SERVERS = {"api_address", "group_checks", "live_votes", "redis_recipes", "sentinel", "witness_etcd"}
DEBIAN_13 = ("postgres_random_faults", "mariadb_random_faults", "redis_random_faults")


def part_of(scenario):
    if scenario.file.startswith("long_") or {scenario.name, f"{scenario.file}/"} & LONG:
        return "long"
    return "upgrade" if scenario.older else "lab"


def has_servers(file):
    source = (HERE / "scenarios" / f"{file}.py").read_text(encoding="utf-8")
    return file in SERVERS or re.search(r"^from (replication|scenarios\.(postgres|mariadb|redis))", source, re.MULTILINE)


def print_test(tree, name, label, scenarios, prefix=()):
    command = [*prefix, sys.executable, "-B", HERE / "lab.py", "run", *(each.name for each in scenarios), "--bin", tree / "bin",
               "--results", tree / "lab-results.jsonl", "--logs", tree / "lab-logs" / name]
    if any(each.older for each in scenarios):
        command += ["--older", tree / "older"]
        if not (tree / "older").exists():
            command = ["sh", "-c", "echo SKIPPED because tests/run has not built the last release && exit 77"]
    print(f"add_test({name}", *(f"[==[{word}]==]" for word in command), ")")
    # The cost makes the longest tests start first.
    print(f"set_tests_properties({name} PROPERTIES LABELS {label} TIMEOUT {7200 if label == 'long' else 1500} "
          f"SKIP_RETURN_CODE 77 COST {len(scenarios)})")


def main(tree):
    known = load_scenarios()
    if unknown := {*LONG, *DEBIAN_13} - {*known, *(f"{each.file}/" for each in known.values())}:
        sys.exit(f"There is no scenario {', '.join(sorted(unknown))}. Correct tests/lab/long.txt or tests/lab/ctest_list.py.")
    tests = defaultdict(list)
    for each in known.values():
        if each.file not in OWN_SUITES:
            tests[part_of(each), each.file].append(each)
    for (part, file), scenarios in tests.items():
        print_test(tree, f"{part}/{file}", "long" if part == "long" else "servers" if has_servers(file) else "lab", scenarios)
    for name in DEBIAN_13:
        print_test(tree, f"debian13/{name}", "servers", [known[name]], prefix=(HERE.parent / "servers/with", "debian13"))


if __name__ == "__main__":
    main(pathlib.Path(sys.argv[1]))
