"""A pair of the last release lacks defaults="0.7". The package refuses it while it runs, and both ways that it names work."""
import shutil

import pytest

from harness.network import SERVICE
from harness.output import announce
from harness.packages import package_of
from harness.protect_steps import await_all_well, settle
from scenarios.units.servers import NGINX
from tools import wait_for

INSTALL = "dpkg --force-unsafe-io --install /root/newer.deb"
MARKING = "both nodes are upgraded"

pytestmark = pytest.mark.pair(release="bare", stage="off", installed=("nginx",), short_timers=True)


@pytest.fixture
def text(older, pair):
    """Starts the older pair, and returns its configuration."""
    for node in pair.both:
        shutil.copy(package_of(older), node.root + "/root/clusterd.deb")
    pair.install_and_boot()
    for node in pair.both:
        shutil.copy(pair.package, node.root + "/root/newer.deb")
    pair.flush()
    pair.setup("--service", "nginx")
    pair.alpha.sh("""clusterctl show config | sed 's/ defaults="0.7"//; 1a <!-- <cluster defaults="0.7"> -->' >git.xml
                     clusterctl apply --yes git.xml""")
    pair.await_online("nginx", on=pair.alpha)
    return pair.alpha.sh("cat git.xml")


def refusal_on(node):
    version = node.sh("clusterd --version")
    done = node.run(["sh", "-c", INSTALL], check=False)
    assert done.returncode != 0 and node.sh("clusterd --version") == version and node.status()
    assert "stop clusterd on both nodes" in done.stderr
    return done.stderr


def server_on(node):
    wait_for("an answer", lambda: NGINX.answers_at(SERVICE))
    return node.sh("systemctl show --value -p MainPID nginx")


def expect_a_stop_to_hold(pair, owner):
    owner.systemctl("stop", "nginx")
    wait_for("the hold", lambda: "stopped with systemctl" in owner.clusterctl("status", code=None), 30, 0.5)
    owner.systemctl("start", "nginx")
    pair.await_online("nginx", on=owner)


def test_step_of_the_refusal(pair, text):
    alpha, beta = pair.both
    assert "clusterctl apply --new-defaults" in refusal_on(alpha)
    announce("The drivers are not those of the installed version")
    alpha.sh("cd /usr/libexec/clusterd; cp cluster-agent newer; echo >>newer; mv newer cluster-agent")
    assert "systemctl restart clusterd" in refusal_on(alpha)
    alpha.systemctl("restart", "clusterd")
    announce("An update stops at the refusal, and continues after the step")
    await_all_well(pair)
    alpha.clusterctl("update", "--yes", "--reboot", "never", "--command", INSTALL, code=1)
    assert "--new-defaults" in alpha.sh("cat /var/lib/clusterd/update.log")
    alpha.clusterctl("apply --new-defaults --confirm 10min")
    assert "clusterctl confirm" in refusal_on(beta)
    alpha.clusterctl("confirm")
    alpha.clusterctl("update --resume")
    assert alpha.sh("clusterd --version") == beta.sh("clusterd --version") and "0.7.0" not in alpha.sh("clusterd --version")

    announce("The file without the attribute changes nothing")
    owner = pair.await_online("nginx")
    server = server_on(owner)
    alpha.clusterctl("apply --yes /root/git.xml")
    assert beta.sh("clusterctl show config") == text and server_on(owner) == server
    assert "already active" in alpha.clusterctl("apply --yes /root/git.xml") + alpha.clusterctl("apply --new-defaults")
    assert MARKING not in alpha.clusterctl("show config --history")
    expect_a_stop_to_hold(pair, owner)


def test_lone_survivor(pair, text):
    alpha, beta = pair.both
    with pair.expecting("takeover"):
        beta.power_cut()
        wait_for("a lone node", lambda: alpha.status()["role"] == "alone", 60, 0.5)
    refusal_on(alpha)
    alpha.sh(f"systemctl stop clusterd; {INSTALL}; systemctl start clusterd")
    pair.await_online("nginx", on=alpha)
    expect_a_stop_to_hold(pair, alpha)
    server = server_on(alpha)

    announce("The older peer returns, and leaves the configuration unmarked")
    beta.boot()
    pair.await_online("nginx", on=alpha)
    alpha.sh("echo '<!-- edited -->' >>git.xml; clusterctl apply --yes git.xml")
    text += "<!-- edited -->\n"
    assert beta.sh("clusterctl show config") == text
    refusal_on(beta)

    announce("It is upgraded too, and the leader adds the marker")
    beta.sh(f"systemctl stop clusterd; {INSTALL}; systemctl start clusterd")
    wait_for("the marker", lambda: MARKING in beta.sh("clusterctl show config --history"), 60, 0.5)
    await_all_well(pair)
    for node in pair.both:
        assert node.sh("clusterctl show config") == text
        wait_for("the file", lambda node=node: node.sh("cat /etc/clusterd/cluster.xml") == text)
        node.sh("""grep -rq "<cluster defaults = '0.7'" /var/lib/clusterd""")
    assert server_on(alpha) == server
    settle(alpha)
    with pair.expecting("takeover"):
        alpha.power_cut()
        pair.await_online("nginx", on=beta)
    assert server_on(beta)
