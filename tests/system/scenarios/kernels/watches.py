"""On machines with a kernel too, the harness notices what it claims to notice."""
import pytest

from harness.network import SERVICE
from harness.pair import Pair
from scenarios.basics.nothing_hidden import await_incident
from scenarios.kernels.steps import app, start
from tools import LabError


@pytest.mark.load(1)
@pytest.mark.system("Emulated kernels")
@pytest.mark.parametrize("machines", ("uml", "qemu"))
def test_incidents_fail_a_scenario(bin_dir, machines):
    with (pytest.raises(LabError, match="The scenario did not expect") as verdict,
          Pair(bin_dir, machines=machines, release="bare", storage="shared-disk") as pair):
        start(pair, app('<process name="sleeper" command="/bin/sleep 1d"/>'))
        assert not pair.incidents.unexpected()
        pair.alpha.signal(pair.alpha.pids("sleep")[0], 9)
        await_incident(pair, "restarted (alpha)")
        for node in pair.both:
            # The attempt to connect announces the address.
            node.sh(f"ip address add {SERVICE}/24 dev eth0; mount {pair.unused_disks[0]} /srv\n"
                    f"! ssh -b {SERVICE} -oConnectTimeout=1 10.0.0.50")
        await_incident(pair, f"both nodes have the address {SERVICE}")
        await_incident(pair, "both nodes have mounted /srv")
    assert verdict.value.__context__ is None, verdict.value.__context__
