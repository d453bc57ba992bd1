"""Hostile and broken input: wrong keys, foreign and recorded packets, somebody else's or an old disk, no files, no time, floods.
In each the service goes on where it may, status says what is wrong and what to do, and nothing is lost."""
import json
import os
import shutil
import struct
import subprocess

import config
from runner import PERMIT_MS, scenario
from tools import LabError, boot_ms, environment, run as run_command, wait_for

HOSTILE = os.path.join(os.path.dirname(os.path.dirname(os.path.abspath(__file__))), "hostile_peer.py")
YEAR = 365 * 86400


# ---- what status says, to programs and to people

def complaints(run, node):
    """All that status has to say against something, in one text."""
    status = run.view(node)
    return "\n".join([*status["warnings"], status["quorum"]["message"]])


def complains(run, node, *parts, limit=30):
    """Until status says all of that, as JSON and as text (whose lines are wrapped)."""
    def look():
        said = complaints(run, node)
        if not all(part in said for part in parts):
            raise LabError(f"{node.name} complains: {said!r}")
        text = " ".join(node.ctl("status").stdout.split())
        if not all(part in text for part in parts):
            raise LabError(f"{node.name}'s clusterctl status says: {text}")
        return True
    wait_for(f"{node.name} to complain of {', '.join(parts)}", look, limit, every=0.2)


def told(run, node, *parts, limit=30):
    """Until the events have one that says all of that."""
    def look():
        events = node.ctl("events").stdout
        if not any(all(part in line for part in parts) for line in events.splitlines()):
            raise LabError(f"{node.name}'s events: {events[-800:]}")
        return True
    wait_for(f"an event of {node.name} that says {', '.join(parts)}", look, limit, every=0.2)


def refused(run, node, *parts):
    """clusterd doesn't start, says why, and exits with 1."""
    code, said = node.refuses_to_start()
    run.expect(code == 1, f"{node.name}: clusterd's exit status is {code}; a start refused is 1")
    for part in ("start refused", *parts):
        run.expect(part in said, f"{node.name}: clusterd doesn't say '{part}' but: {said.strip()[-600:]}")


def if_connected(node, *arguments):
    """The command's result, or None if it was refused only because the node has no connection to the leader yet."""
    done = node.ctl("--json", *arguments)
    return None if "leader-unreachable" in done.stdout else done


class Attack:
    """hostile_peer.py in a node's namespaces: a process of its own until stop()."""

    def __init__(self, node, *arguments):
        self.log = os.path.join(node.lab.base, f"attack-{node.name}-{boot_ms():.0f}.log")
        with open(self.log, "w") as log:
            self.process = subprocess.Popen(node._command(["python3", "-B", HOSTILE, *arguments]), stdin=subprocess.PIPE, stdout=log, stderr=log,
                                            preexec_fn=node._enter_cgroup, env=environment())
        node.lab.reap_later(self.process)

    def __enter__(self):
        wait_for("the attack to begin", lambda: "begun" in self.said(), limit=30)
        return self

    def __exit__(self, *_):
        self.process.stdin.close()  # its end is its sign to stop: a signal to nsenter would not reach it
        self.process.wait(timeout=30)

    def said(self):
        with open(self.log) as log:
            text = log.read()
        if self.process.poll() not in (None, 0):
            raise RuntimeError(f"the attack ended: {text[-800:]}")
        return text


# ---- the network

@scenario(fresh=True)
def wrong_key(run):
    """The standby has another key file: it gets no permit and writes nothing, both nodes say so and what to do, and the active node goes on
    without a lost request. With the right key it joins."""
    run.start_both()
    key = os.path.join(run.beta.directory, "key")
    with run.watching() as probe:
        run.beta.terminate()
        shutil.copy(key, key + ".right")
        with open(key, "w") as file:
            file.write("1c" * 32 + "\n")
        run.beta.start()
        for node in (run.alpha, run.beta):
            complains(run, node, "packets were dropped", "both nodes need the same key file")
        complains(run, run.beta, "Both nodes need the same key")  # of the quorum disk's slots
        probe.hold(2 * PERMIT_MS / 1000, run.beta.runs_nothing)
        run.expect(run.permit(run.beta) == "none", "a node with another key has a permit")
        run.expect(run.permit(run.alpha) == "alone", "the active node doesn't hold the quorum disk")
        run.beta.terminate()
        os.replace(key + ".right", key)
        run.beta.start()
        run.settled("alpha")
        run.judge(probe, lost=0, only_by="alpha")


