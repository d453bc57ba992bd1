"""No planned move of a replicated PostgreSQL empties an unlogged table unasked."""
import pytest

from scenarios.databases.stored import install_notes

COUNT = "cd /; runuser -u postgres -- psql -At notes -c 'select count(*) from cart'"


@pytest.mark.pair(release="bare", stage="installed", installed=("python3", "python3-psycopg2", "postgresql"))
def test_rows_stay(pair):
    alpha, beta = pair.both
    pair.setup()
    install_notes(alpha)
    alpha.sh("cd /; runuser -u postgres -- psql notes -c 'create unlogged table cart as select generate_series(1, 1000)'")
    screen = " ".join(alpha.clusterctl("protect notes --storage copy --yes").split())
    assert "not tested, because the test would lose data" in screen and "notes.public.cart" in screen
    group = alpha.status()["groups"][0]["name"]
    for node in pair.both:
        assert "notes.public.cart" in node.clusterctl("move", group, code=5)
    assert alpha.sh(COUNT).strip() == "1000"
    alpha.clusterctl("compare --acknowledge database:postgres-db:unlogged-tables")
    alpha.clusterctl("move", group)
    assert beta.sh(COUNT).strip() == "0"
