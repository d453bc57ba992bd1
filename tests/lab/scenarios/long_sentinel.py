"""node-redis, ioredis and redis-py follow the primary through clusterd-sentinel. npm installs the first two at the first run."""
import os
import pathlib
import shutil
import subprocess
import time

from replication import Pair
from replication.redis_adapter import PASSWORD
from replication.routine import move
from replication.writer import ADDRESSES
from runner import scenario
from scenarios.sentinel import Clients, redis_with_sentinel, start_sentinel
from tools import Skip, dies_with_us

PACKAGES = ("redis@6", "ioredis@5")
CACHE = "/var/cache/clusterd-tests/node-clients"
CLIENT = pathlib.Path(__file__).resolve().parent.parent / "replication/sentinel_client.js"


def install_packages():
    if not shutil.which("npm"):
        raise Skip("npm")
    if not os.path.exists(f"{CACHE}/package-lock.json"):
        subprocess.run(["npm", "install", "--prefix", CACHE, "--ignore-scripts", "--no-audit", "--no-fund", *PACKAGES], check=True)


def start_client(pair, library, first):
    """The client subscribes to the Sentinel on the node `first`. Returns the client's log."""
    path = pathlib.Path(pair.lab.base, f"{library}-at-{first.name}.log")
    command = ["env", f"NODE_PATH={CACHE}/node_modules", "node", str(CLIENT), library, PASSWORD, ADDRESSES[first.name],
               ADDRESSES[pair.other(first).name]]
    with path.open("w") as log:
        pair.lab.reap_later(subprocess.Popen(pair.lab.client.command(command), stdout=log, stderr=log, preexec_fn=dies_with_us))
    return path


def await_writes(clients, logs, node):
    began = time.monotonic()
    clients.write_on(node)
    for log in logs:
        clients.wait(f"{log.stem} to write on {node.name}", lambda log=log: log.read_text().split()[-1:] == [ADDRESSES[node.name]])
        clients.pair.run.step(f"{log.stem} writes on {node.name} within {time.monotonic() - began:.1f} s")
    clients.pair.run.expect(time.monotonic() - began < 30, "a client waited for TCP keepalive")


@scenario(daemons=False, fresh=True)
def sentinel_serves_three_libraries(run):
    """Without a Sentinel password, the clients follow a move and a power cut, even that of the Sentinel that they listen to."""
    install_packages()
    with Pair(run, redis_with_sentinel()) as pair:
        pair.begin_on_alpha()
        clients = Clients(pair, password=None)
        for node in pair.nodes:
            start_sentinel(node, "--no-password")
            clients.wait("the Sentinel", lambda node=node: clients.direct(node, None).sentinel_masters())
        logs = [start_client(pair, library, node) for node in pair.nodes for library in ("ioredis", "node-redis")]
        await_writes(clients, logs, run.alpha)
        await_writes(clients, logs, move(pair))
        run.beta.power_cut()
        await_writes(clients, logs, run.alpha)
        run.beta.power_on()
        pair.settle("alpha")
