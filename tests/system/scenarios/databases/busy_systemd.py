"""systemd answers nobody while it reloads, which takes seconds on a busy machine. A new database waits for it."""
import pytest

from harness.old_managers import boot_without_servers
from harness.pair import Pair
from harness.votes import QUORUM
from scenarios.containers.web_group import cluster_with
from tools import wait_for

GROUP = '<group name="cache"><redis name="cache-server" data="/var/lib/redis" config="/etc/redis/redis.conf"/></group>'
RELOADS = "for _ in $(seq 12); do systemctl daemon-reload; sleep 0.1; done"

pytestmark = pytest.mark.pair(release="bare", alike=True, stage="off", installed=("redis-server",))


def start_reloads(pair: Pair) -> None:
    for node in pair.both:
        node.write("/etc/systemd/system-generators/slow", "#!/bin/sh\nsleep 1.5\n", 0o755)
        node.run(["systemd-run", "--unit", "reloads", "sh", "-c", RELOADS])


def install(pair: Pair) -> None:
    boot_without_servers(pair, *pair.both)
    for node in pair.both:
        node.install_clusterd()


def test_first_start_of_a_database(pair: Pair) -> None:
    install(pair)
    pair.configure(cluster_with(GROUP))
    for node in pair.both:
        node.start_clusterd()
    start_reloads(pair)
    pair.alpha.clusterctl("quorum", "init", QUORUM, "--cluster", "system")
    pair.await_online("cache")
    for node in pair.both:
        assert "the server did not start" not in node.sh("clusterctl events")


def test_a_new_database_is_no_foreign_server(pair: Pair) -> None:
    install(pair)
    idle = '<group name="idle"><dummy name="nothing"/></group>'
    pair.start(cluster_with(idle), "system")
    pair.await_online("idle")
    start_reloads(pair)
    pair.alpha.clusterctl("apply --yes -", input=cluster_with(idle + GROUP))
    pair.await_online("cache")


def test_a_slow_reload_is_not_repeated(pair: Pair) -> None:
    """The unit stands in for the server only after a reload, and each one takes longer than clusterd waits for it."""
    install(pair)
    pair.start(cluster_with(GROUP), "system")
    pair.await_online("cache")
    pair.alpha.write("/etc/systemd/system-generators/slow", "#!/bin/sh\nsleep 3\n", 0o755)
    pair.alpha.sh("rm /run/systemd/system/clusterd-hold-*")
    reloads = "journalctl -b _PID=1 | grep -c ' Reloading' || true"
    before = int(pair.alpha.sh(reloads))
    wait_for("a reload", lambda: int(pair.alpha.sh(reloads)) > before, 60, 1)
    pair.alpha.sh("systemctl daemon-reload")
    pair.alpha.clusterctl("offline cache")
    wait_for("the unit to show the stop", lambda: "inactive" in pair.alpha.sh("systemctl is-active redis-server || true"), 60, 1)
