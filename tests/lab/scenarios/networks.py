"""Ordinary networks and servers: interfaces that differ between the nodes, IPv6 gateways, an uplink with a single address,
addresses that appear where they should not, and servers that bind to one address or go into the background.

Some scenarios add a third network, the uplink, whose router is the client's machine."""
import json
import os
import pty
import signal
import subprocess

import config
from config import ADDRESS, ADDRESS6
from planned_moves import move_when_possible
from runner import scenario
from tools import signal_process, wait_for

UPLINK_NAMES = {"alpha": "wan0", "beta": "ens18"}
PER_NODE = "alpha=wan0 beta=ens18"
ROUTER = "10.66.0.1"
UDP_CLIENT = """import socket, sys
client = socket.socket(socket.AF_INET6 if ":" in sys.argv[1] else socket.AF_INET, socket.SOCK_DGRAM)
client.settimeout(1)
client.sendto(b"ping", (sys.argv[1], 5300))
print(client.recvfrom(100)[1][0])
"""
UDP_SERVER = """import socket
server = socket.socket(socket.AF_INET6, socket.SOCK_DGRAM)
server.bind(("::", 5300))
while True:
    server.sendto(*server.recvfrom(100))
"""


def shell(machine, script):
    return machine.run(["sh", "-ec", script]).stdout


def add_uplink(run, own_addresses):
    """Connects both nodes and the router. own_addresses: each node has an address of its own in 10.66.0.0/24."""
    commands = ["link add uplink type bridge mcast_snooping 0", "link set uplink up"]
    ends = [("router2", "wan", run.lab.client_holder[0])]
    ends += [(node.port(2), UPLINK_NAMES[node.name], node.init[0]) for node in (run.alpha, run.beta)]
    for port, name, pid in ends:
        commands += [f"link add {port} type veth peer name {name} netns {pid}", f"link set {port} master uplink up"]
    run.lab.ip("\n".join(commands) + "\n")
    shell(run.client, f"ip address add {ROUTER}/24 dev wan; ip link set wan up")
    for node in (run.alpha, run.beta):
        name = UPLINK_NAMES[node.name]
        shell(node, f"ip link set {name} up")
        if own_addresses:
            shell(node, f"ip address add 10.66.0.{10 + node.host}/24 dev {name}")
        wait_for(f"the carrier of {name}", lambda: "state UP" in shell(node, f"ip link show {name}"))


def with_group(resources, before="", **options):
    """The usual configuration with a second group, `edge`."""
    return config.cluster_xml(extra=f'{before}<group name="edge" preferred="alpha">{resources}</group>\n', **options)


def start(run, xml):
    run.lab.write_config(xml)
    run.start_both()


def write(node, name, text):
    with open(os.path.join(node.directory, name), "w") as file:
        file.write(text)
    return f"/run/lab/{name}"


def edge_is_on(run, owner):
    def online(node):
        return any((each["name"], each["state"], each["owner"]) == ("edge", "online", owner) for each in run.view(node)["groups"])
    wait_for(f"group edge to be online on {owner}", lambda: online(run.alpha) and online(run.beta), limit=60, every=0.1)


def move(run, group, to):
    run.alpha.ctl("move", group, "--to", to, check=True)


def move_edge_back(run):
    """The leader may be beta, which refuses the move until it has heard that alpha's network works again."""
    move_when_possible(run.alpha, "edge", run.alpha)


def events(node, kind):
    lines = [json.loads(line) for line in node.ctl("--json", "events", "-n", "1000").stdout.splitlines() if line]
    return [each["message"] for each in lines if each["node"] == node.name and each["kind"] == kind]


def reachable(run, address):
    return run.client.run(["ping", "-n", "-c", "1", "-W", "1", address], check=False).returncode == 0


def edit_nginx(run, *replacements):
    for node in (run.alpha, run.beta):
        text = config.nginx_conf(node.name)
        for old, new in replacements:
            text = text.replace(old, new)
        write(node, "nginx/nginx.conf", text)


