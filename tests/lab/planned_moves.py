"""A move that a scenario may only give once the cluster has caught up. A refusal after that fails the scenario."""
from tools import LabError, wait_for


def move_when_possible(node, group, target, limit=60):
    """Waits until `clusterctl plan` on both nodes expects the move to be accepted, and then gives it once, on `node`."""
    def is_possible():
        for each in node.lab.nodes.values():
            plan = each.ctl("plan", "move", group, "--to", target.name)
            if plan.returncode != 0 or "need --force" in " ".join(plan.stdout.split()):
                raise LabError(f"{each.name}: {plan.stderr or plan.stdout}")
        return True
    wait_for(f"a move of {group} to {target.name} to be possible", is_possible, limit, every=0.2)
    node.ctl("move", group, "--to", target.name, check=True, timeout=limit)
