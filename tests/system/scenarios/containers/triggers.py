"""Oneshot, timer and socket units as resources."""
import os
import signal
import socket

import pytest

from harness.output import say
from harness.probe import expect
from scenarios.containers.shutdown import reboot_and_wait
from scenarios.containers.stray_units import apply, resource
from scenarios.containers.web_group import FROZEN, IDLE, start_idle, wait_active
from tools import wait_for

RUNS = "/var/log/runs"
JOBS = """<group name="jobs" preferred="alpha">
    <service name="prepare" unit="prepare.service"/>
    <service name="nightly" unit="nightly.timer" depends="prepare"/>
    <service name="echo" unit="echo-line.socket" depends="prepare"/>
    <service name="lazy" unit="lazy.socket" depends="prepare"/>
    <service name="both-socket" unit="both.socket"/>
    <service name="both-server" unit="both.service" depends="both-socket"/>
  </group>"""
UNITS = {
    "prepare.service": f"[Service]\nType=oneshot\nExecStart=/bin/sh -c 'echo prepare >>{RUNS}'\n",
    "nightly.timer": "[Timer]\nOnCalendar=*:*:*\nAccuracySec=10ms\n",
    "nightly.service": f"[Service]\nType=oneshot\nExecStart=/bin/sh -c 'echo nightly >>{RUNS}; exec sleep 1001'\n"
                       "RootDirectory=/\nRestart=on-failure\n",
    "echo-line.socket": "[Socket]\nListenStream=7001\nAccept=yes\n",
    "echo-line@.service": "[Service]\nStandardInput=socket\nExecStart=/bin/sh -c 'echo hello; exec sleep 1002'\n",
    "lazy.socket": "[Socket]\nListenStream=7002\n",
    "lazy.service": f"[Service]\nExecStart=/bin/sh -c 'echo lazy >>{RUNS}; exec sleep 1003'\nRestart=always\n",
    "both.socket": "[Socket]\nListenStream=7003\n",
    "both.service": "[Service]\nExecStart=/bin/sleep 1004\n",
    "orphan.timer": "[Timer]\nOnCalendar=daily\n",
}
ALL_WORK = ["1001", "1002", "1003", "1004"]


def runs_of(node, name):
    with open(node.root + RUNS) as file:
        return file.read().split().count(name)


def work_on(node):
    """The arguments of the running sleep commands, which stand for the work of the services."""
    listed = node.run(["pgrep", "-af", "^[/a-z]*sleep 100[0-9]$"], check=False).stdout
    return sorted(line.split()[-1] for line in listed.splitlines())


def make_busy(node):
    for port in (7001, 7002):
        socket.create_connection((node.address, port), 10).close()
    wait_for(f"all services to run on {node.name}", lambda: work_on(node) == ALL_WORK, limit=60, every=0.5)


def add(pair):
    for node in pair.both:
        node.write(RUNS, "")
        for name, text in UNITS.items():
            node.write(f"/etc/systemd/system/{name}", text)
    apply(pair.alpha, JOBS)
    owner = pair.await_online("jobs")
    standby = pair.other(owner)
    make_busy(owner)
    standby.systemctl("start", "nightly.timer", "nightly.service", "lazy.socket", "lazy.service", "prepare.service")
    expect(not work_on(standby) and runs_of(standby, "prepare") == 0, "nothing starts on the standby", work_on(standby))
    expect(runs_of(owner, "prepare") == 1, "one run of the oneshot unit", runs_of(owner, "prepare"))
    owner.systemctl("kill", "--signal=KILL", "lazy.service")
    wait_for("Restart= to work on the owner", lambda: owner.sh("systemctl show -P NRestarts lazy") == "1\n", limit=60, every=0.5)
    wait_for("the service to run again", lambda: work_on(owner) == ALL_WORK, limit=60, every=0.5)
    print(owner.run(["clusterctl", "status"]).stdout.rstrip())


