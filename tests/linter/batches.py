"""Joins C++ files into batches, because clang-tidy spends most of its time on the libraries' headers.

A batch is the text of its source files, not a list of #include lines, because some checks look only at the main file.
"""
import bisect
import os
import re
from collections import defaultdict

from . import tree
from .tools import ROOT

MOST_SOURCES = 60
QUOTED_INCLUDE = re.compile(r'^#include "(.+)"', re.MULTILINE)
# In a formatted file, only the declarations of a namespace begin in the first column.
DECLARATION = re.compile(r"^(?!namespace|using namespace|template|static_assert|extern)[a-zA-Z\[][^(={;\n]*?[ *&]"
                         r"(\w+)(?: final)?(?:[(\[{;]| [={:])", re.MULTILINE)
ENTRY_POINT = re.compile(r"\bint (main|LLVMFuzzerTestOneInput)\(")
# readability-duplicate-include forgets the earlier includes at each #define.
SEPARATOR = "#define CLUSTERD_LINT_NEXT_FILE\n"


def is_header(path):
    return path.endswith(tree.HEADER_SUFFIXES)


def read(path):
    """Returns the text of a file, with the headers of its own folder named from the top of the tree."""
    def from_the_top(match):
        sibling = os.path.normpath(os.path.join(os.path.dirname(path), match[1]))
        return f'#include "{sibling}"' if (ROOT / sibling).is_file() else match[0]
    return QUOTED_INCLUDE.sub(from_the_top, (ROOT / path).read_text(encoding="utf-8", errors="replace"))


def family(path, text):
    """Only files of one family share a batch. They use similar headers, and the helpers of different tests have equal names."""
    folders = path.split("/")[:-1]
    if tree.is_test(path):
        has_helpers = is_header(path) or re.search(r'^#include "tests/.+/', text, re.MULTILINE)
        return tuple(folders if has_helpers else folders[:2])
    if path.startswith("clusterd/features/"):
        return (folders[1], folders[3])
    return tuple(folders[:3 if path.startswith("clusterd/programs/") else 2 if path.startswith("clusterd/") else 1])


def declared_names(text):
    namespace = re.search(r"^namespace (\S+)", text, re.MULTILINE)
    return {(namespace and namespace[1], name) for name in DECLARATION.findall(text) if name != "main"}


def group(paths):
    """Returns lists of files, the longest first. Files that seem to declare the same name are kept apart."""
    families = defaultdict(list)
    for path in sorted(paths, key=is_header):
        text = read(path)
        batches = families[family(path, text)]
        names = set() if is_header(path) else declared_names(text)
        for members, taken in batches:
            if is_header(path) or (len(members) < MOST_SOURCES and not names & taken):
                members.append(path)
                taken.update(names)
                break
        else:
            batches.append(([path], names))
    return sorted((members for batches in families.values() for members, _ in batches), key=len, reverse=True)


class Batch:
    def __init__(self, paths, file):
        """Writes the joined text to `file`."""
        self.paths, self.file, self.starts = paths, file, []
        text = ""
        for number, path in enumerate(paths):
            self.starts.append(text.count("\n") + 1)
            part = f'#include "{path}"' if is_header(path) else ENTRY_POINT.sub(rf"int \1_{number}(", read(path))
            text += f"{part}\n{SEPARATOR}"
        file.write_text(text, encoding="utf-8")

    def members_in(self, finding):
        """Returns the files at which a finding and its notes point, in that order."""
        lines = re.findall(rf"^{re.escape(str(self.file))}:(\d+):", finding, re.MULTILINE)
        return [self.paths[bisect.bisect(self.starts, int(line)) - 1] for line in lines]

    def caused(self, finding):
        """Whether a variable only shadows a name that its file may not see when it is compiled by itself."""
        members = self.members_in(finding)
        in_one_file = len(members) > 1 and members[0] == members[1]
        return bool(re.match(r".*declaration shadows a \w+ in (the global )?namespace", finding)) and not in_one_file
