"""Decides which linters check which files. A job is a function that returns a list of findings."""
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


def check_format(path):
    """Reports only the first difference, because one command corrects them all."""
    result = tools.run(*FORMAT, "--dry-run", "--Werror", "--ferror-limit=1", "--", path)
    if result.returncode == 0:
        return []
    if "clang-format-violations" not in result.stderr:
        raise tools.LintError(f"clang-format failed on {path}: {result.stderr.strip()}")
    place = result.stderr.partition(": error:")[0]
    return [f"{place}: the file is not formatted. Run 'tests/lint --fix'. [clang-format]"]


def format_in_place(paths):
    for path in paths:
        tools.output(*FORMAT, "-i", "--", path)


def report_missing_linter(path, kind):
    return [f"{path}: no linter is set up for {kind} yet. Add one to tests/linter/checks.py together with this file."]


def plan(kinds, all_files, exempt):
    """Returns the jobs for the files in `kinds`, a map from path to language. The quick jobs come first."""
    cpp, shell, python = ([path for path in kinds if kinds[path] == kind] for kind in (tree.CPP, tree.SHELL, tree.PYTHON))
    javascript = [path for path in kinds if kinds[path] == tree.JAVASCRIPT]
    supported = {*cpp, *shell, *python, *javascript}
    jobs = [partial(report_missing_linter, path, kind) for path, kind in kinds.items() if path not in supported]
    jobs += [partial(check_format, path) for path in cpp]
    jobs += [partial(run_linter, command, paths) for command, paths in ((SHELLCHECK, shell), (FLAKE8, python)) if paths]
    # One run for each file: mypy refuses two scripts of the same name in a single run.
    jobs += [partial(run_linter, MYPY, [path]) for path in python if not tree.is_test(path)]
    jobs += scripts.plan(javascript)
    if cpp:
        tidy = Tidy(all_files, exempt)
        jobs += [partial(tidy.check, path) for path in cpp]
    return jobs
