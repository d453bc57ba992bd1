"""The example postgresql-replicated.xml for examples.py."""
from harness.exampleclients import postgres
from harness.network import CLIENT
from harness.probe import expect
from tools import wait_for

CONFIGURATION = "/etc/postgresql/15/main"


def sql(node, statement):
    return node.run(["runuser", "-u", "postgres", "--", "psql", "-XqAtc", statement]).stdout.strip()


def wait_for_current_replica(pair):
    def both_are_current():
        statuses = [node.status() for node in pair.both]
        resources = [each for status in statuses if status for each in status["groups"][0]["resources"] if each["name"] == "pg"]
        return len(resources) == 2 and all(copy["current"] for each in resources for copy in each["replication"]["copies"])
    wait_for("a current replica", both_are_current, limit=120, every=0.5)


class ReplicatedPostgres:
    group, content, main = "db", None, None
    question = staticmethod(postgres("10.0.0.101"))
    ready_for_failover = staticmethod(wait_for_current_replica)

    def prepare(self, pair, node):
        node.write("/etc/clusterd/secrets/pg", "example\n", 0o600)
        with open(f"{node.root}{CONFIGURATION}/pg_hba.conf", "a") as file:
            file.write(f"host postgres clusterd {CLIENT}/32 trust\n")

    def begin(self, pair, node):
        sql(node, "CREATE ROLE clusterd LOGIN; CREATE TABLE orders AS SELECT generate_series(1, 1000)")
        wait_for_current_replica(pair)

    def after(self, pair):
        wait_for_current_replica(pair)
        counts = [sql(node, "SELECT count(*) FROM orders") for node in pair.both]
        expect(counts == ["1000", "1000"], "all orders on both nodes", counts)
