"""Tests `clusterctl update` on two containers with apt, while a client writes to PostgreSQL."""
import json
import os
import time

import pytest

from harness.network import CLIENT
from harness.output import say, show
from harness.probe import expect
from harness.setup_steps import enter
from harness.web_pair import fetch_page
from scenarios.update.clients import database_writer, web_clients
from scenarios.update.site import (POSTGRES, REBOOT, await_readiness, complete_reboots, prepare, publish, stored_update,
                                   updated_nodes)
from tools import LabError, wait_for

pytestmark = pytest.mark.pair(short_timers=True)
BOTH = ["alpha", "beta"]
UNREACHABLE = 3  # An exit code of clusterctl.


@pytest.fixture(autouse=True)
def site_with_writer(pair):
    prepare(pair)
    await_readiness(pair)
    with database_writer():
        yield


def typed(node, *arguments, code=0, says=""):
    assert says in enter(node, ["clusterctl", *arguments], code)


def order(pair, *options):
    before = stored_update(pair)
    typed(pair.beta, "--no-wait", "update", "--yes", *options)
    wait_for("the order to be stored", lambda: stored_update(pair) != before)


def watch(pair, until=lambda _: False):
    """Boots the nodes that reboot, until the update is not running or its record meets the condition. Returns those nodes."""
    rebooted, deadline = [], time.monotonic() + 1800
    while (update := stored_update(pair))["state"] == "running" and not until(update):
        expect(time.monotonic() < deadline, "the end of the update", update)
        rebooted += complete_reboots(pair)
        time.sleep(0.05)
    return rebooted


def expect_done(pair, release, *packages):
    typed(pair.beta, "operations", stored_update(pair)["id"], says="updated")
    for package in ("firmware", *packages):
        expect(updated_nodes(pair, release, package) == BOTH, f"the new {package} on both nodes", "an old one")
    expect(not any(node["paused"] for node in pair.alpha.status()["nodes"]), "no paused node", "one")


@pytest.mark.load(1)
def test_everything(pair):
    """Real packages are upgraded and both nodes reboot. Afterwards, the timer finds nothing to do."""
    packages = ("clusterd", "nginx", f"postgresql-{POSTGRES}")
    release = publish(pair, *packages)
    with web_clients():
        ssh = ["ssh", "-o", "ServerAliveInterval=3", pair.beta.address]  # The reboot ends this session.
        done = pair.alpha.run([*ssh, "clusterctl update --yes"], check=False, timeout=900)
        show(done.stdout + done.stderr)
        expect("Expected downtime" in done.stdout, "the plan", "none")
        expect((rebooted := watch(pair)) == ["beta", "alpha"], "two reboots, the standby's first", rebooted)
        expect_done(pair, release, *packages)
    expect({group["owner"] for group in pair.alpha.status()["groups"]} == {"alpha"}, "the groups on alpha", "others")
    before = stored_update(pair)["id"]
    pair.beta.sh("d=/etc/systemd/system/clusterd-update.timer.d; mkdir $d; printf '[Timer]\\nOnActiveSec=1\\n' >$d/now.conf\n"
                 "systemctl daemon-reload; systemctl start clusterd-update.timer")
    wait_for("the timer's update", lambda: stored_update(pair)["id"] != before, limit=120, every=0.5)
    typed(pair.alpha, "operations", stored_update(pair)["id"], says="both nodes are up to date")


def test_due_restart(pair):
    """Nothing can be installed, but PostgreSQL runs a replaced program on alpha, and many processes a replaced library on beta."""
    publish(pair)
    for name, path in (("alpha", f"/usr/lib/postgresql/{POSTGRES}/bin/postgres"), ("beta", "/usr/lib/*/libcrypto.so.3")):
        pair[name].sh(f"apt-mark hold firmware; rm -f /run/reboot-required; f=$(ls {path}); cp -p $f $f.new; mv $f.new $f")
    order(pair)
    expect((rebooted := watch(pair)) == ["beta"], "a reboot of beta only", rebooted)
    update = stored_update(pair)
    typed(pair.alpha, "operations", update["id"], says="alpha: a restart is due for postgres")
    result = "beta and alpha were updated. Kept back on beta: firmware (on hold). Kept back on alpha: firmware (on hold)"
    expect(update["message"] == result, result, update["message"])


def test_failing_script(pair):
    """A package's script fails on the standby. After the repair, the update is resumed."""
    release = publish(pair, script="test ! -e /etc/broken")
    pair.beta.write("/etc/broken", "")
    with web_clients():
        typed(pair.alpha, "update", "--yes", "--reboot", "never", code=1, says="the installation failed on beta")
        typed(pair.alpha, "status", says="update --resume")
        typed(pair.alpha, "update", "--yes", code=5, says="an earlier update has stopped")
        expect(updated_nodes(pair, release) == [], "no updated node", "one")
        pair.beta.run(["rm", "/etc/broken"])
        typed(pair.alpha, "update", "--resume", says="still needs a reboot")
    expect_done(pair, release)


