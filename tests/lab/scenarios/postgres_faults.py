"""PostgreSQL under the short form of the random faults."""
from replication.by_hand import PostgresByHand
from replication.data_faults import SHORT_FORM, run_database_faults
from replication.postgres_adapter import PostgresAdapter
from runner import scenario


@scenario(daemons=False, fresh=True)
def postgres_random_faults(run):
    """A power cut, an isolated node and an emptied disk lose no acknowledged commit, and never leave two primaries."""
    run_database_faults(run, PostgresByHand(PostgresAdapter()), SHORT_FORM)
