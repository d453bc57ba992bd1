"""Incidents of nginx and Redis are handled in the web console. The steps are in tests/browser/bad_day.test.mjs."""
import pytest

from harness.web_pair import set_up_nginx
from scenarios.console.chromium import Calls, drive


@pytest.mark.load(1)
@pytest.mark.pair(storage="shared-disk", short_timers=True)
def test_bad_day(pair):
    for node in pair.both:
        node.sh("rm /etc/apt/apt.conf.d/99no-sources")  # The script breaks apt's sources, and then empties them.
    set_up_nginx(pair)
    drive("bad_day", Calls(pair))