@scenario(fresh=True)
def interfaces_differ_between_the_nodes(run):
    """The uplink is wan0 on alpha and ens18 on beta. Addresses, a route, a check and networks work with a name for each node or
    with none, the gate covers the interface that was found, and the group fails over when the router can no longer be reached."""
    add_uplink(run, own_addresses=True)
    start(run, with_group(f'''
        <ip-address name="found" address="10.66.0.100/24"/>
        <ip-address name="named" address="10.66.0.101/32" interface="{PER_NODE}">
          <health type="arp" address="{ROUTER}" interface="{PER_NODE}" failures="100"/>
        </ip-address>
        <route name="branch" destination="10.55.0.0/16" gateway="{ROUTER}" interface="{PER_NODE}" depends="found"/>''',
                          before=f'<network name="by-subnet" ping="{ROUTER}"/><network name="by-name" interface="{PER_NODE}"/>'))
    for node in (run.alpha, run.beta):
        name = UPLINK_NAMES[node.name]
        if node is run.beta:
            run.lab.add_faults(['iifname "alpha2" drop'])
        edge_is_on(run, node.name)
        run.expect({"10.66.0.100", "10.66.0.101"} <= node.addresses(name), f"{node.name} has {node.all_addresses()}")
        run.expect(f"dev {name}" in shell(node, "ip route show proto 79"), f"{node.name} has no route through {name}")
        run.expect(f'"{name}"' in shell(node, "nft list ruleset netdev"), f"the gate of {node.name} does not cover {name}")
        wait_for("the router to reach the address", lambda: reachable(run, "10.66.0.100"))
    run.expect(run.alpha.addresses("wan0") & {"10.66.0.100", "10.66.0.101"} == set(), "alpha kept an address")
    run.lab.heal()
    wait_for("check-standby to find nothing", lambda: run.alpha.ctl("check-standby").returncode == 0, limit=60)
    move_edge_back(run)


@scenario(fresh=True)
def an_address_for_each_site(run):
    """Each node brings up its own address, and the resource that depends on either of them runs on both. The group fails over
    when the network of the owner's site is down, although that network is never reachable from the other site."""
    add_uplink(run, own_addresses=True)
    start(run, with_group('''
        <ip-address name="site-a" address="10.66.0.100/24" possible="alpha"/>
        <ip-address name="site-b" address="10.65.0.100/24" interface="ens18" possible="beta"/>
        <dummy name="app" depends="site-a or site-b"/>''', before=f'<network name="north" interface="wan0" ping="{ROUTER}"/>'))
    edge_is_on(run, "alpha")
    run.expect("10.66.0.100" in run.alpha.addresses("wan0"), "alpha lacks its address")
    move(run, "edge", "beta")
    edge_is_on(run, "beta")
    on_beta = run.beta.addresses("ens18")
    run.expect("10.65.0.100" in on_beta and "10.66.0.100" not in on_beta, f"beta has {on_beta}")
    run.expect("10.66.0.100" not in run.alpha.addresses("wan0"), "alpha kept its address")
    move(run, "edge", "alpha")
    run.lab.add_faults(['iifname "alpha2" drop'])
    edge_is_on(run, "beta")
    run.lab.heal()
    move_edge_back(run)


@scenario(fresh=True, ipv6=True)
def ipv6_source_stays_the_nodes_own(run):
    """The owner's own connections use its own IPv6 address, not the floating one, and clients still reach the floating one."""
    run.start_both()
    for node in (run.alpha, run.beta):
        move(run, "web", node.name)
        run.settled(node.name)
        route = shell(node, "ip -6 route get fd77::1ff")
        run.expect(f"src fd77::{node.host} " in route, f"{node.name} would connect by: {route}")
        wait_for("the client to reach the floating address", lambda: reachable(run, ADDRESS6))


@scenario(fresh=True)
def link_local_gateway(run):
    """fe80::1 floats on two interfaces. A host keeps its default route through it during a move, and the same address on a third
    interface is neither removed nor silenced."""
    add_uplink(run, own_addresses=False)
    for node in (run.alpha, run.beta):
        shell(node, "echo 1 > /proc/sys/net/ipv6/conf/all/forwarding")
    shell(run.beta, "ip address add fe80::1/64 dev ens18 nodad")
    start(run, with_group('''
        <ip-address name="gw-lan" address="fe80::1/64" interface="eth0"/>
        <ip-address name="gw-dmz" address="fe80::1/64" interface="eth1"/>'''))
    edge_is_on(run, "alpha")
    wait_for("the client to reach the gateway", lambda: reachable(run, "fe80::1%eth0"))
    wait_for("the standby's own fe80::1 to respond", lambda: reachable(run, "fe80::1%wan"))
    run.alpha.ctl("offline", "gw-dmz", check=True)
    run.expect(reachable(run, "fe80::1%eth0"), "stopping the address on eth1 silenced it on eth0")
    run.alpha.ctl("online", "gw-dmz", check=True)
    move(run, "edge", "beta")

    def neighbour():
        return shell(run.client, "ip -6 neighbour show fe80::1 dev eth0")
    wait_for("the client to learn of the move from an announcement", lambda: config.mac(2) in neighbour())
    run.expect("router" in neighbour(), f"the announcement lacks the router flag: {neighbour()}")
    holders = {(node.name, name) for node in (run.alpha, run.beta)
               for name, addresses in node.all_addresses().items() if "fe80::1" in addresses}
    run.expect(holders == {("beta", "eth0"), ("beta", "eth1"), ("beta", "ens18")}, f"fe80::1 is on {holders}")
    run.beta.freeze()
    wait_for("the frozen owner's gate to close", lambda: "fe80::1" not in shell(run.beta, "nft list set inet clusterd_1 allowed6"))
    run.beta.thaw()
    run.settled()
    move(run, "edge", "alpha")


