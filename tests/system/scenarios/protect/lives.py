"""Clients find all their state after `protect`, moves, a power cut, a reboot of both nodes and the hand-back."""
import pytest

from harness.application import options_for

from . import contained_applications as contained
from . import (dhcp, directory, file_server, jobs, linked_applications, mail, network, nfs, print_applications, proxy,
               share_applications, trial, untidy, vpn, web)
from .messaging import Mosquitto
from .own_unit import OwnUnit

pytestmark = pytest.mark.pair(stage="paired", short_timers=True)


def case(name, *kinds, **options):
    """Applications that use the same unit or account cannot share a pair."""
    options = options_for(*kinds) | {"shared_disks": len(kinds)} | options
    if options.get("storage") == "mirror":  # apt is too slow under emulation.
        options |= {"machines": "uml", "installed": options["on_alpha"], "on_alpha": (), "short_timers": False}
    return pytest.param(kinds, id=name, marks=pytest.mark.pair(**options))


def live(pair, kinds, is_short):
    apps = trial.protected(pair, *kinds, is_short=is_short)
    for step in (trial.power_cut, trial.reboots, trial.hand_back):
        step(pair, apps)


@pytest.mark.parametrize("kinds", [
    case("copies", Mosquitto),
    case("trixie", OwnUnit, release="trixie"),
    case("disk", OwnUnit, storage="shared-disk"),
    case("compose", contained.ComposeUnit),
    case("storage-mirror-mosquitto", Mosquitto, storage="mirror"),
    case("storage-mirror-own", OwnUnit, storage="mirror"),
    case("nfs-ganesha", nfs.Ganesha, storage="shared-disk"),
    case("nfs-ganesha-trixie", nfs.Ganesha, storage="shared-disk", release="trixie"),
    case("nfs-kernel", nfs.KernelNfs, storage="mirror"),
])
def test_short(pair, kinds):
    live(pair, kinds, is_short=True)


@pytest.mark.parametrize("kinds", [
    case("usual-office", Mosquitto, OwnUnit, file_server.Samba, jobs.SiteWithJobs, short_timers=False),
    case("usual-internet", directory.OpenLdap, network.Bind, mail.Mail, web.WordPress),
    case("usual-network", dhcp.Dhcp, vpn.OpenVpn, proxy.Squid, directory.FreeRadius),
    case("usual-untidy", untidy.Notes, untidy.DynamicUser, untidy.AddedMosquitto, fanotify=False),
    case("usual-linked", linked_applications.LogHost, linked_applications.Mailman),
    case("debian13", Mosquitto, directory.OpenLdap, network.Bind, mail.Mail, web.WordPress, release="trixie"),
    case("storage-disks", Mosquitto, OwnUnit, mail.Mail, storage="shared-disk"),
    case("cups-server", print_applications.ExistingServer, storage="shared-disk"),
    case("cups-printer", print_applications.NewPrinter),
    case("cups-queue", print_applications.OldQueue),
    case("engines", contained.ComposeProject, contained.ComposeUnit, contained.DockerUnit, contained.DockerContainer,
         contained.PodmanUnit, contained.PodmanContainer, contained.PodmanProject),
    case("engines-trixie", contained.ComposeProject, contained.ComposeUnit, contained.PodmanProject, contained.Quadlet,
         release="trixie"),
    case("samba-new", share_applications.NewShare, storage="shared-disk"),
    case("samba-old", share_applications.OldShare, storage="shared-disk"),
])
def test_whole(pair, kinds):
    live(pair, kinds, is_short=False)


@pytest.mark.pair(**options_for(nfs.GaneshaOnBoth), storage="shared-disk")
def test_two_nfs_servers_become_one(pair):
    trial.protected(pair, nfs.GaneshaOnBoth)
