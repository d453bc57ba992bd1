"""A protected server lives through an administrator's routine as on a plain machine. No step knows a particular server."""
import pytest

from harness.protect_steps import run_daily_jobs

from .comparison import Comparison, exit_code, side_by_side
from .servers import NGINX, POSTFIX, SETS

# dpkg then believes that it has older versions, so apt has real upgrades to install.
AGEING = r"""for version in $(dpkg-query -Wf '${{Version}}\n' {} | sort -u); do
  V=$version perl -pi -e 's/(^Version: |= |<< )\Q$ENV{{V}}\E(?=\)|$)/$&~/g' /var/lib/dpkg/status; done
apt-get -s upgrade | grep ^Inst || exit"""
UNATTENDED = """echo 'Unattended-Upgrade::Origins-Pattern { "site=*"; }; Unattended-Upgrade::MinimalSteps "false";' \\
  >/etc/apt/apt.conf.d/60all
echo '$nrconf{restart} = "a";' >/etc/needrestart/conf.d/auto.conf
unattended-upgrade && ! apt-get -s upgrade | grep ^Inst && grep 'systemctl restart' /var/log/unattended-upgrades/*dpkg.log"""


def packages_of(servers):
    return " ".join(each.package for each in servers)


def protect_all(both):
    with both.act("protect"):
        for server in both.servers:
            both.run([server], f"f={server.settings}; {server.preparation}; systemctl restart {server.units}")
        both.run(both.servers, "apt-get -qq update", both.pair.beta)
        for server in both.servers:
            plan = both.owner.clusterctl("protect", *server.units.split(), "--group", server.name, "--address",
                                         both.addresses[server], "--storage", "copy", "--yes", "--no-test")
            if not server.pid_file and "/".join(server.settings.split("/")[:3]) not in plan:
                both.differs([server], "its settings do not follow it")
        both.await_calm()


def upgrade(both):
    with both.act("an upgrade on each node"):
        both.run(both.servers, AGEING.format(packages_of(both.servers)) + "; apt-get -y upgrade", both.pair.beta)


def other_installations(both):
    packages = packages_of(both.servers)
    with both.act("a reinstallation on each node"):
        both.run(both.servers, f"apt-get -y install --reinstall {packages}", both.pair.beta)
    with both.act("unattended-upgrades with needrestart"):
        both.run(both.servers, AGEING.format("libc6") + "\n" + UNATTENDED, both.pair.beta)


def routine(both):
    for verb in ("restart", "reload"):
        with both.act(f"a {verb}"):
            both.run_for_each(f"systemctl {verb} $units")
    for server in both.servers:
        if server.pid_file:  # Its package leaves that to the administrator, whom the status asks.
            exit_code(both.pair.beta, f"systemctl restart {server.units}")
    with both.act("logrotate"):
        both.run(both.servers, "logrotate --force /etc/logrotate.conf")
    with both.act("the daily jobs"):
        run_daily_jobs(both.pair)


def typo(both):
    with both.act("a typo and its correction"), both.pair.expecting("restarts-used-up"):
        both.run_for_each("echo '-= a typo \"' >>$f; systemctl restart $units")
        both.run_for_each("sleep 20; sed -i '$d' $f; systemctl reset-failed $units; systemctl restart $units")
        both.await_calm()
    assert "after a change of /etc/" in both.owner.journal()


def reboot(both, *machines):
    side_by_side(lambda machine: machine.power_off(), machines)
    both.pair.boot(*machines)
    both.await_calm()


def reboots(both):
    alpha, beta = both.pair.both
    with both.act("a reboot of the owner"):
        both.owner = beta
        reboot(both, alpha, both.plain)
    with both.act("a reboot of the other node"):
        both.owner = alpha
        reboot(both, beta)
    with both.act("a reboot of both nodes"), both.pair.expecting("takeover"):
        reboot(both, alpha, beta)
        for server in both.servers:
            exit_code(alpha, f"clusterctl move {server.name} alpha")


def hand_back(both):
    with both.act("the hand-back"):
        for server in both.servers:
            if exit_code(both.owner, f"clusterctl remove {server.name} --hand-back --yes") != 0:
                both.differs([server], "it has failed")
            both.addresses[server] = both.owner.address
    with both.act("a boot after the hand-back"), both.pair.expecting("takeover"):
        reboot(both, *both.pair.both)


def with_servers(release, servers, *tools):
    return pytest.mark.pair(release=release, stage="paired", short_timers=True, installed=tools, available=("--reinstall", "libc6"),
                            on_alpha=tuple(packages_of(servers).split()))


@pytest.mark.parametrize("servers", [
    pytest.param(servers, id=name, marks=with_servers(name[:-2], servers, "logrotate", "needrestart", "unattended-upgrades"))
    for name, servers in SETS.items()])
def test_servers(pair, servers):
    both = Comparison(pair, servers)
    for step in (protect_all, upgrade, other_installations, routine, typo, reboots, hand_back):
        step(both)
    both.judge()


@with_servers("bare", (POSTFIX, NGINX))
def test_short(pair):
    both = Comparison(pair, (POSTFIX, NGINX))
    for step in (protect_all, upgrade, typo, hand_back):
        step(both)
    both.judge()