@scenario(fresh=True, ipv6=True)
def udp_answers_come_from_the_floating_address(run):
    """With a route that sets the source for the local subnet, a UDP server that listens on all addresses answers from the floating
    address. The kernel's own route is still there after a move."""
    for node in (run.alpha, run.beta):
        write(node, "udp.py", UDP_SERVER)
    start(run, config.cluster_xml(ipv6=True).replace("  </group>", f'''
        <route name="source4" destination="10.77.0.0/24" interface="eth0" source="{ADDRESS}" depends="web-ip"/>
        <route name="source6" destination="fd77::/64" source="{ADDRESS6}" depends="web-ip6"/>
        <process name="web-udp" command="/usr/bin/python3 -B /run/lab/udp.py" depends="source4 source6"/></group>'''))
    for node in (run.alpha, run.beta):
        move(run, "web", node.name)
        for address in (ADDRESS, ADDRESS6):
            source = wait_for("a UDP answer", lambda: run.client.run(["python3", "-c", UDP_CLIENT, address]).stdout.strip())
            run.expect(source == address, f"{node.name} answered from {source}, not from {address}")
    run.expect(shell(run.alpha, "ip route show 10.77.0.0/24").count("\n") == 1, "alpha should have only the kernel's route")
    run.expect(not events(run.alpha, "link-problem"), "the route disturbed the heartbeat link in the same subnet")
    run.alpha.ctl("apply", "--yes", write(run.alpha, "next.xml", config.cluster_xml(ipv6=True, version=2)), check=True)


@scenario(fresh=True)
def only_address_on_the_uplink(run):
    """Only the owner has an address on the uplink. The standby tests the router with ARP probes, so the group fails over when the
    owner's uplink dies with its carrier still up, and the old owner is healthy again when its uplink is."""
    add_uplink(run, own_addresses=False)
    start(run, with_group(f'''
        <ip-address name="wan-ip" address="10.66.0.2/30" interface="{PER_NODE}"/>
        <route name="out" destination="0.0.0.0/0" gateway="{ROUTER}" depends="wan-ip"/>''',
                          before=f'<network name="uplink" interface="{PER_NODE}" ping="{ROUTER}"/>'))
    edge_is_on(run, "alpha")

    def is_down(node):
        return any("network uplink" in each and "on this node" in each for each in run.view(node).get("warnings", []))
    run.lab.add_faults(['iifname "beta2" drop'])
    wait_for("the standby to notice its dead uplink", lambda: is_down(run.beta))
    run.lab.heal()
    wait_for("the standby's uplink to be healthy", lambda: not is_down(run.beta))
    run.lab.add_faults(['iifname "alpha2" drop'])
    edge_is_on(run, "beta")
    wait_for("the router to reach the address", lambda: reachable(run, "10.66.0.2"))
    with run.watching(interval_ms=100) as probe:
        probe.hold(3, lambda: is_down(run.alpha))
    run.lab.heal()
    wait_for("the old owner's uplink to be healthy", lambda: not is_down(run.alpha))
    move_edge_back(run)


@scenario(fresh=True, **config.PATIENT)
def stray_address_is_removed(run):
    """The floating address is added by hand on the standby, also during maintenance: it is removed and reported, and the client
    loses nothing. The owner keeps an address that is added by hand during maintenance, and a new worker keeps the address
    that its predecessor started."""
    run.start_both()
    with run.watching() as probe:
        shell(run.beta, f"ip address add {ADDRESS}/24 dev eth0")
        wait_for("beta to remove the address", lambda: not run.beta.has_address(), limit=10)
        wait_for("the event", lambda: any(f"{ADDRESS}/24 was found on eth0 of beta" in each for each in events(run.beta, "stray")))
        run.judge(probe, lost=0, only_by="alpha")
    old = run.alpha.kill_worker()
    wait_for("a new worker", lambda: run.alpha.the("clusterd-worker").pid != old.pid and run.alpha.status())
    run.settled("alpha")
    run.expect(not events(run.alpha, "stray"), "the new worker took the running address for a stray")
    run.alpha.ctl("offline", "web", check=True)
    run.alpha.ctl("maintenance", "on", "web", check=True)
    for node in (run.alpha, run.beta):
        shell(node, f"ip address add {ADDRESS}/24 dev eth0")
    wait_for("beta to remove the address during maintenance", lambda: not run.beta.has_address(), limit=10)
    run.expect(run.alpha.has_address() and not events(run.alpha, "stray"), "the owner removed the address during maintenance")
    run.alpha.ctl("maintenance", "off", "web", check=True)
    run.alpha.ctl("online", "web", check=True)


