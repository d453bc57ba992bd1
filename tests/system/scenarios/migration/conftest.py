"""The fixture of the cut-overs."""
import pytest

from harness.old_managers import WITH_PACEMAKER, start_manager

PACKAGES = {"keepalived": ("keepalived", "haproxy"), "pacemaker": WITH_PACEMAKER}


@pytest.fixture(params=[pytest.param(name, marks=pytest.mark.pair(release="bare", alike=True, stage="off", installed=packages))
                        for name, packages in PACKAGES.items()])
def manager(request, pair):
    """The name of the cluster manager that runs the site."""
    start_manager(pair, request.param)
    return request.param
