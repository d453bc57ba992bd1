"""What the scenarios of the clients' view and of the nodes' own networks share."""
import contextlib
import json
import time

from tools import LabError, wait_for

CAUSES = {"service-unreachable", "standby-firewall", "http-status-changed", "certificate-expired", "certificate-expiring",
          "answer-changed", "back-end-unreachable", "port-exposed",
          "client-route", "node-address-conflict", "link-address-missing", "link-flapping", "mtu-mismatch", "other"}


def shell(node, script):
    return node.run(["sh", "-ec", script]).stdout


def findings(run, node):
    return [each for each in run.view(node)["diagnosis"]["findings"] if each["code"] in CAUSES]


def reported(run, *wanted, limit=60):
    """Waits until both nodes have a finding for each pair of a code and a phrase, and no other finding of these kinds."""
    def matches(finding, code, phrase):
        return finding["code"] == code and phrase in f"{finding['message']} {finding['next']}"

    def look():
        for node in (run.alpha, run.beta):
            found = findings(run, node)
            if len(found) != len(wanted) or not all(any(matches(each, *pair) for each in found) for pair in wanted):
                raise LabError(f"{node.name} reports {found}")
        return True
    began = time.monotonic()
    wait_for(f"the findings {wanted}", look, limit, every=1)
    lines = "".join(f"\n      {each['message']} {each['next']}" for each in findings(run, run.alpha))
    run.step(f"after {time.monotonic() - began:.0f} s:{lines or ' no finding'}")


def stays_quiet(run, seconds):
    end = time.monotonic() + seconds
    while time.monotonic() < end:
        if found := findings(run, run.alpha):
            raise LabError(f"a false alarm: {found}")
        time.sleep(1)


def shown(run, wanted):
    """Waits until `clusterctl clients` lists exactly these ports, with these results from the standby and for its firewall."""
    def look():
        rows = json.loads(run.beta.ctl("--json", "clients", check=True).stdout)["ports"]
        seen = {f"{row['address']} {row['port']}/{row['protocol']}": f"{row['from_standby']} {row['standby_firewall']}"
                for row in rows}
        if seen != wanted:
            raise LabError(f"the ports are {seen}")
        return True
    wait_for(f"the ports {wanted}", look, limit=60, every=0.5)


@contextlib.contextmanager
def firewall(node, rules, hook="input"):
    chain = f"type filter hook {hook} priority 0; {hook[0]}ifname lo accept; {rules};"
    node.run(["nft", "-f", "-"], input=f"table inet site {{ chain rules {{ {chain} }}; }}\n")
    yield
    node.run(["nft", "delete", "table", "inet", "site"])
