"""Reads tests/lint-exempt and verifies that it has gained no entries.

Every entry keeps the path that its file had at commit 794f5ee, also after a move or a deletion. The set of those original
paths therefore never changes, and one digest verifies it without the git history.
"""
import hashlib

from .tools import ROOT

LIST = "tests/lint-exempt"
DELETED = "(deleted)"
ARROW = " <- "
ORIGINAL_COUNT = 884
ORIGINAL_DIGEST = "a7ee99b0f7f623de3efa4ce09f2ced77e6819866aff65afb9f78bb1e3a9e114e"


def read_entries():
    """Yields the line number, the current path and the original path of each entry."""
    for number, line in enumerate((ROOT / LIST).read_text(encoding="utf-8", errors="replace").splitlines(), 1):
        if line.strip() and not line.startswith("#"):
            current, _, original = line.partition(ARROW)
            yield number, current.strip(), (original or current).strip()


def load():
    """Returns the current paths of the exempt files, and a message for each problem in the list."""
    entries = list(read_entries())
    problems = [
        f"{LIST}:{number}: {current} does not exist. If the file was moved, change this line to 'NEW/PATH{ARROW}{original}'. "
        f"If it was deleted, change the line to '{DELETED}{ARROW}{original}'."
        for number, current, original in entries if current != DELETED and not (ROOT / current).is_file()
    ]
    originals = sorted(original for _, _, original in entries)
    if hashlib.sha256("\n".join(originals).encode()).hexdigest() != ORIGINAL_DIGEST:
        problems.append(
            f"{LIST}: the list must name exactly the {ORIGINAL_COUNT} files of commit 794f5ee, but an entry was added, removed "
            f"or renamed (it has {len(originals)} entries). New files cannot be exempt. Undo the change, and record a move as "
            f"'NEW/PATH{ARROW}ORIGINAL/PATH' or a deletion as '{DELETED}{ARROW}ORIGINAL/PATH'.")
    return {current for _, current, _ in entries if current != DELETED}, problems
