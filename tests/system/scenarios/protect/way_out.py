"""One node gets its data back without a daemon or a peer, and a removal of the package leaves it safe."""
import pytest

from harness.application import options_for
from harness.protect_steps import audit, install, protect, store

from scenarios.protect.trial import await_copies
from scenarios.update.migrations import KINDS, protected
from scenarios.units.notes import ON_A_MIRROR, Notes

pytestmark = pytest.mark.pair(stage="paired", short_timers=True)
MIRROR = pytest.param(Notes, id="mirror", marks=pytest.mark.pair(**ON_A_MIRROR))


def serves_alone(app, node):
    app.address = node.address
    audit(app)
    store(app, "alone")
    node.power_off()
    node.boot()
    audit(app)
    assert not node.has_address(app.service_address)


@pytest.mark.parametrize("kind", [*KINDS, MIRROR])
def test_standalone(pair, kind):
    app = protected(pair, kind)
    await_copies(pair.alpha)
    assert "answers" in pair.beta.clusterctl("standalone", "--yes", code=5)
    pair.beta.systemctl("stop", "clusterd")
    assert "answers" in pair.beta.clusterctl("standalone", "--yes", code=5)
    pair.alpha.power_cut()
    assert "NOT CURRENT" in pair.beta.clusterctl("standalone", code=2)
    pair.beta.clusterctl("standalone", "--yes")
    serves_alone(app, pair.beta)
    assert pair.beta.systemctl("start", "clusterd", check=False).returncode != 0


@pytest.mark.parametrize("kind", [*KINDS, MIRROR])
def test_purge(pair, kind):
    app = protected(pair, kind)
    pair.beta.power_off()
    assert "README" in pair.alpha.sh("apt-get purge -y clusterd")
    pair.alpha.power_off()
    pair.alpha.boot()
    for command in ("systemctl start notes", "ls /var/lib/notes/"):
        assert pair.alpha.run(["sh", "-c", command], check=False).returncode != 0
    text = pair.alpha.sh("cat /var/lib/clusterd-data/README.txt")
    print(text)
    pair.alpha.sh("\n".join(line for line in text.splitlines() if line.startswith("    ")))
    serves_alone(app, pair.alpha)


@pytest.mark.pair(**options_for(Notes))
def test_purge_without_state(pair):
    app = protected(pair, Notes)
    pair.beta.power_off()
    pair.alpha.sh("systemctl stop clusterd; rm -r /var/lib/clusterd/*")
    assert "README" in pair.alpha.sh("apt-get purge -y clusterd")
    assert pair.alpha.systemctl("start", "notes", check=False).returncode != 0
    pair.alpha.sh("""cd /var/lib/clusterd-data; grep -q 'name="notes"' cluster.xml
        rm sealed/*/path; while umount /var/lib/notes; do :; done
        mv /var/lib/notes /root/; mv copies/*/files /var/lib/notes
        rm /etc/systemd/system/notes.service.d/zzz-clusterd-removed.conf; systemctl daemon-reload; systemctl enable --now notes""")
    serves_alone(app, pair.alpha)


@pytest.mark.pair(**options_for(Notes))
def test_purge_after_a_group_was_removed(pair):
    """`apply` has taken the group away without a hand-back."""
    job = "0 3 * * * notes /bin/ls /var/lib/notes\n"
    pair.alpha.apt_install("cron")
    app = Notes(pair, "10.0.0.101")
    install(app)
    pair.alpha.write("/etc/cron.d/notes", job)
    protect(app, "--storage", "copy", "--yes", "--no-test")
    assert "cron-shell" in pair.alpha.sh("cat /etc/cron.d/notes")
    others = f"""clusterctl show config | sed '/<group name="{app.group}"/,/<.group>/d'"""
    said = pair.alpha.sh(others + " | clusterctl apply --yes - 2>&1")
    assert "neither node" in said
    for node in pair.both:
        node.sh("apt-get purge -y clusterd")
        assert node.sh("cat /etc/cron.d/notes") == job
        node.sh("ls /var/lib/notes/; test ! -e /etc/systemd/system/clusterd-left-data.service")
