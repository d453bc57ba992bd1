"""`--yes` takes what the prompts propose, and `--dry-run` shows that plan. Without a safe proposal, both name the option."""
import json

import pytest

from harness.network import ADDRESSES, SERVICE
from harness.page_player import CONTROL
from harness.setup_steps import TIMING, start_site, unchanged
from harness.terminal import Terminal
from harness.votes import QUORUM
from scenarios.protect.commands import QUESTION, has

SETUP = ("setup", "--peer", ADDRESSES["beta"], "--address", SERVICE, "--quorum-disk", QUORUM, "--timing", TIMING, "--no-test")
SHOP = "[Service]\nType=exec\nStateDirectory=shop\nExecStart=/bin/sleep infinity\n"
MODES = ("--yes", "--dry-run")


def between(screen, first, end):
    """A terminal wraps and colours the text."""
    text = " ".join(CONTROL.sub("", screen).split())
    return text[text.index(first):text.index(end, text.index(first))]


def plan_at_the_prompt(node, arguments, proposals, confirmation):
    """Presses Enter for each proposal, and declines the plan."""
    terminal = Terminal(node, ["clusterctl", *arguments])
    for question in proposals:
        terminal.answer(question, "")
    terminal.answer(confirmation, "no")
    return terminal.finish(1)


def start_shop(*nodes):
    for node in nodes:
        node.write("/etc/systemd/system/shop.service", SHOP)
        node.sh("systemctl daemon-reload; systemctl start shop; echo 1 >/var/lib/shop/orders")


def test_setup(pair):
    alpha = pair.alpha
    start_site(*pair.both)
    start_shop(*pair.both)
    command = (*SETUP, "--service", "nginx")
    with unchanged(pair):
        for mode in MODES:
            has(alpha.clusterctl(*SETUP, mode, code=2), "'--service nginx'", "'--service none'")
            has(alpha.clusterctl(*SETUP, "--service", "shop", mode, code=5), "/var/lib/shop", "use --protect", "add --no-protect")
        assert "<service" not in alpha.clusterctl(*SETUP, "--service", "none", "--dry-run")
        has(alpha.clusterctl(*SETUP, "--service", "shop", "--no-protect", "--dry-run"), 'unit="shop.service"')
        screens = [plan_at_the_prompt(alpha, SETUP, (r"service .*\[nginx", r"port .*\[80"), "Make these changes"),
                   alpha.clusterctl(*command, "--dry-run")]
    screens.append(alpha.clusterctl(*command, "--yes"))
    plan, = {between(screen, "Cluster alpha-beta", "Setup will make") for screen in screens}
    has(plan, "Open connections get 1min to finish")
    has(alpha.clusterctl("show", "config"), "finish-connections")

    add = ("add", "service", "shop", "--group", "nginx")
    for mode in MODES:
        has(alpha.clusterctl(*add, mode, code=5), "run: clusterctl protect shop", "add --no-protect")
    has(alpha.clusterctl(*add, "--no-protect", "--yes"), "will no longer finish")
    configuration = alpha.clusterctl("show", "config")
    assert 'unit="shop.service"' in configuration and "finish-connections" not in configuration and "warm" not in configuration


def test_additions_after_setup(pair):
    """A file restarts nothing, so it gets no test move. Data ends the finishing of connections that setup has proposed."""
    alpha = pair.alpha
    start_site(*pair.both)
    pair.setup("--service", "nginx")
    alpha.sh("mkdir /srv/uploads /srv/docs; echo 1 >/etc/motto")
    command = ("protect", "nginx", "--with", "/etc/motto")
    screens = [plan_at_the_prompt(alpha, command, (), QUESTION[:-2]), *(alpha.clusterctl(*command, mode) for mode in MODES[::-1])]
    for screen in screens:
        has(screen, "Nothing is restarted.")
    assert "Testing a move" not in screens[-1]
    has(alpha.clusterctl("add data /srv/uploads --storage copy --yes"), "will no longer finish")
    assert "finish-connections" not in alpha.clusterctl("show", "config")


def test_share_without_a_mirror(pair):
    """The prompt would ask whether copies are enough."""
    alpha = pair.alpha
    pair.setup()
    for node in pair.both:
        node.sh("mkdir /srv/docs; systemctl start smbd")
    before = alpha.clusterctl("show", "config")
    command = ("add", "share", "/srv/docs", "--protocol", "smb")
    for mode in MODES:
        has(alpha.clusterctl(*command, mode, code=5), "--storage copy")
    assert alpha.clusterctl("show", "config") == before
    has(alpha.clusterctl(*command, "--no-protect", "--dry-run"), "<file-share")


@pytest.mark.pair(storage="shared-disk")
def test_database_beside_a_filesystem(pair):
    alpha = pair.alpha
    pair.setup()
    start_shop(alpha)
    alpha.sh("systemctl start mariadb")
    command = ("protect", "shop", "mariadb", *pair.storage_for("main"), "--no-test")
    for screen in (plan_at_the_prompt(alpha, command, (), QUESTION[:-2]), alpha.clusterctl(*command, "--dry-run"),
                   alpha.clusterctl(*command, "--yes", "--dry-run")):
        has(screen, "unchanged, and kept with the data", "--replicate yes")
    assert json.loads(alpha.clusterctl(*command, "--replicate", "yes", "--dry-run", "--json"))["databases"] == ["mariadb.service"]
