"""Every kind of random fault, once for each database. --faults and --seed select longer runs."""
from replication.by_hand import MariadbByHand, PostgresByHand, RedisByHand
from replication.data_faults import run_database_faults
from replication.mariadb_adapter import DebianAdapter
from replication.postgres_adapter import PostgresAdapter
from replication.redis_adapter import RedisAdapter
from runner import scenario


@scenario(daemons=False, fresh=True)
def postgres_all_faults(run):
    """PostgreSQL loses no acknowledged commit, never has two primaries, and keeps data that clusterd did not write."""
    run_database_faults(run, PostgresByHand(PostgresAdapter()))


@scenario(daemons=False, fresh=True)
def mariadb_all_faults(run):
    """MariaDB loses no acknowledged commit, never has two primaries, and keeps data that clusterd did not write."""
    run_database_faults(run, MariadbByHand(DebianAdapter()))


@scenario(daemons=False, fresh=True)
def redis_all_faults(run):
    """Redis loses no write that WAIT has confirmed, never has two primaries, and keeps data that clusterd did not write."""
    run_database_faults(run, RedisByHand(RedisAdapter()))
