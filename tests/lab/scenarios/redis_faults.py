"""A Redis primary and its replica under random faults."""
from replication import Pair, run_faults
from replication.redis_adapter import RedisAdapter
from runner import scenario


@scenario(daemons=False, fresh=True)
def redis_random_faults(run):
    """With accept-loss="no", no write that WAIT has confirmed is lost in ten random faults, and there are never two primaries."""
    with Pair(run, RedisAdapter()) as pair:
        run_faults(pair, count=10, seed=1)
