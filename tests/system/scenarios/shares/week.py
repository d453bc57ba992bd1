"""An office's week on a pair of bare machines, with an administrator's commands and the kernel's cifs and NFS clients. What each
day has set up must still hold after every later move, power cut and replaced node.

All week, a writer saves and renames documents without fsync. In the end, each document whose save succeeded must be intact."""
import pytest

from harness.output import announce
from scenarios.shares import disk, domain, locks, printing, replacement, saves, users
from scenarios.shares.opening import PACKAGES, close_office, open_office
from scenarios.shares.site import Office

DAYS = {"users": users, "saves": saves, "domain": domain, "nfs": locks, "printer": printing, "disk": disk,
        "replacement": replacement}
pytestmark = [pytest.mark.load(1), pytest.mark.pair(release="bare", storage="shared-disk", short_timers=True)]


def play(pair, days):
    office = Office(pair)
    open_office(office)
    for each in days:
        announce(each.__doc__)
        each.day(office)
    close_office(office)


@pytest.mark.pair(installed=PACKAGES["opening"])
def test_saves_survive_a_power_cut(pair):
    office = Office(pair)
    open_office(office)
    office.power_cut()
    close_office(office)


@pytest.mark.parametrize((), [pytest.param(id=name, marks=pytest.mark.pair(release=name)) for name in ("bare", "trixie")])
def test_shared_disk(pair):
    play(pair, DAYS.values())


@pytest.mark.load(2)
@pytest.mark.pair(machines="uml", storage="mirror", short_timers=False, installed=sum(PACKAGES.values(), ("nfs-kernel-server",)))
def test_mirror(pair):
    """It needs an idle machine. On a busy one, Samba's checks are so slow that clusterd restarts the shares."""
    play(pair, DAYS.values())


@pytest.mark.pair(installed=PACKAGES["opening"])
@pytest.mark.parametrize("day", DAYS)
def test_day(pair, day):
    """It helps to examine a failure of the whole week."""
    play(pair, [DAYS[day]])
