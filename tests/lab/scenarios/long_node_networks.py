"""Status names the faults of the nodes' own addresses and interfaces, instead of their effects on the only link."""
import re
import time

import config
from clients_view import findings, reported, shell, shown
from config import HEARTBEAT_NET, SERVICE_NET
from runner import scenario
from scenarios.diagnosis import diagnosed


def start_without_link(run, network):
    xml = re.sub(f'<link address="{network}.."/>', "", run.lab.xml)
    run.lab.write_config(xml)
    run.start_both()
    shown(run, {f"{config.ADDRESS} 80/tcp": "reached open"})
    return xml


@scenario(fresh=True)
def flapping_link(run):
    """The owner's carrier drops five times. Both nodes say that the link is flapping, and neither ever blames the MTU."""
    start_without_link(run, HEARTBEAT_NET)
    for _ in range(5):
        run.alpha.plug(0, up=False)
        time.sleep(0.7)
        run.alpha.plug(0)
        time.sleep(1)
        for node in (run.alpha, run.beta):
            run.expect(all(each["code"] != "mtu-mismatch" for each in findings(run, node)), f"{node.name} blames the MTU")
    reported(run, ("link-flapping", "eth0 of alpha"))
    diagnosed(run, run.alpha, "link-flapping")
    reported(run, limit=90)


@scenario(fresh=True, **config.PATIENT)
def stranger_with_the_address_of_the_standby(run):
    """Another host takes the standby's own address. Both nodes name its MAC address, also when it has cut them off."""
    start_without_link(run, HEARTBEAT_NET)
    mac = shell(run.client, "ip -brief link show eth0").split()[2]
    shell(run.client, f"ip address add {SERVICE_NET}.2/24 dev eth0")
    reported(run, ("node-address-conflict", f"{mac} also uses {SERVICE_NET}.2"))
    shell(run.alpha, f"ip neighbour replace {SERVICE_NET}.2 lladdr {mac} dev eth0")
    diagnosed(run, run.alpha, "node-address-conflict", mac, "one direction")
    diagnosed(run, run.beta, "node-address-conflict", mac)
    shell(run.client, f"ip address del {SERVICE_NET}.2/24 dev eth0")
    shell(run.alpha, f"ip neighbour del {SERVICE_NET}.2 dev eth0")
    run.settled()
    reported(run, limit=20)


@scenario(fresh=True, **config.PATIENT)
def both_nodes_got_new_addresses(run):
    """Status and `apply` name `clusterctl renumber` on both nodes, and that advice joins them again."""
    xml = start_without_link(run, SERVICE_NET)
    nodes = (run.alpha, run.beta)
    moved = xml.replace(f"{HEARTBEAT_NET}.", f"{HEARTBEAT_NET}.3")
    for node in nodes:
        shell(node, f"ip -4 address flush dev eth1; ip address add {HEARTBEAT_NET}.3{node.host}/24 dev eth1")
    for node in nodes:
        diagnosed(run, node, "link-address-missing", "renumber", f"{HEARTBEAT_NET}.3{node.host}")
        done = node.ctl("apply", "-", "--timeout", "5s", input=moved)
        run.step(done.stderr)
        run.expect(done.returncode != 0 and "clusterctl renumber" in done.stderr, f"apply on {node.name} says: {done.stderr}")
    for node in nodes:
        node.terminate()
        node.ctl("renumber", "-", "--state-dir", "/run/lab/state", input=moved, check=True)
    for node in nodes:
        node.start()
    run.settled()
    run.alpha.ctl("apply", "-", input=moved, check=True)
    reported(run, limit=20)
