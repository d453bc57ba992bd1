"""A hypervisor's backup freezes and thaws a node through qemu-guest-agent, while a client writes."""
import time

import pytest

from harness.output import say
from scenarios.matrix.judge import await_redundancy, await_service
from scenarios.matrix.sites import GROUP, Recommended

HYPERVISOR = """import json, socket, sys, time
agent = socket.socket(socket.AF_UNIX)
agent.connect("/run/agent")
lines = agent.makefile()
for order, pause in (("freeze", int(sys.argv[1])), ("thaw", 0)):
    agent.sendall(json.dumps({"execute": "guest-fsfreeze-" + order}).encode())
    print(json.loads(lines.readline())["return"])
    time.sleep(pause)
"""


@pytest.mark.load(1)
@pytest.mark.pair(**Recommended.options | {"stage": "off", "installed": ("python3", "qemu-guest-agent")})
def test_freeze(pair):
    """Container engines and snaps make such later bind mounts of the root filesystem."""
    site = Recommended(pair)
    client = site.clients[0]
    for node in pair.both:
        node.sh("systemd-run qemu-ga --method unix-listen --path /run/agent; mount --bind /opt /mnt")
    for node, seconds in ((pair.alpha, 2), (pair.beta, 2), (pair.alpha, 25), (pair.beta, 25)):
        assert await_redundancy(site, 300) is pair.alpha
        began = time.time()
        counts = node.run(["python3", "-c", HYPERVISOR, str(seconds)], timeout=120).stdout.split()
        assert counts == ["2" if node is pair.alpha else "1"] * 2
        await_service(site, 60)
        say(f"{node.name} was frozen for {seconds} s; the longest pause was {max(client.pauses(began, time.time())):.1f} s")
    assert await_redundancy(site) is pair.alpha
    assert len({write.server for write in client.writes}) == 1, "the server was restarted"
    written = {write.number for write in client.writes}
    pair.alpha.clusterctl("move", GROUP)
    await_service(site, 60)
    assert written <= client.read()
