"""Boots two containers from roots in which clusterd is installed, and checks that a client sees a failover.

tests/distributions/run prepares the roots, and names them in the environment.
"""
import http.client
import os

import pytest

from harness.network import SERVICE
from harness.output import say
from harness.probe import expect
from harness.votes import QUORUM
from scenarios.containers.web_group import CLUSTER, prepare_nginx, settled
from tools import LabError, wait_for

ROOTS = os.environ.get("CLUSTERD_INSTALLED_ROOTS", "").split(":")


def responding_node():
    """Requests the web page from the cluster's address. The page contains the name of the node that serves it."""
    connection = http.client.HTTPConnection(SERVICE, timeout=0.5)
    try:
        connection.request("GET", "/")
        return connection.getresponse().read().decode().strip()
    except (OSError, http.client.HTTPException) as error:
        raise LabError(f"the client's request failed: {error}") from None
    finally:
        connection.close()


def wait_until_served_by(name):
    wait_for(f"the client to be served by {name}", lambda: responding_node() == name, limit=60)
    say(f"The client is served by {name}.")


def set_up(pair):
    pair.system = pair.system_of(ROOTS[1])
    pair.replace("beta")
    prepare_nginx(pair)
    alpha, beta = pair.both
    for node in (alpha, beta):
        node.boot()
        expect(os.path.isdir(node.root + "/etc/clusterd"), "the installation creates /etc/clusterd", "it is missing")
        node.run(["getent", "group", "clusterd", "clusterd-admin"])
        node.write("/etc/clusterd/cluster.xml", CLUSTER)
        say(node.sh('. /etc/os-release; echo "$PRETTY_NAME"').strip())
        node.sh("command -v clusterctl || ln -s /usr/local/bin/clusterctl /usr/bin")  # The harness's PATH lacks /usr/local.
    alpha.run(["clusterctl", "key", "new"])
    beta.write("/etc/clusterd/key", alpha.run(["cat", "/etc/clusterd/key"]).stdout, 0o600)
    alpha.run(["clusterctl", "quorum", "init", QUORUM, "--cluster", "system"])
    for node in (alpha, beta):
        node.start_clusterd()
    settled(pair, "alpha")
    wait_until_served_by("alpha")


def cut_power(pair):
    pair.alpha.power_cut()
    wait_until_served_by("beta")


def restore_power(pair):
    pair.alpha.boot()
    settled(pair, "beta")
    wait_until_served_by("beta")


def move_back(pair):
    pair.beta.run(["clusterctl", "move", "web", "--to", "alpha"])
    settled(pair, "alpha")
    wait_until_served_by("alpha")


def reload(pair):
    alpha = pair.alpha
    workers, servers = alpha.pids("clusterd-worker"), alpha.pids("nginx")
    alpha.systemctl("reload", "clusterd")
    wait_for("a new worker", lambda: alpha.pids("clusterd-worker") not in ([], workers))
    settled(pair, "alpha")
    expect(alpha.pids("nginx") == servers, f"the web server keeps its processes {servers}", alpha.pids("nginx"))
    wait_until_served_by("alpha")


STEPS = [
    ("Two nodes boot and form a cluster", set_up),
    ("The active node loses power, and the other one takes over", cut_power),
    ("The node boots again and rejoins", restore_power),
    ("The group moves back", move_back),
    ("The active node reloads, as it does in an upgrade", reload),
]


@pytest.mark.skipif(len(ROOTS) != 2, reason="tests/distributions/run runs it")
@pytest.mark.pair(release=ROOTS[0] or "host", stage="off")
def test_failover(pair):
    pair.play(STEPS)
