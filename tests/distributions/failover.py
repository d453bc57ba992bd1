"""Boots two containers from roots in which clusterd is installed, and checks that a client sees a failover.

Usage: failover.py ALPHA-ROOT BETA-ROOT [LOGS]
tests/distributions/run prepares the roots and starts this in new mount and network namespaces.
"""
import http.client
import os
import signal
import sys

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "../system"))

from harness import container_world  # noqa: E402
from harness.machine import BRIDGE, Loop, Machine  # noqa: E402
from harness.probe import expect  # noqa: E402
from tools import PATH, LabError, run, wait_for  # noqa: E402


class InstalledMachine(Machine):
    """A container whose files are those of a prepared root, with nothing from the machine that runs the test."""

    def make_disk_from(self, installed):
        super().make_disk_from(installed)
        self.write("/var/lib/web/nginx.conf", container_world.nginx_conf(self.name))
        os.mkdir(self.root + "/var/lib/web/tmp")

    def run(self, arguments, **options):
        # "cmake --install" uses /usr/local by default.
        return super().run(["env", f"PATH={PATH}", *arguments], **options)


class InstalledPair(container_world.World):
    def __init__(self, roots):
        super().__init__(bin_dir=roots[0])
        self.roots = roots

    def up(self):
        os.mkdir(self.base, mode=0o700)
        run(["mount", "-t", "tmpfs", "-o", "mode=755", self.run_name, self.base])
        run(["ip", "-batch", "-"], input=f"link add {BRIDGE} address 02:79:00:00:00:fe type bridge\n"
            f"address add {container_world.CLIENT}/24 dev {BRIDGE}\nlink set {BRIDGE} up\n")
        image = os.path.join(self.base, "quorum.img")
        run(["truncate", "--size=16M", image])
        for number, name in enumerate(container_world.NODES, 1):
            self.loops.append(Loop(image))
            self.nodes[name] = InstalledMachine(self.base, self.run_name, name, number, self.loops[-1].device)
            self.nodes[name].make_disk_from(self.roots[number - 1])


def responding_node():
    """Requests the web page from the cluster's address. The page contains the name of the node that serves it."""
    connection = http.client.HTTPConnection(container_world.ADDRESS, timeout=0.5)
    try:
        connection.request("GET", "/")
        return connection.getresponse().read().decode().strip()
    except (OSError, http.client.HTTPException) as error:
        raise LabError(f"the client's request failed: {error}") from None
    finally:
        connection.close()


def wait_until_served_by(name):
    wait_for(f"the client to be served by {name}", lambda: responding_node() == name, limit=60)
    container_world.say(f"The client is served by {name}.")


def set_up(pair):
    alpha, beta = pair["alpha"], pair["beta"]
    for node in (alpha, beta):
        node.boot()
        expect(os.path.isdir(node.root + "/etc/clusterd"), "the installation creates /etc/clusterd", "it is missing")
        node.run(["getent", "group", "clusterd", "clusterd-admin"])
        node.write("/etc/clusterd/cluster.xml", pair.cluster)
        container_world.say(node.run(["sh", "-c", '. /etc/os-release; echo "$PRETTY_NAME, $(command -v clusterd)"']).stdout.strip())
    alpha.run(["clusterctl", "key", "new"])
    beta.write("/etc/clusterd/key", alpha.run(["cat", "/etc/clusterd/key"]).stdout, 0o600)
    alpha.run(["clusterctl", "quorum", "init", "/dev/quorum", "--cluster", "system"])
    for node in (alpha, beta):
        node.systemctl("enable", "--now", "clusterd")
    container_world.settled(pair, "alpha")
    wait_until_served_by("alpha")


def cut_power(pair):
    pair["alpha"].power_cut()
    wait_until_served_by("beta")


def restore_power(pair):
    pair["alpha"].boot()
    container_world.settled(pair, "beta")
    wait_until_served_by("beta")


def move_back(pair):
    pair["beta"].run(["clusterctl", "move", "web", "--to", "alpha"])
    container_world.settled(pair, "alpha")
    wait_until_served_by("alpha")


def reload(pair):
    alpha = pair["alpha"]
    workers, servers = alpha.pids("clusterd-worker"), alpha.pids("nginx")
    alpha.systemctl("reload", "clusterd")
    wait_for("a new worker", lambda: alpha.pids("clusterd-worker") not in ([], workers))
    container_world.settled(pair, "alpha")
    expect(alpha.pids("nginx") == servers, f"the web server keeps its processes {servers}", alpha.pids("nginx"))
    wait_until_served_by("alpha")


STEPS = [
    ("Two nodes boot and form a cluster", set_up),
    ("The active node loses power, and the other one takes over", cut_power),
    ("The node boots again and rejoins", restore_power),
    ("The group moves back", move_back),
    ("The active node reloads, as it does in an upgrade", reload),
]


def main(alpha_root, beta_root, logs=None):
    for number in (signal.SIGTERM, signal.SIGHUP, signal.SIGINT):
        signal.signal(number, lambda received, _: sys.exit(128 + received))
    container_world.remove_leftovers()
    return container_world.in_a_world(InstalledPair([alpha_root, beta_root]), STEPS, logs)


if __name__ == "__main__":
    sys.exit(main(*sys.argv[1:]))