def apply_on_a_terminal(node, path, answer):
    """Runs `clusterctl apply` with a terminal as its input. Returns what it printed."""
    ours, theirs = pty.openpty()
    try:
        os.write(ours, answer.encode())
        command = ["nsenter", "-t", str(node.init[0]), "-m", "--", node.program("clusterctl"), "apply", path]
        return subprocess.run(command, stdin=theirs, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, timeout=60).stdout
    finally:
        os.close(ours)
        os.close(theirs)


@scenario(fresh=True)
def own_address_named_as_floating(run):
    """A new configuration names an address of each node as a floating one. `apply` warns about both before it asks, and each
    removal is an event: on the standby at once, and on the owner when the group moves."""
    add_uplink(run, own_addresses=True)
    start(run, with_group('<dummy name="app"/>'))
    edge_is_on(run, "alpha")
    path = write(run.alpha, "next.xml", with_group(f'''
        <dummy name="app"/>
        <ip-address name="of-alpha" address="10.66.0.11/24" interface="{PER_NODE}"/>
        <ip-address name="of-beta" address="10.66.0.12/24" interface="{PER_NODE}" probe-conflict="no"/>''', version=2))
    shown = apply_on_a_terminal(run.alpha, path, "n\n")
    before_the_question = shown.partition("[y/N]")[0]
    for warning in ("10.66.0.11/24 is already configured on wan0 of alpha", "10.66.0.12/24 is already configured on ens18 of beta"):
        run.expect(warning in before_the_question and "[y/N]" in shown, f"apply did not warn '{warning}' and ask: {shown}")
    run.expect("10.66.0.12" in run.beta.addresses("ens18"), "the address was removed although the answer was no")
    apply_on_a_terminal(run.alpha, path, "y\n")
    edge_is_on(run, "alpha")
    wait_for("beta's event", lambda: any("10.66.0.12/24" in each for each in events(run.beta, "stray")))
    move(run, "edge", "beta")
    wait_for("alpha's event", lambda: any("removed 10.66.0.11 from wan0" in each for each in events(run.alpha, "stray")))
    run.expect(len(events(run.alpha, "stray")) == 1, f"alpha reported {events(run.alpha, 'stray')}")
    move(run, "edge", "alpha")


@scenario(fresh=True)
def ready_on_the_groups_address(run):
    """nginx listens only on the floating address, and `ready` finds it there on both nodes."""
    edit_nginx(run, ("listen 80 ", f"listen {ADDRESS}:80 "), ("listen [::]:80 ipv6only=on backlog=4096;", ""))
    start(run, config.cluster_xml().replace('ready="tcp:80"', 'ready="http:80/" online-timeout="20s"'))
    move(run, "web", "beta")
    run.settled("beta")


def follows_daemon(run, ready):
    edit_nginx(run, ("daemon off;", "daemon on;"))
    start(run, config.cluster_xml(health=False).replace('ready="tcp:80"', f'ready="{ready}"'))
    with run.watching(interval_ms=100) as probe:
        master = run.alpha.the("nginx").pid
        probe.hold(1)
    host = next(each for each in run.alpha.processes("cluster-agent") if "drivers" in each.arguments)
    signal_process(host.pid, signal.SIGKILL)
    with run.watching(interval_ms=100) as probe:
        probe.hold(2, lambda: run.alpha.the("nginx").pid == master)
    run.expect(not events(run.alpha, "restarted"), f"the daemon was restarted: {events(run.alpha, 'restarted')}")
    run.alpha.kill_service(only_master=True)
    wait_for("the restart", lambda: any("background process exited" in each for each in events(run.alpha, "restarted")))
    run.settled("alpha")
    with run.client.probe(interval_ms=100) as probe:
        probe.wait_served(by="alpha")  # With ready="started", nginx is online before it has become a daemon.
    move(run, "web", "beta")
    run.expect(not os.path.exists(os.path.join(run.alpha.directory, "nginx/nginx.pid")), "nginx was killed without its stop signal")
    run.settled("beta")
    worker = run.beta.the("clusterd-worker").pid
    signal_process(worker, signal.SIGSTOP)
    wait_for("the guard to freeze the daemon when the permit expires", lambda: not run.beta.unfrozen("nginx"))
    wait_for("the takeover", run.alpha.runs_service)
    run.beta.thaw()
    wait_for("the frozen daemon to be killed", lambda: not run.beta.runs_service())


@scenario(fresh=True)
def daemon_is_followed(run):
    """nginx goes into the background. It stays online, also under a new agent host. The death of its master is a failure, a move
    stops it with its stop signal, and the guard freezes it when the permit expires."""
    follows_daemon(run, "started")


@scenario(fresh=True)
def daemon_is_followed_until_it_is_ready(run):
    """The same, if the command exits before the server is ready."""
    follows_daemon(run, "http:80/")
