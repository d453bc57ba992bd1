"""Finds and runs the external programs that tests/lint uses."""
import os
import shutil
import subprocess
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
# Versions of clang-format disagree in ways that no option controls. Debian 12 and Debian 13 both package this one.
CLANG_FORMAT = "clang-format-19"
CLANG_TIDY = "clang-tidy-22"
OVERRIDES = {CLANG_FORMAT: "CLANG_FORMAT", CLANG_TIDY: "CLANG_TIDY"}


class LintError(Exception):
    """The check could not run. This is different from a finding."""


def find(tool):
    name = os.environ.get(OVERRIDES.get(tool, "")) or tool
    program = shutil.which(name)
    if not program:
        alternative = f", or name the program in {OVERRIDES[tool]}" if tool in OVERRIDES else ""
        raise LintError(f"{name} is not installed. Run 'sudo packaging/install-deps'{alternative}.")
    return os.path.abspath(program)


def run(tool, *arguments):
    """Runs a tool at the top of the tree and captures its output."""
    return subprocess.run([find(tool), *arguments], cwd=ROOT, stdin=subprocess.DEVNULL, capture_output=True,
                          encoding="utf-8", errors="replace", check=False)


def output(tool, *arguments):
    """Returns the output of a command that must succeed."""
    result = run(tool, *arguments)
    if result.returncode != 0:
        raise LintError(f"{tool} failed with status {result.returncode}: {result.stderr.strip()}")
    return result.stdout
