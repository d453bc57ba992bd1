"""`clusterctl setup` with each third vote: one command, a second run that changes nothing, a link cut and a power cut. Also the
questions on a terminal, and `clusterctl join`. Played by containers.py --setup."""
import json
import os
import re
import shutil
import time

from harness.container_world import say
from harness.package_world import CLIENT, QUORUM, ROUTER, SERVICE
from harness.probe import Probe, expect
from harness.setup_world import BASIC, PASSWORD, QUICK, THIRD, TIMING, Terminal, show
from tools import LabError, run, wait_for


def settled_owner(world):
    def look():
        owners = set()
        for node in world.pair():
            status = node.status() or {"nodes": []}
            if [each["state"] for each in status["nodes"]] != ["up", "up"] or status["groups"][0]["state"] != "online":
                raise LabError(f"{node.name} reports {status}")
            owners.add(status["groups"][0]["owner"])
        holders = {node.name for node in world.pair() if f"{SERVICE}/" in node.run(["ip", "-br", "address"]).stdout}
        return len(owners) == 1 and holders == owners and owners.pop()
    return wait_for("both nodes to be up, with one owner", look, limit=120, every=0.5)


def set_up(world, vote):
    command = [*QUICK, *vote]
    with world.unchanged():
        expect("</cluster>" in world.setup([*command, "--dry-run"]), "the configuration", "none")
    began = time.monotonic()
    done = world["alpha"].run([*command, "--json"], check=False, timeout=400)
    seconds = time.monotonic() - began
    expect(done.returncode == 0, "setup to succeed", done.stdout + done.stderr)
    result = json.loads(done.stdout)
    expect(result["changed"] and result["test"]["client_ms"] >= 0, "a change and a measured test", result)
    say(f"SETUP {result['third_vote']}: {seconds:.1f} s with the timing {TIMING}; test: {result['test']}")
    show("\n".join(result["warnings"]))
    expect("is not enabled" not in str(result["warnings"]), "no warning about a later step of setup", result["warnings"])
    expect(settled_owner(world) == "alpha", "the group on alpha", "on beta")
    for node in world.pair():
        expect(node.systemctl("is-enabled", "nginx", check=False).stdout == "disabled\n", "nginx to be disabled", "enabled")
    processes = [node.pids("clusterd-worker", "nginx") for node in world.pair()]
    configuration = world["alpha"].run(["clusterctl", "show", "config"]).stdout
    again = json.loads(world["alpha"].run([*command, "--json"]).stdout)
    expect(again["changed"] is False, "no change", again)
    expect(processes == [node.pids("clusterd-worker", "nginx") for node in world.pair()], "the same processes", "others")
    expect(configuration == world["alpha"].run(["clusterctl", "show", "config"]).stdout, "the same configuration", "another")


def report(fault, probe):
    result = probe.stop()
    say(f"{fault}: {result['lost']} of {result['requests']} requests lost, blackout {result['blackout_ms']} ms, never two owners")


def alone_owner(world):
    for node in world.pair():
        status = node.on() and node.status()
        if status and status["permit"]["source"] == "alone" and status["groups"][0]["state"] == "online":
            return status["groups"][0]["owner"] == node.name and node.name
    return None


def cut_link(world):
    probe = Probe(world, SERVICE)
    with world.link_cut():
        probe.wait_served(wait_for("one node to run the group alone", lambda: alone_owner(world), limit=90, every=0.5))
        probe.watch(8)
    for node in world.pair():
        if not node.on():
            node.nspawn.wait(timeout=30)
            node.boot()
    settled_owner(world)
    report("link cut", probe)


def unplug_owner(world):
    owner = settled_owner(world)
    probe = Probe(world, SERVICE)
    run(["ip", "link", "set", world.port(world[owner]), "down"])
    probe.wait_served(world.other(owner))
    wait_for("the old owner to stop nginx", lambda: not world[owner].pids("nginx"), limit=60, every=0.5)
    run(["ip", "link", "set", world.port(world[owner]), "up"])
    settled_owner(world)
    report("cable of the owner unplugged", probe)


def cut_power(world):
    owner = settled_owner(world)
    probe = Probe(world, SERVICE)
    world[owner].power_cut()
    probe.wait_served(world.other(owner), limit=90)
    world[owner].boot()
    settled_owner(world)
    report("power cut", probe)


def quorum_disk(world):
    set_up(world, ["--quorum-disk", QUORUM])
    show(world["alpha"].run(["clusterctl", "status"]).stdout)
    expect("different third vote" in world.setup([*QUICK, "--gateway", ROUTER, "--shares-data", "no"], 5), "a refusal", "none")
    from_beta = ["clusterctl", "setup", "--peer", "alpha", "--address", SERVICE, "--quorum-disk", QUORUM, "--yes"]
    expect("Nothing was changed" in world.setup(from_beta, on="beta"), "no change from the other node", "a change")
    cut_link(world)
    cut_power(world)
    world.start_again()


