"""Takes a running pair to clusterd and back with the commands of docs/migrating.md, and measures how long a client waits."""
import os

from pair import Pair
from tools import LabError, wait_for

OPEN_FIREWALL = "nft list tables | grep ' clusterd_' | while read -r table; do nft delete $table; done"


def longest_gap(pair, action, owner):
    """The longest time without an answer, in milliseconds, from before `action` until `owner` has served for three seconds."""
    with pair.lab.client.probe(timeout_ms=200) as probe:
        probe.wait_served()
        action()
        pair.stable_owners(3, [owner])
        probe.wait_served(by=owner)
        return probe.stop()["blackout_ms"]


def start_idle_clusterd(pair, **source):
    for node in pair.nodes():
        pair.put(node, "imported.xml", pair.imported(**source))
    pair.lab.write_config(pair.imported("--without-groups", **source))
    for node in pair.nodes():
        node.start()
    wait_for("both nodes", lambda: all(each["state"] == "up" for each in pair.alpha.status()["nodes"]), limit=60, every=0.2)


def shell(pair, node, script):
    node.run(["env", f"PATH={pair.lab.bin_dir}:/usr/sbin:/usr/bin", "sh", "-ec", script], timeout=120)


def stop_keepalived(node):
    node.run(["sh", "-c", "kill $(cat /run/keepalived.pid)"])
    wait_for("keepalived to exit", lambda: not node.processes("keepalived"))


def from_keepalived(pair):
    start_idle_clusterd(pair)
    stop_keepalived(pair.beta)
    # The lab has no systemd. This signal is what `systemctl stop --no-block keepalived` sends.
    shell(pair, pair.alpha, "kill $(cat /run/keepalived.pid); clusterctl apply --yes /run/lab/imported.xml")
    wait_for("keepalived to exit", lambda: not pair.alpha.processes("keepalived"))


def back_to_keepalived(pair):
    pair.beta.terminate()
    shell(pair, pair.beta, OPEN_FIREWALL)
    pair.start_manager(pair.beta, "keepalived")
    wait_for("keepalived to add the address", pair.beta.has_address)
    pair.alpha.terminate()
    shell(pair, pair.alpha, OPEN_FIREWALL)
    pair.stable_owners(1, ["beta"])
    pair.start_manager(pair.alpha, "keepalived")


def from_pacemaker(pair):
    start_idle_clusterd(pair, live=True)
    shell(pair, pair.alpha, """crm_attribute --name maintenance-mode --update true
        crm_resource --wait
        crm_resource --force-stop --resource web-server
        clusterctl apply --yes /run/lab/imported.xml""")
    for node in (pair.beta, pair.alpha):
        for program in ("pacemakerd", "corosync"):
            node.run(["kill", node.run(["pidof", program]).stdout.strip()])
            wait_for(f"{program} to exit", lambda: not node.processes(program), limit=120, every=0.2)


def back_to_pacemaker(pair):
    for node in pair.nodes():
        pair.start_manager(node, "pacemaker")
    wait_for("Pacemaker to see the running resources",
             lambda: pair.look(pair.alpha).find(".//resource[@id='web-server'][@active='true']") is not None, limit=180, every=1)
    shell(pair, pair.alpha, """crm_resource --wait
        clusterctl apply --yes /run/lab/cluster.xml
        ip address add 10.77.0.100/24 dev eth0
        crm_resource --force-start --resource web-server
        crm_attribute --name maintenance-mode --delete""")
    pair.stable_owners(3, ["alpha"])
    for node in pair.nodes():
        node.terminate()
    pair.alpha.run(["crm_resource", "--wait"], timeout=120)
    if failures := pair.look(pair.alpha).findall("./failures/failure"):
        raise LabError(f"Pacemaker has counted failures: {[each.attrib for each in failures]}")


def measure(bin_dir, peer, logs):
    files, forward, back = {"keepalived": (["weighted-alpha.conf", "weighted-beta.conf"], from_keepalived, back_to_keepalived),
                            "pacemaker": (["group.crm"], from_pacemaker, back_to_pacemaker)}[peer]
    pair = Pair(bin_dir, files, peer)
    try:
        pair.up()
        pair.stable_owners(5, ["alpha"])
        gaps = {"to clusterd": longest_gap(pair, lambda: forward(pair), "alpha")}
        print(f"cut-over from {peer}: the client waited at most {gaps['to clusterd']:.0f} ms", flush=True)
        gaps["back"] = longest_gap(pair, lambda: back(pair), "alpha")
        print(f"cut-over back to {peer}: the client waited at most {gaps['back']:.0f} ms", flush=True)
    finally:
        pair.lab.copy_logs(os.path.join(logs, f"cut-over-{peer}"))
        pair.down()
    if max(gaps.values()) >= 1000:
        raise LabError("the client waited a second or longer. Is the machine idle?")
