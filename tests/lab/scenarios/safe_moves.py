"""A planned move or a restart does not stop a working service that could not start again, and reports what really happened."""
import json
import pathlib

import config
from helper import Helper
from runner import scenario
from scenarios.long_finishing import Clients, finishing_scenario, start, wait_until_finished
from scenarios.networks import write
from scenarios.next_starts import await_finding, output
from tools import wait_for

JOB = """  <group name="job" preferred="alpha">
    <process name="job-runner" command="/bin/sh /run/lab/job.sh"><restart limit="0" period="15min"/></process>
  </group>
"""


def configure_nginx(node, old="", new=""):
    write(node, "nginx/nginx.conf", config.nginx_conf(node.name).replace(old, new))


def break_nginx(node):
    configure_nginx(node, "worker_processes", "mistyped")


def expect_result(run, node, command, wanted, *phrases):
    code, text = output(node, *command.split())
    run.step(f"{command}: {text}")
    run.expect(code == wanted and all(phrase in text for phrase in phrases), f"{command} exited with {code}: {text}")


def master(node):
    return node.run(["cat", "/run/lab/nginx/nginx.pid"], check=False).stdout


@scenario(fresh=True, warm=True, restart_limit=0, **config.PATIENT)
def failed_warm_start_cancels_the_move(run):
    """nginx counts as online on the standby, and then rejects its configuration. The move is cancelled, and no client notices.
    `--force` goes ahead from either node, and so does a shutdown."""
    run.lab.write_config(run.lab.xml.replace(' ready="http:80/"', ""))
    run.start_both()
    break_nginx(run.beta)
    before = master(run.alpha)
    with run.watching() as probe:
        for node in (run.alpha, run.beta):
            expect_result(run, node, "move web beta", 1, "keeps running on alpha", "exited with status 1")
        run.judge(probe, only_by="alpha")
    run.expect(master(run.alpha) == before, "the working server was stopped")
    for node in (run.alpha, run.beta):
        node.ctl("reset", "web", check=True)
        code, text = output(node, "move", "web", "beta", "--force")
        run.expect(code == 1 and "keeps running" not in text, text)
        run.settled("alpha")
    run.expect(run.alpha.terminate() == 0, "the shutdown was held up")
    configure_nginx(run.beta)
    run.alpha.start()
    wait_for("a reset", lambda: run.beta.ctl("reset", "web", check=True))
    run.settled()


@scenario(fresh=True, failback="immediate", **config.PATIENT)
def failed_trial_refuses_every_planned_move(run):
    """The preferred node returns with a broken nginx. The group does not fail back, and a move, a drain, a drill and an update
    are refused. A move right after the repair succeeds."""
    run.lab.write_config(run.lab.xml.replace(" ready=", ' trial="yes" ready='))
    run.start_both()
    run.alpha.terminate()
    wait_for("nginx on beta", lambda: master(run.beta))
    before = master(run.beta)
    break_nginx(run.alpha)
    run.alpha.start()
    await_finding(run.beta, "trial-failed", "mistyped")
    for command in ("move web", "pause beta --drain", "drill web --yes", "update --dry-run"):
        expect_result(run, run.beta, command, 5, "mistyped", "--force")
    expect_result(run, run.beta, "update --dry-run --force", 0, "warning: A trial start")
    wait_for("the status to say why", lambda: "does not fail back to alpha yet. A trial" in output(run.beta, "status")[1], limit=10)
    run.expect(master(run.beta) == before, "the working server was stopped")
    configure_nginx(run.alpha)
    expect_result(run, run.beta, "move web alpha", 0)
    run.alpha.terminate()
    run.alpha.start()
    run.settled("alpha")


@scenario(fresh=True, **config.PATIENT)
def restart_with_a_rejected_configuration(run):
    """The owner's nginx could not start again, so a restart and a drill are refused."""
    run.start_both()
    before = master(run.alpha)
    break_nginx(run.alpha)
    for node, command in ((run.alpha, "restart web-server"), (run.beta, "restart web-ip"), (run.alpha, "drill web --yes")):
        expect_result(run, node, command, 5, "could not start again on alpha", "mistyped")
    run.expect(master(run.alpha) == before, "the working server was stopped")
    configure_nginx(run.alpha)
    expect_result(run, run.beta, "restart web", 0, "restarted")


