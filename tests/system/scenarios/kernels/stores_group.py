"""The group "app" with the writer of tests/stores, whose checker judges each start."""
import functools
import os
import pathlib
import shutil
import sys
import time

from harness import TOP
from harness.output import say
from scenarios.kernels.steps import app, start, with_kernels
from tools import wait_for

sys.path.append(f"{TOP}/tests")

from stores.checker import Checker  # noqa: E402

WITH_STORES = with_kernels("python3", "slapd", "lmdb-utils", "dmsetup", "xfsprogs", storage="mirror")
DATA = "/srv/stores"
VOLUME = "/var/lib/clusterd-data/volumes/app-volume"
FILE = "/var/lib/clusterd-data/mirrors/app-volume.img"
# The working directory makes the writer wait on a node that lacks the stores.
WRITER = f"""<process name="writer" working-directory="{DATA}/mail" stop-timeout="60s"
  command="/usr/bin/python3 -B /host/stores/write {DATA} /host/writes --interval 0.2"><restart limit="1000"/></process>"""


@functools.cache
def checker(pair):
    return Checker(*(f"{pair.base}/{name}.writes" for name in pair.nodes))


def install_writer(node):
    """A machine that replaces a node continues its log."""
    log = pathlib.Path(node.pair.base, f"{node.name}.writes")
    log.touch()
    os.link(log, node.shared / "writes")
    shutil.copytree(f"{TOP}/tests/stores", node.shared / "stores")
    node.systemctl("mask", "slapd")


def start_writer(pair, order="depends", permit_s=15):
    for node in pair.both:
        install_writer(node)
    pair.alpha.sh(f"mkdir -p {DATA}/mail")
    start(pair, app(WRITER, order), permit_s)
    await_writes(pair, pair.alpha)


def add_data(pair, size="64M"):
    return pair.alpha.clusterctl(f"add data {DATA} --group app --storage mirror --size {size} --name stores")


def start_with_data(pair, size="64M"):
    start_writer(pair)
    add_data(pair, size)
    await_writes(pair, pair.alpha)


def await_writes(pair, node=None):
    """Returns the node whose writer has had a write acknowledged from now on, with no earlier one lost."""
    since, wanted = time.time(), [node.name] if node else list(pair.nodes)
    wait_for(f"a write on {' or '.join(wanted)}", lambda: checker(pair).writing_host(since) in wanted, 300, 0.2)
    checker(pair).check()
    return pair[checker(pair).writing_host(since)]


def fail_over(pair, owner):
    owner.power_cut()
    await_writes(pair, pair.other(owner))
    say(f"{owner.name} lost its power, and its peer has all {checker(pair).acknowledged()} acknowledged writes.")
