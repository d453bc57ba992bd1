"""Clones (runs="both"): a process that runs on both nodes, behind one address."""
import json
import os
import signal

import config
from planned_moves import move_when_possible
from recipe import write_file
from runner import scenario
from tools import LabError, identity, signal_process, wait_for

SERVER = "/usr/sbin/nginx -e stderr -p /run/lab/nginx/ -c nginx.conf"
CLUSTER = f"""<cluster name="lab">
  <node name="alpha"> <link address="{config.HEARTBEAT_NET}.1"/> <link address="{config.SERVICE_NET}.1"/> </node>
  <node name="beta"> <link address="{config.HEARTBEAT_NET}.2"/> <link address="{config.SERVICE_NET}.2"/> </node>
  <quorum disk="/run/quorum"/> <timing permit="3s" suspect="1s"/>
  <group name="web" preferred="alpha">
    <process name="web-server" runs="both" command="{SERVER}" ready="tcp:80" retry-after="1h">
      <restart limit="1"/>
    </process>
    <ip-address name="web-ip" address="{config.ADDRESS}/24" interface="eth0" depends="web-server"/>
  </group>
</cluster>
"""


def master(node):
    return wait_for(f"nginx on {node.name}", lambda: identity(node.the("nginx").pid), 60)


def begin(run):
    run.lab.write_config(CLUSTER)
    run.lab.prepare_cluster()
    run.alpha.start()
    served_by(run, run.alpha)
    run.beta.start()
    wait_for("both nodes to be up", lambda: all(each["state"] == "up" for each in run.view(run.alpha)["nodes"]), 60)
    wait_for("the nodes to join", lambda: run.permit(run.alpha) == run.permit(run.beta) == "joined", 60)
    wait_for("beta's nginx to respond", lambda: page(run, f"{config.SERVICE_NET}.2") == "beta", 60)
    readiness = run.alpha.ctl("check-standby").stdout
    run.expect("another program is listening" not in readiness, f"the clone is taken for another program:\n{readiness}")


def page(run, address):
    return run.client.run(["curl", "-sSf", "--max-time", "2", f"http://{address}/"]).stdout.strip()


def served_by(run, node):
    def look():
        group = run.web(node)
        if (group["state"], group["owner"]) != ("online", node.name):
            raise LabError(f"web is {group['state']} on {group['owner']}")
        return page(run, config.ADDRESS) == node.name
    wait_for(f"{node.name} to serve the address", look, 60, every=0.1)


def gave_up(node):
    """Whether the node has recorded an error about its clone, as it does when the restart limit is reached."""
    events = map(json.loads, node.ctl("--json", "events", check=True).stdout.splitlines())
    return any(each["severity"] == "error" and each["resource"] == "web-server" for each in events if each["kind"] != "problem")


def move_is_refused(run):
    moved = run.alpha.ctl("move", "web", "--to", "beta")
    run.expect(moved.returncode != 0, "the group was moved to the failed clone")
    return moved.returncode == 0 or "web-server" in moved.stderr


def break_server(node):
    """Kills nginx, and makes its next starts fail. Returns a function that repairs it."""
    path = os.path.join(node.directory, "nginx/nginx.conf")
    write_file(path, "nonsense\n")
    signal_process(master(node)[0], signal.SIGKILL)
    return lambda: write_file(path, config.nginx_conf(node.name))


@scenario(daemons=False, fresh=True)
def clone_keeps_running_while_its_group_moves(run):
    """A move, a new worker and the peer's power cut do not restart a clone. `offline` stops it on both nodes."""
    begin(run)
    before = master(run.alpha), master(run.beta)
    with run.watching() as probe:
        run.alpha.ctl("move", "web", "--to", "beta", check=True)
        served_by(run, run.beta)
        run.alpha.kill_worker()
        move_when_possible(run.beta, "web", run.alpha)
        served_by(run, run.alpha)
        run.expect((master(run.alpha), master(run.beta)) == before, "a clone was restarted")
        run.judge(probe)
    run.alpha.ctl("offline", "web", check=True)
    wait_for("both clones to stop", lambda: not run.alpha.runs_service() and not run.beta.runs_service(), 60)
    run.alpha.ctl("online", "web", check=True)
    wait_for("beta's nginx to respond", lambda: page(run, f"{config.SERVICE_NET}.2") == "beta", 60)
    survivor = master(run.beta)
    run.alpha.power_cut()
    served_by(run, run.beta)
    run.expect(master(run.beta) == survivor, "the takeover restarted the clone")


@scenario(daemons=False, fresh=True)
def address_follows_a_healthy_clone(run):
    """A node whose clone has failed is not given the group. When the owner's clone fails, the address moves to the healthy one."""
    begin(run)
    repair = break_server(run.beta)
    wait_for("beta's clone to fail", lambda: gave_up(run.beta), 60, every=0.1)
    wait_for("a refusal that names the clone", lambda: move_is_refused(run), 60, every=0.1)
    served_by(run, run.alpha)
    repair()
    run.alpha.ctl("reset", "web", check=True)
    wait_for("beta's clone to recover", lambda: page(run, f"{config.SERVICE_NET}.2") == "beta", 60, every=0.2)
    break_server(run.alpha)
    served_by(run, run.beta)
