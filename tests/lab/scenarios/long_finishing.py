"""With `finish-connections`, open connections finish on the old owner after a planned move."""
import signal

import config
from helper import Helper
from runner import scenario
from tools import run as run_program
from tools import signal_process, wait_for

ADDRESSES = (config.ADDRESS, config.ADDRESS6)
finishing_scenario = scenario(fresh=True, ipv6=True, warm=True, **config.PATIENT)


class Clients(Helper):
    def __init__(self, run, count=5, instance=""):
        self.run, self.count = run, 2 * count
        super().__init__(run.lab, run.lab.client_holder, "steady_clients.py", lambda path: [path, str(count), *ADDRESSES], instance)

    def seen(self):
        return self.lines()[-1]

    def move_to(self, name):
        self.run.alpha.ctl("move", "web", "--to", name, check=True)
        before = self.seen()["short"].get(name, 0)
        wait_for(f"new connections on {name}", lambda: self.seen()["short"].get(name, 0) > before + 50, limit=30)

    def finish_on(self, name):
        self.process.send_signal(signal.SIGUSR1)
        wait_for("the idle connections' requests", lambda: self.seen()["long"], limit=60)
        seen = self.seen()
        self.run.expect(seen["long"] == {name: self.count} and "failed" not in seen["short"] and not seen["repeated_syns"],
                        f"the clients saw {seen}")

    def wait_for_resets(self):
        wait_for("the idle connections to be reset", lambda: self.seen()["reset"] == self.count, limit=20)


def finishing_xml(run, limit="10min", clones=False):
    xml = run.lab.xml.replace("<group ", f'<group finish-connections="{limit}" ')
    if clones:
        xml = xml.replace('warm="yes"', 'runs="both"').replace(' depends="web-ip web-ip6"', "")
        xml = xml.replace(f"http://{config.ADDRESS}/", "http://127.0.0.1/")
    return xml


def start(run, **options):
    run.lab.write_config(finishing_xml(run, **options))
    run.start_both()


def has_local_routes(node):
    return bool(node.run(["ip", "route", "show", "table", "all", "proto", "79"]).stdout)


def wait_until_finished(run):
    for node in (run.alpha, run.beta):
        wait_for(f"the end on {node.name}", lambda node=node: "finishing" not in run.web(node) and not has_local_routes(node),
                 limit=30)


def on_client(run, *command):
    return run_program(["nsenter", "-t", str(run.lab.client_holder[0]), "-n", *command])


@finishing_scenario
def connections_finish_on_the_old_owner(run):
    """A move breaks none of 2,400 IPv4 and IPv6 connections, and loses no SYN, also behind stateful firewalls. Only one node
    answers for each address, and no check objects to the server on the standby, which stops after the last connection."""
    start(run)
    for node in (run.alpha, run.beta):
        node.run(["nft", "add table inet wall; add chain inet wall in { type filter hook input priority 0; };"
                  "add rule inet wall in tcp dport 80 ct state invalid drop"])
    with Clients(run, 1200) as clients:
        clients.move_to("beta")
        with run.watching() as probe:
            for node in (run.alpha, run.beta):
                wait_for("the count", lambda node=node: run.web(node)["finishing"]["connections"] == clients.count, limit=20)
            run.beta.ctl("check-standby", check=True)
            run.alpha.run(["ip", "neighbour", "flush", "dev", "eth0"])
            clients.finish_on("alpha")
            run.judge(probe, lost=0, only_by="beta")
    wait_until_finished(run)
    run.expect("have finished on alpha" in run.alpha.ctl("events").stdout, "the end was not recorded")


@finishing_scenario
def group_returns_while_connections_finish(run):
    """The group moves five times while both nodes have open connections. Each connection ends on the node on which it began."""
    start(run)
    with Clients(run) as first:
        first.move_to("beta")
        with Clients(run, instance="second") as second:
            for name in ("alpha", "beta", "alpha", "beta"):
                second.move_to(name)
            first.finish_on("alpha")
            second.finish_on("beta")
    wait_until_finished(run)


