"""The faults of the service, their circumstances, and the opposite cases. Each is a context manager of a site and of the nodes
that it strikes, of which the owner is the first."""
import contextlib
import dataclasses
import functools
import math
import pathlib
import threading
import time
from collections.abc import Callable

from harness.output import say
from harness.protect_steps import patiently
from scenarios.matrix.faults import closed, full_disk
from scenarios.matrix.service_sites import PAGES, SETTINGS, SHARED
from scenarios.matrix.sites import GROUP
from tools import wait_for

RUN_BEFORE_A_BLOW_S, CRASH_INTERVAL_S = 8, 15


@contextlib.contextmanager
def blows(site, nodes, blow, interval_s):
    """A server that runs is struck at once, and any later one when it has run for a while. Each process is struck once."""
    has_ended = threading.Event()

    def pursue(node):
        since, struck, last = {site.main_process(node): -math.inf}, set(), -math.inf
        while True:
            pid, now = site.main_process(node), time.time()
            if pid and pid not in struck and now - since.setdefault(pid, now) >= RUN_BEFORE_A_BLOW_S and now - last >= interval_s:
                say(f"{time.strftime('%T')} {blow} on {node.name}")
                getattr(site, blow)(node)
                struck.add(pid)
                last = now
            if has_ended.wait(0.5):
                return
    threads = [threading.Thread(target=pursue, args=[node], daemon=True) for node in nodes]
    for thread in threads:
        thread.start()
    try:
        yield
    finally:
        has_ended.set()
        for thread, node in zip(threads, nodes):
            thread.join()
            site.wake(node)


@contextlib.contextmanager
def no_start(site, nodes, is_ordered=False):
    """A library is missing. The server then crashes, or is restarted as needrestart does it."""
    for node in nodes:
        node.sh(f"for file in {site.library}; do mv $file $file-gone; done")
    (site.restart if is_ordered else site.crash)(nodes[0])
    yield
    for node in nodes:
        node.sh(f"for file in {site.library}-gone; do mv $file ${{file%-gone}}; done")


def rejected_writes(site, nodes):
    return site.rejecting_writes(nodes)


@dataclasses.dataclass(frozen=True)
class ServiceFault:
    strike: Callable
    lasts: bool = True  # Otherwise a restart cures it.


SERVICE_FAULTS = {
    "crash-once": ServiceFault(functools.partial(blows, blow="crash", interval_s=math.inf), lasts=False),
    "crashes": ServiceFault(functools.partial(blows, blow="crash", interval_s=CRASH_INTERVAL_S)),
    "hang-once": ServiceFault(functools.partial(blows, blow="hang", interval_s=math.inf), lasts=False),
    "hangs": ServiceFault(functools.partial(blows, blow="hang", interval_s=0)),
    "no-start": ServiceFault(no_start),
    "rejects-writes": ServiceFault(rejected_writes),
}


# ---- circumstances

def write_for_both(site, owner, path, text):
    owner.write(path, text)
    copy = pathlib.Path(site.pair.other(owner).root + path)
    wait_for(f"the standby to have {path}", lambda: copy.read_text() == text, 60, 0.5)


@contextlib.contextmanager
def harmless_edit(site, nodes):
    write_for_both(site, nodes[0], f"{PAGES}/news.html", time.ctime())
    yield


@contextlib.contextmanager
def package_upgrade(site, nodes):
    site.version += 1
    for node in nodes:
        site.install_library(node)
    yield
    for node in set(site.pair.both) - set(nodes):
        site.install_library(node)


@contextlib.contextmanager
def full_filesystem(site, nodes):
    nodes[0].sh(f"file={SHARED}/ballast; touch $file; for size in 64M 1M 4K 1K; do "
                "while fallocate -o $(stat -c %s $file) -l $size $file; do :; done; done")
    time.sleep(15)  # The fault strikes a pair that has had time to notice the circumstance.
    yield
    patiently("the filesystem", lambda: site.owner().sh(f"rm {SHARED}/ballast") or True)


@contextlib.contextmanager
def held(site, nodes, unit="neighbour"):
    nodes[0].systemctl("stop", unit, timeout=120)
    wait_for("the hold", lambda: any(each.get("hold") for each in nodes[0].group(GROUP)["resources"]), 60, 1)
    yield
    patiently("the held unit", lambda: site.owner().sh(f"systemctl start {unit}; systemctl is-active {unit}"))


@contextlib.contextmanager
def outdated_standby(site, nodes):
    owner, standby = nodes[0], site.pair.other(nodes[0])

    def is_marked():
        copies = [copy for each in owner.group(GROUP)["resources"] for copy in each.get("replication", {}).get("copies", ())]
        return owner.status().get("old_copies") or any(not copy["current"] for copy in copies)
    with (closed("tcp", site.database.port) if site.is_replicated else full_disk)(site, standby):
        wait_for("the standby to be outdated", is_marked, 120, 2)
        yield


CIRCUMSTANCES = {"none": lambda _site, _nodes: contextlib.nullcontext(), "edit": harmless_edit, "upgrade": package_upgrade,
                 "full": full_filesystem, "held": held, "outdated": outdated_standby}


# ---- the opposite cases

@contextlib.contextmanager
def typo(site, nodes):
    write_for_both(site, nodes[0], SETTINGS, "workers = = 2\n")
    site.restart(nodes[0])
    yield
    nodes[0].write(SETTINGS, "workers = 2\n")
    site.restart(nodes[0])


def overload(site, nodes):
    return site.marked("overloaded", nodes)


@contextlib.contextmanager
def slow_recovery(site, nodes):
    with site.marked("recovering", nodes):
        site.crash(nodes[0])
        yield


@contextlib.contextmanager
def no_space_to_start(site, nodes):
    nodes[0].sh(f"rm -rf {SHARED}/scratch; install -d -m 777 {SHARED}/scratch")
    with site.marked("needs-space", site.pair.both, f"{SHARED}/scratch/started"), full_filesystem(site, nodes):
        site.crash(nodes[0])
        yield


def held_server(site, nodes):
    return held(site, nodes, site.unit)


OPPOSITES = {"typo": typo, "overload": overload, "slow-recovery": slow_recovery, "full-disk": no_space_to_start,
             "hold": held_server}
