"""Status and the commands know whether the next start of a resource would work."""
import json
import pathlib

import config
from runner import scenario
from scenarios.networks import write
from tools import LabError, wait_for

JOB = """  <group name="job" preferred="alpha">
    <process name="job-runner" command="/run/lab/runner infinity"/>
  </group>
"""


def findings(node, code):
    status = node.status()
    if not status:
        raise LabError(f"{node.name} has no status")
    return " ".join(f"{each['message']} {each['next']}" for each in status["diagnosis"]["findings"] if each["code"] == code)


def await_finding(node, code, *phrases):
    def look():
        text = findings(node, code)
        if not text or not all(phrase in text for phrase in phrases):
            raise LabError(text or "there is none")
        return text
    return wait_for(f"{code} with {phrases} on {node.name}", look, limit=120, every=0.3)


def await_no_finding(node, code, limit=30):
    wait_for(f"the end of {code} on {node.name}", lambda: not findings(node, code), limit=limit, every=0.3)


def output(node, *arguments):
    done = node.ctl(*arguments)
    return done.returncode, " ".join((done.stdout + done.stderr).split())


def job(run):
    return next(group for group in run.view(run.alpha)["groups"] if group["name"] == "job")


@scenario(fresh=True, restart_limit=0, **config.PATIENT)
def failed_start_is_remembered(run):
    """A move fails because of a typo on the standby. Status, check-standby and plan say so until a start succeeds there."""
    run.start_both()
    write(run.beta, "nginx/nginx.conf", "nonsense\n")
    run.expect(run.alpha.ctl("move", "web").returncode == 1, "the move did not fail")
    run.settled("alpha")
    words = "The last start of web-server on beta failed"
    run.step(await_finding(run.alpha, "start-failed", words))
    wait_for("the failure to be stored", pathlib.Path(run.beta.directory, "state/failed-starts.json").exists)
    run.beta.terminate()
    write(run.beta, "nginx/nginx.conf", config.nginx_conf("beta"))
    run.beta.start()
    run.settled("alpha")
    for node in (run.alpha, run.beta):
        await_finding(node, "start-failed", words)
    code, text = output(run.alpha, "check-standby")
    run.expect(code == 1 and words in text, text)
    code, text = output(run.alpha, "plan", "move", "web")
    run.expect(code == 0 and "MAY FAIL TO START" in text and words in text, text)
    for owner in ("beta", "alpha"):
        run.alpha.ctl("move", "web", "--to", owner, check=True)
        run.settled(owner)
    await_no_finding(run.beta, "start-failed")


@scenario(fresh=True, **config.PATIENT)
def colliding_route_is_foreseen(run):
    """The standby's own IPv6 default route would prevent a start. `apply` and `check-standby` say so, and their advice works."""
    run.start_both()
    run.expect(run.beta.run("ip -6 route add default via fd77::7 dev eth0".split()).returncode == 0, "beta got no default route")
    run.beta.run("ip -6 route add default via fd77::6 dev eth0 metric 1023".split())

    def apply(metric):
        route = f'<route name="out6" destination="::/0" gateway="fd77::8" interface="eth0" depends="tunnel" {metric}/>'
        route += '<process name="tunnel" command="/bin/sleep infinity"/>'  # A server is not expected to remove routes.
        xml = config.cluster_xml(extra=f'<group name="job" preferred="alpha">{route}</group>\n', **config.PATIENT)
        return output(run.alpha, "apply", write(run.alpha, "next.xml", xml))[1]

    advice = 'metric="1022"'
    text = apply("")
    run.step(text)
    run.expect("alpha has what it needs" in text and "beta is not ready to start out6" in text and advice in text, text)
    run.expect("job: Failover at risk" in text and "automatically" not in text, text)
    wait_for("check-standby to name the route", lambda: advice in output(run.alpha, "check-standby")[1], every=0.3)
    wait_for("status to agree with the plan", lambda: job(run)["failover"]["answer"] == "at-risk", every=0.3)
    text = apply(advice)
    run.expect(text.count("has what it needs to start out6") == 2, text)
    wait_for("the move", lambda: run.alpha.ctl("move", "job", "--to", "beta").returncode == 0, every=0.3)
    run.expect((job(run)["state"], job(run)["owner"]) == ("online", "beta"), str(job(run)))
    run.alpha.ctl("offline", "job", check=True)


