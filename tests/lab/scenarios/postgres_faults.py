"""PostgreSQL under random faults, with a client that records each acknowledged commit."""
from replication import Pair, run_faults
from replication.postgres_adapter import PostgresAdapter
from runner import scenario


@scenario(daemons=False, fresh=True)
def postgres_random_faults(run):
    """Through ten random faults, no acknowledged commit is lost, and there are never two primaries."""
    with Pair(run, PostgresAdapter()) as pair:
        run_faults(pair, count=10, seed=1)
