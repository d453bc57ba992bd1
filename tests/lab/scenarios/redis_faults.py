"""Redis under the short form of the random faults."""
from replication.by_hand import RedisByHand
from replication.data_faults import SHORT_FORM, run_database_faults
from replication.redis_adapter import RedisAdapter
from runner import scenario


@scenario(daemons=False, fresh=True)
def redis_random_faults(run):
    """A power cut, an isolated node and an emptied disk lose no write that WAIT has confirmed, and never leave two primaries."""
    run_database_faults(run, RedisByHand(RedisAdapter()), SHORT_FORM)
