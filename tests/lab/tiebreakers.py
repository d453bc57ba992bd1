"""What the scenarios for fence devices and a gateway as the third vote share: their configurations, a power supply, and faults."""
import collections
import os
import random
import time

import config
from tools import LabError, wait_for

PERMIT_MS = 1500
LIMIT = 60

# Debian's fence_dummy turns a switch, which is a file. The agent then asks the lab to cut the power, and waits until that is done.
AGENT = """#!/bin/sh
input=$(cat)
[ -e /run/lab/refuses ] && { echo "the outlet does not respond" >&2; exit 1; }
printf '%s\\n' "$input" | /usr/sbin/fence_dummy "$@" || exit $?
case $input in
  *action=off*) : > /run/lab/request; while [ -e /run/lab/request ]; do sleep 0.02; done ;;
esac
"""
FENCE_XML = '  <quorum fence="yes"/>\n' + "".join(
    f'  <fence name="power-{name}" node="{name}" agent="/run/lab/fence" action="off" timeout="4s">'
    '<param name="status_file" value="/run/lab/switch"/></fence>\n'
    for name in config.NODES
)
FENCE_PAIR = {"disk": "none", "permit": f"{PERMIT_MS}ms", "health": False, "extra": FENCE_XML}
# The owner must win the race to fence even on a busy machine, so its permit and its device's timeout are longer.
PATIENT_FENCE_PAIR = {**FENCE_PAIR, **config.PATIENT, "extra": FENCE_XML.replace('timeout="4s"', 'timeout="30s"')}
# The client's machine is also the gateway.
GATEWAY_PAIR = {**FENCE_PAIR, "extra": f'  <quorum gateway="{config.SERVICE_NET}.{config.CLIENT_HOST}"/>\n'}


class Pair:
    """A running pair with the group web on alpha. Fence requests are carried out whenever this class waits for something."""

    def __init__(self, run):
        self.run = run
        self.nodes = (run.alpha, run.beta)
        self.fenced = []
        for node in self.nodes:
            self._write(node, "switch", "on")
            if not os.path.exists(self._path(node, "fence")):
                self._write(node, "fence", AGENT)
                os.chmod(self._path(node, "fence"), 0o755)
        run.start_both()

    @staticmethod
    def _path(node, name):
        return os.path.join(node.directory, name)

    def _write(self, node, name, text):
        """The fence agent may read the file at any moment."""
        with open(self._path(node, name + ".new"), "w") as file:
            file.write(text)
        os.replace(file.name, self._path(node, name))

    def other(self, node):
        return self.nodes[1] if node is self.nodes[0] else self.nodes[0]

    def set_switch(self, node, state):
        """What the fence device that this node uses reports about the other node."""
        self._write(node, "switch", state)

    def set_devices_working(self, working):
        for node in self.nodes:
            if working:
                os.unlink(self._path(node, "refuses"))
            else:
                self._write(node, "refuses", "")

    def serve_fence_requests(self):
        for node in self.nodes:
            if not os.path.exists(self._path(node, "request")):
                continue
            if node.on():
                self.fenced.append(self.other(node).name)
                if self.other(node).on():
                    self.other(node).power_cut()
            self._write(node, "switch", "on")
            os.unlink(self._path(node, "request"))

    def wait(self, what, condition):
        def look():
            self.serve_fence_requests()
            return condition()

        return wait_for(what, look, LIMIT, every=0.05)

    def hold(self, seconds, what=None, condition=None):
        """Lets time pass. The condition must stay true meanwhile."""
        until = time.monotonic() + seconds
        broken = []

        def look():
            if condition and not condition():
                broken.append(what)
            return broken or time.monotonic() >= until

        self.wait(f"{seconds} s to pass", look)
        if broken:
            raise LabError(f"this did not stay true: {what}")

    def status_text(self, node):
        return " ".join(node.ctl("status").stdout.split())

    def wait_alone(self, node):
        """Waits until the node leads a term of its own, and does not hear its peer."""

        def look():
            status = self.run.view(node)
            return status["permit"]["source"] == "alone" and status["leader"] == node.name

        self.wait(f"{node.name} to be alone", look)

    def wait_serving_alone(self, node):
        self.wait_alone(node)
        self.wait(f"{node.name} to run web", lambda: node.has_address() and node.runs_service())

    def wait_sole_owner(self, owner):
        """If both nodes ran the group in a partition, the other node begins to stop it only when the nodes have joined."""
        other = self.other(owner)
        wait_for(f"{other.name} to give up the address", lambda: not other.has_address(), limit=10)

    def cut_heartbeats(self):
        """The nodes' own packets are lost, but ARP still passes between the nodes."""
        self.run.lab.cut(links=(1,))
        ports = (("alpha0", "beta0"), ("beta0", "alpha0"))
        self.run.lab.add_faults([f'iifname "{one}" oifname "{another}" ip protocol {{ tcp, udp }} drop' for one, another in ports])

    def repair(self):
        """Ends every fault, and returns the owner of web when the nodes have joined."""
        self.run.lab.heal()

        def is_fencing():
            return any("/run/lab/fence" in process.arguments for node in self.nodes for process in node.processes())

        def look():
            # A fencing that has begun cuts the power even if the nodes have rejoined meanwhile.
            if is_fencing():
                return None
            for node in self.nodes:
                if not node.on():
                    node.power_on()
            owner = self.run.settled(limit=0.2)
            return not is_fencing() and owner

        return self.run.node(self.wait("the pair to recover", look))


