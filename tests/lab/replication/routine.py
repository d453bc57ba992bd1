"""An operator's routine steps on a replicated pair."""
from replication.pair import LIMIT_S


def move(pair):
    """Returns the new primary."""
    successor = pair.other(pair.settle())
    successor.ctl("move", pair.adapter.group, "--to", successor.name, check=True, timeout=LIMIT_S)
    return pair.settle(successor.name)


def fail_over(pair):
    """Cuts the primary's power, brings its node back, and returns the new primary."""
    primary = pair.settle()
    primary.power_cut()
    pair.wait_for_write()
    primary.power_on()
    return pair.settle(pair.other(primary).name)


def reload_servers(pair, refusal=""):
    done = pair.nodes[0].ctl("reload", pair.adapter.resource, timeout=LIMIT_S)
    said = done.stdout + done.stderr
    pair.run.step(said.strip())
    pair.run.expect(bool(done.returncode) == bool(refusal) and refusal in said, said)


def await_pending(pair, node, names):
    pair.wait(f"a pending restart for {names} on {node.name}", lambda: pair.copy(node)["restart_pending"] == names)