def test_broken_service(pair):
    """The user's command breaks nginx, which the trial start finds before a group moves."""
    with web_clients():
        typed(pair.alpha, "update", "--yes", "--reboot", "never", "--command", 'x=typo; echo "$x;" >/etc/nginx/conf.d/$x.conf',
              code=1, says="the trial start of web-server on beta failed")
        pair.beta.run(["rm", "/etc/nginx/conf.d/typo.conf"])
        typed(pair.beta, "update", "--abort", says="aborted")


def test_no_return(pair):
    """The standby does not come back from its reboot. When it does, it learns that the update was aborted."""
    release = publish(pair)
    with web_clients():
        order(pair, "--wait-limit", "40s")
        wait_for("the reboot in the status", lambda: "beta is restarting for the update" in pair.alpha.sh("clusterctl status || :"),
                 limit=120, every=0.5)
        typed(pair.alpha, "operations", stored_update(pair)["id"], code=1, says="beta has not come back")
        typed(pair.alpha, "update", "--resume", code=5, says="until beta is back")
        typed(pair.alpha, "update", "--abort")
        complete_reboots(pair)
        await_readiness(pair)
    typed(pair.beta, "operations", says="aborted")
    expect(updated_nodes(pair, release) == ["beta"], "an untouched alpha", "another state")


def role_of(node):
    """Boots the node if it is off. The update may reboot a node at any moment, even before it has finished booting."""
    if node.nspawn.poll() is not None:
        node.boot()
    return node.status()["role"]


def cut_power(pair, victim):
    survivor = pair[pair.other(victim.name)]
    if victim.nspawn.poll() == REBOOT:
        victim.boot()
    victim.power_cut()
    wait_for(f"{survivor.name} to serve", lambda: role_of(survivor) == "alone" and fetch_page(CLIENT) == 200, limit=120, every=0.5)
    wait_for("a joined pair", lambda: role_of(victim) == role_of(survivor) == "joined", limit=200, every=0.5)


def continue_after_cut(pair, until):
    for _ in range(4):
        watch(pair, until)
        if (update := stored_update(pair))["state"] != "stopped":
            return update
        say(f"stopped: {update['message']}")
        order(pair, "--resume")
    raise LabError("the update keeps stopping")


@pytest.mark.parametrize("role", ("updated", "other"))
def test_power_cuts(pair, role):
    """At each step, the node that is being updated loses its power, or the other node does."""
    release = publish(pair, script="sleep 2")
    order(pair, "--wait-limit", "2min")
    for number, step in enumerate(stored_update(pair)["steps"]):
        update = continue_after_cut(pair, lambda record, number=number: record["step"] >= number)
        victim = pair[step["node"] if role == "updated" else BOTH[step["node"] == "alpha"]]
        if step["kind"] == "install":
            wait_for("dpkg", lambda step=step: os.listdir(pair[step["node"]].root + "/var/lib/dpkg/updates"), limit=120)
        say(f"{victim.name} loses its power at step {update['step']} ({update['steps'][update['step']]['kind']})")
        cut_power(pair, victim)
        forget_losses(pair, victim)
    continue_after_cut(pair, lambda _: False)
    expect_done(pair, release)


def has_reached_resume(pair, node):
    update = stored_update(pair)
    return any((step["kind"], step["node"]) == ("resume", node.name) for step in update["steps"][:update["step"] + 1])


def forget_losses(pair, victim):
    """A node that was lost three times in an hour counts as not ready, until it is resumed."""
    def ask(*arguments):
        """The command is repeated only if the update has just stopped the node's daemon."""
        def answer():
            role_of(survivor)
            done = survivor.run(["clusterctl", *arguments], check=False, timeout=600)
            return done if 0 <= done.returncode != UNREACHABLE else None
        done = wait_for(f"an answer to {arguments[0]}", answer, limit=120, every=0.5)
        assert done.returncode == 0, done.stdout + done.stderr
        return done

    survivor = pair[pair.other(victim.name)]  # The victim may not have the newest decision yet.
    shown = next(node for node in json.loads(ask("status", "--json").stdout)["nodes"] if node["name"] == victim.name)
    if shown["flapping"]:
        ask("resume", victim.name)
        if shown["paused"]:
            ask("pause", victim.name)
            if has_reached_resume(pair, victim):  # The update may have ended its own pause before this one began.
                ask("resume", victim.name)
