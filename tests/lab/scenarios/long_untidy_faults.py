"""Random faults of untidy databases, between nodes that were installed differently."""
from replication.by_hand import MariadbByHand, PostgresByHand
from replication.untidy import run_untidy_faults
from replication.untidy_mariadb import UntidyMariadb
from replication.untidy_postgres import UntidyPostgres
from runner import scenario


@scenario(daemons=False, fresh=True)
def postgres_untidy_faults(run):
    """After each fault, a current replica has exactly the primary's data, and no acknowledged commit is lost."""
    run_untidy_faults(run, PostgresByHand(UntidyPostgres('compare-every="10s"')))


@scenario(daemons=False, fresh=True)
def mariadb_untidy_faults(run):
    """After each fault, a current replica has exactly the primary's data in every engine, and no acknowledged commit is lost."""
    run_untidy_faults(run, MariadbByHand(UntidyMariadb('compare-every="10s" binlog-format="row"')))


@scenario(daemons=False, fresh=True)
def mariadb_untidy_faults_with_statements(run):
    """The same for a pair that an earlier release has set up, whose log has the format MIXED."""
    run_untidy_faults(run, MariadbByHand(UntidyMariadb()))