@scenario(fresh=True, **config.PATIENT)
def route_that_the_group_removes_is_no_risk(run):
    """The group's script removes the node's default route before the group's own starts. That is a note, and the move works."""
    run.start_both()
    own = "default via fd77::7 dev eth0"
    for node in (run.alpha, run.beta):
        node.run(f"ip -6 route add {own}".split())
    group = f"""<group name="job" preferred="alpha">
      <script name="clear" start="/bin/ip -6 route del {own}" stop="/bin/ip -6 route replace {own}"
              status="/bin/sh -c '! ip -6 route show {own} | grep -q . || exit 3'"/>
      <route name="out6" destination="::/0" gateway="fd77::8" interface="eth0" depends="clear"/>
    </group>"""
    code, text = output(run.alpha, "apply", write(run.alpha, "next.xml", config.cluster_xml(extra=group, **config.PATIENT)))
    run.expect(code == 0 and "job: Fails over automatically" in text, text)

    def is_only_noted():
        code, text = output(run.alpha, "check-standby")
        if code != 0 or "unless a dependency removes that route" not in text:
            raise LabError(text)
        return text
    run.step(wait_for("check-standby to pass with a note", is_only_noted, every=0.3))
    wait_for("status to agree with the plan", lambda: job(run)["failover"]["answer"] == "automatic", every=0.3)
    run.alpha.ctl("move", "job", "--to", "beta", check=True)
    run.expect("fd77::8" in run.beta.run("ip -6 route show default".split()).stdout, "beta lacks the group's route")
    run.alpha.ctl("offline", "job", check=True)


@scenario(fresh=True, **config.PATIENT)
def plan_without_the_peer_promises_nothing(run):
    """The plan for a new group says that the peer could not be asked, and does not list the unchanged group."""
    run.start_both()
    run.beta.terminate()
    group = '<group name="job"><process name="job-runner" command="/bin/sleep infinity"/></group>'
    text = output(run.alpha, "plan", "apply", write(run.alpha, "next.xml", config.cluster_xml(extra=group, **config.PATIENT)))[1]
    run.step(text)
    run.expect("job: Not checked yet. The check on beta" in text and "automatically" not in text and "web" not in text, text)
    run.beta.start()
    run.settled("alpha")


@scenario(fresh=True, **config.PATIENT)
def program_missing_on_both_nodes(run):
    """Both nodes are asked first. The resource then waits at no cost, and starts when its program is installed."""
    run.start_both()
    changed = config.cluster_xml(**config.PATIENT).replace('stop-timeout="3s"', 'stop-timeout="4s"')
    _, text = output(run.beta, "plan", "apply", write(run.beta, "next.xml", changed))
    run.expect(text.count("has what it needs to start web-server") == 2, f"the server's own port is held against it: {text}")
    path = write(run.alpha, "next.xml", config.cluster_xml(extra=JOB, **config.PATIENT))
    nodes = json.loads(run.alpha.ctl("--json", "plan", "apply", path, check=True).stdout)["preflight"]["nodes"]
    run.expect([len(node["problems"]) for node in nodes] == [1, 1], str(nodes))
    code, text = output(run.alpha, "apply", path)
    run.expect(code == 1 and "beta is not ready to start job-runner" in text, text)
    run.step(await_finding(run.beta, "resource-waiting", "/run/lab/runner is not installed"))
    for node in (run.alpha, run.beta):
        node.run(["ln", "-s", "/bin/sleep", "/run/lab/runner"])
    wait_for("the group to start", lambda: job(run)["state"] == "online", every=0.1)
    run.expect(job(run)["failovers_in_window"] == 0 and not findings(run.alpha, "start-failed"), str(job(run)))
    run.alpha.ctl("offline", "job", check=True)