@scenario(fresh=True)
def strange_packets(run):
    """Recorded packets of the peer, another cluster's, those of a newer version, of a stranger, and nonsense: counted, told with what to
    do, and of no other effect."""
    run.start_both()
    recorded = os.path.join(run.beta.directory, "recorded")
    with run.watching() as probe:
        with Attack(run.beta, "record", "eth1", recorded, "40") as attack:
            wait_for("packets to be recorded", lambda: "recorded" in attack.said())
        for kind, words in (("replay", "duplicate heartbeats"), ("foreign", "Clusters on the same network need different addresses or ports"),
                            ("newer", "version 2")):
            with Attack(run.beta, kind, recorded, f"{config.HEARTBEAT_NET}.2", f"{config.HEARTBEAT_NET}.1"):
                complains(run, run.alpha, "packets were dropped", words)
        told(run, run.alpha, "Clusters on the same network")
        with Attack(run.beta, "noise", recorded, f"{config.SERVICE_NET}.2", f"{config.SERVICE_NET}.1"):
            complains(run, run.alpha, "not a heartbeat")
        stranger = subprocess.Popen(run.client.command(["python3", "-B", HOSTILE, "replay", recorded, f"{config.SERVICE_NET}.{config.CLIENT_HOST}",
                                                        f"{config.SERVICE_NET}.1"]), stdin=subprocess.PIPE, stdout=subprocess.DEVNULL)
        try:
            complains(run, run.alpha, "accepts packets only from the other node")
        finally:
            stranger.stdin.close()
            stranger.wait(timeout=30)
        run.settled("alpha")
        run.judge(probe, lost=0, only_by="alpha")


@scenario(fresh=True)
def strange_connections(run):
    """Connections to the sync channel that say nothing, nonsense, or the words of a newer version, all the time: refused and told, while
    the two nodes go on deciding."""
    run.start_both()
    with run.watching() as probe:
        with Attack(run.beta, "connections", f"{config.HEARTBEAT_NET}.2", f"{config.HEARTBEAT_NET}.1") as attack:
            wait_for("two hundred connections", lambda: "200 connections" in attack.said(), limit=60)
            told(run, run.alpha, "TCP connection with", "does not use version 1 of clusterd's TCP protocol")
            paused = run.alpha.ctl("pause", "beta")
            run.expect(paused.returncode == 0, f"pause: exit {paused.returncode}: {paused.stderr}")
            # A session that ends meanwhile finds its way back between them.
            run.beta.kill_worker()
            wait_for("beta's next worker", lambda: run.beta.status())
            # If beta leads, alpha refuses commands until the session is back.
            resumed = wait_for("alpha to reach the leader", lambda: if_connected(run.alpha, "resume", "beta"), every=0.2)
            run.expect(resumed.returncode == 0, f"resume: exit {resumed.returncode}: {resumed.stderr}")
        run.settled("alpha")
        run.judge(probe, lost=0, only_by="alpha")


@scenario(fresh=True)
def recorded_peer_is_no_peer(run):
    """The peer is dead and its recorded packets come in for ever: nobody takes them for it. The active node goes on alone, and, started
    anew among them, comes back."""
    run.start_both()
    recorded = os.path.join(run.beta.directory, "recorded")
    with run.watching() as probe:
        with Attack(run.beta, "record", "eth1", recorded, "100") as attack:
            wait_for("packets to be recorded", lambda: "recorded" in attack.said())
        run.beta.kill_guard_and_worker()
        with Attack(run.beta, "replay", recorded, f"{config.HEARTBEAT_NET}.2", f"{config.HEARTBEAT_NET}.1"):
            wait_for("alpha to hold the quorum disk", lambda: run.permit(run.alpha) == "alone")
            probe.hold(3 * PERMIT_MS / 1000)
            states = {each["name"]: each["state"] for each in run.view(run.alpha)["nodes"]}
            run.expect(states["beta"] in ("down", "unknown"), f"a dead beta is {states['beta']}, by its recorded packets")
            run.judge(probe, lost=0, only_by="alpha")
            run.alpha.terminate()
            run.alpha.start()
            with run.client.probe() as again:
                again.wait_served(by="alpha")
                run.expect(run.permit(run.alpha) == "alone", "alpha came back by the word of recorded packets")
                run.judge(again)
    run.beta.start()
    run.settled("alpha")


