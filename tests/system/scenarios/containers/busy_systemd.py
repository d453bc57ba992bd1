"""systemd answers nobody while it reloads, which takes seconds on a busy machine. A database's first start waits for it."""
import pytest

from harness.old_managers import boot_without_servers
from harness.pair import Pair
from harness.votes import QUORUM
from scenarios.containers.web_group import cluster_with

GROUP = '<group name="cache"><redis name="cache-server" data="/var/lib/redis" config="/etc/redis/redis.conf"/></group>'
RELOADS = "for _ in 1 2 3 4 5 6; do systemctl daemon-reload; sleep 0.1; done"


@pytest.mark.pair(release="bare", alike=True, stage="off", installed=("redis-server",))
def test_first_start_of_a_database(pair: Pair) -> None:
    alpha, beta = pair.both
    boot_without_servers(pair, alpha, beta)
    for node in pair.both:
        node.install_clusterd()
    pair.configure(cluster_with(GROUP))
    for node in pair.both:
        node.start_clusterd()
        node.write("/etc/systemd/system-generators/slow", "#!/bin/sh\nsleep 1.5\n", 0o755)
    for node in pair.both:
        node.run(["systemd-run", "--unit", "reloads", "sh", "-c", RELOADS])
    alpha.clusterctl("quorum", "init", QUORUM, "--cluster", "system")
    pair.await_online("cache")
    for node in pair.both:
        assert "the server did not start" not in node.sh("clusterctl events")
