"""Daily commands give a true answer while a resource is offline, a node is paused or a group is in maintenance."""
import config
from runner import scenario
from scenarios.networks import write
from tools import wait_for


def output(node, command):
    done = node.ctl(*command.split())
    return " ".join((done.stdout + done.stderr).split())


def answers(run, command, phrase):
    text = output(run.alpha, command)
    run.expect(phrase in text, f"'{command}' does not say '{phrase}': {text}")


def shows(run, command, phrase):
    wait_for(f"'{command}' to say '{phrase}'", lambda: phrase in output(run.alpha, command), limit=60, every=0.2)


@scenario(fresh=True, **config.PATIENT)
def commands_with_a_resource_offline(run):
    """A move and a restart do not claim that the whole group is online."""
    run.start_both()
    run.alpha.ctl("offline", "web-server", check=True)
    answers(run, "move web --to beta", "web-server stays offline")
    shows(run, "status", "keeps web-server offline")
    answers(run, "restart web", "web is online, except for web-server")
    run.alpha.ctl("online", "web", check=True)


@scenario(fresh=True, **config.PATIENT)
def commands_during_pause_and_maintenance(run):
    """Maintenance of an idle node, a drill from a paused node, and a failback and a rollback during maintenance name their
    obstacle."""
    run.start_both()
    answers(run, "maintenance on beta", "beta owns no group")
    run.alpha.ctl("pause", "alpha", check=True)
    shows(run, "status", "paused")
    answers(run, "drill web", "could not return")
    run.alpha.ctl("pause", "alpha", "--drain", check=True)
    run.alpha.ctl("maintenance", "on", "web", check=True)
    answers(run, "resume alpha --failback", "because the group is in maintenance")
    more = config.cluster_xml(version=2, extra='<group name="more"> <dummy name="app"/> </group>', **config.PATIENT)
    run.alpha.ctl("apply", "--yes", "--confirm", "1h", write(run.alpha, "next.xml", more), check=True)
    shows(run, "status", "waits until the maintenance ends")
    run.alpha.ctl("confirm", check=True)
    run.alpha.ctl("maintenance", "off", "web", check=True)
