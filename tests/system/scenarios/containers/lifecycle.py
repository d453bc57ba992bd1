"""clusterd's own unit: start, reload, a killed worker, stop, power cut and a hung guard. Each step begins where the last ended."""
import json
import signal
import time

from harness.network import SERVICE
from harness.output import say
from harness.probe import Probe, expect
from harness.votes import QUORUM
from scenarios.containers.web_group import (CLUSTER, FROZEN, moved, nothing_left, prepare_nginx, served_all_along, settled,
                                            wait_active)
from tools import wait_for


def start(pair):
    prepare_nginx(pair)
    pair.configure(CLUSTER)
    pair.alpha.write("/etc/default/clusterd", "NODE=alpha\n")  # beta has the unit's default, which is the host name.
    verify = pair.alpha.run(["systemd-analyze", "verify", "--man=no", "clusterd.service"])
    expect(verify.stdout + verify.stderr == "", "systemd-analyze verify to be silent", verify.stdout + verify.stderr)
    pair.alpha.run(["clusterctl", "quorum", "init", QUORUM, "--cluster", "system"])
    for node in pair.both:
        node.systemctl("enable", "-q", "clusterd")
        began = time.monotonic()
        node.systemctl("start", "clusterd")  # returns at READY=1
        took = time.monotonic() - began
        unit = node.unit("ActiveState", "SubState", "Type", "NotifyAccess", "WatchdogUSec", "MainPID", "NRestarts", "StatusText")
        say(f"{node.name}: " + " ".join(f"{name}={value}" for name, value in sorted(unit.items()))
            + f" (systemctl start: {took:.2f} s)")
        expect(unit["ActiveState"] == "active" and unit["SubState"] == "running" and unit["Type"] == "notify",
               "active (running), Type=notify", unit)
        expect(node.status() is not None, "the socket answers when systemctl start returns", "no answer")
    pair.flush()
    settled(pair, "alpha")
    grants = ("not locked", "can't be locked", "cannot lock", "real-time", "no cgroups", "subreaper", "address firewall",
              "rules that block cluster addresses", "address gate")
    lacking = [each["MESSAGE"] for each in pair.alpha.journal_objects() if any(word in each["MESSAGE"] for word in grants)]
    expect(not lacking, "no warning: root under systemd lacks nothing", lacking)
    probe = Probe(pair, SERVICE)
    probe.wait_served("alpha")
    probe.stop()
    print(pair.alpha.run(["clusterctl", "status"]).stdout.rstrip())
    programs = ("clusterd", "clusterd-worker", "cluster-agent", "nginx")
    where = {each: pair.alpha.cgroup_of(pair.alpha.pids(each)[0]) for each in programs}
    for program, path in where.items():
        say(f"{program} runs in {path}")
    expect(all(each.startswith("/system.slice/clusterd.service") for each in where.values())
           and where["nginx"].endswith("/res-web-server"),
           "each resource in a cgroup of its own below the unit's", where)
    for program in ("clusterd", "clusterd-worker", "nginx"):
        pid = pair.alpha.pids(program)[0]
        policy = pair.alpha.run(["chrt", "-p", pid]).stdout.splitlines()[0].split(": ")[1]
        say(f"{program}: {policy}, oom_score_adj {pair.alpha.run(['cat', f'/proc/{pid}/oom_score_adj']).stdout.strip()}")


def reload(pair):
    node = pair.alpha
    main, worker, nginx, hosts = node.main_pid(), node.pids("clusterd-worker"), node.pids("nginx"), node.pids("cluster-agent")
    probe = Probe(pair, SERVICE)
    node.systemctl("reload", "clusterd")
    wait_for("a new worker", lambda: (node.pids("clusterd-worker") or worker) != worker, every=0.5)
    wait_active(node)
    settled(pair, "alpha")
    served_all_along(probe.watch(3).stop(), "during systemctl reload")
    expect(node.main_pid() == main, f"main pid {main} as before", node.main_pid())
    expect(node.pids("nginx") == nginx, f"nginx {nginx} as before", node.pids("nginx"))
    expect(node.pids("cluster-agent") == hosts, f"agent hosts {hosts} as before", node.pids("cluster-agent"))
    expect("re-executed as" in node.journal(), "the journal says that it was re-executed", node.journal("-n", "20"))
    say(f"main pid {main} -> {node.main_pid()}, worker {worker} -> {node.pids('clusterd-worker')}, "
        f"agent hosts {hosts} and nginx {nginx} untouched; "
        f"{node.unit('ActiveState', 'NRestarts')}")


