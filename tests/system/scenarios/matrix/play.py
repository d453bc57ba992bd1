"""Plays cells in turn on living pairs. A pair that a cell has left broken is replaced."""
import json
import pathlib

import pytest

from harness import TOP
from harness.incidents import KINDS
from harness.open_pair import keep_open
from harness.output import announce, say
from harness.pair import Pair
from plugins.fixtures import logs_of, options_of
from plugins.ledger import digest_of_programs
from scenarios.matrix.cells import Cell, all_cells, matching, overlapping_cell, regular_cells
from scenarios.matrix.judge import Play, await_redundancy, await_service
from scenarios.matrix.service_cells import OppositeCell, ServiceCell, covering_cells, opposite_cells
from scenarios.matrix.service_judge import OppositePlay, ServicePlay
from scenarios.matrix.service_sites import SERVICE_SITES
from scenarios.matrix.sites import SITES

ALL_SITES = SITES | SERVICE_SITES
PLAYS = {Cell: Play, ServiceCell: ServicePlay, OppositeCell: OppositePlay}


def on(name, *values, suffix=""):
    return pytest.param(name, *values, id=name + suffix, marks=pytest.mark.pair(**ALL_SITES[name].options))


def with_room(name, *values, suffix=""):
    """An emulated pair needs two cores. With fewer, a reload or a thaw takes longer than a cell allows."""
    case = on(name, *values, suffix=suffix)
    marks = [pytest.mark.load(2)] * (ALL_SITES[name].options.get("machines") == "uml")
    return pytest.param(*case.values, id=case.id, marks=[*case.marks, *marks])


HALVES = [with_room("recommended", slice(half, None, 2), suffix=f"-{half + 1}") for half in range(2)]
SHARES = [*HALVES, on("classic", slice(None)), on("containers", slice(None))]


def summary(cell, result):
    outcome = "FAILED" if result["failures"] else "passed"
    figures = ", ".join(f"{name} {seconds:.1f} s" for name, seconds in sorted(result["figures"].items(), reverse=True))
    figures += "" if result.get("moves") is None else f", moves {result['moves']}"
    return "\n    ".join([f"CELL {cell}: {outcome} ({figures})", *result["failures"]])


class Run:
    """A run that `continues` keeps each result for these programs, and never plays a cell twice."""

    def __init__(self, request, bin_dir, continues):
        self.option, self.bin_dir, self.logs = request.config.option, bin_dir, logs_of(request.node)
        self.options = options_of(request.node) | {"stage": "off"}
        self.folder = pathlib.Path(TOP, "build/matrix", digest_of_programs(bin_dir)) if continues else self.logs

    def path(self, cell):
        return self.folder / f"{str(cell).replace('/', '.')}.json"

    def play(self, cells, kind=None):
        self.folder.mkdir(parents=True, exist_ok=True)
        for cell in cells if self.option.afresh else ():
            self.path(cell).unlink(missing_ok=True)
        while waiting := [cell for cell in cells if not self.path(cell).exists()]:
            with Pair(self.bin_dir, package=self.option.package, logs=self.logs, **self.options) as pair, pair.expecting(*KINDS):
                self.play_on((kind or ALL_SITES[cells[0].pair])(pair), waiting)
                if self.option.keep:
                    keep_open(pair, self.logs, self.option.keep)
        lines = [summary(cell, json.loads(self.path(cell).read_text())) for cell in cells]
        print(*lines, sep="\n")
        if failed := [line for line in lines if ": FAILED" in line]:
            pytest.fail("\n".join([f"{len(failed)} of {len(cells)} cells have failed.", *failed]), pytrace=False)

    def play_on(self, site, cells):
        for cell in cells:
            announce(cell)
            owner = await_redundancy(site, 300)
            await_service(site, 60)
            play = PLAYS[type(cell)](site, cell, owner)
            play.run()
            result = {"failures": play.failures, "figures": play.figures, "moves": play.moved}
            self.path(cell).write_text(json.dumps(result))
            say(summary(cell, result))
            if play.failures:
                site.pair.save_logs(self.logs / self.path(cell).stem)
            if "healed" not in play.figures:
                return


@pytest.mark.parametrize("name, share", [*SHARES, with_room("one-link", slice(None)), on("workers", slice(None))])
def test_regular(request, bin_dir, name, share):
    Run(request, bin_dir, continues=True).play(regular_cells(name)[share])


@pytest.mark.parametrize("name, share", SHARES)
def test_others(request, bin_dir, name, share):
    Run(request, bin_dir, continues=True).play([cell for cell in all_cells(name) if cell not in regular_cells(name)][share])


@pytest.mark.parametrize("name", map(with_room, SITES))
def test_overlapping(request, bin_dir, name):
    Run(request, bin_dir, continues=True).play([overlapping_cell(name, seed) for seed in range(10)])


@pytest.mark.load(0.25)
@pytest.mark.parametrize("name, share", [on(name, slice(part, None, site.parts), suffix=f"-{part + 1}")
                                         for name, site in SERVICE_SITES.items() for part in range(site.parts)])
def test_services(request, bin_dir, name, share):
    cells = [cell for cell in (*covering_cells(), *opposite_cells()) if cell.pair == name]
    Run(request, bin_dir, continues=True).play(cells[share])


def pytest_generate_tests(metafunc):
    if metafunc.function is test_named:
        cells = [cell for pattern in metafunc.config.option.cell or () for cell in matching(pattern)]
        metafunc.parametrize("name, cells", [on(name, [cell for cell in cells if cell.pair == name])
                                             for name in dict.fromkeys(cell.pair for cell in cells)])


def test_named(request, bin_dir, name, cells):
    Run(request, bin_dir, continues=False).play(cells)


@pytest.mark.load(1)
@pytest.mark.parametrize("name, blows", [on("recommended", "cable/owner"), on("classic", "one-cable/owner hung-disk/vote"),
                                         on("containers", "sync-port-reload/owner")])
def test_short(request, bin_dir, name, blows):
    Run(request, bin_dir, continues=False).play([Cell.named(f"{name}/{blow}") for blow in blows.split()])
