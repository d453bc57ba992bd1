"""A blank machine replaces a lost node while a client is served, with each third vote and each form of the command. Played by
containers.py --setup."""
import contextlib
import json
import os
import shutil
import signal

from harness.container_world import served_all_along
from harness.machine import Machine
from harness.package_world import ADDRESSES, CLIENT, QUORUM, ROUTER, SERVICE, blocks_of
from harness.probe import Probe, expect
from harness.setup_world import PASSWORD, QUICK, THIRD, Terminal, show
from scenarios.containers.setup_pairs import alone_owner, fence_options, settled_owner, start_etcd
from tools import run, wait_for

REPLACE = ["clusterctl", "replace-node", "beta", "--yes"]
CONFIGURATION = "/etc/clusterd/cluster.xml"


def read(node, path):
    return node.run(["cat", path]).stdout


def apply_change(world, old, new, *options):
    alpha = world["alpha"]
    xml = alpha.run(["clusterctl", "show", "config"]).stdout
    expect(old in xml, f"{old} in the configuration", xml)
    alpha.write("/root/next.xml", xml.replace(old, new, 1))
    world.setup(["clusterctl", "apply", "--yes", "/root/next.xml", *options])
    wait_for("cluster.xml to follow", lambda: all(new in read(node, CONFIGURATION) for node in world.pair()), every=0.5)


def lose(world, name):
    """Cuts the node's power, and boots a new machine with its name and address. Returns the old machine."""
    old = world[name]
    old.power_cut()
    old.down()
    wait_for("the survivor to run the group alone", lambda: alone_owner(world), limit=90, every=0.5)
    new = world.nodes[name] = Machine(old.directory, world.run_name, name, old.number, old.devices[QUORUM])
    new.devices, new.address = old.devices, old.address
    new.make_disk()
    world.furnish(new)
    new.boot()
    new.run(["dpkg", "--no-triggers", "--install", "/root/clusterd.deb"], timeout=300)
    new.write("/var/www/html/index.html", name + "\n")
    new.write("/etc/systemd/system/broken.service", read(world[world.other(name)], "/etc/systemd/system/broken.service"))
    new.systemctl("enable", "--now", "nginx")
    world[world.other(name)].run(["rm", "-f", "/root/.ssh/known_hosts"])
    return old


@contextlib.contextmanager
def unnoticed(world, survivor="alpha", new_key=True):
    node, probe = world[survivor], Probe(world, SERVICE)
    processes, key = node.pids("nginx", "clusterd-worker"), read(node, "/etc/clusterd/key")
    yield
    expect(settled_owner(world) == survivor, "the group to stay", "a move")
    served_all_along(probe.stop(), "during the replacement")
    expect(node.pids("nginx", "clusterd-worker") == processes, "the same processes", "others")
    keys = {read(each, "/etc/clusterd/key") for each in world.pair()}
    expect(len(keys) == 1 and (key not in keys) == new_key, f"one key, and new_key={new_key}", f"{len(keys)} keys")


def takes_over(world, name="beta"):
    probe, survivor = Probe(world, SERVICE), world[world.other(name)]
    survivor.power_cut()
    probe.wait_served(name, limit=90)
    probe.stop()
    survivor.boot()
    settled_owner(world)


def old_machine_returns(world, old):
    """The worst case: it reaches the quorum disk, but not the survivor, which is joined and so does not write to the disk."""
    gamma = world["gamma"]
    for path in ("/etc/clusterd", "/var/lib/clusterd"):
        shutil.copytree(old.root + path, gamma.root + path, dirs_exist_ok=True)
    gamma.write("/etc/default/clusterd", "NODE=beta\n")
    probe = Probe(world, SERVICE)
    with world.switch_drops(f"iifname {world.port(gamma)}"):
        gamma.run(["ip", "address", "add", ADDRESSES["beta"] + "/24", "dev", "eth0"])
        gamma.systemctl("start", "clusterd")
        probe.watch(12)
        show(gamma.run(["clusterctl", "status"], check=False).stdout)
        expect(gamma.status()["permit"]["source"] == "none", "no permit for the old machine", gamma.status()["permit"])
        gamma.systemctl("stop", "clusterd")
        gamma.run(["ip", "address", "del", ADDRESSES["beta"] + "/24", "dev", "eth0"])
    gamma.run(["sh", "-c", "rm -r /etc/clusterd/* /var/lib/clusterd /etc/default/clusterd"])
    served_all_along(probe.stop(), "while the old machine runs")


def refused_while_the_old_machine_lives(world):
    expect("heartbeats arrive" in world.setup(REPLACE, 5), "a refusal", "none")
    with world.link_cut():
        wait_for("the split", lambda: world["alpha"].status()["facts"]["peer_writes_slot"], limit=60, every=0.5)
        expect("writes to the quorum disk" in world.setup(REPLACE, 5), "a refusal", "none")
    settled_owner(world)
    world["beta"].systemctl("stop", "clusterd")
    wait_for("alpha to be alone", lambda: alone_owner(world), limit=60, every=0.5)
    expect("is not blank" in world.setup(REPLACE, 5), "a refusal", "none")
    expect("already set up" in world.setup([*QUICK, "--quorum-disk", QUORUM]), "no change", "a change")
    world["beta"].systemctl("start", "clusterd")
    settled_owner(world)


