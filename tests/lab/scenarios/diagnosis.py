"""Status names the root cause of a fault on both nodes, gives a next step for every warning, and mentions `online --alone` or
`quorum init` only if the facts make that step safe."""
import functools
import json
import os
import shutil

import config
from runner import scenario
from tools import LabError, wait_for

DANGEROUS = ("online --alone", "quorum force", "quorum init")
BLOCK_TCP = ["ip protocol tcp tcp dport 7780 drop"]
BUSY_MACHINE = ("quorum-slow", "cpu-starved")

patient_scenario = functools.partial(scenario, fresh=True, **config.PATIENT)


def check_advice(run, node, status, text, offers):
    for finding in status["diagnosis"]["findings"]:
        run.expect(finding["next"] or finding["severity"] == "info", f"{node.name} gives no next step for {finding}")
    for command in DANGEROUS:
        wanted = command in offers
        run.expect((command in text) == wanted, f"{node.name}'s status {'lacks' if wanted else 'mentions'} '{command}':\n{text}")
        run.expect(wanted or command not in json.dumps(status), f"{node.name}'s JSON mentions '{command}': {status}")


def root_cause(status):
    """A slow fsync or a wait for the processor causes a warning, which hides the causes that rank below it."""
    diagnosis = status["diagnosis"]
    if diagnosis["code"] not in BUSY_MACHINE:
        return diagnosis["code"]
    others = (each["code"] for each in diagnosis["findings"] if each["severity"] != "info" and each["code"] not in BUSY_MACHINE)
    return next(others, "ok")


def diagnosed(run, node, code, *phrases, offers=()):
    """Waits until the node names this root cause and its text has the phrases. Checks the advice, and returns the text.

    The text needs a call of its own, so the root cause must be the same before and after that call."""
    def look():
        status, text = run.view(node), node.ctl("status", check=True).stdout
        causes = {root_cause(status), root_cause(run.view(node))}
        if causes != {code} or not all(phrase in text for phrase in (*phrases, *offers)):
            raise LabError(f"{node.name} reports {causes}:\n{text}")
        return status, text
    status, text = wait_for(f"{node.name} to report {code} with {phrases}", look, limit=60, every=0.2)
    run.step(f"status on {node.name}:\n{text}")
    check_advice(run, node, status, text, offers)
    return text


def answer_of_why(node):
    return node.ctl("why", "web", check=True).stdout.split("\n\n")[0]


def both(run):
    return run.alpha, run.beta


def start_daemons(run):
    for node in both(run):
        node.start()


def write_file(node, name, text):
    with open(os.path.join(node.directory, name), "w") as file:
        file.write(text)


def empty_state(node):
    shutil.rmtree(os.path.join(node.directory, "state"))
    os.mkdir(os.path.join(node.directory, "state"), 0o700)


def force_is_refused(run, node):
    forced = node.ctl("quorum", "force", input=f"{node.name}\n")
    run.expect(forced.returncode != 0 and "appears to be running" in forced.stderr, f"quorum force on {node.name}: {forced.stderr}")


@patient_scenario()
def status_of_a_closed_tcp_port(run):
    """A firewall passes heartbeats but not TCP from the first start on: both nodes name the port, and `quorum force` is refused."""
    run.lab.add_faults(BLOCK_TCP)
    start_daemons(run)

    def loser():
        by_permit = {run.permit(node): node for node in both(run)}
        return set(by_permit) == {"alone", "none"} and by_permit["none"]
    wait_for("one node to hold the quorum disk", loser, limit=60)
    for node in both(run):
        diagnosed(run, node, "sync-blocked", "Allow TCP port 7780")
    force_is_refused(run, wait_for("one node to be without a permit", loser, limit=60))
    run.lab.heal()
    run.settled()


def names_the_mtu(run, node):
    status = run.view(node)
    return run.expect(root_cause(status) == "mtu-mismatch", f"{node.name} no longer names the MTU: {status['diagnosis']}")