def kill_worker(pair):
    node = pair.alpha
    main, worker, nginx = node.main_pid(), node.pids("clusterd-worker"), node.pids("nginx")
    probe = Probe(pair, SERVICE)
    node.signal(worker[0], signal.SIGKILL)
    wait_for("a new worker", lambda: (node.pids("clusterd-worker") or worker) != worker, every=0.5)
    settled(pair, "alpha")
    served_all_along(probe.watch(3).stop(), "when the worker is killed")
    now = (node.main_pid(), node.pids("nginx"), node.unit("NRestarts")["NRestarts"])
    expect(now == (main, nginx, "0"), "guard and nginx as before, no restart of the unit", now)
    say(f"worker {worker} -> {node.pids('clusterd-worker')}, main pid {main} and nginx {nginx} untouched")


def journal(pair):
    for node in pair.both:
        entries = node.journal_objects()
        events = [each for each in entries if "CLUSTER_EVENT" in each]
        expect(events, "journalctl -u clusterd -o json has events with CLUSTER_EVENT", entries[-3:])
        complete = all(each.get("CLUSTER_NODE") and each["_SYSTEMD_UNIT"] == "clusterd.service" for each in events)
        expect(complete, "each with its node and unit", events[:3])
        guard = [each for each in entries if str(each.get("MESSAGE", "")).startswith("guard: ")]
        expect(all("<" not in each["MESSAGE"][:2] for each in guard), "the guard's lines without their priority prefix", guard[:3])
        say(f"{node.name}: {len(entries)} entries, {len(events)} of them events, {len(guard)} of the guard")
    fields = ("PRIORITY", "SYSLOG_IDENTIFIER", "CLUSTER_EVENT", "CLUSTER_NODE", "CLUSTER_GROUP", "CLUSTER_RESOURCE", "MESSAGE")
    of_group = [each for each in pair.alpha.journal_objects() if each.get("CLUSTER_GROUP") == "web"]
    expect(of_group, "events with the group they are about", "none")
    say(json.dumps({name: of_group[0].get(name) for name in fields}))


def stop_active(pair):
    node = pair.alpha
    pids = [int(each.split()[0]) for each in node.in_unit()]
    failures = len([each for each in node.journal_objects() if each.get("PRIORITY", "6") in "0123"])
    before = len(pair.beta.journal_objects())
    probe = Probe(pair, SERVICE)
    began = time.monotonic()
    node.systemctl("stop", "clusterd")
    took = time.monotonic() - began
    probe.wait_served("beta")
    moved(probe.stop())
    unit = node.unit("ActiveState", "Result", "ExecMainCode", "ExecMainStatus")
    say(f"alpha: {unit} after {took:.2f} s")
    expect(unit == {"ActiveState": "inactive", "Result": "success", "ExecMainCode": "1", "ExecMainStatus": "0"},
           "a clean end (exited, 0)", unit)
    nothing_left(node, pids)
    new_failures = [each["MESSAGE"] for each in node.journal_objects() if each.get("PRIORITY", "6") in "0123"][failures:]
    expect(not new_failures, "a stop without errors in the journal", new_failures)
    status = pair.beta.status()
    expect(status["groups"][0]["owner"] == "beta" and status["groups"][0]["state"] == "online",
           "the group online on beta", status["groups"][0])
    moved_away(pair, "alpha", before)
    say("last words: " + " | ".join(node.journal("-n", "4", "-o", "cat").splitlines()))


def moved_away(pair, gone, before):
    """The group was handed over by the node that leaves; the other one didn't find it dead.
    before: entries of the other's journal."""
    said = [each["MESSAGE"] for each in pair[gone].journal_objects() if each.get("CLUSTER_GROUP") == "web"]
    expect(any(f"the group moves from {gone} to" in each for each in said[-2:]), f"{gone} hands the group over", said[-2:])
    taken = [each["MESSAGE"] for each in pair[pair.other(gone)].journal_objects()[before:]
             if "takes over" in str(each["MESSAGE"])]
    expect(not taken, "a move, no failover", taken)


def refused_start(pair):
    """A start that is refused fails, says why, and is tried again until what was wrong is put right."""
    node = pair.alpha
    node.run(["chmod", "0644", "/etc/clusterd/key"])
    done = node.systemctl("start", "clusterd", check=False)
    expect(done.returncode != 0, "systemctl start to fail", done)
    wait_for("the unit to be started again", lambda: int(node.unit("NRestarts")["NRestarts"]) >= 2, limit=60, every=0.5)
    why = [each["MESSAGE"] for each in node.journal_objects() if "has mode 0644" in str(each["MESSAGE"])]
    expect(why, "the journal says why", node.journal("-n", "20"))
    say(why[0])


