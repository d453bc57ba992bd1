"""A socket and its service as two resources, while clients connect."""
import socket

from harness.probe import expect
from scenarios.containers.stray_units import apply, resource
from scenarios.containers.web_group import start_idle
from tools import wait_for

PORT = 7010
GROUP = """<group name="proxy" preferred="alpha">
    <service name="greeter" unit="greeter.socket"/>
    <service name="proxy-socket" unit="proxy.socket"/>
    <service name="proxy-server" unit="proxy.service" depends="proxy-socket greeter"/>
  </group>"""
UNITS = {
    "greeter.socket": "[Socket]\nListenStream=127.0.0.1:7011\nAccept=yes\n",
    "greeter@.service": "[Service]\nStandardInput=socket\nExecStart=/bin/sh -c 'echo hello; exec cat'\n",
    "proxy.socket": f"[Socket]\nListenStream={PORT}\n",
    "proxy.service": "[Unit]\nRequires=proxy.socket\n[Service]\nExecStart=/lib/systemd/systemd-socket-proxyd 127.0.0.1:7011\n",
}
TRIGGER_LIMIT = 20  # By default, systemd closes a socket that activates its service more often than this within 2 s.


def shown(node, unit, name):
    return node.systemctl("show", unit, "--value", "-p", name).stdout.strip()


def connect(node):
    return socket.create_connection((node.address, PORT), 60)


def expect_greeting(client):
    answer = client.recv(100)
    expect(answer == b"hello\n", "an answer for the client", answer)


def expect_intact_socket(node):
    seen = resource(node, "proxy-socket")
    expect(seen["state"] == "online" and not seen["restarts_in_window"], "a socket that has not failed", seen)


def add(pair):
    for node in pair.both:
        for name, text in UNITS.items():
            node.write(f"/etc/systemd/system/{name}", text)
    apply(pair.alpha, GROUP)
    with connect(pair.await_online("proxy")) as client:
        expect_greeting(client)


def client_waits_for_offline_service(pair):
    node = pair.await_online("proxy")
    node.run(["clusterctl", "offline", "proxy-server"])
    attempts = set()

    def tried_beyond_the_limit():
        attempts.add(shown(node, "proxy.service", "ConditionTimestampMonotonic"))
        return len(attempts) > TRIGGER_LIMIT + 1 or resource(node, "proxy-socket")["restarts_in_window"]
    with connect(node) as client:
        wait_for("systemd to try the service many times", tried_beyond_the_limit, limit=120)
        expect_intact_socket(node)
        expect(shown(node, "proxy.service", "MainPID") == "0", "a service that stays offline", "it runs")
        node.run(["clusterctl", "online", "proxy-server"])
        expect_greeting(client)


def client_waits_for_killed_service(pair):
    node = pair.await_online("proxy")
    node.systemctl("kill", "--signal=STOP", "proxy.service")
    with connect(node) as client:
        node.systemctl("kill", "--signal=KILL", "proxy.service")
        client.recv(100)  # systemd and clusterd may both restart the service, and the second restart closes this connection.
    wait_for("the service to be online", lambda: resource(node, "proxy-server")["state"] == "online", limit=60)
    expect(pair.await_online("proxy") is node, "a restart on the same node", "a failover")
    expect_intact_socket(node)


def move_with_waiting_client(pair):
    old = pair.await_online("proxy")
    old.run(["clusterctl", "offline", "proxy-server"])
    with connect(old):
        old.run(["clusterctl", "move", "proxy"])
    old.run(["clusterctl", "online", "proxy-server"])
    new = pair.await_online("proxy")
    states = [shown(old, unit, "ActiveState") for unit in ("proxy.socket", "proxy.service")]
    expect(new is not old and states == ["inactive"] * 2, "nothing left on the former owner", states)
    with connect(new) as client:
        expect_greeting(client)


def removed(pair):
    apply(pair.alpha, "")
    for node in pair.both:
        listing = ["grep", "-rl", "proxy-s", "/etc/systemd/system", "/run/systemd/system"]
        wait_for("clusterd's files to go", lambda: not node.run(listing, check=False).stdout, limit=60, every=0.5)


STEPS = [
    ("a socket and its service come online as two resources", add),
    ("a client waits while the service is offline, and the socket stays open", client_waits_for_offline_service),
    ("the service is killed while a client waits", client_waits_for_killed_service, "restarted"),
    ("the group moves while a client waits", move_with_waiting_client),
    ("the socket and its service are removed", removed),
]


def test_waiting_clients(pair):
    start_idle(pair)
    pair.play(STEPS)
