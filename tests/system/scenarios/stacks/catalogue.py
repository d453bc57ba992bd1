"""Each stack needs one command, keeps its state through a move and a power cut, and leaves both machines working."""
import re

import pytest

from harness.application import options_for
from harness.mail_relay import Relay
from harness.output import announce
from harness.protect_steps import audit, await_all_well, findings, install, move, protect, replace_standby, run_daily_jobs, store
from scenarios.protect import trial

from . import afterwards
from .applications import Gunicorn, Lemp, Redmine, Tomcat, TwoSites, Webmail
from .receivers import ListServer, TicketSystem
from .services import check_services, install_services, reinstall

pytestmark = pytest.mark.pair(stage="paired", short_timers=True)
STACKS = {"lemp": Lemp, "two-sites": TwoSites, "gunicorn": Gunicorn, "webmail": Webmail, "tomcat": Tomcat, "redmine": Redmine,
          "lists": ListServer, "tickets": TicketSystem}
AFTERWARDS = {Lemp: afterwards.slow_first_answer, Tomcat: afterwards.java_trust_store}
PACKAGES = r"dpkg-query -Wf '${Package}\n'"
PEOPLE = "awk -F: '$3 >= 1000 && $3 < 60000 { print $1 }' /etc/passwd"


def case(name, kind, further=(), **options):
    options = options_for(kind) | options
    options["on_alpha"] += tuple(each for each in further if each not in options["on_alpha"])
    if options.get("storage") == "mirror":  # apt is too slow under emulation.
        options |= {"machines": "uml", "installed": options["on_alpha"], "on_alpha": (), "short_timers": False}
    return pytest.param(kind, id=name, marks=pytest.mark.pair(**options))


def protect_with_one_command(app, relay):
    """Some words in the applications' files are also the names of people who have nothing to do with them."""
    alpha, beta = app.pair.both
    app.add_neighbour()
    alpha.sh("useradd --no-user-group user; useradd test")
    install(app)
    if relay:
        install_services(app, relay)
    packages = set(beta.sh(PACKAGES).split())
    announce(f"{app.group}: protect")
    screen = protect(app, *app.pair.storage_for(app.group), "--yes")
    assert re.search(r"is protected\. It has moved to beta and back", screen.splitlines()[-1])
    assert set(beta.sh(PACKAGES).split()) - packages <= set(alpha.sh(PACKAGES).split())
    assert "/var/mail," in screen or not {"user", "test"} & set(beta.sh(PEOPLE).split())  # Anybody may get mail.
    app.address = app.service_address


def live(app, relay=None):
    pair = app.pair
    protect_with_one_command(app, relay)
    await_all_well(pair)
    store(app, "before-the-move")
    move(app, pair.beta)
    audit(app)
    app.check_neighbour()
    if relay:
        reinstall(app)
        check_services(app, relay, "after-the-move")
    run_daily_jobs(pair)
    announce("The owner reboots")
    pair.beta.power_off()
    trial.go_on([app], "after-the-reboot")
    assert not findings(pair.alpha, "data-missing")
    pair.boot(pair.beta)
    trial.power_cut(pair, [app])
    app.check_neighbour()


@pytest.mark.parametrize("kind", [case("copies", Lemp), case("mirror", Lemp, storage="mirror")])
def test_short(pair, kind):
    for node in pair.both * (pair.options.machines == "uml"):  # By default, MariaDB reserves more address space than that has.
        node.write("/etc/mysql/conf.d/small.cnf", "[mysqld]\nloose-innodb_buffer_pool_size_max=128M\n")
        node.sh("systemctl reset-failed; systemctl restart mariadb")
    live(kind(pair, "10.0.0.101"))


@pytest.mark.parametrize("kind", [case(f"{name}-{release}", kind, (*kind.agent.packages, "cron"), release=release)
                                  for release in ("bookworm", "trixie") for name, kind in STACKS.items()])
def test_stack(pair, kind):
    app, relay = kind(pair, "10.0.0.101"), pair.enter_context(Relay())
    live(app, relay)
    new = replace_standby(pair, app.owner())
    move(app, new)
    store(app, "on-the-new-machine")
    check_services(app, relay, "on-the-new-machine")
    if kind in AFTERWARDS:
        move(app, pair.beta)
        AFTERWARDS[kind](app)
        await_all_well(pair)