def start_again(pair):
    probe = Probe(pair, SERVICE)
    pair.alpha.run(["chmod", "0600", "/etc/clusterd/key"])  # systemd starts it by itself
    wait_active(pair.alpha)
    settled(pair, "beta")
    served_all_along(probe.watch(3).stop(), "when the other node joins")


def power_cut(pair):
    probe = Probe(pair, SERVICE)
    pair.beta.power_cut()
    probe.wait_served("alpha")
    moved(probe.stop())
    pair.beta.boot()  # the unit is enabled: it starts by itself
    wait_active(pair.beta)
    settled(pair, "alpha")
    say("beta is on again and has joined by itself")


def shut_down(pair):
    """An orderly shutdown of the active machine: the group moves away while there still is a network."""
    before = len(pair.beta.journal_objects())
    probe = Probe(pair, SERVICE)
    began = time.monotonic()
    pair.alpha.power_off()
    say(f"alpha: off after {time.monotonic() - began:.1f} s")
    probe.wait_served("beta")
    moved(probe.stop())
    pair.alpha.boot()
    wait_active(pair.alpha)
    settled(pair, "beta")
    moved_away(pair, "alpha", before)


def lose_guard(pair, node, how, limit):
    """The guard of the active node is lost; systemd ends the rest of the unit and starts it again."""
    main, restarts = node.main_pid(), int(node.unit("NRestarts")["NRestarts"])
    pids = [int(each.split()[0]) for each in node.in_unit()]
    probe = Probe(pair, SERVICE)
    began = time.monotonic()
    node.signal(main, how)
    wait_for("systemd to restart the unit", lambda: int(node.unit("NRestarts")["NRestarts"]) > restarts, limit=limit, every=0.5)
    say(f"restarted by systemd after {time.monotonic() - began:.1f} s")
    left = [pid for pid in pids if node.run(["test", "-d", f"/proc/{pid}"], check=False).returncode == 0]
    expect(not left, "none of the processes that were", [node.run(["ps", "-fp", str(pid)], check=False).stdout for pid in left])
    expect("The other node can take over at once" in node.journal("-n", "20"), "the clean-up has told the peer",
           node.journal("-n", "20"))
    wait_active(node)
    probe.wait_served()
    owner = settled(pair)
    moved(probe.stop())
    expect(node.main_pid() != main and int(node.unit("NRestarts")["NRestarts"]) == restarts + 1, "one restart",
           node.unit("MainPID", "NRestarts"))
    expect(owner == pair.other(node.name), "the other node took over", owner)
    say(f"main pid {main} -> {node.main_pid()}; all {len(pids)} old processes gone; the group is on {owner}")
    wanted = ("watchdog", "Main process exited", "Killing process", "Failed with result", "swept", "Scheduled restart")
    lines = [str(each["MESSAGE"]) for each in node.journal_objects()]
    for each in [line for line in lines if any(word.lower() in line.lower() for word in wanted)][-8:]:
        say("journal: " + each)


def hung_guard(pair):
    lose_guard(pair, pair.beta, signal.SIGSTOP, limit=60)
    expect("Failed with result 'watchdog'" in pair.beta.journal(), "systemd says that the watchdog was missed",
           pair.beta.journal("-n", "20"))


def killed_guard(pair):
    lose_guard(pair, pair[settled(pair)], signal.SIGKILL, limit=30)


def stop_both(pair):
    for node in pair.both:
        pids = [int(each.split()[0]) for each in node.in_unit()]
        began = time.monotonic()
        node.systemctl("stop", "clusterd")
        unit = node.unit("ActiveState", "Result", "ExecMainCode", "ExecMainStatus")
        say(f"{node.name}: {unit} after {time.monotonic() - began:.2f} s")
        expect(unit == {"ActiveState": "inactive", "Result": "success", "ExecMainCode": "1", "ExecMainStatus": "0"},
               "a clean end (exited, 0)", unit)
        nothing_left(node, pids)


STEPS = [
    ("systemctl start in both", start),
    ("systemctl reload of the active node", reload),
    ("kill -9 of its worker", kill_worker, "crash"),
    ("the journal", journal),
    ("systemctl stop of the active node", stop_active),
    ("systemctl start that is refused", refused_start),
    ("what was wrong is put right: it joins", start_again),
    ("power cut of the active node", power_cut),
    ("orderly shutdown of the active node", shut_down),
    ("SIGSTOP of the active node's guard: the watchdog", hung_guard, "crash", *FROZEN),
    ("kill -9 of the active node's guard", killed_guard, "crash", "takeover"),
    ("systemctl stop in both, one after the other", stop_both),
]


def test_own_unit(pair):
    pair.play(STEPS)
