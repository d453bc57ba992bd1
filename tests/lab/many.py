"""A pair in the lab with thousands of resources of type dummy. Used by scenarios/load.py and by tests/bench."""
import os

import config
from tools import wait_for

MEMBERS = 10  # of a group
FILE = "/run/lab/large.xml"


def dummies(count):
    """So many, in groups of ten whose first is needed by the others."""
    out = ""
    for first in range(0, count, MEMBERS):
        group = f"g{first // MEMBERS}"
        out += f'  <group name="{group}" preferred="alpha">\n'
        for n in range(min(MEMBERS, count - first)):
            out += f'    <dummy name="{group}-r{n}"' + (f' depends="{group}-r0"' if n else "") + "/>\n"
        out += "  </group>\n"
    return out


def write_file(node, count, **more):
    """FILE on that node: the lab's group, and so many dummies."""
    with open(os.path.join(node.directory, os.path.basename(FILE)), "w") as file:
        file.write(config.cluster_xml(extra=dummies(count), **more))


def apply_file(node):
    node.ctl("apply", "--yes", FILE, check=True, timeout=600)


def started(node):
    """When each dummy of a node came online, in ms (CLOCK_REALTIME): it writes a file then."""
    folder = f"/proc/{node.init[0]}/root/run/clusterd/dummy"
    try:
        with os.scandir(folder) as entries:
            return [each.stat().st_mtime_ns / 1e6 for each in entries if not each.name.endswith(".new")]
    except FileNotFoundError:
        return []


def wait_online(run, node, count, limit=300):
    wait_for(f"{count} dummies on {node.name}", lambda: len(started(node)) == count, limit=limit, every=0.05)

    def settled():
        groups = run.view(node)["groups"]
        return all(each["state"] == "online" and each["owner"] == node.name for each in groups)
    wait_for(f"all groups online on {node.name}", settled, limit=limit, every=0.5)
