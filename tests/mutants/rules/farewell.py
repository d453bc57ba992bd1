"""Mutants of the rules for the stop mark after clusterd was killed (docs/internals/protocol.md)."""
from rules.listing import mutant

FAREWELL = "farewell.cpp"

mutant("farewell-despite-a-survivor", "The clean-up writes the stop mark although a process has survived the kill.",
       (FAREWELL, "have_votes && «start.all_verified_stopped» &&", "true"))
mutant("farewell-despite-a-fenced-resource", "The clean-up writes the stop mark although a resource may outlive the clean-up.",
       (FAREWELL, "has_own_copy || «waits_for_fence(resource)»)", "false"))
mutant("farewell-in-maintenance", "The clean-up writes the stop mark although resources may have been started by hand.",
       (FAREWELL, "if («in_maintenance» || has_own_copy", "false"))
mutant("farewell-without-a-vote", "The clean-up writes the stop mark with the terms of a state directory that has no vote.",
       (FAREWELL, "if («have_votes» && start", "true"))
