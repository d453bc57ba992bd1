"""A unit's own settings hold, its condition fails closed, and an administrator's act is no failure."""
import time

import pytest

from harness.output import say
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
        process = shown(alpha, "later", "MainPID")
        for pid in alpha.pids("cluster-agent", "clusterd-worker"):
            alpha.sh(f"kill -STOP {pid}")
        wait_for("the takeover", lambda: shown(beta, "later") == "active", 60)
        assert shown(alpha, "later", "MainPID") == process and alpha.is_frozen(process)
        alpha.sh(f"kill -KILL {process}")
        wait_for("systemd's restart to be refused", lambda: shown(alpha, "later", "ConditionResult") == "no")
        assert shown(alpha, "later", "MainPID") == "0"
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


SYSTEM = "BindReadOnlyPaths=/usr /lib -/lib64\n"
# These hide the shell or the markers from ExecCondition=, so the cluster restarts the unit.
HIDING = {"empty-root": "TemporaryFileSystem=/:ro\n" + SYSTEM, "empty-run": "TemporaryFileSystem=/run\n",
          "other-run": "BindPaths=/srv:/run/clusterd\n"}
SANDBOXES = {"forbidden": "InaccessiblePaths=/run/clusterd /bin/sh\nNoExecPaths=/\nExecPaths=/usr/bin/sleep /usr/lib\n",
             "stranger": "DynamicUser=yes\nPrivateUsers=yes\nProtectHome=tmpfs\nTemporaryFileSystem=/var:ro\n" + SYSTEM}


@on_each_release
def test_restarts_in_a_sandbox(pair, release):
    alpha, units = pair.alpha, HIDING | SANDBOXES
    configure(pair, **{name: lines + "Restart=always\nExecStart=/usr/bin/sleep infinity" for name, lines in units.items()})
    before = {name: shown(alpha, name, "MainPID") for name in units}
    with pair.expecting("restarted"):
        alpha.sh("kill -KILL " + " ".join(before.values()))
        for name in units:
            wait_for(f"the restart of {name}", lambda name=name: shown(alpha, name, "MainPID") not in ("0", before[name]))
            pair.await_online(name, on=alpha)
    assert {name for name in units if shown(alpha, name, "NRestarts") == "1"} == set(SANDBOXES), release


def write_units(pair, **units):
    for node in pair.both:
        for name, text in units.items():
            node.write(f"/usr/lib/systemd/system/{name}", text)


def running(node, *names):
    return [name for name in names if shown(node, name) == "active"]


@on_each_release
def test_boot_of_the_standby(pair, release):
    (alpha, beta), others = pair.both, ("migration", "worker", "monitor")
    write_units(pair, **{"migration.service": "[Service]\nType=oneshot\nRemainAfterExit=yes\nExecStart=/bin/true\n",
                         "worker.service": "[Service]\n" + SLEEPER,
                         "monitor.service": f"[Service]\n{SLEEPER}[Install]\nWantedBy=multi-user.target\n",
                         "suite.target": "[Install]\nWantedBy=multi-user.target\n"})
    configure(pair, shop=SLEEPER + "[Unit]\nRequires=migration.service\nWants=worker.service monitor.service\n"
                                   "[Install]\nWantedBy=suite.target")
    beta.sh("systemctl enable monitor suite.target")
    beta.power_off()
    beta.boot()
    await_all_well(pair)
    assert running(beta, "shop", *others) == ["monitor"], release
    assert shown(beta, "shop", "UnitFileState") == "enabled"
    alpha.clusterctl("move shop beta")
    assert running(beta, *others) == list(others)
    process = shown(beta, "shop", "MainPID")
    beta.sh("systemctl isolate multi-user.target; systemctl stop shop; systemctl start suite.target")
    wait_for("the target's member", lambda: shown(beta, "shop", "MainPID") not in ("0", process))


