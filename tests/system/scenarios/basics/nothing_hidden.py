"""The harness notices what it claims to notice."""
import pytest

from harness.network import SERVICE
from harness.pair import Pair
from tools import LabError, wait_for

HAS_FANOTIFY = "python3 -c 'import ctypes; print(ctypes.CDLL(None).fanotify_init(0, 0) >= 0)'"


def await_incident(pair, text):
    def is_found():
        pair.alpha.collect_events()
        return text in "\n".join(pair.incidents.unexpected())
    wait_for(f"the harness to notice '{text}'", is_found, limit=60, every=0.3)


@pytest.mark.system("Containers")
def test_incidents_fail_a_scenario(bin_dir):
    with pytest.raises(LabError, match="The scenario did not expect") as verdict, Pair(bin_dir, storage="shared-disk") as pair:
        pair.setup("--service", "nginx")
        assert not pair.incidents.unexpected()
        pair.alpha.systemctl("kill", "--signal=KILL", "nginx")
        await_incident(pair, "restarted (alpha)")
        pair.alpha.signal(pair.alpha.pids("clusterd-worker")[0], 9)
        await_incident(pair, "crash (alpha)")
        pair.await_online("nginx", on=pair.alpha)
        pair.beta.sh(f"systemctl stop clusterd; nft flush ruleset; ip address add {SERVICE}/24 dev eth0")
        await_incident(pair, f"both nodes have the address {SERVICE}")
        for node in pair.both:
            node.sh(f"mount {pair.unused_disks[0]} /mnt")
        await_incident(pair, "both nodes have mounted")
    assert verdict.value.__context__ is None, verdict.value.__context__


@pytest.mark.pair(stage="booted", storage="shared-disk")
@pytest.mark.parametrize((), [pytest.param(id=name, marks=pytest.mark.pair(release=name)) for name in ("host", "bare")])
def test_a_power_cut_loses_the_page_cache(pair):
    mount = f"mount {pair.unused_disks[0]} /srv"
    pair.alpha.sh(f"{mount}; for each in /root /srv; do echo flushed >$each/a; sync $each/a; echo cached >$each/b; done")
    pair.alpha.power_cut()
    pair.alpha.boot()
    assert pair.alpha.sh(f"{mount}; cat /root/[ab] /srv/[ab]").split() == ["flushed", "flushed"]


@pytest.mark.pair(stage="booted")
def test_containers_have_fanotify(pair):
    assert pair.alpha.sh(f"systemd-run --quiet --pipe --wait {HAS_FANOTIFY}") == "True\n"


@pytest.mark.pair(stage="booted")
def test_containers_cannot_set_the_clock(pair):
    """It only reads the capabilities, of the container's own processes and of a command that the harness runs there."""
    cap_sys_time, cap_sys_admin = 1 << 25, 1 << 21
    for process in ("1", "self"):
        bounding = int(pair.alpha.sh(f"grep CapBnd /proc/{process}/status").split()[1], 16)
        assert bounding & cap_sys_admin
        assert not bounding & cap_sys_time