# ---- the quorum disk

def disk_image(run):
    return os.path.join(run.lab.base, "disk.img")


@scenario(disk="file")
def disk_of_another_cluster(run):
    """Somebody initialises the quorum disk for another cluster: nothing goes offline, nothing is written there, both nodes say whose it is.
    With the right one back all is well."""
    run.start_both()
    image = disk_image(run)
    with run.watching() as probe:
        shutil.copy(image, image + ".right")
        run.alpha.ctl("quorum", "init", "/run/quorum", "--cluster", "other", "--force", "/run/quorum", check=True)
        with open(image, "rb") as file:
            theirs = file.read()
        for node in (run.alpha, run.beta):
            complains(run, node, "belongs to the cluster 'other'", "Check the path in <quorum>")
            run.expect(run.view(node)["quorum"]["state"] == "failed", f"{node.name} takes another cluster's disk for its own")
        # Without it and the link nobody may run anything; and even then nobody writes to it.
        run.lab.cut()
        probe.wait_silent()
        wait_for("alpha to run nothing", run.alpha.serves_nothing, limit=10)
        probe.hold(2, lambda: run.alpha.serves_nothing() and run.beta.serves_nothing())
        with open(image, "rb") as file:
            run.expect(file.read() == theirs, "something was written to another cluster's disk")
        with open(image + ".right", "rb") as right, open(image, "r+b") as file:
            file.write(right.read())
        healed = boot_ms()
        run.lab.heal()
        probe.wait_served(since=healed)
        owner = run.settled()
        for node in (run.alpha, run.beta):
            wait_for(f"{node.name}'s quorum disk to be well", lambda: run.view(node)["quorum"]["state"] in ("ok", "slow"))
        run.judge(probe, only_by=owner if owner == "alpha" else None)  # who takes it after both had nothing is open


@scenario(disk="file")
def disk_rolled_back(run):
    """The quorum disk is set back to an old copy (a snapshot of its storage): with a healthy link nothing goes offline, and the joined nodes
    use the disk again by themselves. A decision that the old copy doesn't know is not lost."""
    run.start_both()
    image = disk_image(run)
    with run.watching() as probe:
        shutil.copy(image, image + ".old")
        run.lab.cut()
        wait_for("alpha to hold the quorum disk", lambda: run.permit(run.alpha) == "alone" and run.permit(run.beta) == "none")
        paused = run.alpha.ctl("pause", "beta")  # on alpha's own disk and this one only, at this moment
        run.expect(paused.returncode == 0, f"pause: exit {paused.returncode}: {paused.stderr}")
        run.lab.heal()
        wait_for("both to be joined", lambda: "joined" == run.permit(run.alpha) == run.permit(run.beta))
        with open(image + ".old", "rb") as old, open(image, "r+b") as file:
            file.write(old.read())
        wait_for("an event", lambda: "gone back to an older state" in run.alpha.ctl("events").stdout)
        probe.hold(3, run.beta.runs_nothing)  # each node reads the disk once a second
        for node in (run.alpha, run.beta):
            wait_for(f"{node.name}'s quorum disk to be well", lambda: run.view(node)["quorum"]["state"] in ("ok", "slow"))
            paused = {each["name"]: each["paused"] for each in run.view(node)["nodes"]}
            run.expect(paused["beta"], f"{node.name} forgot that beta is paused")
        run.lab.cut()
        wait_for("the disk to vote again", lambda: run.permit(run.alpha) == "alone" and run.permit(run.beta) == "none")
        run.lab.heal()
        wait_for("both to be joined", lambda: "joined" == run.permit(run.alpha) == run.permit(run.beta))
        run.judge(probe, lost=0, only_by="alpha")
    run.alpha.ctl("resume", "beta", check=True)


