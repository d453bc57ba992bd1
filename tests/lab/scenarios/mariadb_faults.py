"""MariaDB under the short form of the random faults."""
from replication.by_hand import MariadbByHand
from replication.data_faults import SHORT_FORM, run_database_faults
from replication.mariadb_adapter import DebianAdapter
from runner import scenario


@scenario(daemons=False, fresh=True)
def mariadb_random_faults(run):
    """A power cut, an isolated node and an emptied disk lose no acknowledged commit, and never leave two primaries."""
    run_database_faults(run, MariadbByHand(DebianAdapter()), SHORT_FORM)
