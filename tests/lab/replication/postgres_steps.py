"""What an administrator does to a PostgreSQL pair, and sees of it."""
import json

from replication.postgres_adapter import as_postgres, sql
from tools import LabError, signal_process


def findings(node, code):
    """The text of all findings with this code."""
    return " ".join(json.dumps(each) for each in node.status()["diagnosis"]["findings"] if each["code"] == code)


def await_finding(pair, node, code, phrase=""):
    pair.wait(f"the finding {code} with '{phrase}'", lambda: (found := findings(node, code)) and phrase in found)


def await_copy(pair, node, what, condition, seen_by=None):
    def look():
        copy = pair.copy(node, seen_by)
        if not condition(copy):
            raise LabError(str(copy))
        return copy
    return pair.wait(f"the copy on {node.name} {what}", look)


def await_kept(pair, node):
    await_copy(pair, node, "to be kept", lambda copy: copy["role"] == "replica" and copy["kept"])


def id_of(pair, node):
    """Every rebuild gives the copy another id."""
    return node.run(["cat", f"{pair.adapter.data}/clusterd.id"]).stdout


def shell(pair, node, script):
    """Runs a script as the user postgres, with the server's programs and PGDATA."""
    return as_postgres(node, f"PATH={pair.adapter.bin}:/usr/bin:/bin", f"PGDATA={pair.adapter.data}", "sh", "-ec", script,
                       timeout=180).stdout


def start_without_writer(pair):
    for node in pair.nodes:
        node.start(wait=False)
    return pair.settle()


def take_offline(pair):
    pair.nodes[0].ctl("offline", "data", check=True, timeout=180)
    pair.wait("both servers to stop", lambda: all(pair.copy(each)["role"] == "stopped" for each in pair.nodes))


def order(node, verb):
    node.ctl("copy", verb, "db", "--node", node.name, input="db\n", check=True, timeout=180)


def verify(node):
    return node.ctl("copy", "verify", "db", timeout=180)


def expect_verified(pair):
    result = verify(pair.nodes[0])
    pair.run.expect(result.returncode == 0, f"copy verify answered: {result.stdout}{result.stderr}")


def restore_and_choose(pair, back_up, restore):
    """Restores a backup on the primary. Nothing is promoted or overwritten until the operator chooses that copy."""
    node = pair.settle()
    other = pair.other(node)
    sql(node, "DROP TABLE IF EXISTS state; CREATE TABLE state AS SELECT 'backup' AS word")
    shell(pair, node, back_up)
    sql(node, "UPDATE state SET word = 'mistake'")
    take_offline(pair)
    shell(pair, node, restore)
    node.ctl("online", "data", "--no-wait")
    pair.wait("a question or a promotion", lambda: findings(node, "copy-unknown") or pair.replication(node)["primary"])
    pair.run.expect(not pair.replication(node)["primary"], "a copy was promoted without a question")
    pair.wait("the restored copy to be readable", lambda: sql(node, "TABLE state") == "backup")
    order(node, "use")
    await_copy(pair, node, "to be promoted", lambda copy: copy["role"] == "primary")
    await_kept(pair, other)
    pair.run.expect(sql(other, "TABLE state") == "mistake", "the other copy was not preserved")
    pair.settle(node.name)
    pair.wait("both copies to equal the backup", lambda: [sql(each, "TABLE state") for each in pair.nodes] == ["backup"] * 2)


def start_with(pair, *settings):
    """Starts a pair that was made with `start=False`, with these lines in postgresql.conf and the primary on alpha."""
    as_postgres(pair.nodes[0], "tee", "-a", f"{pair.adapter.data}/postgresql.conf", input="\n".join(settings) + "\n")
    pair.start()
    return pair.nodes


def outage_of(pair, what, action):
    """Records and returns the longest time without an acknowledged write, in milliseconds."""
    first = pair.wait_for_write()
    action()
    pair.wait_for_write()
    times = sorted(ack.ended for ack in pair.writer.acks() if ack.ended >= first.ended)
    outage = pair.run.numbers[f"{what}_ms"] = round(max(later - earlier for earlier, later in zip(times, times[1:])))
    return outage


def move_away(node):
    node.ctl("move", "data", check=True, timeout=180)


def rebuild(pair, node):
    before = id_of(pair, node)
    order(node, "rebuild")
    pair.wait("a new copy", lambda: id_of(pair, node) != before)
    pair.settle()


def was_rewound(pair, node):
    return "pg_rewind" in shell(pair, node, "cat $PGDATA/backup_label.old")


def signal_titled(pair, node, title, number):
    """Returns the server's processes that got the signal."""
    found = [each for each in pair.adapter.server_processes(node) if title in " ".join(each.arguments)]
    for each in found:
        signal_process(each.pid, number)
    return found
