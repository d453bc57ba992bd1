"""A blank machine replaces a lost node while a client is served, with each third vote and each form of the command."""
import contextlib
import json
import os
import shutil
import signal

import pytest

from harness import votes
from harness.manual import blocks_of, play_section, try_block
from harness.network import ADDRESSES, CLIENT, SERVICE, THIRD, link_cut, switch_drops
from harness.output import show
from harness.probe import Probe, expect
from harness.setup_steps import ANOTHER, CUT_OFF, QUICK, boot_with_another_disk, enter, start_site
from harness.terminal import Terminal
from harness.votes import QUORUM
from scenarios.containers.web_group import served_all_along
from scenarios.installation.pairs import alone_owner, settled_owner
from tools import run, wait_for

REPLACE = ["clusterctl", "replace-node", "beta", "--yes"]
CONFIGURATION = "/etc/clusterd/cluster.xml"


def read(node, path):
    return node.run(["cat", path]).stdout


def apply_change(pair, old, new, *options):
    alpha = pair.alpha
    xml = alpha.run(["clusterctl", "show", "config"]).stdout
    expect(old in xml, f"{old} in the configuration", xml)
    alpha.write("/root/next.xml", xml.replace(old, new, 1))
    enter(pair.alpha, ["clusterctl", "apply", "--yes", "/root/next.xml", *options])
    wait_for("cluster.xml to follow", lambda: all(new in read(node, CONFIGURATION) for node in pair.both), every=0.5)


def lose(pair, name):
    """Cuts the node's power, and boots a new machine with its name and address. Returns the old machine."""
    old = pair[name]
    old.power_cut()
    wait_for("the survivor to run the group alone", lambda: alone_owner(pair), limit=90, every=0.5)
    new = pair.replace(name)
    new.boot()
    new.install_clusterd()
    start_site(new)
    pair[pair.other(name)].run(["rm", "-f", "/root/.ssh/known_hosts"])
    return old


@contextlib.contextmanager
def unnoticed(pair, survivor="alpha", new_key=True):
    node, probe = pair[survivor], Probe(pair, SERVICE)
    processes, key = node.pids("nginx", "clusterd-worker"), read(node, "/etc/clusterd/key")
    yield
    expect(settled_owner(pair) == survivor, "the group to stay", "a move")
    served_all_along(probe.stop(), "during the replacement")
    expect(node.pids("nginx", "clusterd-worker") == processes, "the same processes", "others")
    keys = {read(each, "/etc/clusterd/key") for each in pair.both}
    expect(len(keys) == 1 and (key not in keys) == new_key, f"one key, and new_key={new_key}", f"{len(keys)} keys")


def takes_over(pair, name="beta"):
    probe, survivor = Probe(pair, SERVICE), pair[pair.other(name)]
    survivor.power_cut()
    probe.wait_served(name, limit=90)
    probe.stop()
    survivor.boot()
    settled_owner(pair)


def old_machine_returns(pair, old):
    """The worst case: it reaches the quorum disk, but not the survivor, which is joined and so does not write to the disk."""
    gamma = pair.add_machine("gamma")
    pair.attach(gamma, QUORUM)
    gamma.boot()
    gamma.install_clusterd()
    for path in ("/etc/clusterd", "/var/lib/clusterd"):
        shutil.copytree(old.root + path, gamma.root + path, dirs_exist_ok=True)
    gamma.write("/etc/default/clusterd", "NODE=beta\n")
    probe = Probe(pair, SERVICE)
    with switch_drops(f"iifname {gamma.port}"):
        gamma.run(["ip", "address", "add", ADDRESSES["beta"] + "/24", "dev", "eth0"])
        gamma.systemctl("start", "clusterd")
        probe.watch(12)
        show(gamma.run(["clusterctl", "status"], check=False).stdout)
        expect(gamma.status()["permit"]["source"] == "none", "no permit for the old machine", gamma.status()["permit"])
        gamma.systemctl("stop", "clusterd")
        gamma.run(["ip", "address", "del", ADDRESSES["beta"] + "/24", "dev", "eth0"])
    served_all_along(probe.stop(), "while the old machine runs")


