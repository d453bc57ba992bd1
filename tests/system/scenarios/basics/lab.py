"""The scenarios of tests/lab, which bring their own namespaces, client and audit. `--lab NAME` plays any of them."""
import os
import shutil
import subprocess
import sys

import pytest

from harness import TOP
from harness.isolation import downloading, isolated
from tools import Skip, cgroup2_mount, dies_with_us, run

pytestmark = [pytest.mark.system("Namespaces"), pytest.mark.load(0.4)]
LAB = [sys.executable, "-B", f"{TOP}/tests/lab/lab.py"]
OPENSEARCH = os.environ.get("CLUSTERD_OPENSEARCH", "/var/cache/clusterd-tests/opensearch")
SELECTIONS = {
    "failover": "power_cut power_cut_ipv6 planned_move_warm why_tells",
    "split-brain": "link_cut link_and_disk_cut frozen_active_node guard_and_worker_killed",
    "no-vote": "power_cut_without_disk",
    "health-checks": "health_check_fails service_killed",
    "copies": "copy_moves_and_fails_over blackout_keeps_the_whole_upload",
    "reconfiguring": "applied_while_it_runs applied_on_trial",
    "clones": "clones/",
    "connections": "waiting_clients_are_reset_in_a_move waiting_clients_are_reset_after_a_power_cut",
    "monitoring": "metrics alerts",
    "api": "api_as_documented",
    "ocf": "ocf_agents",
    "api-address": "api_address_with_commands",
    "router": "address_lists_and_route_types recipe_nat_gateway",
    "streaming": "recipe_streaming_server",
    "sentinel": "sentinel_clients_follow_the_primary",
    "redis-presharded": "redis_presharded",
    "twemproxy": "redis_twemproxy",
    "redis-cluster": "redis_cluster",
}
DATABASES = ("postgres_random_faults", "mariadb_random_faults", "redis_random_faults")


@pytest.fixture
def call(bin_dir):
    """Runs a program of the lab, with its files in memory. The tmpfs of kernels before 6.6 lacks the direct I/O for that."""
    with isolated() as base:
        direct = run(["dd", "if=/dev/zero", f"of={base}/direct", "bs=4096", "count=1", "oflag=direct"], check=False)
        environment = os.environ | {"CLUSTERD_LAB_DIR": "/tmp" if direct.returncode else base, "CLUSTERD_OPENSEARCH": OPENSEARCH,
                                    "CLUSTERD_LAB_CGROUP": f"{cgroup2_mount()}/{os.path.basename(base)}"}

        def call(*command):
            code = subprocess.call([*command, "--bin", bin_dir], env=environment, preexec_fn=dies_with_us)
            if code == 77:
                raise Skip("this machine lacks something, which the scenario's output names")
            assert code == 0
        yield call
        subprocess.run([*LAB, "clean"], env=environment, check=True, stdout=subprocess.DEVNULL)


@pytest.fixture
def lab(call, logs):
    return lambda *arguments, under=(): call(*under, *LAB, "run", *arguments, "--logs", logs)


def pytest_generate_tests(metafunc):
    if metafunc.function is test_lab:
        metafunc.parametrize("name", metafunc.config.getoption("lab") or list(SELECTIONS))


def test_lab(lab, name):
    lab(*SELECTIONS.get(name, name).split())


def test_demo(call):
    call(sys.executable, "-B", f"{TOP}/tests/lab/demo.py")


@pytest.mark.load(0.7)
def test_databases(lab):
    lab("postgres_commits_wait_for_the_peer", *DATABASES)


@pytest.mark.load(0.7)
@pytest.mark.system("Namespaces, with the servers of Debian 13")
def test_databases_of_debian_13(lab):
    servers = [f"{TOP}/tests/servers/with", "debian13"]
    with downloading():
        subprocess.run([*servers, "true"], check=True)
    lab(*DATABASES, under=servers)


@pytest.mark.load(0.7)
def test_upgrade(lab, older):
    lab("upgraded_from_an_older_build", "lost_between_two_builds", "upgraded_databases/", "--older", older)


@pytest.mark.load(1)
def test_domain_controllers(lab):
    lab("recipe_domain_controllers")


@pytest.mark.load(1)
def test_search_server(lab):
    if not os.path.isdir(OPENSEARCH):
        if not shutil.which("micromamba"):
            raise Skip("micromamba is missing, which installs OpenSearch from conda-forge")
        with downloading():
            subprocess.run(["micromamba", "create", "-y", "-p", OPENSEARCH, "--override-channels", "-c", "conda-forge",
                            "opensearch"], check=True)
    lab("recipe_search_server")
