"""Commands as people type them out of habit, and the report for a bug."""
import json

import config
from runner import scenario


def resource_reports(run):
    """Name -> status of each resource of the group web."""
    return {each["name"]: each for each in run.web(run.alpha)["resources"]}


@scenario(fresh=True, restart_limit=0, **config.PATIENT)
def restarted_by_an_operator(run):
    """clusterctl restart of a resource, a dependency and a group, from either node: nothing counts as a failure."""
    run.start_both()
    for node, name in ((run.alpha, "web-server"), (run.beta, "web-ip"), (run.beta, "web")):
        before = resource_reports(run)["web-server"]["since"]
        node.ctl("restart", name, check=True)
        run.settled("alpha")
        run.expect(resource_reports(run)["web-server"]["since"] != before, f"restart {name} did not restart the server")
    run.expect(all(each["restarts_in_window"] == 0 for each in resource_reports(run).values()), "a restart was counted")
    run.expect(run.alpha.ctl("--json", "failovers", check=True).stdout == "", "a failover was recorded")

    run.alpha.ctl("stop", "web-server", check=True)
    for name in ("web-ip", "web"):
        run.alpha.ctl("restart", name, check=True)
        states = {key: each["state"] for key, each in resource_reports(run).items()}
        run.expect(states == {"web-ip": "online", "web-server": "offline"}, f"after restart {name}: {states}")
    run.alpha.ctl("start", "web", check=True)
    run.alpha.ctl("move", "web", "beta", check=True)
    run.settled("beta")


@scenario()
def report_of_one_node(run):
    """clusterctl report --local has the status and the peer's events, not the key, and says that the peer's files are missing."""
    run.start_both()
    result = json.loads(run.alpha.ctl("--json", "report", "--local", "/run/report.tar.gz", check=True).stdout)
    contents = run.alpha.run(["tar", "-xzOf", "/run/report.tar.gz"]).stdout
    key = run.alpha.run(["cat", "/run/lab/key"]).stdout.strip()
    run.alpha.run(["rm", "/run/report.tar.gz"])
    run.expect(result["nodes"] == ["alpha"] and any(line.startswith("beta:") for line in result["missing"]), f"it says {result}")
    run.expect("web-server" in contents and '"node":"beta"' in contents, "the status or the peer's events are missing")
    run.expect(key not in contents, "the key is in the report")
