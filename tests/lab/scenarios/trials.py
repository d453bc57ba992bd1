"""Trial starts of a process on the standby."""
import json

import config
from runner import scenario
from tools import wait_for

CONFIGURATION = "/run/lab/nginx/nginx.conf"


def outcome(node):
    return [each["outcome"] for each in node.status()["groups"][0].get("trials", [])]


def status_text(node):
    return " ".join(node.ctl("status").stdout.split())


@scenario(fresh=True, **config.PATIENT)
def trial_finds_a_typo(run):
    """A trial finds a typo in the standby's nginx.conf, and quotes nginx. The finding ends with the typo, and no file is left."""
    run.start_both()
    run.beta.run(["sed", "-i", "s/worker_processes/worker_procesess/", CONFIGURATION])
    # The command is refused until the nodes have greeted each other, and while the machine installs packages.
    trials = wait_for("a trial", lambda: json.loads(run.alpha.ctl("--json", "check-standby", "--trial").stdout).get("trials"),
                      limit=120)
    run.expect([(each["node"], each["outcome"]) for each in trials] == [("beta", "failed")], f"the trial should fail: {trials}")
    for node in (run.alpha, run.beta):
        wait_for(f"{node.name} to quote nginx",
                 lambda node=node: 'unknown directive "worker_procesess"' in status_text(node), limit=30)
    run.beta.run(["sed", "-i", "s/worker_procesess/worker_processes/", CONFIGURATION])
    wait_for("the repeated trial to pass", lambda: outcome(run.alpha) == ["passed"], limit=120, every=0.2)
    wait_for("the finding to end", lambda: "unknown directive" not in status_text(run.alpha), limit=30)
    run.expect("beta passed a trial start" in status_text(run.alpha), "status should show the pass")
    run.beta.run(["test", "!", "-e", "/run/lab/nginx/nginx.pid"])