@finishing_scenario
def client_ignores_the_announcement(run):
    """A client keeps sending to the old owner's MAC address. Its new connections are served by the new owner."""
    start(run)
    for address in ADDRESSES:
        on_client(run, "ip", "neighbour", "replace", address, "lladdr", config.mac(1), "dev", "eth0")
    with Clients(run) as clients:
        clients.move_to("beta")
        by_old_owner = clients.seen()["short"]["alpha"]
        wait_for("more requests", lambda: clients.seen()["short"]["beta"] > 300, limit=30)
        run.expect(clients.seen()["short"]["alpha"] == by_old_owner, "the old owner has accepted a connection")
        for address in ADDRESSES:
            on_client(run, "ip", "neighbour", "replace", address, "lladdr", config.mac(2), "dev", "eth0", "nud", "stale")
        clients.finish_on("alpha")
    wait_until_finished(run)


@finishing_scenario
def connections_outlive_their_time(run):
    """Connections to a server that runs on both nodes are reset when the time is up. Without the attribute, no rules remain."""
    start(run, limit="3s", clones=True)
    with Clients(run) as clients:
        clients.move_to("beta")
        clients.wait_for_resets()
        wait_until_finished(run)
        run.expect("failed" not in clients.seen()["short"], f"the clients saw {clients.seen()}")
    run.expect("reset 10 connections that did not finish within 3s" in run.alpha.ctl("events").stdout, "no event")
    run.alpha.ctl("apply", "-", input=run.lab.xml, check=True)
    wait_for("the rules to be removed", lambda: "relay" not in run.alpha.run(["nft", "list", "tables"]).stdout, limit=30)


@finishing_scenario
def faults_end_finishing_connections(run):
    """The old owner's rules are flushed, either worker dies, the old owner freezes, or it loses power. The clients are reset, and
    the kernel of a frozen owner blocks the addresses. The next move finishes its connections again."""
    def freeze(old, _):
        old.freeze()
        gate = ["nft", "list", "table", "inet", f"clusterd_{old.host - 1}"]
        wait_for("the gate to close", lambda: "expires" not in old.run(gate).stdout, limit=20)

    start(run)
    faults = [(lambda old, _: old.run(["nft", "flush ruleset"]), None), (lambda old, _: old.kill_worker(), None),
              (lambda _, new: new.kill_worker(), None), (freeze, lambda old: old.thaw()),
              (lambda old, _: old.power_cut(), lambda old: old.power_on())]
    old, new = run.alpha, run.beta
    for number, (fault, repair) in enumerate(faults, 1):
        run.step(f"fault {number}")
        with Clients(run) as clients:
            clients.move_to(new.name)
            run.expect("finishing" in run.web(old) and not clients.seen()["reset"], "the connections are not finishing")
            fault(old, new)
            clients.wait_for_resets()
        if repair:
            repair(old)
        run.settled(new.name)
        wait_until_finished(run)
        old, new = new, old


@finishing_scenario
def reused_ports_are_reset(run):
    """Clients connect to beta from ports whose earlier connections alpha has just closed. They are reset when beta loses power."""
    def use_ports(ports):
        on_client(run, "sysctl", f"net.ipv4.ip_local_port_range={ports}")

    start(run)
    use_ports("40000 40099")
    with Clients(run, 0, "before") as clients:
        wait_for("requests from most ports", lambda: clients.seen()["short"].get("alpha", 0) > 400, limit=60)
    run.alpha.ctl("move", "web", "--to", "beta", check=True)
    wait_until_finished(run)
    with Clients(run) as clients:
        use_ports("41000 60000")
        wait_for("requests on beta", lambda: clients.seen()["short"].get("beta", 0) > 400, limit=60)
        run.beta.power_cut()
        clients.wait_for_resets()
    run.beta.power_on()
    run.settled("alpha")


@finishing_scenario
def clean_stop_lets_connections_finish(run):
    """clusterd is stopped on the owner, and exits after the last connection."""
    start(run)
    with Clients(run) as clients:
        signal_process(run.alpha.the("clusterd").pid, signal.SIGTERM)
        wait_for("new connections on beta", lambda: clients.seen()["short"].get("beta", 0) > 300, limit=30)
        clients.finish_on("alpha")
    wait_for("clusterd to exit", lambda: not run.alpha.ours(), limit=30)
    run.expect(not has_local_routes(run.alpha), "a route was left behind")
    run.alpha.start()
    run.settled("beta")
