"""Nothing on the machine ends clusterd while its permit is valid."""
import time

from scenarios.kernels.steps import app, start
from tools import wait_for


def test_stall_within_the_permit(pair):
    """The stall is longer than the unit's WatchdogSec. A container may be unable to lower an OOM score, so this one is raised."""
    alpha = pair.alpha
    alpha.write("/etc/systemd/system/clusterd.service.d/score.conf", "[Service]\nOOMScoreAdjust=7\n")
    start(pair, app('<process name="sleeper" command="/usr/bin/sleep infinity"/>'), permit_s=40)
    (guard,), (worker,), (sleeper,) = map(alpha.pids, ("clusterd", "clusterd-worker", "sleep"))
    scores = [alpha.sh(f"cat /proc/{pid}/oom_score_adj") for pid in (guard, worker, sleeper)]
    assert scores == ["7\n", "7\n", "0\n"]
    wait_for("systemd to learn of the permit", lambda: alpha.unit("WatchdogUSec")["WatchdogUSec"] != "10s", 60, 1)
    alpha.sh(f"kill -STOP {guard} {worker}")
    time.sleep(18)
    alpha.sh(f"kill -CONT {guard} {worker}")
    pair.await_online("app", on=alpha)
    assert (alpha.main_pid(), alpha.pids("sleep")) == (guard, [sleeper])
