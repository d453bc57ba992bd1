"""The list that the other files here fill, and short names for the files of the core."""

MEMBERSHIP, REJOIN, ARBITRATION, REPLICATION = "membership.cpp", "rejoin.cpp", "arbitration.cpp", "replication.cpp"
NODE, LEADING, ADOPTION, CHANGE, DEPARTURE, MOVES = "node.cpp", "node_leading.cpp", "node_adoption.cpp", "node_change.cpp", "node_departure.cpp", "node_moves.cpp"
PLANNER, RECONCILER, HAPPENED, REPORTED, FENCING, WARM, AHEAD, COMMANDS = "planner.cpp", "reconciler.cpp", "reconciler_events.cpp", "reconciler_report.cpp", "fencing.cpp", "warm.cpp", "reconciler_warm.cpp", "commands.cpp"

ORDER = []  # names; a mutant's number is its place here, from 1
MUTANTS = {}  # name: (what it does, edits)


def mutant(name, what, *edits):
    assert name not in MUTANTS
    ORDER.append(name)
    MUTANTS[name] = (what, edits)
