"""A cluster of which only the node alpha runs, for the tests that need a real kernel, engine or hypervisor but no peer.

clusterd runs in the systemd unit of the package, with all restrictions of that unit. The node uses the machine's default paths, so
it must run in a virtual machine or a container that the test has made.
"""
import json
import os
import signal
import subprocess
import sys
import time
import traceback

SOURCE = os.path.abspath(os.path.join(os.path.dirname(__file__), "../.."))
CONFIG = "/etc/clusterd/cluster.xml"
LOG = "/run/one-node.log"
# Without CAP_SYS_NICE, an emulated or overloaded machine cannot exceed the limit on real-time CPU use. The tests freeze the
# worker to see what the guard does alone, so systemd's watchdog must not kill the guard for that.
UNIT_SETTINGS = f"""[Service]
Environment=NODE=alpha
CapabilityBoundingSet=~CAP_SYS_NICE
Restart=no
WatchdogSec=0
StandardOutput=append:{LOG}
"""


def shell(command, check=True):
    done = subprocess.run(["bash", "-eo", "pipefail", "-c", command], text=True, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE,
                          stderr=subprocess.STDOUT, timeout=600)
    assert done.returncode == 0 or not check, f"{command}: exit status {done.returncode}\n{done.stdout}"
    return done.stdout.strip()


def wait_for(what, condition, limit=120, every=0.5):
    end = time.monotonic() + limit
    while not (value := condition()):
        assert time.monotonic() < end, f"timed out while waiting for {what}"
        time.sleep(every)
    return value


def read(path):
    try:
        with open(path) as file:
            return file.read()
    except OSError:
        return ""


def write(path, text):
    os.makedirs(os.path.dirname(path), exist_ok=True)
    with open(path, "w") as file:
        file.write(text)


def pids_named(*names):
    """The living processes of this machine or container that have one of the names."""
    found = []
    for pid in filter(str.isdigit, os.listdir("/proc")):
        name, _, rest = read(f"/proc/{pid}/stat").partition("(")[2].rpartition(") ")
        if name in names and not rest.startswith("Z"):
            found.append(int(pid))
    return found


class Node:
    def __init__(self, programs, groups, quorum_disk, permit):
        self.programs = programs
        self.frozen = []
        write(CONFIG, f"""<cluster name="one">
  <node name="alpha"> <link address="10.99.0.1"/> </node>
  <node name="beta"> <link address="10.99.0.2"/> </node>
  <quorum disk="{quorum_disk}"/>
  <timing profile="default" permit="{permit}"/>
{groups}
</cluster>
""")
        unit = read(f"{SOURCE}/packaging/clusterd.service").replace("--log-format journal", "--log-format text")
        write("/etc/systemd/system/clusterd.service", unit)
        write("/etc/systemd/system/clusterd.service.d/test.conf", UNIT_SETTINGS)
        shell(f"""cp {SOURCE}/packaging/clusterd-resources.target /etc/systemd/system; ln -sf {programs}/clusterd /usr/sbin
            systemctl daemon-reload; ip address replace 10.99.0.1/32 dev lo; rm -rf /etc/clusterd/key /var/lib/clusterd {LOG}""")
        self.control("key new /etc/clusterd/key")
        self.control(f"quorum init {quorum_disk} --cluster one --force {quorum_disk}")

    def control(self, arguments, check=True):
        return shell(f"{self.programs}/clusterctl {arguments}", check)

    def start(self):
        shell("systemctl start clusterd")

    def stop(self):
        self.thaw()
        shell("systemctl stop clusterd")

    def kill_and_clean_up(self):
        """Kills all processes of clusterd, and waits until systemd has run the unit's clean-up."""
        shell("systemctl kill --signal KILL clusterd")
        wait_for("the clean-up", lambda: shell("systemctl is-active clusterd", check=False) == "failed", limit=300)

    def states(self):
        text = self.control("--json status 2>/dev/null", check=False)
        return {group["name"]: group["state"] for group in json.loads(text or "{}").get("groups", [])}

    def wait_until(self, state, *groups, limit=180):
        def reached():
            states = self.states()
            return states and all(states[group] == state for group in groups or states)
        wait_for(f"{' '.join(groups) or 'all groups'} to be {state}", reached, limit, every=2)

    def readiness(self):
        return shell(f"{self.programs}/readiness_report {CONFIG}")

    def freeze(self):
        """Leaves the guard alone with the permit that it has."""
        self.frozen = pids_named("clusterd-worker", "cluster-agent")
        for pid in self.frozen:
            os.kill(pid, signal.SIGSTOP)

    def thaw(self):
        for pid in set(self.frozen) & set(pids_named("clusterd-worker", "cluster-agent")):
            os.kill(pid, signal.SIGCONT)
        self.frozen = []

    def completed_emergency_stops(self):
        return read(LOG).count("emergency stop: all resources were stopped")

    def run_steps(self, *steps):
        """Runs each function with this node, stops clusterd, and exits with the result."""
        try:
            for step in steps:
                print(f"== {step.__name__.replace('_', ' ')}", flush=True)
                step(self)
        except Exception:
            traceback.print_exc()
            self.thaw()
            print(self.control("status", check=False), *read(LOG).splitlines()[-40:], sep="\n", flush=True)
            sys.exit(1)
        finally:
            self.stop()
        print("passed")