def second_cable(world):
    """Setup finds a direct cable, so the group leaves a node that loses the clients' network. The peer is reached with sudo."""
    alpha, beta = world.pair()
    run(f"ip link add direct netns {alpha.init[0]} type veth peer name cross netns {beta.init[0]}".split())
    for node, name in ((alpha, "direct"), (beta, "cross")):
        node.run(["ip", "-batch", "-"], input=f"address add fd50::{node.number}/64 dev {name} nodad\nlink set {name} up\n")
    beta.run(["sh", "-ec", "useradd -m -p '*' admin; cp -r /root/.ssh /home/admin; chown -R admin /home/admin"])
    beta.write("/etc/sudoers.d/admin", "admin ALL=NOPASSWD: ALL\n", 0o440)
    output = world.setup(["admin@10.0.0.12" if word == "10.0.0.12" else word for word in QUICK] + ["--quorum-disk", QUORUM])
    expect("fd50::1 (direct) to fd50::2 (cross)" in output and "only one link" not in output, "two links", output)
    unplug_owner(world)
    world.start_again()
    alpha.run(["ip", "link", "delete", "direct"])


def witness(world):
    set_up(world, ["--witness", THIRD])
    mode = os.stat(world["beta"].root + "/etc/clusterd/witness-header").st_mode & 0o777
    expect(mode == 0o600, "a secret header file", oct(mode))
    cut_link(world)
    unplug_owner(world)
    cut_power(world)
    world.start_again()
    with world.unchanged():
        expect("--overwrite alpha-beta" in world.setup([*QUICK, "--witness", THIRD], 5), "a refusal with advice", "none")
    world.setup([*QUICK, "--witness", THIRD, "--overwrite", "alpha-beta", "--no-test"])
    world.start_again()


def start_etcd(world):
    """Three members that demand a client certificate. Returns setup's options."""
    for node in (world["alpha"], world["gamma"]):
        for path in (world.key, world.certificate):
            shutil.copy(path, node.root + "/root/")
    members = ",".join(f"m{number}=http://127.0.0.1:{2380 + number}" for number in range(3))
    urls = [f"https://{THIRD}:{2379 + 100 * number}" for number in range(3)]
    for number, url in enumerate(urls):
        peers = f"http://127.0.0.1:{2380 + number}"
        world["gamma"].run(["systemd-run", f"--unit=member{number}", "etcd", f"--name=m{number}", f"--data-dir=/root/m{number}",
                            f"--listen-client-urls={url}", f"--advertise-client-urls={url}", f"--listen-peer-urls={peers}",
                            f"--initial-advertise-peer-urls={peers}", f"--initial-cluster={members}", "--client-cert-auth",
                            "--cert-file=/root/site.crt", "--key-file=/root/site.key", "--trusted-ca-file=/root/site.crt"])
    health = ["curl", "-sf", "--cacert", world.certificate, "--cert", world.certificate, "--key", world.key]
    wait_for("etcd", lambda: all('"true"' in run([*health, url + "/health"]).stdout for url in urls), limit=60, every=0.5)
    return ["--etcd", ",".join(urls), "--etcd-ca-file", "/root/site.crt", "--etcd-certificate-file", "/root/site.crt",
            "--etcd-key-file", "/root/site.key"]


def etcd(world):
    vote = start_etcd(world)
    # The failed attempt must leave nothing in etcd that would make the next one fail.
    with world.unchanged():
        world.setup([*QUICK, *vote, "--service", "broken"], 1)
    set_up(world, vote)
    cut_link(world)
    cut_power(world)
    world.start_again()
    world["gamma"].systemctl("stop", "member0", "member1", "member2")


def fence_options(world, password):
    world["alpha"].write("/root/password", password + "\n", 0o600)
    parameters = [f"ip={CLIENT}", "username=cluster", "ssl_insecure=1"]
    parameters += [f"{node.name}:systems_uri=/Systems/{node.name}" for node in world.pair()]
    return ["--fence-agent", "fence_redfish", "--fence-secret", "password=/root/password", "--fence-timeout", "15s",
            *(word for parameter in parameters for word in ("--fence-param", parameter))]


def fence(world):
    with world.unchanged():
        expect("fence device of alpha" in world.setup([*QUICK, *fence_options(world, "wrong")], 1), "the step", "none")
    set_up(world, fence_options(world, PASSWORD))
    expect(not world.controller.fenced, "setup to power nothing off", world.controller.fenced)
    readable = world["beta"].run(["sh", "-c", "find /etc/clusterd -type f -perm /077 | xargs cat; journalctl"]).stdout
    expect(PASSWORD not in readable, "the password only in files with mode 0600", "it is readable")
    cut_link(world)
    expect(world.controller.fenced == ["beta"], "the owner to win the race", world.controller.fenced)
    cut_power(world)
    world.start_again()