def replace_with_disk(world):
    world.setup([*QUICK, "--quorum-disk", QUORUM, "--no-test"])
    refused_while_the_old_machine_lives(world)
    old = lose(world, "beta")
    beta = world["beta"]
    with unnoticed(world):
        beta.run(["sh", "-c", f"truncate -s 16M /root/wrong; mount --bind /root/wrong {QUORUM}"])
        output = world.setup(REPLACE, 1)
        expect("cannot read the quorum disk" in output and "quorum init" not in output, "harmless advice", output)
        beta.run(["umount", QUORUM])
        with world.switch_drops("udp dport 7780"):
            expect("All changes were undone" in world.setup(REPLACE, 4), "an undo", "none")
        expect(not os.listdir(beta.root + "/etc/clusterd") and beta.pids("nginx"), "the machine as it was", "a change")
        world.try_block(blocks_of("tasks.md", "Replace a node")[1])
    old_machine_returns(world, old)
    takes_over(world)
    world.start_again()


def replace_with_witness(world):
    """The first day's command, word for word: first on the blank beta, and then on the surviving beta."""
    command = [*QUICK, "--witness", THIRD, "--name", "replaced", "--no-test"]
    world.setup(command)
    lose(world, "beta")
    with unnoticed(world):
        world.setup(command, on="beta")
    lose(world, "alpha")
    with unnoticed(world, "beta"):
        result = json.loads(world["beta"].run([*command, "--json"], timeout=300).stdout)
    expect(result["changed"] and result["ready"] and result["replaced"] == "alpha", "a ready alpha", result)
    takes_over(world, "alpha")
    world.start_again()


def replace_with_etcd(world):
    """The first day's command on the survivor, killed once. Because of `failback`, beta is paused until it is ready."""
    command = [*QUICK, *start_etcd(world), "--name", "replaced", "--no-test"]
    world.setup(command)
    apply_change(world, "</cluster>",
                 '<group name="spare" preferred="beta" failback="immediate"><dummy name="idle"/></group></cluster>')
    lose(world, "beta")
    with unnoticed(world):
        alpha = world["alpha"]
        terminal = Terminal(alpha, command)
        terminal.wait("Keep beta paused")
        terminal.wait("Rotating the key")
        alpha.signal(alpha.run(["pgrep", "-xf", " ".join(command)]).stdout.strip(), signal.SIGKILL)
        terminal.finish(-signal.SIGKILL)
        wait_for("the finding", lambda: "replace-node beta" in str(alpha.status()), limit=90, every=1)
        show(alpha.run(["clusterctl", "status"], check=False).stdout)
        expect("continues now" in world.setup(command), "the remaining steps", "none")
        wait_for("the finding to end", lambda: "did not finish" not in str(alpha.status()), limit=60, every=1)
    takes_over(world)
    world.start_again()
    world["gamma"].systemctl("stop", "member0", "member1", "member2")


def replace_with_fence(world):
    """The first day's command on the blank alpha, which lacks the password file that the command names."""
    command = [*QUICK, *fence_options(world, PASSWORD), "--no-test"]
    world.setup(command)
    lose(world, "alpha")
    world.controller.switched_off.clear()
    fenced = list(world.controller.fenced)
    with unnoticed(world, "beta"):
        world.setup(command)
    expect(world.controller.fenced == fenced, "no further fencing", world.controller.fenced)
    takes_over(world, "alpha")
    world.start_again()


def replace_with_gateway(world):
    """On a terminal, with a changed ssh host key. The new machine lacks nginx, so the group must not fail back yet."""
    world.setup([*QUICK, "--gateway", ROUTER, "--shares-data", "no", "--no-test"])
    apply_change(world, 'preferred="alpha"', 'preferred="beta" failback="immediate"')
    world.setup(["clusterctl", "move", "nginx", "--to", "beta"])
    lose(world, "beta")
    alpha, beta = world.pair()
    beta.run(["mv", "/usr/sbin/nginx", "/root/nginx"])
    alpha.write("/root/.ssh/known_hosts", ADDRESSES["beta"] + " " + read(alpha, "/root/.ssh/authorized_keys"))
    with unnoticed(world, new_key=False):
        expect("ssh-keygen -R" in world.setup(REPLACE, 5), "advice", "none")
        terminal = Terminal(alpha, REPLACE[:-1])
        joining = Terminal(beta, terminal.wait(r"clusterctl join --port .*(?=\n)").group().split())
        terminal.answer("Rotate the key", "no")
        terminal.answer("Make these changes", "yes")
        screen = terminal.finish(0)
        joining.finish(0)
        expect("lacks these packages: nginx" in screen and "clusterctl resume beta" in screen, "the remaining steps", screen)
        expect(alpha.status()["nodes"][1]["state"] == "paused", "beta to be paused", alpha.status()["nodes"])
        beta.run(["mv", "/root/nginx", "/usr/sbin/nginx"])
        apply_change(world, 'failback="immediate"', 'failback="never"')
        world.setup(["clusterctl", "resume", "beta"])
    alpha.run(["rm", "/root/.ssh/known_hosts"])
    takes_over(world)
    world.start_again()