@patient_scenario()
def status_of_an_mtu_mismatch(run):
    """The only working link drops full-size packets, and a configuration of 2 KB is applied: both nodes name the MTU, and neither
    blames the firewall or the versions. They keep naming it after the group has failed over because of a pulled cable."""
    run.start_both()
    run.lab.cut(links=(0,))
    run.lab.add_faults(["ip daddr 10.78.0.0/24 meta length > 1400 drop"])
    write_file(run.alpha, "long.xml", run.lab.xml + f"<!-- {'padding ' * 250} -->\n")
    run.alpha.ctl("apply", "/run/lab/long.xml", "--timeout", "2s", input="")
    for node in both(run):
        text = diagnosed(run, node, "mtu-mismatch", "MTU 1500", "ping -M do -s 1472")
        run.expect("older clusterd" not in text and "Allow TCP" not in text, f"{node.name} also blames something else:\n{text}")
    run.alpha.plug(0, up=False)
    with run.client.probe() as probe:
        probe.wait_served(by="beta", limit=90)
        # While alpha still has the group and a permit, its root cause is the address that waits for the carrier.
        for node in both(run):
            diagnosed(run, node, "mtu-mismatch")
        probe.hold(10, lambda: all(names_the_mtu(run, node) for node in both(run)))
    run.alpha.plug(0)
    run.lab.heal()
    run.settled()
    for node in both(run):
        wait_for("the warning to end", lambda: "MTU" not in node.ctl("status", check=True).stdout, limit=60)


@patient_scenario()
def status_of_a_wrong_quorum_path(run):
    """The path of the quorum disk is wrong at the first start: status blames the path, with and without the peer."""
    run.lab.write_config(config.cluster_xml(quorum="/run/qourum", **config.PATIENT))
    run.alpha.start()
    diagnosed(run, run.alpha, "quorum-unreachable", "/run/qourum", "Check the path")
    run.beta.start()
    for node in both(run):
        diagnosed(run, node, "quorum-unreachable", "/run/qourum", "Check the path")
    for node in both(run):
        node.terminate()
    run.lab.write_config(run.lab.xml)
    run.start_both()


@patient_scenario(disk="file")
def status_of_an_empty_quorum_disk(run):
    """`quorum init` is offered for an empty disk only when both nodes are known to be new, and not after the cluster has run."""
    def erase():
        with open(os.path.join(run.lab.base, "disk.img"), "r+b") as image:
            image.write(bytes(1 << 20))
    erase()
    run.alpha.start()
    diagnosed(run, run.alpha, "quorum-new", "Start clusterd on beta")
    run.beta.start()
    for node in both(run):
        diagnosed(run, node, "quorum-new", "both nodes are new", offers=["quorum init"])
    run.alpha.ctl("quorum", "init", "/run/quorum", "--cluster", "lab", check=True)
    run.settled()
    erase()
    for node in both(run):
        diagnosed(run, node, "quorum-blank", "clusterctl quorum replace")
    run.alpha.ctl("quorum", "replace", check=True)
    run.alpha.ctl("check-standby")
    diagnosed(run, run.alpha, "ok")
    run.lab.baseline = None  # The new disk has a lock file of its own, which the audit would take for a leak.
    run.settled()


@patient_scenario()
def status_after_a_restore(run):
    """Both nodes were reinstalled, and the quorum disk was kept. One node alone waits for its peer. Together they offer
    `quorum init --force`, and that command works."""
    run.start_both()
    for node in both(run):
        node.terminate()
        empty_state(node)
    run.alpha.start()
    diagnosed(run, run.alpha, "no-vote", "Start clusterd on beta")
    run.beta.start()
    command = "quorum init /run/quorum --cluster lab --force /run/quorum"
    for node in both(run):
        diagnosed(run, node, "state-lost", command, offers=["quorum init"])
    for node in both(run):
        node.terminate()
    run.alpha.ctl(*command.split(), check=True)
    start_daemons(run)
    run.settled()


@patient_scenario()
def status_during_a_start(run):
    """From its first response until the group is online, a starting node reports no error and no dangerous step."""
    run.start_both()
    for node in both(run):
        node.terminate()
    run.alpha.start(wait=False)
    seen = []

    def look():
        status = run.alpha.status()
        if status:
            seen.append(status["diagnosis"]["code"])
            check_advice(run, run.alpha, status, json.dumps(status), ())
        return status and status["groups"][0]["state"] == "online"
    wait_for("the group to come online", look, limit=60, every=0.01)
    run.step(f"codes: {list(dict.fromkeys(seen))}")
    run.expect(not {"no-quorum", "quorum-unusable", "quorum-unreachable"} & set(seen), f"a starting node reported {set(seen)}")
    run.beta.start()
    run.settled()


@patient_scenario(disk="witness")
def status_of_a_stopped_witness(run):
    """The witness is stopped: both nodes report that it is unreachable, also after a restart."""
    run.start_both()
    run.lab.witness.stop()
    for node in both(run):
        diagnosed(run, node, "quorum-unreachable", "the witness is unreachable", "web server")
    worker = run.beta.the("clusterd-worker").pid
    run.beta.reload()
    wait_for("a new worker", lambda: run.beta.the("clusterd-worker").pid != worker, limit=60)
    run.settled("alpha")
    diagnosed(run, run.beta, "quorum-unreachable", "the witness is unreachable")
    run.lab.witness.start()
    diagnosed(run, run.alpha, "ok")