@scenario(fresh=True, extra=JOB, **config.PATIENT)
def application_exits_after_its_start(run):
    """A move, a drill and a restart fail if the application exits just after its start."""
    def back_on(name):
        wait_for(f"the job on {name}", lambda: [(each["owner"], each["state"]) for each in run.view(run.alpha)["groups"]
                                                if each["name"] == "job"] == [(name, "online")])
        run.alpha.ctl("reset", "job", check=True)

    good, bad = "exec sleep infinity\n", "sleep 0.3; exit 3\n"
    write(run.alpha, "job.sh", good)
    write(run.beta, "job.sh", bad)
    run.start_both()
    for command in ("move job", "drill job --yes"):
        expect_result(run, run.alpha, command, 1, "beta")
        back_on("alpha")
    write(run.alpha, "job.sh", bad)
    write(run.beta, "job.sh", good)
    expect_result(run, run.alpha, "restart job", 1, "alpha")
    back_on("beta")
    run.alpha.ctl("offline", "job", check=True)


@scenario(fresh=True, restart_limit=0, **config.PATIENT)
def server_never_passes_its_check(run):
    """A move fails if the server runs on the target, but does not pass its health check within the start period."""
    run.lab.write_config(run.lab.xml.replace(' failures="2"', ' failures="2" start-period="4s"'))
    run.start_both()
    write(run.beta, "unhealthy", "")
    expect_result(run, run.alpha, "move web", 1, "waiting until web-server passes", "did not stay up")
    run.settled("alpha")


@scenario(fresh=True, **config.PATIENT)
def move_claims_no_check_that_it_has_not_seen(run):
    """The wait for a check that never passes ends early, because the group is put into maintenance."""
    run.start_both()
    write(run.beta, "unhealthy", "")
    run.alpha.background(f"{run.lab.program('clusterctl')} move web", "move.log")
    screen = pathlib.Path(run.alpha.directory, "move.log")
    wait_for("the wait for the check", lambda: "waiting until web-server passes" in screen.read_text(), limit=60, every=0.1)
    run.alpha.ctl("maintenance", "on", "web", check=True)
    wait_for("the result", lambda: "after its start" in screen.read_text(), limit=60, every=0.1)
    run.expect("its health was not confirmed" in screen.read_text(), f"the move printed: {screen.read_text()}")


@finishing_scenario
def server_listens_on_the_floating_address(run):
    """nginx names the floating addresses in `listen`. Its connections finish all the same, and the kernel's settings return."""
    for node in (run.alpha, run.beta):
        text = config.nginx_conf(node.name).replace("listen 80", f"listen {config.ADDRESS}:80")
        write(node, "nginx/nginx.conf", text.replace("[::]", f"[{config.ADDRESS6}]"))
    start(run)
    with Clients(run) as clients:
        expect_result(run, run.alpha, "move web", 0, "alpha still serves 10 open connections")
        clients.finish_on("alpha")
    wait_until_finished(run)
    settings = run.beta.run(["sysctl", "-n", "net.ipv4.ip_nonlocal_bind", "net.ipv6.ip_nonlocal_bind"]).stdout.split()
    run.expect(settings == ["0", "0"], f"ip_nonlocal_bind was left at {settings}")


def resets(node):
    return [json.loads(line).get("reset_connections", 0) for line in node.ctl("--json", "failovers").stdout.splitlines()]


@finishing_scenario
def busy_connections_are_closed_or_counted(run):
    """nginx is asked to close busy keep-alive connections before their time is up. The connections that it keeps are reset, and
    both nodes count them, also without `finish-connections`."""
    for node in (run.alpha, run.beta):
        configure_nginx(node, "keepalive_timeout 0", "keepalive_requests 1000000")
    start(run, limit="6s")
    with Helper(run.lab, run.lab.client_holder, "busy_clients.py", lambda path: [path, "4", config.ADDRESS]) as busy, Clients(run):
        expect_result(run, run.alpha, "move web", 0)
        wait_until_finished(run)
        run.step(f"the busy clients saw {busy.lines()[-1]}")
    run.expect("reset 10 connections" in output(run.alpha, "events")[1], "the busy connections were reset too")
    for node in (run.alpha, run.beta):
        wait_for(f"the count on {node.name}", lambda node=node: resets(node) == [10], limit=10)
    run.alpha.ctl("apply", "-", input=run.lab.xml.replace(' finish-connections="6s"', ""), check=True)
    with Clients(run):
        expect_result(run, run.alpha, "drill web --yes", 0, "connections were reset")
