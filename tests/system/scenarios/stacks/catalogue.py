"""Each stack needs one command, keeps its state through a move and a power cut, and leaves both machines working."""
import re

import pytest

from harness.application import options_for
from harness.output import announce
from harness.protect_steps import audit, await_all_well, findings, install, move, protect, run_daily_jobs, store
from scenarios.protect import trial

from . import afterwards
from .applications import Gunicorn, Lemp, Redmine, Tomcat, TwoSites, Webmail

pytestmark = pytest.mark.pair(stage="paired", short_timers=True)
STACKS = {"lemp": Lemp, "two-sites": TwoSites, "gunicorn": Gunicorn, "webmail": Webmail, "tomcat": Tomcat, "redmine": Redmine}
AFTERWARDS = {Lemp: afterwards.slow_first_answer, Webmail: afterwards.mail_of_the_standby, Tomcat: afterwards.java_trust_store}
PACKAGES = r"dpkg-query -Wf '${Package}\n'"
PEOPLE = "awk -F: '$3 >= 1000 && $3 < 60000 { print $1 }' /etc/passwd"


def case(name, kind, **options):
    options = options_for(kind) | options
    if options.get("storage") == "mirror":  # apt is too slow under emulation.
        options |= {"machines": "uml", "installed": options["on_alpha"], "on_alpha": (), "short_timers": False}
    return pytest.param(kind, id=name, marks=pytest.mark.pair(**options))


def protect_with_one_command(app):
    """Some words in the applications' files are also the names of people who have nothing to do with them."""
    alpha, beta = app.pair.both
    app.add_neighbour()
    alpha.sh("useradd --no-user-group user; useradd test")
    install(app)
    packages = set(beta.sh(PACKAGES).split())
    announce(f"{app.group}: protect")
    screen = protect(app, *app.pair.storage_for(app.group), "--yes")
    assert re.search(r"is protected\. It has moved to beta and back", screen.splitlines()[-1])
    assert set(beta.sh(PACKAGES).split()) - packages <= set(alpha.sh(PACKAGES).split())
    assert isinstance(app, Webmail) or not {"user", "test"} & set(beta.sh(PEOPLE).split())  # Anybody may get mail.
    app.address = app.service_address


def live(app):
    pair = app.pair
    protect_with_one_command(app)
    await_all_well(pair)
    store(app, "before-the-move")
    move(app, pair.beta)
    audit(app)
    app.check_neighbour()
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


@pytest.mark.parametrize("kind", [case(f"{name}-{release}", kind, release=release)
                                  for release in ("bookworm", "trixie") for name, kind in STACKS.items()])
def test_stack(pair, kind):
    app = kind(pair, "10.0.0.101")
    live(app)
    if kind in AFTERWARDS:
        AFTERWARDS[kind](app)
        await_all_well(pair)
