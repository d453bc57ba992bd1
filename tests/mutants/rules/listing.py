"""The list that the other files here fill."""

ORDER = []  # names; a mutant's number is its place here, from 1
MUTANTS = {}  # name: (what it does, edits)


def mutant(name, what, *edits):
    assert name not in MUTANTS
    ORDER.append(name)
    MUTANTS[name] = (what, edits)
