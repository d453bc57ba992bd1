"""Runs each scenario in a process of its own, and as many at once as the machine can carry. No scenario is repeated."""
import contextlib
import os
import pathlib
import pickle
import shutil
import signal
import sys
import time
import traceback

import pytest
from _pytest.runner import runtestprotocol

import spent
import tools
from harness.isolation import remove_leftovers
from plugins.fixtures import logs_of


USUAL_LOAD = 0.5  # A pair of containers mostly waits.
MEMORY_PER_CORE = 4 << 30  # The machines' disks are in memory.
INOTIFY_INSTANCES_PER_CORE = 100  # All containers share the limit of root.


def pytest_addoption(parser):
    memory = os.sysconf("SC_PHYS_PAGES") * os.sysconf("SC_PAGE_SIZE")
    watchers = int(pathlib.Path("/proc/sys/fs/inotify/max_user_instances").read_text())
    add = parser.getgroup("clusterd").addoption
    add("--cores", type=float,
        default=min(len(os.sched_getaffinity(0)), memory / MEMORY_PER_CORE, watchers / INOTIFY_INSTANCES_PER_CORE),
        help="the sum of the loads that run at once; 0 runs one scenario at a time (default: %(default).1f)")
    add("--patience", type=float, metavar="SECONDS", help="end every wait after this time, while you write a scenario")
    add("--time-limit", type=float, default=120, metavar="MINUTES", help="for one scenario (default: %(default)s)")


def load_of(item):
    return [USUAL_LOAD, *(mark.args[0] for node in item.listchain() for mark in node.own_markers if mark.name == "load")][-1]


class Child:
    """Its output goes to a file, unless it is the only scenario."""

    def __init__(self, item, is_alone):
        self.item, self.folder, self.began, self.signalled = item, logs_of(item), time.monotonic(), None
        shutil.rmtree(self.folder, ignore_errors=True)
        self.folder.mkdir(parents=True)
        sys.stdout.flush()
        self.pid = os.fork()
        if self.pid == 0:
            try:
                self._play(is_alone)
            except BaseException:
                traceback.print_exc()
            finally:
                sys.stdout.flush()
                os._exit(0)

    def _play(self, is_alone):
        tools.dies_with_us()
        tools.longest_wait = self.item.config.option.patience
        os.setpgid(0, 0)
        signal.signal(signal.SIGTERM, lambda *_: pytest.fail("The scenario was interrupted, or has reached its time limit."))
        os.dup2(os.open(os.devnull, os.O_RDONLY), 0)
        for stream in () if is_alone else (1, 2):
            os.dup2(os.open(self.folder / "output.log", os.O_WRONLY | os.O_CREAT | os.O_APPEND, 0o644), stream)
        reports, config = runtestprotocol(self.item, log=False), self.item.config
        print(*(report.longreprtext for report in reports if report.failed and not is_alone), spent.table(), sep="\n")
        plain = [config.hook.pytest_report_to_serializable(config=config, report=report) for report in reports]
        (self.folder / "result").write_bytes(pickle.dumps((plain, spent.processor_seconds())))

    def end(self):
        """It gets two minutes to save its logs and to clean up."""
        if self.signalled is None:
            self.signalled = time.monotonic()
            os.kill(self.pid, signal.SIGTERM)
        elif time.monotonic() > self.signalled + 120:
            os.kill(self.pid, signal.SIGKILL)

    def has_ended(self):
        if self.signalled or time.monotonic() > self.began + 60 * self.item.config.option.time_limit:
            self.end()
        return os.waitpid(self.pid, os.WNOHANG)[0] != 0

    def report(self):
        """One report for the whole scenario, because the pair gives its verdict in the teardown."""
        item, config = self.item, self.item.config
        outcome, reason, processor = "failed", "The scenario's process has died.", 0
        with contextlib.suppress(FileNotFoundError):
            plain, processor = pickle.loads((self.folder / "result").read_bytes())
            (self.folder / "result").unlink()
            parts = [config.hook.pytest_report_from_serializable(config=config, data=each) for each in plain]
            worst = min(parts, key=lambda part: ("failed", "skipped", "passed").index(part.outcome))
            outcome = worst.outcome
            reason = "\n".join(part.longreprtext for part in parts if part.failed) or worst.longrepr
        output = self.folder / "output.log"
        ending = output.read_text(errors="replace").partition(str(reason)[:200])[0][-3000:] if output.exists() else ""
        return pytest.TestReport(item.nodeid, item.location, {}, outcome, reason, "call", [(f"The end of {output}", ending)],
                                 time.monotonic() - self.began, processor=processor)


def pytest_report_teststatus(report):
    return report.outcome, "", report.outcome.upper()


def pytest_sessionfinish(session):
    """tests/run takes 77 for a suite that this machine cannot run."""
    skipped = session.config.pluginmanager.get_plugin("terminalreporter").stats.get("skipped")
    if skipped and session.exitstatus == pytest.ExitCode.OK and not session.config.option.promises:
        session.exitstatus = 77


def publish(child):
    report = child.report()
    child.item.ihook.pytest_runtest_logreport(report=report)
    print(f"{report.outcome.upper() if report.failed else report.outcome:<8}{report.duration:5.0f} s, "
          f"processor {report.processor:4.0f} s  {report.nodeid}", flush=True)


def pytest_runtestloop(session):
    if session.testsfailed or session.config.option.collectonly:
        return None
    for number in (signal.SIGTERM, signal.SIGHUP):
        signal.signal(number, signal.default_int_handler)
    waiting, running = list(session.items), []
    promises = session.config.pluginmanager.get_plugin("promises-run")
    try:
        while running or (waiting and not session.shouldfail):
            if promises:
                promises.drop_if_late(waiting)
            room = session.config.option.cores - sum(load_of(child.item) for child in running) + 0.001
            item = next((item for item in waiting if not running or load_of(item) <= room), None)
            if item and not session.shouldfail:
                waiting.remove(item)
                running.append(Child(item, len(session.items) == 1))
            time.sleep(0.5)
            for child in [child for child in running if child.has_ended()]:
                running.remove(child)
                publish(child)
    finally:
        for child in running:
            child.end()
        while running := [child for child in running if not child.has_ended()]:
            time.sleep(0.1)
        remove_leftovers()
    return True