def refused_while_the_old_machine_lives(pair):
    expect("heartbeats arrive" in enter(pair.alpha, REPLACE, 5), "a refusal", "none")
    with link_cut(*pair.both), pair.expecting(*CUT_OFF):
        wait_for("the split", lambda: pair.alpha.status()["facts"]["peer_writes_slot"], limit=60, every=0.5)
        expect("writes to the quorum disk" in enter(pair.alpha, REPLACE, 5), "a refusal", "none")
    settled_owner(pair)
    pair.beta.systemctl("stop", "clusterd")
    wait_for("alpha to be alone", lambda: alone_owner(pair), limit=60, every=0.5)
    expect("is not blank" in enter(pair.alpha, REPLACE, 5), "a refusal", "none")
    expect("already set up" in enter(pair.alpha, [*QUICK, "--quorum-disk", QUORUM]), "no change", "a change")
    pair.beta.systemctl("start", "clusterd")
    settled_owner(pair)


@pytest.mark.usefixtures("site")
def test_replace_with_disk(pair):
    enter(pair.alpha, [*QUICK, "--quorum-disk", QUORUM, "--no-test"])
    refused_while_the_old_machine_lives(pair)
    old = lose(pair, "beta")
    beta = pair.beta
    with unnoticed(pair):
        beta.run(["sh", "-c", f"truncate -s 16M /root/wrong; mount --bind /root/wrong {QUORUM}"])
        output = enter(pair.alpha, REPLACE, 1)
        expect("cannot read the quorum disk" in output and "quorum init" not in output, "harmless advice", output)
        beta.run(["umount", QUORUM])
        with switch_drops("udp dport 7780"):
            expect("All changes were undone" in enter(pair.alpha, REPLACE, 4), "an undo", "none")
        expect(not os.listdir(beta.root + "/etc/clusterd") and beta.pids("nginx"), "the machine as it was", "a change")
        try_block(pair, blocks_of("operate/recovery.md", "Replace a node")[1])
    old_machine_returns(pair, old)
    takes_over(pair)


@pytest.mark.usefixtures("site")
@pytest.mark.pair(vote="witness")
def test_replace_with_witness(pair):
    """The first day's command, word for word: first on the blank beta, and then on the surviving beta."""
    command = [*QUICK, *votes.prepare(pair), "--name", "replaced", "--no-test"]
    enter(pair.alpha, command)
    lose(pair, "beta")
    with unnoticed(pair):
        enter(pair.beta, command)
    lose(pair, "alpha")
    with unnoticed(pair, "beta"):
        result = json.loads(pair.beta.run([*command, "--json"], timeout=300).stdout)
    expect(result["changed"] and result["ready"] and result["replaced"] == "alpha", "a ready alpha", result)
    takes_over(pair, "alpha")


@pytest.mark.usefixtures("site")
@pytest.mark.pair(vote="etcd")
def test_replace_with_etcd(pair):
    """The first day's command on the survivor, killed once. Because of `failback`, beta is paused until it is ready."""
    command = [*QUICK, *votes.prepare(pair), "--name", "replaced", "--no-test"]
    enter(pair.alpha, command)
    apply_change(pair, "</cluster>",
                 '<group name="spare" preferred="beta" failback="immediate"><dummy name="idle"/></group></cluster>')
    lose(pair, "beta")
    with unnoticed(pair):
        alpha = pair.alpha
        terminal = Terminal(alpha, command)
        terminal.wait("Keep beta paused")
        terminal.wait("Rotating the key")
        alpha.signal(alpha.run(["pgrep", "-xf", " ".join(command)]).stdout.strip(), signal.SIGKILL)
        terminal.finish(-signal.SIGKILL)
        wait_for("the finding", lambda: "replace-node beta" in str(alpha.status()), limit=90, every=1)
        show(alpha.run(["clusterctl", "status"], check=False).stdout)
        expect("continues now" in enter(pair.alpha, command), "the remaining steps", "none")
        wait_for("the finding to end", lambda: "did not finish" not in str(alpha.status()), limit=60, every=1)
    takes_over(pair)


@pytest.mark.usefixtures("site")
@pytest.mark.pair(vote="fence")
def test_replace_with_fence(pair):
    """The first day's command on the blank alpha, which lacks the password file that the command names."""
    command = [*QUICK, *votes.prepare(pair), "--no-test"]
    enter(pair.alpha, command)
    lose(pair, "alpha")
    fenced = list(pair.controller.fenced)
    with unnoticed(pair, "beta"):
        enter(pair.alpha, command)
    expect(pair.controller.fenced == fenced, "no further fencing", pair.controller.fenced)
    takes_over(pair, "alpha")


