"""The recipe turns the server in production into a pair."""
import pathlib
import re

from harness import TOP
from harness.manual import lacks
from harness.network import ADDRESSES
from harness.output import say
from harness.probe import expect
from harness.setup_steps import CUT_OFF
from harness.votes import QUORUM
from tools import wait_for

SHORT = True


def plan_as_service(db):
    unit = db.unit.partition("@")[0]
    plan = db.shell(db.alone_on, f"clusterctl setup --service {unit} --peer {ADDRESSES['beta']} --address {db.address} "
                                 f"--quorum-disk {QUORUM} --dry-run")
    expect(f"<{db.kind} " in plan and "<service" not in plan, "replication instead of two unrelated servers", plan)


def compare_status_with_manual(db):
    shown = re.search("```text\n(.*?)```", pathlib.Path(TOP, "docs/reference/replication.md").read_text(), re.DOTALL)[1]

    def status_without_comparison():
        return re.sub("; (not compared yet|compared .*: equal)", "", db.primary().run(["clusterctl", "status"]).stdout)
    wait_for(shown, lambda: not lacks(shown, status_without_comparison()), 60, 0.3)


def play(db):
    db.put_into_production()
    db.pair.flush()
    db.writer.start()
    # The long permit keeps the pair stable on a busy machine.
    options = " --yes --timing 6s"
    if db.is_short:
        options += " --no-test"
    else:
        plan_as_service(db)
    with db.pair.expecting(*() if db.is_short else CUT_OFF):
        db.play_page(db.recipe, "Set up the pair", lambda commands: commands.replace(QUORUM, QUORUM + options))
    db.writer.await_write()
    say(f"The application's outages: {[round(each, 1) for each in db.writer.outages]} s")
    expect(db.is_short or len(db.writer.outages) <= 1, "one restart at most", db.writer.outages)
    db.point_clients_to(None)
    db.settle()
    query, value = db.setting
    expect(db.query(query, db.replica()) == value, "the primary's setting on the replica", db.query(query, db.replica()))
    if db.kind == "postgres":
        compare_status_with_manual(db)
