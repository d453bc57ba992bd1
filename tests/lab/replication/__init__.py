"""The lab's harness for replicated services. docs/internals/lab.md describes how to use it."""
from replication.adapter import Adapter
from replication.pair import Pair
from replication.random_faults import FAULTS, run_faults

__all__ = ["FAULTS", "Adapter", "Pair", "run_faults"]
