#!/usr/bin/python3
"""Checks that the map of the source and its three companion pages name only files and folders that exist."""
import fnmatch
import pathlib
import re
import unittest

ROOT = pathlib.Path(__file__).resolve().parents[2]
TOPS = ("agents", "clusterd", "config", "packaging", "resources", "tests")
PAGES = [(ROOT / f"docs/internals/{name}.md").read_text() for name in ("map", "core", "processes", "topics")]
NAMES = set(re.findall(r"`([\w./*-]+)`", "".join(PAGES)))


def is_path(name):
    return "/" in name or name.endswith((".cpp", ".hpp", ".cmake", ".py"))


class Map(unittest.TestCase):
    maxDiff = None

    def test_every_path_exists(self):
        """The map leaves out the beginning of a path if the context gives it."""
        tree = [f"/{path.relative_to(ROOT)}" for top in TOPS for path in (ROOT / top, *(ROOT / top).rglob("*"))]
        paths = sorted(filter(is_path, NAMES))
        self.assertGreater(len(paths), 100)
        self.assertEqual([path for path in paths if not fnmatch.filter(tree, "*/" + path.rstrip("/"))], [])


if __name__ == "__main__":
    unittest.main()
