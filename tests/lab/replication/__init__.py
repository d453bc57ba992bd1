"""The lab's harness for replicated services. docs/internals/lab.md describes how to use it."""
import sys

from replication.adapter import Adapter
from replication.pair import Pair, Violation
from replication.random_faults import FAULTS, run_faults

# The adapters use client libraries from Debian's packages, even if another Python interpreter runs the lab.
DEBIAN_MODULES = "/usr/lib/python3/dist-packages"
if DEBIAN_MODULES not in sys.path:
    sys.path.append(DEBIAN_MODULES)

__all__ = ["FAULTS", "Adapter", "Pair", "Violation", "run_faults"]
