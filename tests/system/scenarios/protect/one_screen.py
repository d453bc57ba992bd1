"""Five applications on one screen: each fault has one entry and one mail, and every screen gives the same verdict."""
import email
import email.policy
from typing import Any

import pytest

from harness.machine import Machine
from harness.network import CLIENT
from harness.page_player import CONTROL
from harness.pair import Pair
from harness.protect_steps import await_all_well, findings, settle
from harness.terminal import Terminal
from tools import wait_for

APPLICATIONS = ("shop", "wiki", "tickets", "photos", "billing")
# A trial's sandbox has no socket of clusterd, so the file `broken` spoils only a real start.
SERVER = """#!/bin/sh
if [ -S /run/clusterd/clusterd.sock ] && [ -e /run/broken-$1 ]; then echo "the licence server refuses this machine" >&2; exit 1; fi
exec busybox httpd -f -p $2 -h /var/lib/$1
"""
FILL = "for size in 1G 64M 4M 256K 16K; do while fallocate -l $size $(mktemp /var/filler.XXXXXX); do :; done; done 2>/dev/null"

pytestmark = pytest.mark.pair(release="bare", installed=("busybox",), stage="paired", short_timers=True)


class Mailbox:
    def __init__(self, pair: Pair) -> None:
        self.texts: list[str] = []
        server = pytest.importorskip("aiosmtpd.controller").Controller(self, CLIENT, 25, server_hostname="mail", ready_timeout=60)
        server.start()
        pair.callback(server.stop)
        alert = f'<alert mail="ops@example.com" smtp="smtp://{CLIENT}"/>'
        pair.alpha.write("/root/new.xml", pair.alpha.sh("clusterctl show config").replace("<group ", alert + "<group ", 1))
        pair.alpha.clusterctl("apply /root/new.xml --yes")

    async def handle_DATA(self, _server: Any, _session: Any, envelope: Any) -> str:
        text = email.message_from_bytes(envelope.content, policy=email.policy.default).get_content()
        if not any(code in text for code in Machine.usual_warnings):
            self.texts.append(text)
        return "250 OK"


def protect(pair: Pair, name: str, *options: str) -> str:
    number = APPLICATIONS.index(name)
    pair.alpha.write(f"/opt/{name}/server", SERVER, 0o755)
    pair.alpha.write(f"/var/lib/{name}/index.html", name)
    pair.alpha.write(f"/etc/systemd/system/{name}.service",
                     f"[Service]\nStateDirectory={name}\nExecStart=/opt/{name}/server {name} {8080 + number}\n")
    pair.alpha.sh(f"systemctl daemon-reload; systemctl start {name}")
    return pair.alpha.clusterctl("protect", name, "--address", f"10.0.0.{101 + number}", "--storage", "copy", "--yes", *options)


def screen(node: Machine, *command: str) -> str:
    terminal = Terminal(node, ["sh", "-c", 'stty rows 24; clusterctl "$@" || :', "sh", *(command or ["status"])])
    terminal.finish(0)
    text = CONTROL.sub("", terminal.screen)
    assert len(text.splitlines()) < 24 and max(map(len, text.splitlines())) <= 100
    return text


def await_answer(node: Machine, answer: str, groups: tuple[str, ...] = APPLICATIONS) -> None:
    def answers() -> set[str]:
        return {each["failover"]["answer"] for each in node.status()["groups"] if each["name"] in groups}
    wait_for(f"the verdict '{answer}'", lambda: answers() == {answer}, limit=120, every=1)


def fill_standby(pair: Pair) -> None:
    pair.beta.sh(FILL)
    pair.alpha.sh("\n".join(f"head -c 2M /dev/urandom > /var/lib/{name}/upload" for name in APPLICATIONS))
    await_answer(pair.alpha, "no")


def fail_move(pair: Pair) -> None:
    pair.beta.sh("touch /run/broken-shop")
    with pair.expecting("restarted", "restarts-used-up", "failover"):
        pair.alpha.clusterctl("move shop", code=1)
        pair.await_online("shop", on=pair.alpha)


def test_five_applications(pair: Pair) -> None:
    alpha, beta = pair.both
    for name in APPLICATIONS:
        assert "Fails over automatically" in protect(pair, name, "--no-test")
    settle(alpha)
    await_all_well(pair)
    await_answer(alpha, "automatic")
    assert screen(alpha).count("at most 30 s of writes") == len(APPLICATIONS)

    mailbox = Mailbox(pair)
    fill_standby(pair)
    wait_for("the last consequence", lambda: "has been outdated since" in alpha.sh("clusterctl events"), limit=60, every=1)
    for text in (screen(alpha), screen(beta), screen(alpha, "check-standby")):
        assert text.lower().count("free some") == 1 and "copy of" not in text
    assert len(findings(alpha, "outdated-replica")) == len(APPLICATIONS)
    wait_for("the mail", lambda: mailbox.texts)
    assert len(mailbox.texts) == 1 and ", ".join(sorted(APPLICATIONS)) in mailbox.texts[0], mailbox.texts
    beta.sh("rm /var/filler.*")
    settle(alpha)

    fail_move(pair)
    for _ in range(2):
        assert "shop: Failover at risk" in alpha.clusterctl("check-standby", code=1)
    assert "start failed" in screen(alpha)
    beta.sh("rm /run/broken-shop")
    alpha.clusterctl("move shop")
    await_answer(beta, "automatic")

    alpha.clusterctl("maintenance on wiki")  # Otherwise the group leaves the full disk by itself.
    with pair.expecting("failover", "healthier-node"):
        alpha.sh("fallocate -l $(($(df --output=avail /var | tail -1) - 4000))K /var/filler")
        wait_for("a failure", lambda: alpha.status()["diagnosis"]["severity"] == "error", limit=60, every=0.5)
        assert "clusterctl move" in " ".join(screen(alpha).split())
        pair.await_online("billing", on=beta)


