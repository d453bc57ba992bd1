"""Mutants of the rules for connections that finish on a group's old owner."""
from rules.listing import mutant

FINISHING = "reconciler_finishing.cpp"

mutant("finishes-after-a-fault", "The old owner keeps serving its connections without its peer or its permit.",
       (FINISHING, "if («!rights.may_run || !rights.joined» ||", "false"))
mutant("finishes-for-ever", "The old owner keeps serving its connections when the time is up.",
       (FINISHING, "«now.mono < finishing.until»", "true"))
mutant("released-before-the-list", "The address moves before the new owner knows the open connections.",
       ("reconciler_warm.cpp", "«!g.finishing.delays_release()»", "true"))
