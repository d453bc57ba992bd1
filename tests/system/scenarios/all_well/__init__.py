"""Whether "all well" is true under ordinary faults."""
