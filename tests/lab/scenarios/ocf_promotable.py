"""Promotable OCF agents run unchanged with their real servers, while a client writes.

With `CLUSTERD_LAB_OCF=all`, there are also the slower scenarios `promotable_pgsql`, `promotable_paf` and
`promotable_paf_blackout`. They need a Python with psycopg2. The last two also need the package resource-agents-paf, either
installed, or unpacked in the directory that `CLUSTERD_PAF` names.
"""
import os
import signal

from replication import Pair
from replication.ocf_adapters import PafAgent, PgsqlAgent, RedisAgent
from runner import scenario
from tools import LabError, boot_ms


def slow_scenario(function):
    return scenario(daemons=False, fresh=True)(function) if os.environ.get("CLUSTERD_LAB_OCF") == "all" else function


def tool(node, name, *arguments):
    return node.run([f"/run/clusterd/ocf/db/{name}", *arguments], check=False)


def replicated_writes(pair, replica):
    """Waits until the replica has a new write, and returns the writes up to that one."""
    pair.check()
    began = boot_ms()
    pair.wait_for_write()
    newest = pair.wait_for_write()
    pair.wait("a new write on the replica", lambda: pair.ask(lambda to: pair.adapter.contains(to, newest.key), replica.name))
    return {ack.key for ack in pair.writer.acks() if ack.ended < newest.began and ack.began >= began}


def settle(pair, primary):
    pair.settle(primary.name)
    pair.wait_for_write()


def step(pair, name, fault, new_primary):
    """After the fault, the other node must accept writes, and must have the writes that had reached it."""
    replicated = replicated_writes(pair, new_primary)
    pair.run.step(name)
    began = boot_ms()
    fault()
    pair.wait_for_write(target=new_primary.name)
    pair.run.notes[f"{name}_ms"] = round(pair.wait_for_write().ended - began)
    pair.check()
    pair.run.expect(replicated and replicated <= set(pair.ask(pair.adapter.keys)), f"{name}: replicated writes are missing")


def await_refusal(pair, node, words):
    def look():
        copy = pair.copy(node)
        if words not in (copy["progress"] or ""):
            raise LabError(f"the copy on {node.name} is {copy['role']}: {copy['progress']}")
        return True
    pair.wait(f"the agent on {node.name} to refuse the start", look)


def rejoin_crashed_primary(pair, node):
    if words := pair.adapter.refusal_after_crash:
        await_refusal(pair, node, words)
        refused = pair.other(node).ctl("move", "data", node.name)
        pair.run.expect(refused.returncode != 0, "the group was moved to a server that does not run")
        pair.adapter.rebuild(node)
    settle(pair, pair.other(node))


def kill_server(pair, node):
    os.kill(pair.server(node)[0], signal.SIGKILL)


def move(pair):
    """Returns the new primary. The first primary is not always alpha, because beta may have started alone."""
    old = pair.settle()
    new = pair.other(old)
    step(pair, "move", lambda: old.ctl("move", "data", new.name, check=True, timeout=180), new)
    pair.adapter.after_demotion(old)
    settle(pair, new)
    return new


def power_cut(pair, primary):
    step(pair, "power_cut", primary.power_cut, pair.other(primary))
    primary.power_on()
    rejoin_crashed_primary(pair, primary)


def three_failovers(pair):
    """Returns the last primary."""
    primary = move(pair)
    step(pair, "kill", lambda: kill_server(pair, primary), pair.other(primary))
    rejoin_crashed_primary(pair, primary)
    power_cut(pair, pair.other(primary))
    return primary


def restart_replica_and_group(pair, primary):
    """The replica is killed and returns. Then the group is taken offline and brought online, which ends with an election."""
    replica = pair.other(primary)
    pair.run.step("kill the replica")
    killed = pair.server(replica)
    kill_server(pair, replica)
    pair.wait("a new replica", lambda: pair.server(replica) not in (None, killed))
    settle(pair, primary)
    pair.run.step("offline and online")
    primary.ctl("offline", "data", check=True, timeout=180)
    pair.wait("both servers to stop", lambda: all(pair.copy(node)["role"] == "stopped" for node in pair.nodes))
    pair.run.expect(not any(pair.server(node) for node in pair.nodes), "a server runs although the group is offline")
    pair.adapter.after_demotion(primary)
    primary.ctl("online", "data", check=True, timeout=180)
    settle(pair, primary)


@scenario(daemons=False, fresh=True)
def promotable_redis(run):
    """heartbeat:redis goes through a first start, a move, a kill -9 and a power cut, and a negative score prevents a move."""
    with Pair(run, RedisAgent()) as pair:
        primary = three_failovers(pair)
        replica = pair.other(primary)
        for node in pair.nodes:
            last = tool(node, "crm_attribute", "--type", "crm_config", "--name", "db_REPL_INFO", "--query", "--quiet")
            run.expect(last.stdout.strip() == primary.name, f"the last primary on {node.name}: {last.stdout}{last.stderr}")
        # A negative score, set from the other node, prevents a move.
        tool(primary, "crm_attribute", "--promotion", "--node", replica.name, "--update", "-INFINITY")
        pair.wait("the score to take effect", lambda: not any(pair.copy(replica, seen_by=node)["current"] for node in pair.nodes))
        run.expect(primary.ctl("move", "data", replica.name).returncode != 0, "the group moved to a node with a negative score")


@slow_scenario
def promotable_pgsql(run):
    """heartbeat:pgsql in the mode sync goes through a first start, a move, a kill -9 and a power cut, and loses no write."""
    with Pair(run, PgsqlAgent(), write_interval_s=0.2) as pair:
        restart_replica_and_group(pair, three_failovers(pair))


@slow_scenario
def promotable_paf(run):
    """heartbeat:pgsqlms goes through a first start, a move, a power cut, and a kill -9 from which it recovers in place."""
    with Pair(run, PafAgent(), write_interval_s=0.2) as pair:
        primary = move(pair)
        step(pair, "kill", lambda: kill_and_await_end(pair, primary), primary)
        settle(pair, primary)
        power_cut(pair, primary)
        restart_replica_and_group(pair, pair.other(primary))


@slow_scenario
def promotable_paf_blackout(run):
    """heartbeat:pgsqlms keeps its roles when the agent hosts are killed, and recovers both servers after both nodes lose power."""
    with Pair(run, PafAgent(), write_interval_s=0.2) as pair:
        primary = pair.settle()
        replica = pair.other(primary)
        servers = [pair.server(node) for node in pair.nodes]
        for node in pair.nodes:
            for host in node.processes("cluster-agent"):
                os.kill(host.pid, signal.SIGKILL)
        for node in pair.nodes:
            pair.wait("the new agent host", lambda: 'role="Unpromoted"' in tool(node, "crm_mon", "--as-xml").stdout)
        settle(pair, primary)
        run.expect(servers == [pair.server(node) for node in pair.nodes], "a server was restarted with its agent host")
        run.step("blackout")
        replica.power_cut()
        primary.power_cut()
        primary.power_on()
        pair.wait_for_write()
        replica.power_on()
        settle(pair, primary)
        run.expect(not pair.check(), "the recovered primary lacks writes")


def kill_and_await_end(pair, node):
    killed = pair.server(node)
    kill_server(pair, node)
    pair.wait("the server to be replaced", lambda: pair.server(node) != killed)
