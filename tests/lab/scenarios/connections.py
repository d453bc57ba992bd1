"""Clients that have an open TCP connection and only wait for a reply. They must learn that the connection is gone."""
import contextlib
import os
import re
import shlex
import signal

import config
from helper import HERE, Helper
from runner import scenario
from tools import raw_tcp_sockets, signal_process, wait_for

PORT = 83
UNMANAGED_ADDRESS = f"{config.SERVICE_NET}.1"


def waiting_clients(lab, count, *addresses):
    return Helper(lab, lab.client_holder, "waiting_clients.py", lambda path: ["wait", path, str(PORT), str(count), *addresses])


def told(clients):
    return sum(line.get("told", 0) for line in clients.lines())


def known_to(node):
    text = node.ctl("metrics", check=True).stdout
    return int(float(re.search(r"^clusterd_peer_client_connections\S* (\S+)$", text, re.MULTILINE)[1]))


def established_on(node):
    return node.run(["ss", "-Htn", "state", "established", f"sport = :{PORT}"]).stdout.splitlines()


@contextlib.contextmanager
def server_on(node, only_ipv4=False):
    """The server runs outside the cluster and never closes a connection, so only clusterd can tell the clients."""
    program = os.path.join(HERE, "waiting_clients.py")
    node.background(f"python3 -B {shlex.quote(program)} serve {PORT} {'ipv4' if only_ipv4 else ''}", "waiting.log")
    try:
        wait_for(f"the server on {node.name}", lambda: node.run(["ss", "-Hltn", f"sport = :{PORT}"]).stdout, limit=60)
        yield
    finally:
        for process in node.processes():
            if program in process.arguments:
                signal_process(process.pid, signal.SIGKILL)


@scenario(ipv6=True, **config.PATIENT)
def waiting_clients_are_reset_in_a_move(run):
    """After a move, every waiting IPv4 and IPv6 client gets a reset, and the old owner closes its side. A connection to the
    node's own address stays open."""
    run.start_both()
    with server_on(run.alpha), waiting_clients(run.lab, 50, config.ADDRESS, config.ADDRESS6, UNMANAGED_ADDRESS) as clients:
        run.alpha.ctl("move", "web", "--to", "beta", check=True)
        wait_for("100 clients to be reset", lambda: told(clients) >= 100, limit=30)
        wait_for("alpha to close its side", lambda: len(established_on(run.alpha)) == 50, limit=30)
        run.expect(all(UNMANAGED_ADDRESS + "]" in line for line in established_on(run.alpha)), "the wrong sockets were closed")
        run.expect(told(clients) == 100, f"{told(clients)} clients were reset instead of 100")


@scenario(ipv6=True, **config.PATIENT)
def waiting_clients_are_reset_after_a_power_cut(run):
    """The standby knows the owner's connections, also after both workers were replaced, and resets them after a power cut."""
    run.start_both()
    with server_on(run.alpha), waiting_clients(run.lab, 1500, config.ADDRESS, config.ADDRESS6) as clients:
        for node in (run.alpha, run.beta):
            node.kill_worker()
            run.settled("alpha")
            wait_for("beta to know the connections", lambda: known_to(run.beta) >= 3000, limit=60)
        run.expect(told(clients) == 0, "a connection was reset without a failover")
        run.alpha.power_cut()
        wait_for("3,000 clients to be reset", lambda: told(clients) == 3000, limit=60)
    run.alpha.power_on()
    run.settled("beta")


@scenario(ipv6=True, fresh=True, **config.PATIENT)
def first_connection_ends_the_quiet(run):
    """An owner without connections waits for a packet instead of polling. The standby still learns of the first connection, long
    before the owner's next regular look. A standby has no host for checks until it takes over."""
    def alarms():
        return len(raw_tcp_sockets(run.alpha.the("clusterd-worker").pid))

    def check_hosts(node):
        return [each for each in node.processes("cluster-agent") if each.arguments[-1] == "checks"]

    run.start_both()
    for address in (config.ADDRESS, config.ADDRESS6):
        with server_on(run.alpha):
            wait_for("alpha to wait for a packet", lambda: known_to(run.beta) == 0 and alarms() == 2, limit=60)
            with waiting_clients(run.lab, 1, address):
                wait_for("beta to know the connection", lambda: known_to(run.beta) == 1 and alarms() == 0, limit=20)
    run.expect(check_hosts(run.alpha) and not check_hosts(run.beta), "only the owner should have a host for checks")
    run.alpha.ctl("move", "web", "--to", "beta", check=True)
    wait_for("beta's host for checks", lambda: check_hosts(run.beta))
