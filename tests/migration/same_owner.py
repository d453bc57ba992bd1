"""Plays the same faults under the real peer and under clusterd with the imported configuration, and compares the owners."""
import os

from pair import Pair
from tools import LabError, wait_for


def power_on(pair, node):
    node.boot()
    pair.start(node)


def return_to_service(pair, node):
    """Undoes the work of a check script that has stopped keepalived."""
    if pair.manager == "keepalived":
        pair.start_manager(node, "keepalived")
    else:
        node.run(["rm", "/run/keepalived-stopped"])


FAULTS = {
    "kill the server on": lambda pair, node: node.kill_service(),
    "start the server on": lambda pair, node: pair.start_service(node),
    "cut the power of": lambda pair, node: node.power_cut(),
    "power on": power_on,
    "return to service": return_to_service,
    "unplug eth0 of": lambda pair, node: node.plug(0, up=False),
    "plug in eth0 of": lambda pair, node: node.plug(0),
    "unplug eth1 of": lambda pair, node: node.plug(1, up=False),
    "plug in eth1 of": lambda pair, node: node.plug(1),
}

CASES = {
    "weighted": (["weighted-alpha.conf", "weighted-beta.conf"],
                 ["kill the server on alpha", "start the server on alpha", "kill the server on beta", "kill the server on alpha",
                  "start the server on beta", "start the server on alpha", "cut the power of alpha", "power on alpha",
                  "unplug eth0 of alpha", "plug in eth0 of alpha"]),
    "sticky": (["sticky.conf"],
               ["kill the server on alpha", "start the server on alpha", "cut the power of beta", "power on beta",
                "unplug eth0 of alpha", "plug in eth0 of alpha", "kill the server on alpha", "kill the server on beta",
                "start the server on alpha"]),
    "stopping": (["stopping.conf"],
                 ["kill the server on alpha", "start the server on alpha", "return to service alpha", "kill the server on beta"]),
    "weightless": (["weightless.conf"],
                   ["kill the server on alpha", "cut the power of alpha", "power on alpha", "kill the server on beta"]),
    "router": (["router.conf"],
               ["unplug eth1 of alpha", "plug in eth1 of alpha", "cut the power of alpha", "power on alpha", "unplug eth0 of beta",
                "plug in eth0 of beta", "unplug eth0 of alpha", "plug in eth0 of alpha"]),
    "group": (["group.crm"],
              ["cut the power of alpha", "power on alpha", "unplug eth0 of beta", "plug in eth0 of beta",
               "kill the server on alpha", "kill the server on alpha"]),
    "fenced": (["fenced.crm"],
               ["kill the server on alpha", "cut the power of alpha", "power on alpha", "cut the power of beta", "power on beta"]),
    "plugin": (["plugin.crm"], ["cut the power of alpha"]),
}

# A peer has no way to say that it has finished reacting, so its owners count when they have not changed for this many seconds.
SETTLE_SECONDS = {"keepalived": 10, "pacemaker": 30, "clusterd": 6}


def notified(node):
    path = os.path.join(node.directory, "notified")
    if not os.path.exists(path):
        return None
    with open(path) as file:
        return file.read().strip()


def inject(pair, step):
    fault, _, name = step.rpartition(" ")
    FAULTS[fault](pair, pair.lab[name])


def observe_peer(bin_dir, case, logs):
    """Returns the owners after the start and after each fault, and what the notify script last got on each node."""
    files, steps = CASES[case]
    peer = "pacemaker" if files[0].endswith(".crm") else "keepalived"
    pair = Pair(bin_dir, files, peer)
    seen = []
    try:
        pair.up()
        pair.stable_owners(SETTLE_SECONDS[peer], ["alpha"])
        if peer == "pacemaker":
            running, text = pair.imported(live=True, check=False), pair.imported(check=False)
            if "<group" not in text or sorted(running.splitlines()) != sorted(text.splitlines()):
                raise LabError(f"the running cluster and its text import differently:\n{running}\n{text}")
        for step in ["start", *steps]:
            if step != "start":
                inject(pair, step)
            owners = pair.stable_owners(SETTLE_SECONDS[peer])
            lines = {node.name: notified(node) for node in pair.nodes() if node.on()}
            seen.append({"step": step, "owners": owners, "notified": lines})
            print(f"{case}, {peer}: {step}: {owners}", flush=True)
    finally:
        pair.lab.copy_logs(os.path.join(logs, f"{case}-{peer}"))
        pair.down()
    return seen


def compare_clusterd(bin_dir, case, seen, logs):
    pair = Pair(bin_dir, CASES[case][0], "clusterd")
    try:
        pair.up()
        for each in seen:
            if each["step"] != "start":
                inject(pair, each["step"])
            comparable = len(each["owners"]) == 1
            owners = pair.stable_owners(SETTLE_SECONDS["clusterd"], each["owners"] if comparable else None)
            if len(owners) > 1:
                raise LabError(f"{each['step']}: both nodes are owners")
            for name, line in each["notified"].items():
                wait_for(f"the notify script on {name} to get '{line}'", lambda: notified(pair.lab[name]) == line)
            print(f"{case}, clusterd: {each['step']}: {owners} (the peer: {each['owners']})", flush=True)
    finally:
        pair.lab.copy_logs(os.path.join(logs, f"{case}-clusterd"))
        pair.down()
