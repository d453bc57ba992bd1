"""A unit's own settings hold, its condition fails closed, and an administrator's act is no failure."""
import pytest

from harness.protect_steps import await_all_well, findings, settle
from tools import wait_for

from .comparison import side_by_side

pytestmark = pytest.mark.pair(stage="paired", short_timers=True)
on_each_release = pytest.mark.parametrize(
    "release", [pytest.param(each, marks=pytest.mark.pair(release=each)) for each in ("bookworm", "trixie")])
SLEEPER = "ExecStart=/bin/sleep infinity\n"
WORK = "/bin/bash -c 'while ((SECONDS < 260)); do for i in {1..9000}; do :; done; sleep 1; done'"


def configure(pair, attributes=None, **units):
    """Each unit gets a group of its name on alpha, with the resource NAME-server."""
    groups = ""
    for name, lines in units.items():
        for node in pair.both:
            node.write(f"/usr/lib/systemd/system/{name}.service", f"[Service]\n{lines}\n[Install]\nWantedBy=multi-user.target\n")
        groups += (f'<group name="{name}" preferred="alpha"><service name="{name}-server" unit="{name}.service" manual-stop="hold" '
                   f'fault-follows="restart" {(attributes or {}).get(name, "")}/></group>')
    xml = pair.alpha.sh("clusterctl show config").replace("</cluster>", groups + "</cluster>")
    pair.alpha.clusterctl("apply", "-", "--yes", input=xml)
    for name in units:
        pair.await_online(name, on=pair.alpha)
        wait_for("the end of the probation", lambda name=name: "probation" not in pair.alpha.group(name)["resources"][0], 90, 1)
    for node in pair.both:
        wait_for("enabled units", lambda node=node: all(shown(node, name, "UnitFileState") == "enabled" for name in units))
    settle(pair.alpha)


def shown(node, unit, name="ActiveState"):
    return node.systemctl("show", "--value", "-p", name, unit).stdout.strip()


def edit(node, unit, lines):
    node.write(f"/etc/systemd/system/{unit}.service.d/override.conf", f"[Service]\n{lines}\n")
    node.systemctl("daemon-reload")


@pytest.mark.load(0.1)
@pytest.mark.pair(release="bare")
def test_timeouts(pair):
    alpha, beta = pair.both
    names = ("saver", "recovery", "idler", "limited", "brief")
    configure(pair, {"limited": 'offline-timeout="5s"'}, **dict.fromkeys(names, SLEEPER))
    for node in pair.both:
        edit(node, "saver", "TimeoutStopSec=15min\nExecStop=/bin/sh -c 'sleep 200; touch /root/saved'")
        edit(node, "recovery", f"TimeoutStartSec=infinity\nExecStartPre={WORK}")
        edit(node, "brief", "TimeoutStopSec=3\nExecStop=/bin/sleep infinity")
        for name in ("idler", "limited"):
            edit(node, name, "TimeoutStopSec=infinity\nExecStop=/bin/sleep infinity")
    screens = side_by_side(lambda name: beta.clusterctl("move", name, "beta", timeout=600), names)
    assert ["was killed" in " ".join(each.split()) for each in screens] == [False, False, True, True, True]
    alpha.sh("test -e /root/saved")
    assert shown(beta, "recovery") == "active"


@on_each_release
def test_restarts(pair, release):
    alpha, beta = pair.both
    configure(pair, worker="Restart=always\nRestartSec=2\nExecStart=/bin/sleep 1", later=SLEEPER,
              crasher="Restart=on-failure\nRestartSec=3\nExecStart=/bin/sh -c 'test ! -e /root/fault && exec sleep infinity'",
              slow=SLEEPER + "ExecStop=/bin/sleep 5")
    for disturbance in ("daemon-reload", "reload clusterd", "daemon-reexec"):
        alpha.sh(f"systemctl restart slow & sleep 1; systemctl {disturbance}; wait $! || test '{disturbance}' = daemon-reexec")
        pair.await_online("slow", on=alpha)
        alpha.sh(f"systemctl stop --no-block slow; sleep 1; systemctl {disturbance}; sleep 6")
        assert shown(alpha, "slow") == "inactive" and findings(alpha, "unit-held"), release
        alpha.systemctl("start", "slow")
    assert int(shown(alpha, "worker", "NRestarts")) > 4
    assert shown(alpha, "later", "TimeoutStopUSec") == "3min"
    alpha.sh("sed -i '1a TimeoutStopSec=15min' /usr/lib/systemd/system/later.service")
    edit(alpha, "later", "Restart=always")
    wait_for("the unit's own timeout", lambda: shown(alpha, "later", "TimeoutStopUSec") == "15min")
    with pair.expecting("restarted"):
        for _ in range(4):
            alpha.sh("sleep 6; systemctl kill --signal KILL later")
        wait_for("systemd's restarts", lambda: shown(alpha, "later", "NRestarts") == "4")
        wait_for("the count", lambda: "crashed 4 times" in str(findings(alpha, "resource-restarted")))
        assert "systemd restarts it" in " ".join(alpha.clusterctl("why later").split())
    with pair.expecting("restarted", "restarts-used-up", "failover"):
        alpha.sh("touch /root/fault; systemctl kill --signal KILL crasher")
        pair.await_online("crasher", on=beta)
        alpha.sh("rm /root/fault")
    with pair.expecting("takeover", "permit-ended", "crash"):
        before = shown(alpha, "later", "ExecMainStartTimestampMonotonic")
        for pid in alpha.pids("cluster-agent", "clusterd-worker"):
            alpha.sh(f"kill -STOP {pid}")
        wait_for("the takeover", lambda: shown(beta, "later") == "active", 60)
        assert shown(alpha, "later", "ExecMainStartTimestampMonotonic") in (before, "0") and shown(alpha, "later") != "active"
        alpha.power_cut(at_once=True)


