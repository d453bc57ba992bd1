"""The cells, and what each may cost. A cell is named PAIR/FAULT/TARGET, and a second fault adds +FAULT/TARGET."""
import dataclasses
import fnmatch
import random

from scenarios.matrix.faults import FAULTS
from scenarios.matrix.service_cells import all_service_cells, covering_cells, opposite_cells
from scenarios.matrix.service_sites import SERVICE_SITES
from scenarios.matrix.sites import SITES

REGULAR = {
    "recommended": """cable/owner cable/standby one-cable/owner one-cable/standby direct-cable/standby direct-link/standby
        direct-cable-in-resync/standby one-cable-in-resync/standby cable-in-growth/owner direct-cable-in-growth/standby
        power-cut/owner power-cut/standby power-cut/both power-cut/vote reboot/owner renamed-peer/standby freeze/owner
        freeze/standby heartbeat-port/standby sync-port/standby mirror-port/standby witness-port/owner slow-disk/standby
        hung-disk/standby hung-disk/owner failing-disk/standby full-disk/standby killed/owner restarted/standby reloaded/both
        open-key-reload/owner drbd-disconnect/owner switch-reboot/both stall/both vote-away-while-off/standby""",
    "one-link": """cable/owner switch-reboot/both flapping-switch/both short-cable/owner deaf/owner mute/owner link/both
        large-packets/both reboot-frozen/owner""",
    "classic": """power-cut/owner power-cut/both reboot/standby freeze/owner one-cable/owner cable/owner drop/owner link/both
        sync-port/standby large-packets/both hung-disk/vote failing-disk/vote failing-disk/owner hung-disk/standby killed/owner
        full-disk/owner""",
    "containers": """power-cut/owner power-cut/standby reboot/both freeze/standby cable/owner drop/vote mute/standby
        sync-port-reload/owner database-port/standby large-packets/both slow-disk/standby hung-disk/standby full-disk/owner
        killed/standby reloaded/owner switch-reboot/both flapping-switch/both stall/both vote-away-while-off/standby""",
    "workers": "switch-reboot/both cable/owner cut-off/owner stall/both",
}
QUORUM_DISK_FAULTS = ("slow-disk", "hung-disk", "failing-disk")
# These act on both nodes, so they do not overlap with another fault.
SOLITARY_FAULTS = ("renamed-peer", "drbd-disconnect", "reboot-frozen",
                   *(name for name in FAULTS if "-in-" in name or FAULTS[name].is_harmless))


@dataclasses.dataclass(frozen=True)
class Cell:
    pair: str
    blows: tuple  # Each is a fault's name and its target.

    def __str__(self):
        return f"{self.pair}/" + "+".join(map("/".join, self.blows))

    @staticmethod
    def named(name):
        pair, _, blows = name.partition("/")
        return Cell(pair, tuple(tuple(blow.split("/")) for blow in blows.split("+")))

    def makes_sense(self):
        def fits(name, target):
            if self.pair == "classic" and (target == "vote" or name == "full-disk"):
                return name in QUORUM_DISK_FAULTS or target == "owner"
            return name in FAULTS and self.pair in FAULTS[name].pairs and target in FAULTS[name].targets
        return all(len(blow) == 2 and fits(*blow) for blow in self.blows)

    def losses(self):
        """Such as ("machine", "owner"). Whatever strikes the third vote takes it from both nodes."""
        return {("vote" if target == "vote" else FAULTS[name].takes, node) for name, target in self.blows
                for node in ("owner", "standby") if target in (node, "both", "vote") and FAULTS[name].takes}

    def can_serve(self):
        """Whether a healthy node has current data, and reaches a second vote."""
        losses = self.losses()
        if self.pair == "classic" and ("full-disk", "owner") in self.blows:
            return False
        if ("machine", "owner") in losses:
            return all(node == "owner" for _, node in losses)
        has_peer = ("machine", "standby") not in losses and all(what != "link" for what, _ in losses)
        return has_peer or ("vote", "owner") not in losses

    def isolates_owner(self):
        """The standby takes over from an owner that is still running."""
        return self.blows in [((name, "owner"),) for name in ("cable", "drop", "cut-off")]

    def spares_owner(self):
        """Check 3 holds for these. If only the link is at fault, the node that has the groups must win."""
        (name, target), *others = self.blows
        return not others and (target in ("standby", "vote") or FAULTS[name].takes in ("", "link", "vote"))


def all_cells(pair):
    cells = (Cell(pair, ((name, target),)) for name, fault in FAULTS.items() for target in fault.targets)
    return [cell for cell in cells if cell.makes_sense()]


def regular_cells(pair):
    return [Cell.named(f"{pair}/{name}") for name in REGULAR[pair].split()]


def overlapping_cell(pair, seed):
    """Two faults with different targets."""
    choices = random.Random(f"{pair} {seed}")
    blows = [cell.blows[0] for cell in all_cells(pair) if cell.blows[0][0] not in SOLITARY_FAULTS]
    return Cell(pair, tuple(choices.choice([blow for blow in blows if blow[1] == target])
                            for target in choices.sample(("owner", "standby", "vote"), 2)))


def matching(pattern):
    """On the second axis, a name can be any combination, but a wildcard chooses only among the cells of the suite."""
    if pattern.partition("/")[0] in SERVICE_SITES:
        among = [*covering_cells(), *opposite_cells()] if "*" in pattern else all_service_cells()
        if cells := [cell for cell in among if fnmatch.fnmatch(str(cell), pattern)]:
            return cells
        raise ValueError(f"No cell is named '{pattern}'. See docs/internals/fault-matrix.md.")
    cells = [cell for pair in SITES for cell in all_cells(pair) if fnmatch.fnmatch(str(cell), pattern)] or [Cell.named(pattern)]
    if not cells[0].makes_sense():
        raise ValueError(f"No cell is named '{pattern}'. The pairs are {', '.join(SITES)}, and the faults {', '.join(FAULTS)}.")
    return cells
