"""`clusterctl update` migrates an application's real data once, and never starts a program on the other version's data."""
import pytest

from harness.application import options_for
from harness.protect_steps import audit, await_all_well, findings, install, move, protect, store

from scenarios.units.notes import Notes, NotesOnMariaDb, NotesOnPostgres, publish

pytestmark = pytest.mark.pair(stage="paired", short_timers=True)
KINDS = [pytest.param(each, id=name, marks=pytest.mark.pair(**options_for(each)))
         for name, each in (("sqlite", Notes), ("mariadb", NotesOnMariaDb), ("postgres", NotesOnPostgres))]
UPDATE = ("update", "--package", "notes", "--reboot", "never", "--yes")


def protected(pair, kind):
    app = kind(pair, "10.0.0.101")
    install(app)
    protect(app, *pair.storage_for(app.group), "--yes", "--no-test")
    app.address = app.service_address
    await_all_well(pair)
    store(app, "in-the-cluster")
    return app


@pytest.mark.parametrize("kind", KINDS)
def test_update(pair, kind):
    app = protected(pair, kind)
    publish(pair.both, 2)
    if kind is Notes:
        pair.beta.write("/etc/fail-migration", "")
        assert "cannot fail over" in pair.alpha.clusterctl(*UPDATE, code=1)
        assert findings(pair.alpha, "group-pinned") and "migrated" not in app.read()
        pair.alpha.clusterctl("move", "notes", "beta", "--force", code=5)
        pair.beta.sh("rm /etc/fail-migration")
        pair.alpha.clusterctl("update", "--resume")
    else:
        assert "is down on alpha" in pair.alpha.clusterctl(*UPDATE)
    for node in (pair.beta, pair.alpha):
        audit(app)
        assert app.read().count("migrated to 2") == 1
        await_all_well(pair)
        move(app, node)