def new_agent_host(pair):
    owner = pair.await_online("jobs")
    old = owner.pids("cluster-agent")
    for pid in old:
        owner.signal(pid, signal.SIGKILL)
    wait_for("a new agent host", lambda: set(owner.pids("cluster-agent")) - set(old), limit=60, every=0.5)
    owner.run(["clusterctl", "online", "jobs"])
    runs = (runs_of(pair.await_online("jobs"), "prepare"), runs_of(owner, "nightly"))
    expect(runs == (1, 1) and work_on(owner) == ALL_WORK, "nothing was run again or stopped", (runs, work_on(owner)))


def move(pair):
    old = pair.await_online("jobs")
    old.run(["clusterctl", "move", "jobs"])
    new = pair.await_online("jobs")
    expect(new is not old and not work_on(old), "nothing left on the former owner", work_on(old))
    make_busy(new)
    expect(runs_of(new, "prepare") == 1, "one run of the oneshot unit", runs_of(new, "prepare"))


def reboot(pair):
    old = pair.await_online("jobs")
    reboot_and_wait(old)
    old.boot()
    wait_active(old)
    expect(pair.await_online("jobs") is not old and not work_on(old), "the group on the other node", work_on(old))
    log = old.run(["journalctl", "-b", "-1", "-o", "cat"]).stdout
    expect("timed out" not in log and "ordering cycle" not in log, "a shutdown without a timeout or a cycle", log[-3000:])


def permit_expires(pair):
    node = pair.await_online("jobs")
    make_busy(node)
    worker = node.pids("clusterd-worker")[0]
    runs = [runs_of(node, name) for name in ("nightly", "lazy")]
    node.signal(worker, signal.SIGSTOP)
    wait_for("the watchdog to end the frozen services", lambda: not work_on(node), limit=60, every=0.5)
    wait_for("systemd to skip the timer's job",
             lambda: node.systemctl("show", "nightly.service", "--value", "-p", "ConditionResult").stdout == "no\n",
             limit=60, every=0.5)
    other = pair.other(node)
    wait_for("the other node to take over", lambda: "1001" in work_on(other), limit=60, every=0.5)
    assert [runs_of(node, name) for name in ("nightly", "lazy")] == runs and not work_on(node), "a start without a permit"
    wait_for("the timer to be stopped", lambda: node.systemctl("is-active", "nightly.timer", check=False).returncode,
             limit=60, every=0.5)


def timer_without_its_service(pair):
    pair.await_online("jobs")
    alpha = pair.alpha
    alpha.write("/root/next.xml", IDLE.replace("</cluster>", """
        <group name="jobs"> <service name="orphan" unit="orphan.timer"/> </group> </cluster>"""))
    alpha.run(["clusterctl", "apply", "--yes", "/root/next.xml"], check=False, timeout=240)
    wait_for("the reason", lambda: "orphan.service, which is not installed" in (resource(alpha, "orphan")["message"] or ""),
             limit=60, every=0.5)
    say(resource(alpha, "orphan")["message"])
    apply(alpha, "")


def removed(pair):
    for node in pair.both:
        for name in UNITS:
            for root in ("/etc", "/run"):
                directory = os.path.join(root, "systemd/system", name + ".d")
                wait_for(f"{directory} to go", lambda: node.run(["test", "-e", directory], check=False).returncode, limit=60)
        expect(not work_on(node), "nothing left", work_on(node))


STEPS = [
    ("a oneshot unit, a timer and sockets run on their owner only", add),
    ("a new agent host runs nothing again", new_agent_host),
    ("a move stops the services that they have started", move),
    ("systemctl reboot of their owner", reboot),
    ("SIGSTOP of the worker: the services end with the permit and stay stopped", permit_expires, "crash", *FROZEN),
    ("a timer whose service is not installed", timer_without_its_service, "restarts-used-up", "failover"),
    ("the removed resources leave no drop-ins", removed),
]


@pytest.mark.pair(release="trixie")
def test_timers_and_sockets(pair):
    start_idle(pair)
    pair.play(STEPS)
