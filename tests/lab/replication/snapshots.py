"""Snapshots of a running node's data disk, which bring back even the inodes, and a power cut of both nodes at once."""
from concurrent.futures import ThreadPoolExecutor

from tools import run

LATER_WRITES = 100  # The writer needs several seconds for them, and a copy's stamp is raised every second.


def black_out(pair):
    with ThreadPoolExecutor() as pool:
        list(pool.map(lambda node: node.power_cut(at_once=True), pair.nodes))


def take_snapshot(pair, node):
    """Returns when the pair has written on. The state directory is saved first, so it is never newer than the data."""
    run(["rm", "-rf", f"{node.directory}/state.snapshot"])
    pair.wait("a copy of the state", lambda: run(["cp", "-aT", f"{node.directory}/state", f"{node.directory}/state.snapshot"]))
    run(["fsfreeze", "--freeze", node.data_disk.path()], timeout=180)
    try:
        run(["cp", "--sparse=always", node.data_disk.image, f"{node.directory}/data.snapshot"], timeout=180)
    finally:
        run(["fsfreeze", "--unfreeze", node.data_disk.path()])
    pair.settle()
    before = len(pair.promised_keys())
    pair.wait("further writes", lambda: len(pair.promised_keys()) >= before + LATER_WRITES)


def roll_back(node, whole_machine=False):
    """The node must be off."""
    run(["cp", "--sparse=always", f"{node.directory}/data.snapshot", node.data_disk.image], timeout=180)
    run(["rm", f"{node.directory}/data.snapshot"])
    if whole_machine:
        run(["rm", "-rf", f"{node.directory}/state"])
        run(["mv", f"{node.directory}/state.snapshot", f"{node.directory}/state"])
