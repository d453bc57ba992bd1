"""Package upgrades with apt, while the cluster runs the package's unit."""
import pytest

from harness.output import say
from harness.probe import expect
from scenarios.containers.shutdown import owner_of, start
from scenarios.containers.stray_units import resource, sql, unit_property
from scenarios.containers.web_group import wait_active
from tools import wait_for


def reinstall(node, package):
    """Runs the package's own scripts as an upgrade does. There is no network, so the package is rebuilt from its files."""
    script = f"""cd /var/tmp; export DEBIAN_FRONTEND=noninteractive DPKG_DEB_COMPRESSOR_TYPE=none
        [ -e {package}_*.deb ] || dpkg-repack --tag=none {package} >/dev/null
        apt-get install -qq --reinstall --allow-downgrades -o Dir::Etc::SourceList=- -o Dir::Etc::SourceParts=- ./{package}_*.deb"""
    output = node.run(["sh", "-ec", script], timeout=600).stdout
    return [line for line in output.splitlines() if line.startswith("clusterd:")]


def in_maintenance(node):
    return node.status()["groups"][0]["maintenance"]


def upgrade_on_the_owner(pair):
    node = owner_of(pair)
    server = unit_property(node, "MainPID")
    messages = reinstall(node, "mariadb-server")
    expect(owner_of(pair) is node and not in_maintenance(node), "the group online here, and its maintenance over", messages)
    expect(unit_property(node, "MainPID") != server, "the upgrade to have stopped MariaDB", "it has not")
    restarts = {each["name"]: each["restarts_in_window"] for each in node.status()["groups"][0]["resources"]}
    expect(not any(restarts.values()), "no restart is counted", restarts)
    expect(sql(node, "SELECT COUNT(*) FROM shop.orders") == "100", "100 rows", "fewer")
    expect(len(messages) == 2, "apt to show the beginning and the end of the maintenance", messages)
    say(" ".join(messages))


def upgrades_that_need_no_maintenance(pair):
    owner = owner_of(pair)
    server = unit_property(owner, "MainPID")
    messages = reinstall(pair.other(owner), "mariadb-server") + reinstall(owner, "netbase")
    expect(not messages and unit_property(owner, "MainPID") == server, "no maintenance, and the same MariaDB", messages)


def maintenance_of_an_operator(pair):
    node = owner_of(pair)
    node.run(["clusterctl", "maintenance", "on", "shop"])
    messages = reinstall(node, "mariadb-server")
    expect(not messages and in_maintenance(node), "the operator's maintenance to continue", messages)
    node.run(["clusterctl", "maintenance", "off", "shop"])
    owner_of(pair)
    begin(node, "30min")
    node.run(["clusterctl", "maintenance", "on", "shop", "--for", "2h"])
    node.run(["/usr/libexec/clusterd/apt-hook", "end"])
    expect(in_maintenance(node), "a maintenance that the operator has extended to continue", "it has ended")
    node.run(["clusterctl", "maintenance", "off", "shop"])


def begin(node, duration):
    """The first hook, with the input that apt gives it."""
    done = node.run(["/usr/libexec/clusterd/apt-hook", "begin", duration],
                    input="VERSION 2\n\nmariadb-server 1 < 2 **CONFIGURE**\n")
    return done.stdout


def apt_is_killed(pair):
    node = owner_of(pair)
    expect("is in maintenance" in begin(node, "5s"), "a maintenance", "none")
    wait_for("the maintenance to expire", lambda: not in_maintenance(node), limit=60, every=0.5)
    refusal = begin(node, "soon")
    expect("could not be put into maintenance" in refusal, "a message, and no failure of apt", refusal)


def restart_during_maintenance(pair):
    """An upgrade that starts the unit again just before the maintenance ends."""
    node = owner_of(pair)
    begin(node, "30min")
    node.systemctl("stop", "mariadb", timeout=180)
    node.systemctl("start", "mariadb", timeout=180)
    server = unit_property(node, "MainPID")
    node.run(["/usr/libexec/clusterd/apt-hook", "end"])
    owner_of(pair)
    expect(unit_property(node, "MainPID") == server and resource(node)["restarts_in_window"] == 0, "no second restart",
           resource(node))


def needrestart(pair):
    node = owner_of(pair)
    before, worker = (node.main_pid(), unit_property(node, "MainPID")), node.pids("clusterd-worker")
    node.run(["/etc/needrestart/restart.d/clusterd.service"])
    wait_for("a new worker", lambda: node.pids("clusterd-worker") not in ([], worker))
    wait_active(node)
    expect(owner_of(pair) is node and (node.main_pid(), unit_property(node, "MainPID")) == before, "nothing restarted", before)


STEPS = [
    ("apt upgrades MariaDB on the owner", upgrade_on_the_owner),
    ("apt upgrades MariaDB on the standby, and another package on the owner", upgrades_that_need_no_maintenance),
    ("apt does not end an operator's maintenance", maintenance_of_an_operator),
    ("the maintenance expires if apt never ends it", apt_is_killed),
    ("a unit that the upgrade has started again is kept", restart_during_maintenance),
    ("needrestart reloads clusterd", needrestart),
]


@pytest.mark.pair(storage="shared-disk")
def test_apt(pair):
    start(pair)
    pair.play(STEPS)
