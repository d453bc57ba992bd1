"""The cells of the second axis. One is named KIND/FAULT/NODE/CIRCUMSTANCE, and an opposite case KIND/CASE."""
import dataclasses
import itertools

from scenarios.matrix.service_faults import CIRCUMSTANCES, OPPOSITES, SERVICE_FAULTS
from scenarios.matrix.service_sites import SERVICE_SITES

DIMENSIONS = (tuple(SERVICE_SITES), tuple(SERVICE_FAULTS), ("owner", "both"), tuple(CIRCUMSTANCES))
# These depend on more than two of their values. Most have once kept a group down, and the last three must end a series of moves.
KNOWN_CASES = """unit/no-start/owner/edit unit/no-start/owner/upgrade restarting-unit/no-start/owner/full unit/hangs/owner/none
    restarting-unit/crashes/owner/none postgres/no-start/owner/none postgres/rejects-writes/owner/none
    mariadb/rejects-writes/owner/none unit/no-start/both/none unit/hangs/both/edit restarting-unit/crashes/both/upgrade"""


@dataclasses.dataclass(frozen=True)
class ServiceCell:
    pair: str
    fault: str
    node: str
    circumstance: str

    def __str__(self):
        return "/".join(dataclasses.astuple(self))


@dataclasses.dataclass(frozen=True)
class OppositeCell:
    pair: str
    case: str

    def __str__(self):
        return f"{self.pair}/{self.case}"


def pairs_of_values(row):
    return set(itertools.combinations(enumerate(row), 2))


def covering_cells():
    """The known cases, and then always the cell that adds the most pairs of values, until every pair is covered."""
    rows, every = [tuple(name.split("/")) for name in KNOWN_CASES.split()], list(itertools.product(*DIMENSIONS))
    missing = set().union(*map(pairs_of_values, every)).difference(*map(pairs_of_values, rows))
    while missing:
        kinds = [row[0] for row in rows]
        rows.append(max(every, key=lambda row: (len(pairs_of_values(row) & missing), -kinds.count(row[0]))))
        missing -= pairs_of_values(rows[-1])
    return [ServiceCell(*row) for row in rows]


def opposite_cells():
    """Only the matrix's own server can be told to be slow, or to need space."""
    return [OppositeCell(kind, case) for kind, site in SERVICE_SITES.items() for case in OPPOSITES
            if case == "hold" or not site.is_replicated]


def all_service_cells():
    return [*itertools.starmap(ServiceCell, itertools.product(*DIMENSIONS)), *opposite_cells()]