def gateway(world):
    set_up(world, ["--gateway", ROUTER, "--shares-data", "no"])
    # This vote allows two owners in this partition, so the client does not watch.
    with world.link_cut():
        wait_for("a node to run the group alone", lambda: alone_owner(world), limit=90, every=0.5)
        run(["curl", "-sf", "--retry", "10", "--retry-all-errors", f"http://{SERVICE}/"])
    unplug_owner(world)
    cut_power(world)
    world.start_again()
    output = world.setup([*QUICK, "--gateway", ROUTER, "--shares-data", "yes"])
    expect("does not fail over" in output and "test move" in output, "the weaker promise, and a move as the test", output)
    world.start_again()


def questions(world):
    """A newcomer types only `clusterctl setup`, makes mistakes, and says no the first time."""
    def until_the_vote():
        terminal = Terminal(world["alpha"], ["clusterctl", "setup"])
        for question, answer in (("other machine", "beta; reboot"), ("other machine", "10.0.0.12"), ("Virtual IP", "10.0.1.100"),
                                 ("Virtual IP", SERVICE), (r"service .*\[nginx\]", "ngnix"), ("service", ""), ("Third vote", ""),
                                 ("Third vote", "6")):
            terminal.answer(question, answer)
        return terminal

    with world.unchanged():
        terminal = until_the_vote()
        terminal.answer("Third vote", "4")
        terminal.answer("Fence agent", "fence_redfish")
        for name in ("alpha", "beta"):
            terminal.answer("Parameters for " + name, f"ip={CLIENT} username=cluster ssl_insecure=1 systems_uri=/Systems/{name}")
            terminal.answer("Password", PASSWORD)
        for question, answer in ((r"port .*\[80\]", ""), ("Name of the cluster", ""), ("Timing", ""), ("Make these changes", "no")):
            terminal.answer(question, answer)
        expect("ecret" not in terminal.finish(1), "the password to stay hidden", "it is on the screen")
    terminal = until_the_vote()
    for question, answer in (("Third vote", "5"), (rf"router \[{ROUTER}\]", ""), ("share data", ""), ("share data", "no"),
                             ("port", ""), ("Name of the cluster", "shop"), ("Timing", TIMING), ("Make these changes", "yes")):
        terminal.answer(question, answer)
    screen = terminal.finish(0)
    expect("WEAKER" in screen and "a client got no response for" in screen, "the promise and the measurement", screen)
    settled_owner(world)
    world.start_again()


def join(world):
    """Root has no ssh, so setup prints a join command."""
    world["beta"].systemctl("stop", "ssh")
    with world.unchanged():
        expect("--join" in world.setup([*QUICK, "--quorum-disk", QUORUM], 1), "advice, and no wait without a terminal", "none")
    terminal = Terminal(world["alpha"], [*BASIC, "--quorum-disk", QUORUM, "--name", "shop", "--port", "80", "--timing", TIMING])
    command = terminal.wait(r"clusterctl join \S+ \S+(?=\n)").group().split()
    wrong = re.sub(r"[0-9a-f]", "0", command[-1])
    expect("did not accept the code" in world.setup([*command[:-1], wrong], 5, on="beta"), "a wrong code to be refused", "accepted")
    joining = Terminal(world["beta"], command)
    terminal.answer("Make these changes", "yes")
    terminal.finish(0)
    joining.finish(0)
    settled_owner(world)
    world.setup(command, 1, on="beta")
    world["beta"].systemctl("start", "ssh")
    world.start_again()


def paused_machine(world):
    """On a virtual machine, the proposed timing rides out a pause of 4 s. The pause here does not stop the node's clock."""
    virtual = run(["systemd-detect-virt", "--vm"], check=False).returncode == 0
    began = time.monotonic()
    output = world.setup([*BASIC, "--quorum-disk", QUORUM, "--yes", *([] if virtual else ["--timing", "vm"])])
    say(f"SETUP disk: {time.monotonic() - began:.1f} s with the timing vm")
    expect("a permit of 6s" in output and "test failover took" in output, "the timing vm", output)
    nginx = world["alpha"].pids("nginx")
    freezer = next(path for cgroup in world["alpha"].cgroups if os.path.exists(path := os.path.join(cgroup, "cgroup.freeze")))
    probe = Probe(world, SERVICE)
    for state, seconds in (("1", 4), ("0", 8)):
        with open(freezer, "w") as file:
            file.write(state)
        probe.watch(seconds)
    report("pause of 4 s", probe)
    expect(settled_owner(world) == "alpha" and world["alpha"].pids("nginx") == nginx, "no failover and no restart", "one")
    world.start_again()


SCENARIOS = [quorum_disk, second_cable, witness, etcd, fence, gateway, questions, join, paused_machine]
