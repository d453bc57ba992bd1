"""`why`, `failovers` and `status` give the recorded cause and outcome (docs/operate/troubleshooting.md)."""
import json
import os

import config
from runner import scenario
from scenarios.diagnosis import both, empty_state, moves_of, patient_scenario, write_file
from tiebreakers import GATEWAY_PAIR, Pair, lose_gateway
from tools import LabError, wait_for
from vote_checks import screen, wait_for_text

# This job counts as online at once, and exits if its node has the file "broken".
JOBS = """  <group name="jobs" preferred="alpha">
    <process name="batch-job" command="/bin/sh /run/lab/batch.sh">
      <health type="exec" command="/usr/bin/test ! -e /run/lab/broken" every="1s"/> <restart limit="1"/>
    </process>
  </group>
"""
SLOW_STOP = '  <group name="slow" preferred="alpha"> <dummy name="slow-job" stop-delay="5s"/> </group>\n'


def answers_first(run, phrase, nodes=None):
    """The line after the group's state has the phrase. Returns the last node's text."""
    def look(node):
        text = node.ctl("why", "web", check=True).stdout
        if phrase not in text.splitlines()[1]:
            raise LabError(text)
        return text
    texts = [wait_for(f"why on {node.name} to begin with '{phrase}'", lambda: look(node), every=0.2) for node in nodes or both(run)]
    run.step(texts[-1])
    return texts[-1]


def expect_outcomes(run, group, outcomes, nodes=None):
    def look(node):
        moves = [move for move in moves_of(node) if move["group"] == group]
        if [move.get("outcome") for move in moves] != outcomes:
            raise LabError(str(moves))
        return moves
    found = [wait_for(f"{outcomes} on {node.name}", lambda: look(node), every=0.2) for node in nodes or both(run)]
    for move in found[-1]:
        run.expect("problem" not in move or move["client_ms"] is None, f"a downtime is claimed for {move}")
    return found[-1]


@patient_scenario()
def why_gives_the_newest_cause(run):
    """After a move, a drain, a failback, restarts in place and a new configuration, both nodes give that cause first."""
    run.start_both()
    run.alpha.ctl("move", "web", check=True)
    run.alpha.ctl("pause", "beta", "--drain", "--reason", "new fan", check=True)
    text = answers_first(run, "beta is paused and drained")
    run.expect("new fan" in text and "move web" not in text, text)
    run.alpha.ctl("resume", "beta", "--failback", check=True)
    answers_first(run, "resumed with --failback")
    run.beta.kill_service()
    run.expect("It took" not in answers_first(run, "web-server failed"), "the timeline of an older move is shown")
    for node in both(run):
        wait_for_text(node, "recently (last failure: ")
    run.settled("beta")
    run.alpha.ctl("restart", "web-server", check=True)
    answers_first(run, "restart of web-server")
    write_file(run.alpha, "next.xml", run.lab.xml.replace("-e stderr", "-q -e stderr"))
    run.alpha.ctl("apply", "--yes", "/run/lab/next.xml", check=True)
    answers_first(run, "configuration")


@patient_scenario(restart_limit=1)
def outcome_of_a_failed_start(run):
    """nginx cannot start on the standby. The move and the takeover are recorded as failed, also after a restart."""
    run.start_both()
    write_file(run.beta, "nginx/nginx.conf", "typo;\n")
    run.alpha.ctl("move", "web")
    failed = expect_outcomes(run, "web", ["failed", "completed"])[0]
    run.expect("web-server did not start on beta" in failed["problem"], str(failed))
    answers_first(run, "web-server failed on beta")
    chain = json.loads(run.alpha.ctl("--json", "why", "web").stdout)["chain"]
    run.expect([event["kind"] for event in chain][:3] == ["restarted", "restarts-used-up", "failover"], str(chain))
    run.alpha.power_cut()
    expect_outcomes(run, "web", ["failed", "completed", "failed"], [run.beta])
    run.expect("Outcome of that move: failed" in answers_first(run, "web-server failed", [run.beta]), "no outcome is shown")
    write_file(run.beta, "nginx/nginx.conf", config.nginx_conf("beta"))
    run.beta.ctl("reset", "web", check=True)
    run.alpha.power_on()
    expect_outcomes(run, "web", ["failed", "completed", "failed"])
    run.step(run.alpha.ctl("failovers").stdout + run.alpha.ctl("failovers", failed["id"]).stdout)