@on_each_release
def test_masked_daemon_is_killed(pair, release):
    alpha, beta = pair.both
    configure(pair, shop="Restart=always\n" + SLEEPER)
    with pair.expecting("crash", "takeover"):
        alpha.sh(f"systemctl mask clusterd; kill -KILL {alpha.main_pid()}")
        wait_for("the takeover", lambda: running(beta, "shop"))
        assert shown(alpha, "shop", "MainPID") == "0", release
        assert alpha.systemctl("start", "clusterd", check=False).returncode != 0
        alpha.sh("systemctl unmask clusterd; systemctl start clusterd")
        assert shown(alpha, "clusterd-clean-up", "LoadState") == "not-found"
        pair.await_online("shop", on=beta)
        settle(beta)
        beta.systemctl("mask", "--now", "clusterd")
        wait_for("the move", lambda: running(alpha, "shop"))
        assert shown(beta, "shop", "MainPID") == "0"


@pytest.mark.pair(release="bare")
def test_stop_that_spreads(pair):
    """The clean-up after a crash also stops the parts of a unit. Only the stop that a person has ordered is a hold."""
    alpha = pair.alpha
    configure(pair, {"part": 'isolate="yes"'}, shop=SLEEPER, part=SLEEPER + "[Unit]\nPartOf=shop.service")
    driver = alpha.sh("pgrep -f 'cluster-agent r-part-serve[r]'").strip()
    before = {name: shown(alpha, name, "MainPID") for name in ("shop", "part")}
    with pair.expecting("restarted"):
        # The part's driver looks only when the other unit runs again, as on a busy machine.
        alpha.sh(f"""kill -STOP {driver}; kill -KILL {before['shop']}
            until systemctl show -P MainPID shop | grep -qvx -e 0 -e {before['shop']}; do sleep 0.02; done
            kill -CONT {driver}""", 30)
        wait_for("the part to run again", lambda: shown(alpha, "part", "MainPID") not in ("0", before["part"]))
        pair.await_online("part", on=alpha)
    assert not findings(alpha, "unit-held")
    alpha.systemctl("stop", "part")
    wait_for("the hold", lambda: findings(alpha, "unit-held"))
    with pair.expecting("restarted"):
        process = shown(alpha, "shop", "MainPID")
        alpha.sh(f"kill -KILL {process}")
        wait_for("the restart", lambda: shown(alpha, "shop", "MainPID") not in ("0", process))
        pair.await_online("shop", on=alpha)
    assert findings(alpha, "unit-held") and not running(alpha, "part")


@on_each_release
def test_rescue_mode_and_forced_reboot(pair, release):
    alpha, beta = pair.both
    write_units(pair, **{"door.socket": "[Socket]\nListenStream=7002\n[Install]\nWantedBy=sockets.target\n",
                         "door.service": "[Service]\n" + SLEEPER, "helper.service": "[Service]\n" + SLEEPER})
    configure(pair, shop=SLEEPER + "[Unit]\nRequires=helper.service")
    xml = alpha.sh("clusterctl show config").replace('<service ', '<service name="door" unit="door.socket"/><service ')
    alpha.clusterctl("apply", "-", "--yes", input=xml)
    wait_for("the socket", lambda: running(alpha, "door.socket"))
    for node in pair.both:  # A container has no console for the shell.
        for mode in ("rescue", "emergency"):
            edit(node, mode, "StandardInput=null\nExecStart=\n" + SLEEPER)

    def await_move(order, to):
        began = time.monotonic()
        pair.other(to).systemctl(*order.split(), check=False)
        wait_for("the move", lambda: len(running(to, "shop", "door.socket")) == 2, 40)
        say(f"After 'systemctl {order}' on {release}, the group ran again in {time.monotonic() - began:.1f} s.")

    for mode, node in (("rescue", alpha), ("emergency", beta)):
        settle(node)
        await_move(f"{mode} --no-block", pair.other(node))
        wait_for(f"the {mode} mode", lambda mode=mode, node=node: running(node, mode + ".target"))
        node.systemctl("default")
        pair.await_online("shop", on=pair.other(node))
    settle(alpha)
    with pair.expecting("takeover"):
        await_move("reboot --force", beta)
        alpha.nspawn.wait(timeout=20)