@pytest.mark.usefixtures("site")
@pytest.mark.pair(vote="gateway")
def test_replace_with_gateway(pair):
    """On a terminal, with a changed ssh host key. The new machine lacks nginx, so the group must not fail back yet."""
    enter(pair.alpha, [*QUICK, *votes.prepare(pair), "--no-test"])
    apply_change(pair, 'preferred="alpha"', 'preferred="beta" failback="immediate"')
    enter(pair.alpha, ["clusterctl", "move", "nginx", "--to", "beta"])
    lose(pair, "beta")
    alpha, beta = pair.both
    beta.run(["mv", "/usr/sbin/nginx", "/root/nginx"])
    alpha.write("/root/.ssh/known_hosts", ADDRESSES["beta"] + " " + read(alpha, "/root/.ssh/authorized_keys"))
    with unnoticed(pair, new_key=False):
        expect("ssh-keygen -R" in enter(pair.alpha, REPLACE, 5), "advice", "none")
        terminal = Terminal(alpha, REPLACE[:-1])
        joining = Terminal(beta, terminal.wait(r"clusterctl join --port .*(?=\n)").group().split())
        terminal.answer("Rotate the key", "no")
        terminal.answer("Make these changes", "yes")
        screen = terminal.finish(0)
        joining.finish(0)
        expect("lacks these packages: nginx" in screen and "clusterctl resume beta" in screen, "the remaining steps", screen)
        expect(alpha.status()["nodes"][1]["state"] == "paused", "beta to be paused", alpha.status()["nodes"])
        beta.run(["mv", "/root/nginx", "/usr/sbin/nginx"])
        apply_change(pair, 'failback="immediate"', 'failback="never"')
        enter(pair.alpha, ["clusterctl", "resume", "beta"])
    alpha.run(["rm", "/root/.ssh/known_hosts"])
    takes_over(pair)


@pytest.mark.pair(stage="off")
def test_without_copying(pair):
    """The manual's steps for a pair without setup, for a new name, and for a witness."""
    boot_with_another_disk(pair)
    pair.workstation.install_clusterd()
    pair.alpha.run(["sed", "-i", 's|<quorum .*|&<timing heartbeat="150ms" suspect="900ms" permit="3s" kill="750ms"/>|',
                    "/usr/share/clusterd/examples/first.xml"])
    play_section(pair, "Set up a cluster manually", "reference/install.md")
    play_section(pair, "Replace the quorum disk", "operate/recovery.md")
    wait_for("cluster.xml to follow", lambda: "36001405c" in read(pair.alpha, CONFIGURATION), every=0.5)
    play_section(pair, "Change what is fixed", "reference/reconfiguring.md")
    with unnoticed(pair, new_key=False):
        show(pair.alpha.sh(blocks_of("operate/changes.md", "Set up a witness")[0].commands.replace(CLIENT, THIRD)))
        wait_for("cluster.xml to follow", lambda: f"{THIRD}:7781" in read(pair.alpha, CONFIGURATION), every=0.5)
        output = pair.alpha.clusterctl("witness", "connect", THIRD, "by-hand")
        first, second = (text[text.index("<quorum "):].split("/>")[0] for text in (read(pair.alpha, CONFIGURATION), output))
        apply_change(pair, first, second, "--init-quorum")
    takes_over(pair)


