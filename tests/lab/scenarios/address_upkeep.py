"""An address that is online stays reachable when its announcements are lost, and when kernel settings change."""
import time

import config
from routing import LIMIT_S, Site, cluster_with
from runner import scenario
from scenarios.routers import VIRTUAL_MAC, is_refused, macvlans
from tools import boot_ms, wait_for


def router(attributes=""):
    return cluster_with('<group name="router" preferred="alpha">'
                        f'<ip-address name="ip" interface="eth0" address="{config.ADDRESS}/24" {attributes}/></group>')


@scenario(daemons=False, fresh=True)
def lost_announcements_are_repeated(run):
    """The switch drops the announcements of the first three seconds after a move. A later one corrects the client's ARP entry."""
    def client_sends_to(host):
        return config.mac(host) in run.client.run(["ip", "neighbour", "show", config.ADDRESS]).stdout
    with Site(run, "router") as site:
        site.start(router())
        run.client.run(["ip", "neighbour", "replace", config.ADDRESS, "dev", "eth0", "lladdr", config.mac(1), "nud", "stale"])
        run.lab.add_faults([f'iifname "beta0" oifname "client0" arp saddr ip {config.ADDRESS} drop'])
        site.move(run.beta)
        time.sleep(3)  # This is the length of the fault.
        run.expect(client_sends_to(1), "an announcement has passed the switch")
        run.lab.heal()
        healed = boot_ms()
        wait_for("the client to learn of the move", lambda: client_sends_to(2), limit=25, every=0.1)
        run.numbers["corrected_after_ms"] = round(boot_ms() - healed)


@scenario(daemons=False, fresh=True)
def kernel_settings_of_a_virtual_mac_are_restored(run):
    """Settings that udev or sysctl apply to the macvlan, to its parent or to all interfaces do not make the address unreachable."""
    def setting(name):
        return run.alpha.run(["cat", f"/proc/sys/net/ipv4/conf/{name}"]).stdout.strip()
    with Site(run, "router") as site:
        site.start(router(f'virtual-mac="{VIRTUAL_MAC}"'))
        macvlan = macvlans(run.alpha)[0]
        for changes in ([f"{macvlan}/rp_filter=1"], ["eth0/arp_ignore=0", f"{macvlan}/promote_secondaries=0", "all/arp_filter=1"]):
            run.alpha.run(["sysctl", *(f"net/ipv4/conf/{change}" for change in changes)])
            run.client.run(["ip", "neighbour", "flush", "dev", "eth0"])
            wait_for(f"a response after {changes}", lambda: is_refused(site, config.ADDRESS), LIMIT_S)
        wanted = {"eth0/arp_ignore": "1", f"{macvlan}/promote_secondaries": "1", "all/arp_filter": "0", "eth1/arp_filter": "1"}
        wait_for(f"the settings {wanted}", lambda: {name: setting(name) for name in wanted} == wanted, LIMIT_S, every=0.1)
