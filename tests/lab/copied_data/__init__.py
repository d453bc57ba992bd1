"""Runs the stores of tests/stores on <data storage="copy">. See docs/internals/lab.md."""
import pathlib
import sys

TESTS = pathlib.Path(__file__).resolve().parents[2]
sys.path.append(str(TESTS))