def reboot(pair, node):
    node.power_off()
    node.boot()
    pair.await_online("usual")


@on_each_release
def test_condition_and_holds(pair, release):
    alpha, beta = pair.both
    names = ("usual", "disabled", "masked")
    configure(pair, **dict.fromkeys(names, SLEEPER))
    process = shown(alpha, "usual", "MainPID")
    alpha.systemctl("isolate", "multi-user.target")
    assert shown(alpha, "usual", "MainPID") == process
    alpha.sh("eval $(apt-config shell D Dir::Bin::dpkg/f); $D --version")

    beta.sh("systemctl disable --now clusterd; systemctl revert usual; systemctl start usual")
    assert shown(beta, "usual") == "inactive"
    beta.power_off()
    beta.boot()
    assert {shown(beta, name) for name in names} == {"inactive"}, release
    beta.sh("systemctl enable --now clusterd")
    alpha.systemctl("revert", "usual")
    await_all_well(pair)

    alpha.sh("systemctl disable --now disabled; systemctl mask --now masked; systemctl stop usual")
    for node in pair.both:
        reboot(pair, node)
        assert "active" not in {shown(each, name) for each in pair.both for name in names[1:]}
        assert str(findings(node, "unit-held")).count("disabled or masked on alpha") == 2
    alpha.clusterctl("status")
    alpha.sh("systemctl unmask masked")
    wait_for("the starts", lambda: alpha.sh("systemctl enable --now disabled masked; systemctl is-active masked"), 60, 1)
    await_all_well(pair)

    alpha.sh("clusterctl offline usual-server; clusterctl maintenance on usual; sleep 1; systemctl start usual")
    assert shown(alpha, "usual") == "inactive"
    alpha.clusterctl("maintenance off usual")
    beta.systemctl("mask", "usual")
    alpha.clusterctl("remove", "usual", "--yes")
    wait_for("the release", lambda: beta.sh("test ! -e /etc/systemd/system.attached/usual.service.d; systemctl unmask usual; echo"))
    wait_for("a disabled unit", lambda: {shown(node, "usual", "UnitFileState") for node in pair.both} == {"disabled"})
    beta.sh("dpkg --remove clusterd; test ! -e /etc/systemd/system.attached")
    assert shown(beta, "masked", "UnitFileState") == "disabled"


@pytest.mark.pair(release="bare")
def test_fault_is_corrected_where_it_began(pair):
    configure(pair, shop="ExecStartPre=/bin/test ! -e /root/fault\n" + SLEEPER)
    with pair.expecting("restarted", "restarts-used-up", "failover"):
        pair.beta.sh("touch /root/fault")
        pair.alpha.sh("touch /root/fault; ! systemctl restart shop")
        wait_for("the fault to have followed", lambda: findings(pair.alpha, "fault-follows"), 120, 1)
        pair.alpha.clusterctl("status")
        pair.alpha.sh("rm /root/fault; systemctl restart shop")
        pair.await_online("shop", on=pair.alpha)


MEANWHILE = """#!/bin/sh
swap() { /bin/systemctl --quiet --no-reload enable "$1"; /bin/systemctl --quiet --no-reload disable "$2"; }
case "$*" in
  "enable --no-reload -- shop.service") swap first second ;;
  "disable --no-reload -- shop.service") swap second first ;;
esac
exec /bin/systemctl "$@"
"""


@on_each_release
def test_other_units_keep_their_state(pair, release):
    """While clusterd enables or disables a unit that has Also=, somebody enables one further unit and disables another."""
    beta, others, folder = pair.beta, ("helper", "first", "second"), "/etc/systemd/system.attached/shop.service.d"
    for node in pair.both:
        for name in others:
            node.write(f"/usr/lib/systemd/system/{name}.service", f"[Service]\n{SLEEPER}[Install]\nWantedBy=multi-user.target\n")
    beta.write("/usr/local/bin/systemctl", MEANWHILE)
    beta.sh("chmod +x /usr/local/bin/systemctl; systemctl enable second")

    def enabled():
        return [name for name in ("shop", *others) if beta.systemctl("is-enabled", name, check=False).returncode == 0]

    configure(pair, shop=SLEEPER + "[Install]\nAlso=helper.service")
    wait_for("the record", lambda: beta.sh(f"cat {folder}/zzz-clusterd-enabled"))
    assert enabled() == ["shop", "first"], release
    beta.systemctl("enable", "helper")
    pair.alpha.clusterctl("remove", "shop", "--yes")
    wait_for("the release", lambda: beta.sh(f"test ! -e {folder}; echo"))
    assert enabled() == ["helper", "second"]
