"""The rules of docs/internals/protocol.md, each broken in one way: what is left out or changed, and where in clusterd/core.

An edit is (file, text, instead). The part of the text in «» is what is replaced; the rest only says where it is. It is an expression, or,
where it ends with a semicolon, statements. The text must occur once in its file, white space aside. plant.py puts all edits into one copy of the core, and
a number chosen at the start of a program says which mutant it runs (chosen.cpp).
"""
from rules.listing import MUTANTS, ORDER  # noqa: F401
from rules import membership, node, placement, reconciler, copies, tiebreakers, group_checks  # noqa: F401  in this order they are numbered
from rules import live_changes, farewell, vote_trust, pace, finishing, probation, copied, storage, holds, mirrors, reach  # noqa: F401
from rules import outages, ride_through  # noqa: F401
