"""Rarer faults of fence devices and gateways, and races between a node that can serve clients and one that cannot."""
import os

import config
import tiebreakers
from runner import scenario
from scenarios.devices import install_script
from tiebreakers import FENCE_PAIR, GATEWAY_PAIR, PERMIT_MS, Pair

# A management controller for Debian's fence_ipmilan. It accepts each command at once, and the lab cuts the power later.
IPMITOOL = """#!/bin/sh
cd /run/lab
case "$*" in
  *"power status"*) echo "Chassis Power is $(cat switch)" ;;
  *"power cycle"*) : > accepted; echo "Chassis Power Control: Cycle" ;;
  *"power off"*) : > accepted ;;
  *"power on"*) printf on > switch; : > restored ;;
esac
"""
CYCLE_XML = '  <quorum fence="yes"/>\n' + "".join(
    f'  <fence name="ipmi-{name}" node="{name}" agent="fence_ipmilan"><param name="method" value="cycle"/>'
    '<param name="ip" value="127.0.0.1"/><param name="ipmitool_path" value="/run/lab/ipmitool"/></fence>\n'
    for name in config.NODES
)


@scenario(fresh=True, **{**FENCE_PAIR, "extra": CYCLE_XML})
def fence_method_cycle(run):
    """fence_ipmilan has method=cycle, and the power goes off late. The survivor waits for that, and switches the power on."""
    for node in (run.alpha, run.beta):
        install_script(node, "ipmitool", IPMITOOL)
    pair = Pair(run)
    run.lab.cut()
    pair.wait("the command", lambda: os.path.exists(os.path.join(run.alpha.directory, "accepted")))
    pair.hold(4, "the fencing is not confirmed", lambda: "is powering beta off" in pair.status_text(run.alpha))
    run.beta.power_cut()
    pair.set_switch(run.alpha, "off")
    pair.wait_alone(run.alpha)
    run.expect(os.path.exists(os.path.join(run.alpha.directory, "restored")), "the power was not switched on again")
    pair.repair()


@scenario(fresh=True, **FENCE_PAIR)
def fence_confirmed_despite_heartbeats(run):
    """The owner's device switches off another machine. The standby's heartbeats still arrive, so the fencing has failed."""
    install_script(run.alpha, "fence", "#!/bin/sh\ncat >/dev/null\n")
    install_script(run.beta, "fence", "#!/bin/sh\n! grep -q action=off\n")
    pair = Pair(run)
    run.lab.cut(one_way=True)
    pair.wait("the device to be reported", lambda: "was off while beta was sending" in pair.status_text(run.alpha))
    run.expect('"fenced"' not in run.alpha.ctl("--json", "events").stdout, "the confirmation was believed")
    pair.repair()


@scenario(**{**GATEWAY_PAIR, "extra": f'  <quorum gateway="{config.SERVICE_NET6}:{config.CLIENT_HOST}"/>\n'})
def gateway_limits_ipv6_pings(run):
    """The gateway answers one ping a permit, and the standby loses power. The owner keeps running, by neighbour discovery."""
    tiebreakers.outlast_standby_with_limited_pings(run)


@scenario(**GATEWAY_PAIR)
def gateway_behind_owners_firewall(run):
    """All IP packets to and from the owner are dropped, but ARP passes. The standby takes over."""
    pair = Pair(run)
    with run.watching() as probe:
        run.lab.add_faults([f'{side} {{ "alpha0", "alpha1" }} ether type ip drop' for side in ("iifname", "oifname")])
        pair.wait_serving_alone(run.beta)
        pair.hold(2 * PERMIT_MS / 1000, "the old owner runs nothing", run.alpha.runs_nothing)
        pair.repair()
        run.judge(probe)


@scenario(**GATEWAY_PAIR)
def gateway_limits_all_probes(run):
    """The gateway limits ARP as well as pings. Status warns while the nodes are still joined."""
    pair = Pair(run)
    tiebreakers.limit_pings(run)
    run.lab.add_faults(['oifname "client0" arp operation request limit rate over 4/second drop'])
    pair.wait("the warning", lambda: "answers only some" in pair.status_text(run.alpha))
    pair.repair()
    pair.wait("the warning to end", lambda: "answers only some" not in pair.status_text(run.alpha))


@scenario(permit="3s", health=False)
def disk_race_with_unplugged_owner(run):
    """The owner loses its cables, and still reaches the quorum disk. The standby wins the disk, although there is no <network>."""
    pair = Pair(run)
    plug_in = tiebreakers.unplug(pair, run.alpha)
    pair.wait("a winner", lambda: any(run.permit(node) == "alone" for node in pair.nodes))
    run.expect(run.permit(run.beta) == "alone", "the node without cables has won")
    plug_in()
    pair.repair()
