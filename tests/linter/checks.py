"""Decides which linters check which files. A job is a function that returns a list of findings."""
import re
from functools import partial

from . import scripts, tools, tree
from .tidy import Tidy

FORMAT = (tools.CLANG_FORMAT, "--style=file:.clang-format")
SHELLCHECK = ("shellcheck", "--norc", "--format=gcc", "--external-sources", "--source-path=SCRIPTDIR")
FLAKE8 = ("flake8", "--config=.flake8", "--jobs=1")
MYPY = ("mypy", "--strict", "--config-file=", "--follow-imports=silent", "--cache-dir=/dev/null", "--no-error-summary")


def run_linter(command, paths):
    result = tools.run(*command, "--", *paths)
    if result.returncode == 0:
        return []
    return [(result.stdout + result.stderr).strip() or f"{command[0]} failed with status {result.returncode} on {paths[0]}."]


def check_format(paths):
    """Reports only the first difference in each file, because one command corrects them all."""
    result = tools.run(*FORMAT, "--dry-run", "--Werror", "--ferror-limit=1", "--", *paths)
    places = re.findall(r"^(.+): error: .*clang-format-violations", result.stderr, re.MULTILINE)
    if result.returncode != 0 and not places:
        raise tools.LintError(f"clang-format failed: {result.stderr.strip()}")
    return [f"{place}: the file is not formatted. Run 'tests/lint --fix'. [clang-format]" for place in places]


def format_in_place(paths):
    if paths:
        tools.output(*FORMAT, "-i", "--", *paths)


def report_missing_linter(path, kind):
    return [f"{path}: no linter is set up for {kind} yet. Add one to tests/linter/checks.py together with this file."]


def first_header_of(path):
    """The header that a source file includes before anything else. Checking the source file also checks that header on its own."""
    if path.endswith(tree.HEADER_SUFFIXES):
        return None
    lines = (tools.ROOT / path).read_text(encoding="utf-8", errors="replace").splitlines()
    first = next((line for line in lines if line.strip() and not line.startswith("//")), "")
    match = re.fullmatch(r'#include "(.+)"', first)
    # Compiler warnings are turned off in tests, so a test does not check a header of the product.
    return match[1] if match and tree.is_test(match[1]) == tree.is_test(path) else None


def plan(kinds, all_files, exempt, separately):
    """Returns the jobs for the files in `kinds`, a map from path to language. The quick jobs come first."""
    cpp, shell, python = ([path for path in kinds if kinds[path] == kind] for kind in (tree.CPP, tree.SHELL, tree.PYTHON))
    javascript = [path for path in kinds if kinds[path] == tree.JAVASCRIPT]
    supported = {*cpp, *shell, *python, *javascript}
    jobs = [partial(report_missing_linter, path, kind) for path, kind in kinds.items() if path not in supported]
    jobs += [partial(check_format, cpp)] if cpp else []
    jobs += [partial(run_linter, command, paths) for command, paths in ((SHELLCHECK, shell), (FLAKE8, python)) if paths]
    # One run for each file: mypy refuses two scripts of the same name in a single run.
    jobs += [partial(run_linter, MYPY, [path]) for path in python if not tree.is_test(path)]
    jobs += scripts.plan(javascript)
    if cpp:
        tidy = Tidy(all_files, exempt, separately)
        covered = {header for path in cpp if (header := first_header_of(path))}
        jobs += tidy.plan([path for path in cpp if path not in covered])
    return jobs
