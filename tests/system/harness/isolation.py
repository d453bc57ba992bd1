"""The namespaces, the cgroup and the directory of a pair. Nothing of the pair is outside them."""
import contextlib
import ctypes
import os
import pathlib

from spent import count_processor_with
from tools import cgroup2_mount, remove_cgroup, run, start_time, wait_for

BASE, PREFIX = "/var/tmp", "clusterd-system-"
NEW_MOUNTS, NEW_NETWORK = 0x20000, 0x40000000
HOST_NETWORK = os.open("/proc/self/ns/net", os.O_RDONLY)


def system_call(name, *arguments):
    if getattr(ctypes.CDLL(None, use_errno=True), name)(*arguments) != 0:
        raise OSError(ctypes.get_errno(), f"{name}: {os.strerror(ctypes.get_errno())}")


@contextlib.contextmanager
def downloading():
    """Meanwhile, this thread has the network of the machine that runs the test."""
    with open("/proc/thread-self/ns/net", "rb") as own:
        system_call("setns", HOST_NETWORK, NEW_NETWORK)
        try:
            yield
        finally:
            system_call("setns", own.fileno(), NEW_NETWORK)


def cgroup_mounts():
    """cgroup2, and systemd's own hierarchy on machines that also have cgroup v1."""
    mounts = map(str.split, pathlib.Path("/proc/self/mounts").read_text().splitlines())
    return [place for _, place, kind, options, *_ in mounts
            if kind == "cgroup2" or (kind == "cgroup" and "name=systemd" in options.split(","))]


def remove_cgroups(name):
    with contextlib.suppress(OSError):
        pathlib.Path(cgroup2_mount(), name, "cgroup.kill").write_text("1")
    return all([remove_cgroup(f"{mount}/{name}") for mount in cgroup_mounts()])


def remove_leftovers():
    """A pair whose test was killed leaves cgroups and an empty directory."""
    for name in {name for directory in (BASE, *cgroup_mounts()) for name in os.listdir(directory) if name.startswith(PREFIX)}:
        owner = name.removeprefix(PREFIX).split("-")[0]
        if owner.isdigit() and start_time(owner) is None:
            remove_cgroups(name)
            with contextlib.suppress(OSError):
                os.rmdir(f"{BASE}/{name}")


def processor_seconds(name):
    return int(pathlib.Path(cgroup2_mount(), name, "cpu.stat").read_text().split()[1]) / 1e6


@contextlib.contextmanager
def own_cgroup(name):
    top = pathlib.Path(cgroup2_mount())
    former = top / pathlib.Path("/proc/self/cgroup").read_text().partition("0::/")[2].split("\n")[0]
    (top / name / "test").mkdir(parents=True)
    for controller in (top / name / "cgroup.controllers").read_text().split():
        (top / name / "cgroup.subtree_control").write_text("+" + controller)
    (top / name / "test/cgroup.procs").write_text("0")
    count_processor_with(lambda: processor_seconds(name))
    try:
        yield
    finally:
        count_processor_with(None)
        (former / "cgroup.procs").write_text("0")
        wait_for("the pair's processes to end", lambda: remove_cgroups(name), limit=60)


@contextlib.contextmanager
def isolated():
    """Moves this process into new namespaces, and yields a directory in memory. The cgroup has the directory's name."""
    remove_leftovers()
    name = f"{PREFIX}{os.getpid()}"
    base = f"{BASE}/{name}"
    with contextlib.ExitStack() as stack:
        system_call("unshare", NEW_MOUNTS | NEW_NETWORK)
        stack.callback(system_call, "setns", HOST_NETWORK, NEW_NETWORK)
        run(["mount", "--make-rprivate", "/"])
        os.mkdir(base, mode=0o700)
        stack.callback(os.rmdir, base)
        run(["mount", "-t", "tmpfs", "-o", "mode=755,size=90%", name, base])
        stack.callback(run, ["umount", "--lazy", base], timeout=300)
        stack.enter_context(own_cgroup(name))
        yield base
