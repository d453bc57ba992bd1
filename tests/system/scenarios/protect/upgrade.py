"""A pair that an older release has made and protected gets the current package, one node at a time."""
import shutil

from harness.application import shell
from harness.probe import expect
from harness.protect_steps import announce, audit, move, settle, store

COPIES = "/var/lib/clusterd-data/copies"


def identities(node):
    """A rebuild would replace the unchanged files, or set others aside."""
    return shell(node, f"stat -c '%n %i %w' {COPIES}/*/files/unchanged; find {COPIES} -maxdepth 2 -name 'kept-*'")


def move_both_ways(trial, stage):
    def there_and_back(app):
        for node in (app.beta, app.alpha) if app.owner() is app.alpha else (app.alpha, app.beta, app.alpha):
            store(app, f"{stage}-{len(app.words)}.")
            settle(node)
            move(app, node)
            audit(app)
    announce(f"Moves: {stage}")
    trial.for_each(stage, there_and_back)


def upgrade(trial, package):
    """The standby comes first. The installation replaces a node's worker, and the restart its drivers."""
    alpha, beta = trial.world["alpha"], trial.world["beta"]
    shell(alpha, f"for files in {COPIES}/*/files; do seq 9000 >$files/unchanged; done")
    move_both_ways(trial, "before-the-upgrade")
    before = [identities(node) for node in (alpha, beta)]
    for node in (beta, alpha):
        older = shell(node, "clusterd --version")
        shutil.copy(package, node.root + "/root/clusterd.deb")
        shell(node, "dpkg --install /root/clusterd.deb")
        expect(shell(node, "clusterd --version") != older, "a newer version", older)
        move_both_ways(trial, f"{node.name}-installed")
        settle(node)
        node.systemctl("restart", "clusterd", timeout=300)
        settle(node)
        move_both_ways(trial, f"{node.name}-restarted")
    after = [identities(node) for node in (alpha, beta)]
    expect(after == before, f"the same files as before, {before}", after)
    trial.await_all_well("the upgrade")