# ---- the node's own machine

@scenario(fresh=True)
def no_files_left(run):
    """The active node's worker may open no more files, and its sync channel breaks: no lost request, the same worker. With files again the
    nodes decide together as before."""
    run.start_both()
    worker = run.alpha.the("clusterd-worker")
    limits = run_command(["prlimit", "--nofile", "--raw", "--noheadings", "--output", "SOFT,HARD", "--pid", worker.pid]).stdout.split()

    def allow(soft):
        run_command(["prlimit", f"--nofile={soft}:{limits[1]}", "--pid", worker.pid])
    with run.watching() as probe:
        allow(3)  # those it has stay open; not one more
        run.beta.kill_worker()  # so the channel's connection ends; its next one can't be taken
        probe.hold(3 * PERMIT_MS / 1000)
        run.expect(run.alpha.the("clusterd-worker").pid == worker.pid, "the worker died for want of a file")
        run.expect(run.alpha.ctl("status", timeout=60).returncode != 0, "the API answered without a file for the connection")
        allow(limits[0])
        run.settled("alpha")
        run.expect("cannot accept the other node's TCP connection: Too many open files" in run.alpha.ctl("events").stdout, "alpha doesn't say that it had no file left")
        moved = run.alpha.ctl("pause", "beta"), run.alpha.ctl("resume", "beta")
        run.expect(all(each.returncode == 0 for each in moved), f"pause, resume: {[each.stderr for each in moved]}")
        run.judge(probe, lost=0, only_by="alpha")


@scenario(fresh=True)
def wall_clock_jumps(run):
    """The active node's wall clock is set back a year, the standby's ahead a year, and back: no lost request and no failover; a move and a
    power cut work as ever, and the history stays in its order."""
    clocks = {}
    for node in (run.alpha, run.beta):
        clocks[node.name] = os.path.join(node.directory, "wallclock")
        set_clock(clocks[node.name], 0)
        node.start(under=("env", f"LD_PRELOAD={run.lab.program('lab-wallclock.so')}", "LAB_WALLCLOCK=/run/lab/wallclock"))
    run.settled("alpha")
    with run.watching() as probe:
        set_clock(clocks["alpha"], -YEAR)
        set_clock(clocks["beta"], YEAR)
        paused, resumed = run.alpha.ctl("pause", "beta"), run.alpha.ctl("resume", "beta")
        run.expect(paused.returncode == 0 == resumed.returncode, f"pause, resume: {paused.stderr} {resumed.stderr}")
        probe.hold(4)

        def clocks_told():
            run.alpha.ctl("check-standby")  # else they compare them once a minute
            return any("the clocks of the nodes are" in each for each in run.view(run.alpha)["warnings"])
        wait_for("alpha to say that the clocks are apart", clocks_told, limit=30, every=0.5)
        run.judge(probe, lost=0, only_by="alpha")
    with run.watching() as probe:
        moved = run.alpha.ctl("move", "web", "--to", "beta")
        run.expect(moved.returncode == 0, f"move: exit {moved.returncode}: {moved.stderr}")
        for name in clocks:
            set_clock(clocks[name], 0)
        run.settled("beta")
        set_clock(clocks["alpha"], -YEAR)
        when = run.beta.power_cut()
        probe.wait_served(by="alpha", since=when)
        events = [json.loads(line) for line in run.alpha.ctl("--json", "events").stdout.splitlines()]
        numbers = [int(each["id"].removeprefix("alpha-")) for each in events if each["node"] == "alpha"]
        run.expect(numbers == sorted(numbers) and numbers, f"alpha's events are not in their order: {numbers}")
        run.judge(probe, blackout_below=3 * PERMIT_MS)
    run.beta.power_on()
    run.settled("alpha")