def without_copying(world):
    """The manual's steps for a pair without setup, for a new name, and for a witness."""
    world["alpha"].run(["sed", "-i", 's|<quorum .*|&<timing heartbeat="150ms" suspect="900ms" permit="3s" kill="750ms"/>|',
                        "/usr/share/clusterd/examples/first.xml"])
    world.play("Set up a cluster manually", "install.md")
    world.play("Replace the quorum disk", "tasks.md")
    wait_for("cluster.xml to follow", lambda: "36001405c" in read(world["alpha"], CONFIGURATION), every=0.5)
    world.play("Change what is fixed", "tasks.md")
    with unnoticed(world, new_key=False):
        output = world.type("alpha", blocks_of("witness.md", "Set up a witness")[0].commands.replace(CLIENT, THIRD))
        show(output)
        disk, witness = (text[text.index("<quorum "):].split("/>")[0] for text in (read(world["alpha"], CONFIGURATION), output))
        apply_change(world, disk, witness, "--init-quorum")
    takes_over(world)
    world.start_again()


def replace_with_data(world):
    """A database whose password was created on one node, and a service whose configuration was edited."""
    def sql(node, statement):
        return node.run(["runuser", "-u", "postgres", "--", "psql", "-Atc", statement]).stdout.strip()

    def wait_until_ready():
        wait_for("the standby", lambda: alpha.run(["clusterctl", "check-standby"]), limit=120, every=2)

    output = world.setup([*QUICK, "--quorum-disk", QUORUM, "--no-test"])
    expect("--finish-connections 60s" in output, "a proposal, which must not keep other resources out of the group", output)
    alpha, secret = world["alpha"], "/etc/clusterd/secrets/pg"
    alpha.write(secret, "first-password\n", 0o600)
    alpha.write("/etc/clusterd/own", "NAME=alpha\n", 0o600)
    files = "" if "<files" in read(alpha, CONFIGURATION) else '<files name="site" path="/etc/nginx"/>'
    apply_change(world, "</group>",
                 files + '<process name="idle" command="/bin/sleep infinity" environment-file="/etc/clusterd/own"/></group>')
    expect(read(world["beta"], "/etc/clusterd/own") == "NAME=alpha\n", "the environment file on beta", "another")
    world["beta"].write("/etc/clusterd/own", "NAME=beta\n", 0o600)
    alpha.run(["clusterctl", "files", "push", "--all", "--from", "alpha", "--yes"])
    expect(read(world["beta"], "/etc/clusterd/own") == "NAME=beta\n", "beta's own environment file", "that of alpha")
    cluster = os.listdir("/etc/postgresql")[0] + "/main"
    world.setup(["clusterctl", "add", "database", "postgres", "--cluster", cluster, "--password-file", secret, "--address",
                 "10.0.0.102", "--yes"])
    expect(read(world["beta"], secret) == "first-password\n", "the password on beta", "another")
    wait_until_ready()
    world["beta"].write(secret, "second-password\n", 0o600)
    wait_for("the new password on alpha", lambda: read(alpha, secret) == "second-password\n", every=0.5)
    expect(read(alpha, "/etc/clusterd/own") == "NAME=alpha\n", "alpha's own environment file", "that of beta")
    expect("/etc/clusterd/own" not in str(alpha.status()), "no finding about that file", alpha.status())
    lose(world, "beta")
    wait_for("the database on alpha", lambda: sql(alpha, "create table kept as select 42"), limit=60, every=1)
    alpha.run(["sed", "-i", "s|^http {|& add_header X-Edited yes;|", "/etc/nginx/nginx.conf"])
    world["beta"].systemctl("start", "postgresql@" + cluster.replace("/", "-"))
    with unnoticed(world):
        world.setup(REPLACE)
        wait_until_ready()
    takes_over(world)
    expect("X-Edited" in run(["curl", "-sI", f"http://{SERVICE}/"]).stdout, "the edited configuration", "the package's")
    wait_for("the row on the new primary", lambda: sql(world["beta"], "select *, pg_is_in_recovery() from kept") == "42|f", every=1)
    world.start_again()


SCENARIOS = [replace_with_disk, replace_with_witness, replace_with_etcd, replace_with_fence, replace_with_gateway, without_copying,
             replace_with_data]
