#!/usr/bin/env python3
"""Writes the copy of the core that holds all mutants: plant.py SOURCE_DIR OUT_DIR. The build calls it.

Each edit of rules/ becomes a choice at run time: `(clusterd::mutant == 7 ? (instead) : (what it is))`. An edit may lie within another.
An edit whose text is gone is left out here and reported by mutants.py: a changed rule must not break the build.
"""
import os
import re
import sys

sys.path.insert(0, os.path.dirname(os.path.abspath(__file__)))
import rules  # noqa: E402

DECLARATION = "namespace clusterd { extern int mutant; }\n"


class Edit:
    def __init__(self, number, begin, end, instead):
        self.number, self.begin, self.end, self.instead = number, begin, end, instead


def pattern_of(code):
    """A regular expression for these tokens, with any white space between them."""
    return r"\s*".join(re.escape(token) for token in re.findall(r"\w+|\S", code))


def locate(text, marked):
    """(begin, end) of the part in «», or None unless the text around it occurs exactly once. White space does not matter."""
    before, rest = marked.split("«")
    what, after = rest.split("»")
    pattern = (pattern_of(before) + r"\s*" if before.strip() else "") + "(" + pattern_of(what) + r")\s*" + pattern_of(after)
    found = list(re.finditer(pattern, text))
    return found[0].span(1) if len(found) == 1 else None


def core_files(top):
    """The paths below clusterd/core, by the name of the file. A rule names its file without the folder."""
    core = os.path.join(top, "clusterd/core")
    return {name: os.path.relpath(os.path.join(folder, name), core) for folder, _, names in os.walk(core) for name in names}


def read_core(source, path):
    with open(os.path.join(source, "clusterd/core", path), encoding="utf-8") as f:
        return f.read()


def edits_of(file, text):
    found = []
    for number, name in enumerate(rules.ORDER, 1):
        for where, marked, instead in rules.MUTANTS[name][1]:
            span = locate(text, marked) if where == file else None
            if span:
                found.append(Edit(number, span[0], span[1], instead))
    return sorted(found, key=lambda e: (e.begin, -e.end))


def gone(source, name):
    """The edits of a mutant whose text isn't in the core any more, or is there more than once."""
    missing = []
    files = core_files(source)
    for where, marked, _ in rules.MUTANTS[name][1]:
        if where not in files or not locate(read_core(source, files[where]), marked):
            missing.append("%s: %s" % (where, marked.strip()))
    return missing


def render(text, begin, end, edits):
    out, at = "", begin
    while edits:
        first = edits[0]
        same = [e for e in edits if (e.begin, e.end) == (first.begin, first.end)]
        inner = [e for e in edits if e not in same and e.begin < first.end]
        for e in inner:
            if e.end > first.end:
                raise SystemExit("plant.py: two edits overlap: %r and %r" % (text[first.begin:first.end], text[e.begin:e.end]))
        out += text[at:first.begin] + choice(text, first, same, inner)
        at = first.end
        edits = [e for e in edits if e not in same and e not in inner]
    return out + text[at:end]


def choice(text, span, same, inner):
    original = text[span.begin:span.end]
    if original.startswith("constexpr "):  # a function that reads the chosen mutant can't be one
        return same[0].instead
    result = render(text, span.begin, span.end, inner)
    statement = original.rstrip().endswith(";")
    for e in same:
        if statement:
            result = "{ if (clusterd::mutant == %d) { %s } else { %s } }" % (e.number, e.instead, result)
        else:
            result = "(clusterd::mutant == %d ? (%s) : (%s))" % (e.number, e.instead, result)
    return result


def write_if_changed(path, text):
    os.makedirs(os.path.dirname(path), exist_ok=True)
    if os.path.exists(path):
        with open(path, encoding="utf-8") as f:
            if f.read() == text:
                return
    with open(path, "w", encoding="utf-8") as f:
        f.write(text)


def main():
    source, out = sys.argv[1:3]
    files = core_files(source)
    there = os.path.join(out, "clusterd/core")
    for path in set(core_files(out).values()) - set(files.values()):
        os.remove(os.path.join(there, path))
    for name, path in files.items():
        text = read_core(source, path)
        if name.endswith((".cpp", ".hpp")):
            text = DECLARATION + render(text, 0, len(text), edits_of(name, text))
        write_if_changed(os.path.join(there, path), text)


if __name__ == "__main__":
    main()