@patient_scenario()
def status_of_a_node_without_power(run):
    """A node that held the quorum disk loses power: its slot is shown with its age. Only when the disk is lost too does the
    other node mention `online --alone`."""
    run.start_both()
    run.lab.cut()
    diagnosed(run, run.beta, "split", "the quorum disk shows alpha as alone")
    run.alpha.power_cut()
    text = diagnosed(run, run.beta, "peer-down", "its last write was", "permit from the quorum disk")
    run.expect("alpha as alone" not in text, f"a node without power is shown as alone:\n{text}")
    run.lab.disk("beta", "eio")
    diagnosed(run, run.beta, "no-quorum", "powered off", offers=["online --alone"])
    run.expect("is expiring (won" not in run.beta.ctl("events").stdout, "the permit's end is blamed on winning the quorum disk")
    run.lab.heal()
    run.alpha.power_on()
    run.settled()  # Neither node has a permit now, so either may win the quorum disk.


@patient_scenario()
def status_of_cut_links(run):
    """Links are cut in both directions, then the losing node's disk fails too, then the links work in one direction. The peer is
    running throughout, so no node mentions `online --alone`."""
    run.start_both()
    run.lab.cut(links=(1,))
    diagnosed(run, run.alpha, "link-down", "10.78.0.2")
    run.lab.cut()
    for node in both(run):
        diagnosed(run, node, "split", "SPLIT")
    force_is_refused(run, run.beta)
    run.lab.disk("beta", "eio")
    diagnosed(run, run.beta, "no-quorum", "alpha was still running")
    run.lab.heal()
    run.settled("alpha")
    run.lab.cut("alpha", "beta", one_way=True)
    diagnosed(run, run.alpha, "one-way-links")
    diagnosed(run, run.beta, "split")
    run.alpha.terminate()
    run.alpha.start()
    diagnosed(run, run.alpha, "one-way-links")
    run.lab.heal()
    run.settled()


@patient_scenario()
def status_of_a_wrong_key(run):
    """One node has another key: both nodes report that they reject the peer's packets, not that the peer is down."""
    run.start_both()
    run.beta.terminate()
    key = os.path.join(run.beta.directory, "key")
    shutil.copy(key, key + ".right")
    write_file(run.beta, "key", "1c" * 32 + "\n")
    run.beta.start()
    for node in both(run):
        diagnosed(run, node, "peer-rejected", "same key file")
    run.beta.terminate()
    os.replace(key + ".right", key)
    run.beta.start()
    run.settled("alpha")


@patient_scenario()
def status_of_an_edited_file(run):
    """cluster.xml is edited: status names `apply` with or without a restart, and stops doing so once the file is applied. The
    peer's file follows, but an edited file does not."""
    run.start_both()
    write_file(run.alpha, "cluster.xml", run.lab.xml.replace("</cluster>", "<grup/></cluster>"))
    diagnosed(run, run.alpha, "config-file-invalid", "clusterctl check /run/lab/cluster.xml")
    write_file(run.alpha, "cluster.xml", config.cluster_xml(restart_limit=5, **config.PATIENT))
    diagnosed(run, run.alpha, "config-file-edited", "clusterctl apply /run/lab/cluster.xml")
    run.alpha.terminate()
    run.alpha.start()
    run.settled()
    diagnosed(run, run.alpha, "config-file-edited", "clusterctl apply /run/lab/cluster.xml")
    run.alpha.ctl("apply", "/run/lab/cluster.xml", input="", check=True)
    run.expect("cluster.xml" not in diagnosed(run, run.alpha, "ok"), "the applied file is still mentioned")

    def file_of(node):
        return node.run(["cat", "/run/lab/cluster.xml"]).stdout
    wait_for("beta's file to follow", lambda: file_of(run.beta) == file_of(run.alpha))
    edited = run.lab.xml + "<!-- a draft -->\n"
    write_file(run.beta, "cluster.xml", edited)
    run.alpha.ctl("apply", "--revision", "0", input="", check=True)
    wait_for("alpha's file to follow", lambda: file_of(run.alpha) == run.lab.xml)
    text = diagnosed(run, run.beta, "ok", "clusterctl show config > /run/lab/cluster.xml")
    run.expect("clusterctl apply" not in text, f"beta advises applying an outdated file:\n{text}")
    run.expect(file_of(run.beta) == edited, "the edited file was overwritten")


