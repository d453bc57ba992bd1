"""Lists the files of the source tree and determines their languages."""
import os
import re
import tempfile
from pathlib import Path

from .tools import ROOT, LintError, output

CPP, SHELL, PYTHON, JAVASCRIPT, C = "C++", "shell", "Python", "JavaScript or TypeScript", "C"
HEADER_SUFFIXES = (".hpp", ".h", ".hh", ".hxx")
SUFFIXES = {
    CPP: (".cpp", ".cc", ".cxx", *HEADER_SUFFIXES),
    SHELL: (".sh", ".bash"),
    PYTHON: (".py",),
    JAVASCRIPT: (".js", ".mjs", ".cjs", ".jsx", ".ts", ".mts", ".cts", ".tsx", ".vue", ".svelte"),
    C: (".c",),
}
INTERPRETERS = {SHELL: rb"(ba|da|k)?sh", PYTHON: rb"python[0-9.]*", JAVASCRIPT: rb"node(js)?"}
FUZZ_INPUTS = ("tests/fuzz/seeds/", "tests/fuzz/found/")


def list_files():
    """Returns the files that are tracked, or untracked and not ignored, relative to the top of the tree."""
    listing = ("ls-files", "-z", "--cached", "--others", "--exclude-standard")
    if (ROOT / ".git").exists():
        # Under sudo the clone belongs to another user. Whoever runs this script from the clone already trusts it.
        names = output("git", "-c", f"safe.directory={ROOT}", *listing)
    else:
        # An empty repository outside the tree lets git apply .gitignore to an unpacked source archive.
        with tempfile.TemporaryDirectory() as repository:
            output("git", "init", "--quiet", "--bare", repository)
            names = output("git", f"--git-dir={repository}", f"--work-tree={ROOT}", *listing)
    return sorted({name for name in names.split("\0") if (ROOT / name).is_file() and not (ROOT / name).is_symlink()})


def select(arguments, all_files):
    """Returns the files that the command line names. A directory stands for the files in it."""
    selected = set()
    for argument in arguments:
        path = Path(os.path.realpath(argument))
        if not path.exists():
            raise LintError(f"{argument} does not exist.")
        if not path.is_relative_to(ROOT):
            raise LintError(f"{argument} is outside the source tree, {ROOT}.")
        if path.is_dir():
            selected.update(name for name in all_files if (ROOT / name).is_relative_to(path))
        else:
            selected.add(str(path.relative_to(ROOT)))
    return sorted(selected)


def kind_of(path):
    """Returns the language of a file by its suffix or its #! line, or None if the file is not code."""
    if path.startswith(FUZZ_INPUTS):
        return None
    for kind, suffixes in SUFFIXES.items():
        if path.endswith(suffixes):
            return kind
    with open(ROOT / path, "rb") as file:
        first_line = file.readline(200)
    for kind, interpreter in INTERPRETERS.items():
        if re.match(rb"#!\s*\S*/(env\s+(-\S+\s+)*)?" + interpreter + rb"(\s|$)", first_line):
            return kind
    return None


def is_test(path):
    return path.startswith("tests/")