@pytest.mark.usefixtures("site")
def test_replace_with_data(pair):
    """A database whose password was created on one node, and a service whose configuration was edited."""
    def sql(node, statement):
        return node.run(["runuser", "-u", "postgres", "--", "psql", "-Atc", statement]).stdout.strip()

    def wait_until_ready():
        wait_for("the standby", lambda: alpha.run(["clusterctl", "check-standby"]), limit=120, every=2)

    enter(pair.alpha, [*QUICK, "--quorum-disk", QUORUM, "--no-test"])
    alpha, secret = pair.alpha, "/etc/clusterd/secrets/pg"
    alpha.write(secret, "first-password\n", 0o600)
    alpha.write("/etc/clusterd/own", "NAME=alpha\n", 0o600)
    files = "" if "<files" in read(alpha, CONFIGURATION) else '<files name="site" path="/etc/nginx"/>'
    apply_change(pair, "</group>",
                 files + '<process name="idle" command="/bin/sleep infinity" environment-file="/etc/clusterd/own"/></group>')
    expect(read(pair.beta, "/etc/clusterd/own") == "NAME=alpha\n", "the environment file on beta", "another")
    pair.beta.write("/etc/clusterd/own", "NAME=beta\n", 0o600)
    alpha.run(["clusterctl", "files", "push", "--all", "--from", "alpha", "--yes"])
    expect(read(pair.beta, "/etc/clusterd/own") == "NAME=beta\n", "beta's own environment file", "that of alpha")
    cluster = os.listdir("/etc/postgresql")[0] + "/main"
    enter(pair.alpha, ["clusterctl", "add", "database", "postgres", "--cluster", cluster, "--password-file", secret, "--address",
                       "10.0.0.102", "--yes"])
    expect(read(pair.beta, secret) == "first-password\n", "the password on beta", "another")
    wait_until_ready()
    pair.beta.write(secret, "second-password\n", 0o600)
    wait_for("the new password on alpha", lambda: read(alpha, secret) == "second-password\n", every=0.5)
    expect(read(alpha, "/etc/clusterd/own") == "NAME=alpha\n", "alpha's own environment file", "that of beta")
    expect("/etc/clusterd/own" not in str(alpha.status()), "no finding about that file", alpha.status())
    lose(pair, "beta")
    wait_for("the database on alpha", lambda: sql(alpha, "select pg_is_in_recovery()") == "f", limit=60, every=1)
    sql(alpha, "create table kept as select 42")
    alpha.run(["sed", "-i", "s|^http {|& add_header X-Edited yes;|", "/etc/nginx/nginx.conf"])
    pair.beta.systemctl("start", "postgresql@" + cluster.replace("/", "-"))
    with unnoticed(pair):
        enter(pair.alpha, REPLACE)
        wait_until_ready()
    takes_over(pair)
    expect("X-Edited" in run(["curl", "-sI", f"http://{SERVICE}/"]).stdout, "the edited configuration", "the package's")
    wait_for("the row on the new primary", lambda: sql(pair.beta, "select *, pg_is_in_recovery() from kept") == "42|f", every=1)


@pytest.mark.pair(stage="off", release="bare", installed=("nginx",), available=("nginx-light",))
def test_tasks(pair):
    """The commands of the manual. The new timing is slow, because `fast` needs an idle machine; package.py has that."""
    boot_with_another_disk(pair)
    pair.setup("--service", "nginx", "--name", "shop", "--group", "web")
    pair.alpha.clusterctl("move web --to beta")
    pause, resume = blocks_of("operate/updates.md", "Work on a node")
    try_block(pair, pause)
    assert pair.alpha.group("web")["owner"] == "alpha" and pair.alpha.status()["nodes"][1]["paused"]
    try_block(pair, resume)
    assert settled_owner(pair) == "beta"

    pair.replace("beta").boot()
    wait_for("alpha to be alone", lambda: alone_owner(pair), limit=90, every=0.5)
    pair.beta.sh("apt-get update; hostname >/var/www/html/index.html")
    with unnoticed(pair):
        play_section(pair, "Replace a node", "operate/recovery.md")
    with unnoticed(pair, new_key=False):
        play_section(pair, "Replace the quorum disk", "operate/recovery.md")
        wait_for("the new disk", lambda: all(ANOTHER in read(node, CONFIGURATION) for node in pair.both), every=0.5)
        pair.alpha.sh(f"sed -i '/<timing/d' {CONFIGURATION}")
        commands = blocks_of("reference/failures.md", "Change the timing")[0].commands
        show(pair.alpha.sh(commands.replace('profile="fast"', 'suspect="2s" permit="6s"')))
        wait_for("the longer permit", lambda: pair.beta.status()["permit"]["remaining_ms"] > 3000, limit=60, every=0.5)
    play_section(pair, "Change what is fixed", "reference/reconfiguring.md")
    assert settled_owner(pair) == "alpha"
    assert pair.beta.status()["quorum"]["disk"] == ANOTHER
    takes_over(pair)
