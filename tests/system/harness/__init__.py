"""The machinery of the system tests: the pair, its machines, clients and shared steps. It imports no scenario.

Importing this package also makes the modules of tests/lab available."""
import os
import sys

TOP = os.path.abspath(os.path.join(os.path.dirname(__file__), "../../.."))
sys.path.insert(1, os.path.join(TOP, "tests/lab"))
