"""PostgreSQL in an administrator's hands: a restored backup, a mistake in the configuration, and a postmaster that hangs."""
import signal

from replication import Pair
from replication.postgres_adapter import PostgresAdapter
from replication.postgres_steps import await_finding, expect_verified, findings, restore_and_choose, shell, start_without_writer
from runner import scenario
from tools import alive, signal_process


@scenario(daemons=False, fresh=True)
def postgres_base_backup_restored(run):
    """A backup of pg_basebackup is restored on the last primary. The status asks, and `copy use` makes both copies equal to it."""
    with Pair(run, PostgresAdapter(), start=False) as pair:
        start_without_writer(pair)
        restore_and_choose(pair, "pg_basebackup -N -c fast -D $PGDATA.clusterd/backup",
                           "rm -r $PGDATA/*; mv $PGDATA.clusterd/backup/* $PGDATA")
        expect_verified(pair)


@scenario(daemons=False, fresh=True)
def postgres_faults_behind_an_open_connection(run):
    """A saved syntax error is reported, and so are the commits that it blocks. A stopped postmaster is replaced."""
    with Pair(run, PostgresAdapter()) as pair:
        primary = pair.settle()
        run.expect(not findings(primary, "server-warning"), "a healthy server has a warning")
        line = shell(pair, primary, "cd $PGDATA; echo 'work_mem = 64 MB' >>postgresql.conf; wc -l <postgresql.conf").strip()
        await_finding(pair, primary, "server-warning", f"postgresql.conf, line {line}: syntax error")
        pair.other(primary).terminate()
        await_finding(pair, primary, "commits-blocked")
        shell(pair, primary, "sed -i '$d' $PGDATA/postgresql.conf")
        pair.wait_for_write()
        pair.wait("the findings to end", lambda: not findings(primary, "server-warning") + findings(primary, "commits-blocked"))

        run.step("SIGSTOP on the postmaster")
        server = pair.server(primary)
        signal_process(server[0], signal.SIGSTOP)
        pair.wait("the server to be killed", lambda: not alive(server))
