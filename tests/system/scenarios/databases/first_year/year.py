"""A database in production goes through its first year in a pair. An application writes all the time, and after each step both
nodes must have every acknowledged write.

Each file stepN_NAME.py has a function play(db), which gets a Database of harness/year_database.py. It may limit itself to SERVERS,
and may set SHORT to True or to some servers to be part of the short year."""
import importlib
import pathlib

import pytest

from harness.output import announce, say
from harness.year_servers import SERVERS

ADOPTION, *STEPS = (importlib.import_module(f"{__package__}.{path.stem}")
                    for path in sorted(pathlib.Path(__file__).parent.glob("step*.py")))
pytestmark = pytest.mark.pair(short_timers=True)


def steps_of(server):
    return [step for step in STEPS if server in getattr(step, "SERVERS", SERVERS)]


def play(pair, server, steps, is_short=False):
    db = SERVERS[server](pair, is_short)
    pair.callback(db.writer.stop)
    for step in (ADOPTION, *steps):
        announce(step.__doc__)
        step.play(db)
        db.audit()
    say(f"{server} has all {len(db.writer.acknowledged)} acknowledged writes.")


@pytest.mark.parametrize("server", SERVERS)
def test_short(pair, server):
    steps = [step for step in steps_of(server) if (short := getattr(step, "SHORT", ())) is True or server in short]
    play(pair, server, steps, is_short=True)


@pytest.mark.parametrize("server", SERVERS)
def test_whole(pair, server):
    play(pair, server, steps_of(server))


@pytest.mark.parametrize("server, step", [pytest.param(server, step, id=f"{server}-{step.__name__.rpartition('.')[2]}")
                                          for server in SERVERS for step in steps_of(server)])
def test_step(pair, server, step):
    """It helps to examine a failure of the whole year."""
    play(pair, server, [step])