@patient_scenario(extra='  <network name="service" interface="eth0"/>\n')
def status_of_a_lost_carrier(run):
    """The standby loses its carrier, and status tells why the group cannot move. Then the owner loses it too, and both nodes
    name the waiting address and its reason in the first line, as do `why` and the metrics."""
    run.start_both()
    run.beta.plug(0, up=False)
    wait_for("the group's note", lambda: "cannot move to beta" in run.web(run.alpha)["note"])
    wait_for("why to show the note", lambda: "cannot move to beta" in answer_of_why(run.alpha))
    run.alpha.plug(0, up=False)
    for node in both(run):
        wait_for("the driver's reason", lambda: any("carrier" in each["message"] for each in run.web(node)["resources"]))
        first = diagnosed(run, node, "resource-waiting", "web-ip is waiting", "carrier").splitlines()[0]
        run.expect("web-ip is waiting" in first and "carrier" in first, f"the first line on {node.name} is: {first}")
    run.expect("web-ip is waiting" in answer_of_why(run.beta), "why lacks the reason")
    metrics = run.alpha.ctl("metrics", check=True).stdout
    run.expect('resource="web-ip"} 1' in "".join(line for line in metrics.splitlines() if "resource_waiting" in line), metrics)
    for node in both(run):
        node.plug(0)
    run.settled()


@patient_scenario()
def status_of_a_resource_taken_offline(run):
    """A group is partly online because of an operator's command. Both nodes say so, also after a move."""
    run.start_both()
    run.alpha.ctl("offline", "web-server", check=True)
    run.alpha.ctl("move", "web", check=True)
    for node in both(run):
        wait_for("the reason", lambda: "an operator's command keeps web-server offline" in node.ctl("status").stdout)
        held = [each["name"] for each in run.view(node)["groups"][0]["resources"] if each.get("held_offline")]
        run.expect(held == ["web-server"], f"{node.name} reports these resources as held offline: {held}")
        why = " ".join(node.ctl("why", "web-server").stdout.split())
        run.expect("its requested state is offline" in why, why)
    run.alpha.ctl("online", "web", check=True)
    wait_for("the reason to go", lambda: "an operator's command" not in run.alpha.ctl("status").stdout)


def events_of(node):
    return [json.loads(line) for line in node.ctl("--json", "events", "-n", "1000", check=True).stdout.splitlines()]


def moves_of(node):
    return [json.loads(line) for line in node.ctl("--json", "failovers", check=True).stdout.splitlines()]


def stop_and_start_in_turn(run):
    run.start_both()
    earlier = {event["id"] for node in both(run) for event in events_of(node)}
    owner, standby = both(run)
    for _ in range(4):
        owner.terminate()
        diagnosed(run, standby, "peer-stopped", f"{owner.name} was stopped by an operator at")
        owner.start()
        run.settled(standby.name)
        owner, standby = standby, owner
    for node in both(run):
        wait_for(f"four moves in the failovers of {node.name}", lambda: len(moves_of(node)) >= 4)
        run.expect(len(moves_of(node)) == 4, f"{node.name} lists {moves_of(node)}")
        warnings = [each for each in events_of(node) if each["severity"] != "info" and each["id"] not in earlier]
        warnings = [each for each in warnings if each["kind"] != "start-warning" and each.get("code") not in BUSY_MACHINE]
        run.expect(not warnings, f"planned stops caused warnings on {node.name}: {warnings}")


@patient_scenario(start_delay="300ms")
def stop_of_a_follower_is_recorded(run):
    """The owner is stopped while its peer leads, and its group takes a while to start: the move is still listed by `failovers`."""
    run.start_both()
    follower = next(node for node in both(run) if node.name != run.view(node)["leader"])
    leader = next(node for node in both(run) if node is not follower)
    if follower is run.beta:
        run.alpha.ctl("move", "web", "--to", "beta", check=True)
    follower.terminate()
    wait_for("the move in failovers", lambda: any("is being stopped" in move["cause"] for move in moves_of(leader)), limit=30)
    follower.start()
    run.settled()


@patient_scenario()
def planned_stops(run):
    """The owner is stopped and started four times: the peer reports a planned stop, no warning is logged, and `failovers` lists
    every move once on both nodes."""
    stop_and_start_in_turn(run)


@patient_scenario(disk="none")
def planned_stops_without_a_disk(run):
    """The same without a quorum disk."""
    stop_and_start_in_turn(run)
