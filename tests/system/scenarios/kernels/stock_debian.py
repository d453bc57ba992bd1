"""On two machines with only clusterd, the default answers put an application on a mirror, which keeps every flushed write."""
import contextlib
import itertools
import re
import threading

import pytest

from harness.application import fetch, options_for
from harness.manual import Block
from harness.network import SERVICE
from harness.output import say
from harness.page_player import CONFIRMATIONS, type_block
from harness.protect_steps import CLIENT_ERRORS, audit, install, settle, store
from harness.setup_steps import CUT_OFF
from harness.votes import QUORUM
from scenarios.kernels.steps import await_mirror, await_owner
from scenarios.kernels.stock_steps import boot_without_tools, update_with_reboots
from scenarios.protect.own_unit import OwnUnit
from scenarios.protect.web import WORDPRESS_PAGE, WordPress
from tools import wait_for

pytestmark = [pytest.mark.load(1.5), pytest.mark.pair(stage="off", storage="mirror")]
FLUSH = 'foreach (["$uploads/$_POST[word].txt", $uploads] as $path) fsync(fopen($path, "r")) or http_response_code(500);\n'


class FlushingWordPress(WordPress):
    def configure(self):
        super().configure()
        self.alpha.write("/var/www/tools/words.php", WORDPRESS_PAGE.replace("}\n", FLUSH + "}\n"))

    def write(self, word):
        if word not in fetch(self.address, "/tools/words.php", {"word": word}):
            raise OSError("WordPress has not stored " + word)


@contextlib.contextmanager
def uploading(app):
    """It begins just after an upload, and at its end every acknowledged one must be there."""
    ended, before = threading.Event(), len(app.words)

    def upload():
        for number in itertools.takewhile(lambda _: not ended.wait(5), itertools.count()):
            with contextlib.suppress(*CLIENT_ERRORS):
                app.write(word := f"upload-{before}-{number}-end")
                app.words.append(word)
    client = threading.Thread(target=upload)
    client.start()
    try:
        wait_for("two uploads", lambda: len(app.words) >= before + 2, 300, 0.02)
        yield
    finally:
        ended.set()
        client.join()
    audit(app)
    say(f"All {len(app.words)} acknowledged uploads are there.")


def set_up(pair, app, *options):
    command = f"clusterctl setup --peer {pair.beta.address} --address {SERVICE} --quorum-disk {QUORUM} --protect {app.units[0]}"
    with pair.expecting(*CUT_OFF):  # Setup tests a failover.
        screen = " ".join(type_block(pair.alpha, Block("", " ".join(["# on alpha\n", command, *options])), CONFIRMATIONS).split())
    for text in ("On a new mirror", "installs drbd-utils on both nodes", "7789 between 10.0.0.11 and 10.0.0.12", "encrypted"):
        assert text in screen
    app.address, app.group = SERVICE, re.search(r"The group (\S+) is protected", screen)[1]
    await_recovery(pair, app)


def await_recovery(pair, app):
    await_mirror(pair)
    pair.await_online(app.group, limit=600)
    settle(pair.alpha)


def cut_power(pair, app):
    """Returns the node that is off."""
    with uploading(app):
        lost = app.owner()
        lost.power_cut()
        await_owner(pair.other(lost), app.group)
    store(app, f"alone-{len(app.words)}")
    return lost


def black_out(pair, app):
    with uploading(app), pair.expecting("takeover"):
        for node in pair.both:
            node.power_cut()
        pair.boot()
        await_recovery(pair, app)


def update(pair, app):
    with uploading(app):
        assert set(update_with_reboots(pair, "")[0]) == set(pair.both)
        await_recovery(pair, app)


def replace(pair, app, lost):
    survivor, blank = pair.other(lost), pair.replace(lost.name)
    boot_without_tools(pair, blank)
    survivor.sh("rm -f /root/.ssh/known_hosts")
    screen = survivor.clusterctl(f"replace-node {blank.name} --yes")
    for command in re.findall(r"(?m)^ +clusterctl ((?:protect|files push|mirror restore|resume).*)", screen):
        survivor.clusterctl(command + " --yes" * command.startswith("protect"))
    await_recovery(pair, app)


@pytest.mark.pair(machines="uml", release="bare", installed=OwnUnit.packages)
def test_short(pair):
    """Under emulation, apt is slow and the application's timer is a heavy load."""
    app = OwnUnit(pair, SERVICE)
    boot_without_tools(pair)
    install(app)
    pair.alpha.sh("systemctl disable --now report.timer; rm /etc/systemd/system/report.*; systemctl daemon-reload")
    set_up(pair, app, "--timing", pair.kind.timing, "--no-test")
    black_out(pair, app)
    cut_power(pair, app)


@pytest.mark.pair(machines="qemu", **options_for(WordPress))
def test_wordpress(pair):
    app = FlushingWordPress(pair, SERVICE)
    boot_without_tools(pair)
    install(app)
    set_up(pair, app, "--timing", pair.kind.timing)  # The proposed permit is too short for an emulated processor.
    black_out(pair, app)
    update(pair, app)
    replace(pair, app, cut_power(pair, app))
    cut_power(pair, app)
