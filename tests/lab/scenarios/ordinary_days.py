"""Conditions outside a resource are not failures of the resource: a switch restarts, the network is reloaded, a server starts
slowly, or a backend is down for both nodes."""
import json
import os

import config
from runner import scenario
from tools import wait_for

NETWORK = '  <network name="public" interface="eth0"/>\n'
NGINX = "/usr/sbin/nginx -e stderr -p /run/lab/nginx/ -c nginx.conf"


def with_ride_out(xml):
    """The scenario decides when a drop ends, so on a busy machine a short drop can take long."""
    return xml.replace('<group name="web"', '<group name="web" ride-out="5s"')


def events(node, *kinds):
    listed = map(json.loads, node.ctl("--json", "events", check=True).stdout.splitlines())
    return [each for each in listed if each["kind"] in kinds]


def resource(run, node, name):
    return next(each for each in run.web(node)["resources"] if each["name"] == name)


def master(node):
    return [each.pid for each in node.processes("nginx") if config.is_master(each)]


def expect_no_cost(run):
    for node in (run.alpha, run.beta):
        counted = events(node, "restarted", "restarts-used-up")
        run.expect(not counted, f"{node.name} counted a failure: {counted}")
    run.expect(run.web(run.alpha)["failovers_in_window"] == 0, "a failover was counted")


def wait_for_carrier_loss(run, node):
    wait_for("the lost carrier to be reported", lambda: "no carrier" in resource(run, node, "web-ip")["message"])


def restart_switch(run):
    run.start_both()
    server = master(run.alpha)
    with run.watching() as probe:
        for node in (run.beta, run.alpha):
            node.plug(0, False)
        wait_for_carrier_loss(run, run.beta)
        probe.wait_silent()
        probe.hold(3)
        for node in (run.alpha, run.beta):
            node.plug(0)
        run.judge(probe, only_by="alpha")
    run.expect(master(run.alpha) == server, "nginx was restarted")
    expect_no_cost(run)


@scenario(fresh=True, extra=NETWORK)
def switch_restarted(run):
    """Both nodes lose the carrier for 3 s: nothing is stopped or moved, and no restart or failover is counted."""
    restart_switch(run)


@scenario(fresh=True)
def switch_restarted_without_network_element(run):
    """The same in a configuration that has no `<network>`."""
    restart_switch(run)


@scenario(fresh=True, failover_limit=0, failback="immediate")
def short_drops_then_a_pulled_cable(run):
    """Short carrier drops are ridden out. A pulled cable moves the group even with failover-limit="0", and the group fails back
    when the cable is plugged in again."""
    run.lab.write_config(with_ride_out(config.cluster_xml(**run.scenario.options)))
    run.start_both()
    with run.watching() as probe:
        for _ in range(3):
            run.alpha.plug(0, False)
            wait_for_carrier_loss(run, run.alpha)
            run.alpha.plug(0)
            wait_for("the carrier to be back", lambda: not resource(run, run.alpha, "web-ip")["message"])
        run.expect(not events(run.alpha, "failover"), "a short drop moved the group")
        run.alpha.plug(0, False)
        probe.wait_served(by="beta", limit=60)
        for node in (run.alpha, run.beta):
            wait_for("beta to own the group", lambda: run.web(node)["owner"] == "beta" and run.web(node)["state"] == "online")
            wait_for("the group's note", lambda: "no carrier" in (run.web(node).get("note") or ""))
        refused = run.beta.ctl("move", "web")
        run.expect(refused.returncode == 5 and "no carrier" in refused.stderr, f"a move to alpha was not refused: {refused.stderr}")
        run.alpha.plug(0)
        run.settled("alpha")
        run.judge(probe)
    expect_no_cost(run)


@scenario(fresh=True)
def standby_without_carrier(run):
    """The standby's cable is pulled, in a configuration without `<network>`: status says so, and a move there is refused."""
    run.start_both()
    run.beta.plug(0, False)
    wait_for("the group's note", lambda: "no carrier" in (run.web(run.alpha).get("note") or ""))
    run.expect(run.alpha.ctl("move", "web").returncode == 5, "the move was not refused")
    run.beta.plug(0)
    wait_for("the note to go", lambda: not run.web(run.alpha).get("note"))
    run.alpha.ctl("move", "web", check=True)
    run.settled("beta")


