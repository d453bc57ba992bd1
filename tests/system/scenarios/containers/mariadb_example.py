"""The example mariadb-replicated.xml for examples.py."""
from harness.exampleclients import Question
from harness.probe import expect
from tools import wait_for


def sql(node, statement):
    return node.run(["mariadb", "--batch", "--skip-column-names", "-e", statement]).stdout.strip()


def wait_for_current_replica(pair):
    def both_are_current():
        statuses = [node.status() for node in pair.both]
        resources = [each for status in statuses if status for each in status["groups"][0]["resources"] if each["name"] == "db"]
        return len(resources) == 2 and all(copy["current"] for each in resources for copy in each["replication"]["copies"])
    wait_for("a current replica", both_are_current, limit=180, every=0.5)


class ReplicatedMariadb:
    group, content, main = "data", None, None
    question = Question("10.0.0.100", 3306, b"", lambda said: b"MariaDB" in said)
    ready_for_failover = staticmethod(wait_for_current_replica)

    def prepare(self, pair, node):
        node.write("/etc/clusterd/secrets/mariadb", "example\n", 0o600)
        # The client never logs in, which counts as a connection error unless name resolution is off.
        node.write("/etc/mysql/conf.d/small.cnf",
                   "[mysqld]\ninnodb_log_file_size=8M\ninnodb_buffer_pool_size=16M\nskip_name_resolve\n")

    def begin(self, pair, node):
        sql(node, "CREATE DATABASE shop; USE shop; CREATE TABLE orders AS SELECT seq FROM seq_1_to_1000")
        wait_for_current_replica(pair)

    def after(self, pair):
        wait_for_current_replica(pair)
        counts = [sql(node, "SELECT COUNT(*) FROM shop.orders") for node in pair.both]
        expect(counts == ["1000", "1000"], "all orders on both nodes", counts)