def set_clock(path, seconds):
    with open(path + ".new", "wb") as new:
        new.write(struct.pack("=q", seconds))
    if os.path.exists(path):  # in place: it is mapped
        with open(path, "r+b") as file:
            file.write(struct.pack("=q", seconds))
        os.unlink(path + ".new")
    else:
        os.rename(path + ".new", path)


# ---- the API and the checks

@scenario(fresh=True)
def api_flooded(run):
    """Thousands of connections to the API, silent, slow, endless or huge: no lost request, bounded memory, and clusterctl has an answer as
    soon as they are gone."""
    run.start_both()
    worker = run.alpha.the("clusterd-worker")
    before = run.alpha.memory_kib(worker.pid)
    most = before
    with run.watching() as probe:
        with Attack(run.alpha, "api", "/run/clusterd/clusterd.sock") as attack:
            def flooded():
                nonlocal most
                most = max(most, run.alpha.memory_kib(worker.pid))
                return "3000 connections" in attack.said()
            wait_for("some thousand connections", flooded, limit=120, every=0.1)
            run.expect(run.permit(run.beta) == "joined", "the standby lost its peer meanwhile")
        run.numbers["worker_grew_mib"] = round((most - before) / 1024, 1)
        run.expect(most - before < 64 * 1024, f"the worker grew by {most - before} KiB, less than 64 MiB is allowed")
        run.settled("alpha")
        run.expect(run.alpha.the("clusterd-worker").pid == worker.pid, "the worker died of it")
        run.judge(probe, lost=0, only_by="alpha")


ENDLESS = """  <group name="odd">
    <dummy name="odd-random"> <health type="exec" command="cat /dev/urandom" every="1s" timeout="900ms" failures="1000" start-period="0s"/> </dummy>
    <dummy name="odd-line"> <health type="exec" command="head -c 100000000000 /dev/zero" every="1s" timeout="900ms" failures="1000" start-period="0s"/> </dummy>
    <dummy name="odd-deaf"> <health type="exec" command="/bin/sh -c 'trap : PIPE; while :; do echo still here; done'" every="1s" timeout="900ms" failures="1000" start-period="0s"/> </dummy>
    <dummy name="odd-silent"> <health type="exec" command="sleep 1000" every="1s" timeout="900ms" failures="1000" start-period="0s"/> </dummy>
  </group>
"""


@scenario(extra=ENDLESS)
def endless_checks(run):
    """Checks that write random bytes, one line without end, or go on although nobody reads, or say nothing: unknown, or failed at the timeout; memory stays
    bounded, they are ended, and the other group is not disturbed."""
    run.start_both()
    # Only the guard's children: a check that is being started has its host's name until it executes its command.
    guard = run.alpha.the("clusterd").pid
    lasting = [each for each in run.alpha.processes("cluster-agent", "clusterd-worker") if each.parent == guard]
    watched = [(each.pid, run.alpha.memory_kib(each.pid)) for each in lasting]
    grown = 0
    with run.watching() as probe:
        def health():
            odd = next(group for group in run.view(run.alpha)["groups"] if group["name"] == "odd")
            return {each["name"]: (each["state"], each["health"], each["message"]) for each in odd["resources"]}

        def as_expected(state, result, message):
            return (state, result) == ("online", "failed" if "did not finish in time" in message else "unknown")

        def all_unknown():
            seen = health()
            if not all(as_expected(*each) for each in seen.values()):
                raise LabError(str(seen))
            return seen
        run.notes["health"] = wait_for("all odd checks to be unknown", all_unknown, every=0.2)
        for _ in range(8):
            probe.hold(1)
            grown = max(grown, *(run.alpha.memory_kib(pid) - before for pid, before in watched))
        run.expect(all(as_expected(*each) for each in health().values()), f"an odd check did something: {health()}")
        run.numbers["grew_mib"] = round(grown / 1024, 1)
        run.expect(grown < 32 * 1024, f"a process grew by {grown} KiB, less than 32 MiB is allowed")
        run.judge(probe, lost=0, only_by="alpha")
    run.alpha.ctl("offline", "odd", check=True)
    wait_for("the odd checks to be ended", lambda: not run.alpha.processes("cat", "head", "dash", "sleep"), limit=10)