@scenario(fresh=True)
def started_before_the_switch(run):
    """Both nodes start without carrier. The group waits and says why, and then starts on the only node that gets its carrier."""
    for node in (run.alpha, run.beta):
        node.plug(0, False)
        node.start()
    wait_for_carrier_loss(run, run.beta)
    run.beta.plug(0)
    run.settled("beta")
    run.alpha.plug(0)
    expect_no_cost(run)


@scenario(fresh=True, ipv6=True)
def network_reloaded(run):
    """The owner's addresses are removed, with and without the interface going down: they are put back, and nginx keeps running."""
    run.lab.write_config(with_ride_out(config.cluster_xml(**run.scenario.options)))
    run.start_both()
    server = master(run.alpha)
    remove = f"ip address del {config.ADDRESS}/24 dev eth0"
    bounce = f"ip link set eth0 down; {remove}; ip link set eth0 up; ip address replace fd77::1/64 dev eth0 nodad"
    with run.watching() as probe:
        for command, repairs in ((remove, 1), (bounce, 3)):
            run.alpha.run(["sh", "-c", command])
            wait_for("the repair", lambda: len(events(run.alpha, "repaired")) >= repairs)
        run.expect(run.alpha.has_address() and run.alpha.has_address(config.ADDRESS6), "an address is still missing")
        run.judge(probe, only_by="alpha")
    run.expect(master(run.alpha) == server, "nginx was restarted")
    expect_no_cost(run)


@scenario(fresh=True)
def slow_start(run):
    """A server that needs 6 s before it listens is not killed by its health check."""
    slow = config.cluster_xml().replace(NGINX, f"/bin/sh -c 'sleep 6; exec {NGINX}'").replace(' ready="tcp:80"', "")
    run.lab.write_config(slow)
    for node in (run.alpha, run.beta):
        node.start()
    wait_for("the start period to be shown", lambda: "has not passed yet" in resource(run, run.alpha, "web-server")["message"])
    wait_for("the check to pass", lambda: resource(run, run.alpha, "web-server")["health"] == "ok", limit=60)
    expect_no_cost(run)


@scenario(fresh=True)
def typo_on_both_nodes(run):
    """nginx cannot start on either node. The address stays up, and the group recovers without a command once the file is fixed."""
    files = [os.path.join(node.directory, "nginx", "nginx.conf") for node in (run.alpha, run.beta)]
    run.start_both()
    for path in files:
        os.rename(path, path + ".good")
    run.alpha.kill_service()
    wait_for("both failovers", lambda: run.web(run.alpha)["failovers_in_window"] >= 2, limit=60)
    wait_for("the address to stay up", lambda: run.alpha.has_address() or run.beta.has_address())
    for path in files:
        os.rename(path + ".good", path)
    run.settled(limit=45)


@scenario(fresh=True)
def full_size_packets_are_dropped(run):
    """The only link drops full-size packets, so a new configuration cannot be replicated. A pulled service cable still
    moves the group."""
    xml = config.cluster_xml()
    for host in (1, 2):
        xml = xml.replace(f' <link address="{config.SERVICE_NET}.{host}"/>', "")
    run.lab.write_config(xml)
    run.start_both()
    run.lab.add_faults([f'iifname "{node.port(1)}" meta length gt 1300 drop' for node in (run.alpha, run.beta)])
    with open(os.path.join(run.alpha.directory, "next.xml"), "w") as file:
        file.write(xml.replace('every="1s"', 'every="2s"') + f"<!-- {'x' * 2000} -->\n")
    applied = run.alpha.ctl("apply", "--yes", "--timeout", "5s", "/run/lab/next.xml")
    run.expect(applied.returncode not in (0, 2), f"apply ended with {applied.returncode}: {applied.stderr}")
    with run.watching() as probe:
        run.alpha.plug(0, False)
        probe.wait_served(by="beta", limit=90)
        run.judge(probe)
    run.lab.heal()
    run.alpha.plug(0)
    run.settled("beta", limit=120)