def test_mail_of_a_power_cut(pair: Pair) -> None:
    protect(pair, "shop", "--no-test")
    settle(pair.alpha)
    mailbox = Mailbox(pair)
    pair.alpha.power_cut()
    wait_for("the problem's mail", lambda: any("kind: problem" in text for text in mailbox.texts), limit=60, every=1)
    print(*mailbox.texts, sep="\n----\n")
    takeover, = (text for text in mailbox.texts if "kind: takeover" in text)
    assert "group: main shop" in takeover and "running without the other node" in takeover
    assert len(findings(pair.beta, "data-missing")) == 2 and screen(pair.beta).count("has taken over") == 1


def test_a_loss_begins_before_the_copy_is_outdated(pair: Pair) -> None:
    alpha, beta = pair.both
    protect(pair, "shop", "--no-test")
    settle(alpha)
    beta.power_off()
    alpha.sh("echo order > /var/lib/shop/early")
    wait_for("the mark", lambda: findings(alpha, "outdated-replica"), limit=60, every=1)
    alpha.power_cut(at_once=True)
    beta.boot()
    pair.await_online("main", on=beta)
    assert "and perhaps some earlier ones" in " ".join(screen(beta).split())
    assert "up to 30 s of earlier writes" in beta.sh("echo lib-shop-data | clusterctl copy accept-loss lib-shop-data 2>&1")
    pair.await_online("shop", on=beta)
    assert beta.sh("ls /var/lib/shop").split() == ["index.html"]


def test_data_that_was_left_out(pair: Pair) -> None:
    alpha, beta = pair.both

    def await_loss(loss: str) -> None:
        wait_for(f"the loss '{loss}'", lambda: all(node.group("shop")["failover"]["loss"] == loss for node in pair.both), every=1)

    beta.write("/var/lib/shop/index.html", "shop")  # Without a front page, its trial start would fail.
    assert "automatically. A failover loses unprotected state" in protect(pair, "shop", "--without", "/var/lib/shop")
    await_loss("unprotected-state")
    beta.systemctl("restart", "clusterd")
    settle(alpha)
    await_all_well(pair)
    await_loss("unprotected-state")
    for node in pair.both:
        assert "unprotected state" in screen(node) and "/var/lib/shop" not in str(node.status()["warnings"])
        for text in (screen(node, "status", "shop"), screen(node, "check-standby")):
            assert "automatically. A failover loses unprotected state. You have left out /var/lib/shop." in " ".join(text.split())
    for node in (beta, alpha):
        alpha.clusterctl("move", "shop", node.name)
        assert {each.group("shop")["failover"]["loss"] for each in pair.both} == {"unprotected-state"}
        settle(alpha)
    alpha.clusterctl("protect shop --with /var/lib/shop --storage copy --yes --no-test")
    await_loss("recent-writes")


def test_a_plan_with_an_open_risk(pair: Pair) -> None:
    alpha = pair.alpha
    alpha.write("/home/shop-keys/front", "key")
    alpha.write("/etc/clusterd/applications/shop.xml",
                '<application units="shop.service"><unprotected path="/home/*-keys"/></application>')
    assert "Failover at risk" in protect(pair, "shop")
    wait_for("the warning", lambda: findings(alpha, "state-unprotected"), limit=120, every=1)
    await_answer(alpha, "at-risk", ("shop",))
    alpha.clusterctl("protect shop --without /home/shop-keys --yes --no-test")
    await_answer(alpha, "automatic", ("shop",))


@pytest.mark.pair(vote="gateway")
def test_only_a_router(pair: Pair) -> None:
    alpha, beta = pair.both
    plan = protect(pair, "shop", "--no-test")
    settle(alpha)
    await_answer(beta, "manual", ("shop",))
    for text in (plan, screen(alpha), screen(beta, "status", "shop"), screen(alpha, "check-standby"), alpha.clusterctl("status")):
        assert "manual failover only" in text.lower()
    assert screen(alpha).count("witness connect") == 1
    assert 'group="shop",answer="manual"} 1' in alpha.sh("clusterctl metrics")
    alpha.power_cut()
    pair.await_online("main", on=beta)
    assert "clusterctl online --alone" in " ".join(screen(beta).split())
    assert beta.group("shop")["state"] != "online"