# Each fault returns a function that undoes it, or None if Pair.repair() does that.


def power_cut(_pair, node):
    node.power_cut()


def freeze(_pair, node):
    node.freeze()
    return lambda: node.on() and node.thaw()


def kill_daemon(pair, node):
    def restart():
        pair.wait(f"the rest of clusterd on {node.name} to exit", lambda: not node.ours())
        if node.on():
            node.start()

    node.kill_guard_and_worker()
    return restart


def clean_stop(_pair, node):
    node.terminate()
    return lambda: node.on() and node.start()


def unplug(_pair, node):
    def plug(connected):
        for link in (0, 1) if node.on() else ():
            node.plug(link, connected)

    plug(False)
    return lambda: plug(True)


def kill_worker(_pair, node):
    node.kill_worker()


def cut_heartbeats(pair, _node):
    pair.cut_heartbeats()


def cut_one_way(pair, node):
    """ARP still passes, so this is not the partition in which the gateway vote allows two owners."""
    peer = pair.other(node).name
    pair.run.lab.add_faults([f'iifname "{node.name}{link}" oifname "{peer}{link}" ip protocol udp drop' for link in (0, 1)])


def drop_frames_one_way(pair, node):
    pair.run.lab.cut(node.name, pair.other(node).name, one_way=True)


def partition(pair, _node):
    pair.run.lab.cut()


def lose_gateway(pair, _node):
    pair.run.lab.add_faults(['oifname "client0" ip protocol icmp drop', 'oifname "client0" arp operation request drop'])


def limit_pings(run):
    """The gateway answers one ping in each permit, which with the default timing would be one a second."""
    limit = "type echo-request limit rate over 40/minute burst 1 packets drop"
    run.lab.add_faults([f'oifname "client0" {protocol} {limit}' for protocol in ("icmp", "icmpv6")])


def outlast_standby_with_limited_pings(run):
    pair = Pair(run)
    limit_pings(run)
    with run.watching() as probe:
        run.beta.power_cut()
        pair.wait_alone(run.alpha)
        pair.hold(2 * PERMIT_MS / 1000, "the owner keeps its address", run.alpha.has_address)
        run.judge(probe, only_by="alpha")
    pair.repair()


LOSSES_OF_A_NODE = (power_cut, freeze, kill_daemon, clean_stop)


def inject(pair, fault, node, chance):
    """A lost node usually stays away until its peer serves alone. Otherwise the fault ends at a random moment."""
    undo = fault(pair, node)
    if fault in LOSSES_OF_A_NODE and chance.random() < 0.6:
        pair.wait_serving_alone(pair.other(node))
    else:
        pair.hold(chance.uniform(0, 2.5 * PERMIT_MS / 1000))
    if undo:
        undo()
    return pair.repair()


def run_faults(pair, faults, count, may_have_two_owners=()):
    """Injects `count` faults. No kind is repeated before all kinds were used. --faults and --seed override the defaults."""
    run = pair.run
    seed = 1 if run.seed is None else run.seed
    chance = random.Random(seed)
    injected = run.notes["faults"] = collections.Counter()
    waiting = []
    for number in range(1, (run.faults or count) + 1):
        waiting = waiting or chance.sample(faults, len(faults))
        fault, node = waiting.pop(), chance.choice(pair.nodes)
        run.step(f"{number}: {fault.__name__}, {node.name}")
        with run.watching() as probe:
            owner = inject(pair, fault, node, chance)
            if fault in may_have_two_owners:
                pair.wait_sole_owner(owner)
            probe.wait_served(by=owner.name)
            if fault not in may_have_two_owners:
                run.judge(probe)
        if run.wrong:
            return
        run.expect(not pair.other(owner).has_address(), "both nodes have the address after they have joined")
        injected[fault.__name__] += 1
    run.step(f"seed {seed}, {injected.total()} faults: " + ", ".join(f"{kind} {n}" for kind, n in sorted(injected.items())))
