"""What a manager costs while nothing happens. Used by failover."""
import contextlib
import os
import signal
import statistics
import time

import config
from tools import LabError, boot_ms, signal_process

PARTS, MOST_PARTS = 10, 20  # quiet parts of the time, of which a figure is the mean, since some things happen every 10 s only; and how many are tried
TOO_LATE_MS = 2.0
OTHERS_SHARE = 0.2  # of a processor: then its caches are shared with others, and everything takes longer
TICK_MS = 1000 / os.sysconf("SC_CLK_TCK")


def cpu_ms(pid):
    """Of its threads to the nanosecond, and of its children that have ended, such as checks."""
    own = 0
    for thread in os.listdir(f"/proc/{pid}/task"):
        with open(f"/proc/{pid}/task/{thread}/schedstat") as file:
            own += int(file.read().split()[0])
    with open(f"/proc/{pid}/stat", "rb") as file:
        fields = file.read().rsplit(b")", 1)[1].split()
    return own / 1e6 + (int(fields[13]) + int(fields[14])) * TICK_MS


def pss_kib(pid):
    with open(f"/proc/{pid}/smaps_rollup") as file:
        return next(int(line.split()[1]) for line in file if line.startswith("Pss:"))


@contextlib.contextmanager
def packets_alone(manager):
    """Beside the manager: a process on each node that does nothing but send as many packets as clusterd's heartbeats, and read the other's. What it takes is this machine's
    price at this moment, which changes by a factor of three within seconds."""
    processes = []
    try:
        for node in manager.nodes():
            mine, other = (config.NODES.index(each.name) + 1 for each in (node, manager.other(node)))
            links = " ".join(f"{net}.{mine} {net}.{other}" for net in (config.HEARTBEAT_NET, config.SERVICE_NET))
            node.background(f"{manager.lab.program('packets-only')} {manager.packets_every_ms} 7799 {links}", "packets-only.log")
            processes.append(node.the("packets-only"))
        yield [each.pid for each in processes]
    finally:
        for each in processes:
            signal_process(each.pid, signal.SIGTERM)


def measure(world, seconds):
    with packets_alone(world.manager) as packets:
        return measure_beside(world, seconds, packets)


def wake_ups(pid):
    """How often its threads have waited for something, so far."""
    total = 0
    for thread in os.listdir(f"/proc/{pid}/task"):
        with open(f"/proc/{pid}/task/{thread}/status") as file:
            total += next(int(line.split()[1]) for line in file if line.startswith("voluntary_ctxt_switches"))
    return total


def measure_beside(world, seconds, packets):
    """Both nodes together, in parts of the time. One in which a process that was due had to wait says nothing: the machine below may have taken the processor away, and that
    counts as time of who ran just then (3 to 20 ms at a time, seen here). What is there only for a moment, such as a fork that is about to start an agent, counts with its parent."""
    manager = world.manager

    def now():
        used = {}
        for node in manager.nodes():
            for each in node.processes(*manager.daemons):
                try:
                    used[each.pid] = each.name, cpu_ms(each.pid), wake_ups(each.pid)
                except (FileNotFoundError, ProcessLookupError):
                    pass
        return used
    owner, parts = manager.owner(), []
    while len(parts) < MOST_PARTS and sum(each["quiet"] for each in parts) < PARTS:
        before, packets_before, others, began = now(), sum(map(cpu_ms, packets)), world.others.seconds(), boot_ms()
        time.sleep(seconds / PARTS)
        after, packets_after, ended = now(), sum(map(cpu_ms, packets)), boot_ms()
        took, lasting = (ended - began) / 1000, [pid for pid in before if pid in after]
        if {name for name, *_ in before.values()} - {"cluster-job"} - {after[pid][0] for pid in lasting} or manager.owner() is not owner:
            raise LabError("something happened while nothing was to happen")
        parts.append({"quiet": world.lateness.worst(began, ended) <= TOO_LATE_MS and (world.others.seconds() - others) / took <= OTHERS_SHARE, "took": took,
                      "memory": sum(map(pss_kib, lasting)) / 1024, "packets": (packets_after - packets_before) / 1000,
                      "used": [(after[pid][0], (after[pid][1] - before[pid][1]) / 1000, after[pid][2] - before[pid][2]) for pid in lasting]})
    quiet = [each for each in parts if each["quiet"]]
    busy = len(quiet) < PARTS / 2
    counted = parts if busy else quiet
    whole = sum(each["took"] for each in counted)
    cpu = [sum(cpu for _, cpu, _ in each["used"]) / each["took"] * seconds for each in counted]
    by_name = {}
    for name, used, woken in (each for part in counted for each in part["used"]):
        by_name[name] = [by_name.get(name, [0, 0])[0] + used, by_name.get(name, [0, 0])[1] + woken]
    return {"busy": busy, "seconds": seconds, "processes": len(parts[-1]["used"]), "cpu_s": round(statistics.mean(cpu), 3), "cpu_spread": [round(min(cpu), 3), round(max(cpu), 3)],
            "packets_s": round(sum(each["packets"] for each in counted) / whole * seconds, 3), "pss_mib": round(statistics.median(each["memory"] for each in parts), 1),
            "wake_ups": round(sum(woken for _, woken in by_name.values()) / whole),
            "by_name": {name: [round(used / whole * seconds, 3), round(woken / whole)] for name, (used, woken) in sorted(by_name.items(), key=lambda each: -each[1][0])}}
