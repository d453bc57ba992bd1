"""The fixtures of the scenarios, and their options on the command line."""
import os
import pathlib
import re

import pytest

from harness import TOP
from harness.open_pair import keep_open
from harness.pair import CHOICES, DEFAULT_BIN, Options, Pair
from tools import Skip

HAS_FAILED = pytest.StashKey()


def pytest_addoption(parser):
    add = parser.getgroup("clusterd").addoption
    add("--bin", default=DEFAULT_BIN, type=os.path.realpath, help="bin/ of a build tree (default: build/release/bin)")
    add("--older", type=os.path.realpath, help="the same for the release to upgrade from (default: the tree's link 'older')")
    add("--package", type=os.path.realpath, help="a .deb to install instead of the tree's")
    add("--logs", default=f"{TOP}/build/logs", type=os.path.realpath, help="where the output and the journals go")
    add("--keep", type=float, metavar="MINUTES", help="keep the pair up after the scenario, for commands that you type")
    add("--lab", action="append", metavar="NAME", help="with basics/lab.py::test_lab: a scenario or FILE/ of tests/lab")
    add("--cell", action="append", metavar="PATTERN", help="with matrix/play.py::test_named: cells, such as 'classic/*/owner'")
    for name, choices in CHOICES.items():
        add(f"--{name}", choices=choices, help="use this instead of the scenario's own choice")


def options_of(item):
    """The command line overrides a parameter's mark, which overrides the function's and the module's."""
    options = {}
    for mark in (mark for node in item.listchain() for mark in node.own_markers if mark.name == "pair"):
        options |= mark.kwargs
    return options | {name: item.config.getoption(name) for name in CHOICES if item.config.getoption(name)}


def mark_name(option, value):
    return f"{option}_{value}".replace("-", "_")


def pytest_configure(config):
    for option, values in CHOICES.items():
        for value in values:
            config.addinivalue_line("markers", f"{mark_name(option, value)}: its pair has the option {option}={value}")


@pytest.hookimpl(tryfirst=True)
def pytest_collection_modifyitems(items):
    """The options of a scenario's pair become marks, so that -m can select by them."""
    for item in items:
        if "pair" in item.fixturenames or item.get_closest_marker("pair"):
            options = Options(**options_of(item))
            for option, values in CHOICES.items():
                if (value := getattr(options, option)) in values:
                    item.add_marker(mark_name(option, value))


def logs_of(item):
    return pathlib.Path(item.config.option.logs, re.sub(r"[^\w-]+", ".", item.nodeid.replace(".py::test_", ".")).strip("."))


@pytest.hookimpl(hookwrapper=True, tryfirst=True)
def pytest_runtest_makereport(item, call):
    report = (yield).get_result()
    if call.excinfo and call.excinfo.errisinstance(Skip):
        report.outcome, report.longrepr = "skipped", (str(item.path), 0, str(call.excinfo.value))
    item.stash[HAS_FAILED] = item.stash.get(HAS_FAILED, False) or report.failed


@pytest.fixture
def bin_dir(request):
    if os.geteuid() != 0:
        raise Skip("root is needed")
    return request.config.option.bin


@pytest.fixture
def older(request, bin_dir):
    """bin/ of the last release."""
    path = request.config.option.older or os.path.realpath(f"{bin_dir}/../older")
    if not os.path.isdir(path):
        raise Skip("the last release is not built; use tests/run, or --older")
    return path


@pytest.fixture
def logs(request):
    return logs_of(request.node)


@pytest.fixture
def pair(request, bin_dir, logs):
    with Pair(bin_dir, package=request.config.option.package, logs=logs, **options_of(request.node)) as made:
        yield made
        made.has_failed = request.node.stash.get(HAS_FAILED, False)
        if request.config.option.keep:
            keep_open(made, logs, request.config.option.keep)