@patient_scenario(extra=JOBS + SLOW_STOP)
def outcomes_that_come_later(run):
    """A move fails because its process exits just after the start, one is cancelled, and a takeover waits for the carrier."""
    for node in both(run):
        write_file(node, "batch.sh", "while sleep 0.3; do test -e /run/lab/broken && exit 3; done\n")
    write_file(run.beta, "broken", "")
    run.start_both()
    run.alpha.ctl("move", "jobs")
    expect_outcomes(run, "jobs", ["failed", "completed"])
    os.unlink(os.path.join(run.beta.directory, "broken"))
    run.alpha.ctl("move", "slow", "--no-wait", check=True)
    run.alpha.ctl("pause", "beta", check=True)
    expect_outcomes(run, "slow", ["cancelled"])
    run.alpha.ctl("resume", "beta", check=True)
    run.beta.plug(0, up=False)
    run.alpha.power_cut()
    expect_outcomes(run, "web", ["waiting"], [run.beta])
    run.step(run.beta.ctl("failovers").stdout)
    run.beta.plug(0)
    expect_outcomes(run, "web", ["completed"], [run.beta])
    run.alpha.power_on()


@patient_scenario()
def unknown_without_quorum(run):
    """A former owner boots without links, with and without its state. It does not claim that the group is offline."""
    run.start_both()
    for keeps_state in (True, False):
        run.alpha.power_cut()
        wait_for("beta to serve", run.beta.runs_service)
        run.lab.cut()
        if not keeps_state:
            empty_state(run.alpha)
        run.alpha.power_on()
        wait_for_text(run.alpha, "SPLIT")
        run.step(run.alpha.ctl("status").stdout + run.alpha.ctl("why", "web").stdout)
        text = screen(run.alpha)
        run.expect("owner unknown" in text and "offline" not in text and "beta cut off" in text, text)
    run.lab.heal()


@scenario(**GATEWAY_PAIR)
def status_of_a_dead_gateway(run):
    """The only node loses the gateway. As soon as its permit has ended, status and why blame the gateway."""
    pair = Pair(run)
    run.beta.power_cut()
    pair.wait_serving_alone(run.alpha)
    lose_gateway(pair, run.alpha)
    pair.wait("the permit to end", lambda: run.permit(run.alpha) == "none")
    run.expect("The gateway does not respond either" in screen(run.alpha), screen(run.alpha))
    answers_first(run, "gateway", [run.alpha])
    pair.repair()


@patient_scenario(older=True, restart_limit=0)
def history_beside_an_older_build(run):
    """An older peer gets the completed moves, and never shows a failed move as a success. It reads the newer build's history."""
    run.beta.install(run.older)
    run.alpha.start()
    wait_for("alpha to lead", run.alpha.runs_service)
    run.beta.start()
    run.settled("alpha")
    write_file(run.beta, "nginx/nginx.conf", "typo;\n")
    run.alpha.ctl("move", "web")
    expect_outcomes(run, "web", ["failed", "completed"], [run.alpha])
    outcomes = ["failed", "completed"]
    run.expect(expect_outcomes(run, "web", outcomes, [run.beta])[-1]["to"] == "alpha", "the older build has the failed move")
    answers_first(run, "web-server failed on beta", [run.alpha])
    run.expect("ignored a message" not in screen(run.beta, "events"), "the older build cannot read a message")
    write_file(run.beta, "nginx/nginx.conf", config.nginx_conf("beta"))
    run.alpha.terminate()
    run.alpha.install(run.older)
    run.alpha.start()
    run.settled("beta")
    run.expect(len(moves_of(run.alpha)) == 3 and "move web" in run.alpha.ctl("events", "-n", "1000").stdout, "history was lost")
    run.beta.ctl("move", "web", check=True)
    run.alpha.install(run.lab.bin_dir)
    run.alpha.reload()
    run.expect("is being stopped" not in answers_first(run, "moved by root", [run.alpha]).split("RECENT")[0], "an older cause")
    run.lab.baseline = None  # Another build may have other files open.
