"""The example haproxy.xml with real HAProxy: checks on both nodes, a keepalived notify script, and groups that stay together."""
import os
import signal

import config
from recipe import Recipe, write_file
from runner import scenario
from tools import LabError, boot_ms, signal_process, wait_for

LIMIT_S = 90
HAPROXY = """global
  nbthread 1
  maxconn 100
defaults
  mode http
  timeout client 5s
  timeout connect 5s
  timeout server 5s
frontend front
  bind :80
  http-request return status 200 content-type text/plain string {name}
"""
NOTIFY = '#!/bin/sh\necho "$@" >> /run/lab/notified\n'


class Proxies(Recipe):
    example, group, needs = "haproxy.xml", "front", ("haproxy", "pidof", "curl")

    def prepare(self, *changes):
        text = self.configuration().replace("10.0.0.101", config.MAIL_ADDRESS).replace("/etc/keepalived/", "/run/lab/")
        text = text.replace('every="500ms"', 'every="250ms" timeout="2s"')
        for old, new in changes:
            text = text.replace(old, new)
        self.run.lab.write_config(text)
        self.run.lab.prepare_cluster()
        for node in self.nodes:
            write_file(f"{node.directory}/haproxy.cfg", HAPROXY.format(name=node.name))
            write_file(f"{node.directory}/notify.sh", NOTIFY)
            os.chmod(f"{node.directory}/notify.sh", 0o755)

    def start_proxy(self, node):
        node.run(["haproxy", "-D", "-f", "/run/lab/haproxy.cfg"])

    def kill_proxy(self, node):
        for process in node.processes("haproxy"):
            signal_process(process.pid, signal.SIGKILL)

    def wait_proxied(self, owner):
        def look():
            groups = {each["name"]: (each["state"], each["owner"]) for each in self.run.view(owner)["groups"]}
            if set(groups.values()) != {("online", owner.name)}:
                raise LabError(f"{owner.name} sees {groups}")
            return self.run.client.run(["curl", "-s", "--noproxy", "*", "-m", "2", config.ADDRESS]).stdout == owner.name
        wait_for(f"HAProxy on {owner.name} to serve the client", look, LIMIT_S, every=0.05)

    def wait_checks(self, **wanted):
        def look():
            results = self.group_seen_by(self.run.beta)["checks"][0]["results"]
            return {each["node"]: each["state"] for each in results if not each["settling"]} == wanted
        wait_for(f"the checks to be {wanted}", look, LIMIT_S, every=0.1)

    def notified(self, node):
        path = f"{node.directory}/notified"
        if not os.path.exists(path):
            return []
        with open(path) as file:
            return file.read().splitlines()

    def wait_notified(self, node, state):
        wait_for(f"{state} on {node.name}", lambda: self.notified(node)[-1:] == [f"INSTANCE VI_1 {state} 100"], LIMIT_S)

    def shows(self, node, arguments, text):
        def look():
            output = " ".join(node.ctl(*arguments).stdout.split())
            if text not in output:
                raise LabError(output)
            return True
        wait_for(f"clusterctl {' '.join(arguments)} to show '{text}'", look, LIMIT_S, every=0.2)


@scenario(daemons=False, fresh=True)
def pidof_haproxy_fails_over(run):
    """The address follows HAProxy, stays up when HAProxy is dead on both nodes, and fails back.
    The notify script is told each state."""
    pair, alpha, beta = Proxies(run), run.alpha, run.beta
    pair.prepare()
    for node in pair.nodes:
        pair.start_proxy(node)
        node.start()
    pair.wait_checks(alpha="passing", beta="passing")
    pair.wait_proxied(alpha)
    pair.wait_notified(alpha, "MASTER")
    pair.wait_notified(beta, "BACKUP")

    began = boot_ms()
    pair.kill_proxy(alpha)
    pair.wait_proxied(beta)
    run.step(f"beta serves the client {boot_ms() - began:.0f} ms after kill -9 of HAProxy")
    pair.wait_notified(alpha, "FAULT")
    pair.wait_notified(beta, "MASTER")
    pair.shows(beta, ["why", "front"], "check haproxy is failing on alpha")
    pair.shows(beta, ["status"], "front haproxy 100 failing passing")
    pair.shows(beta, ["plan", "move", "front"], "check haproxy of group front is failing on alpha")
    pair.shows(beta, ["check-standby"], "Note: check haproxy of group front is failing on alpha")
    pair.shows(beta, ["metrics"], 'check="haproxy",node="alpha",state="failing"} 1')

    pair.kill_proxy(beta)
    pair.wait_checks(alpha="failing", beta="failing")
    pair.wait_online(alpha)  # With equal penalties, the group fails back.
    pair.start_proxy(alpha)
    pair.wait_proxied(alpha)
    pair.wait_notified(alpha, "MASTER")
    pair.start_proxy(beta)
    pair.wait_notified(beta, "BACKUP")

    run.expect(beta.terminate() == 0, "clusterd did not stop cleanly")
    pair.wait_notified(beta, "STOP")


@scenario(daemons=False, fresh=True)
def hooks_start_haproxy(run):
    """The check passes only where a hook has started HAProxy. A hook that hangs holds up no move, a reload repeats no
    hook, and the stop hook runs after an emergency stop."""
    pair, alpha, beta = Proxies(run), run.alpha, run.beta
    pair.prepare(('label="haproxy"', 'label="haproxy" weight="10"'), ('failback="immediate"', ""), ("<hook ", """
        <hook on="start" command="/usr/sbin/haproxy -D -f /run/lab/haproxy.cfg"/>
        <hook on="stop" command="/bin/sh -c 'kill $(pidof haproxy) 2>/dev/null; true'"/>
        <hook """), ('with="front">', """with="front">
        <hook on="stop" command="/bin/sh -c 'while [ -e /run/lab/hang ]; do sleep 0.1; done'" timeout="1h"/>
        <hook on="start" command="/bin/sh -c 'test $(id -un) = nobody &amp;&amp; exec sleep 1000'" user="nobody" timeout="1s"/>"""))
    for node in pair.nodes:
        node.start()
    pair.wait_checks(alpha="passing", beta="failing")
    pair.wait_proxied(alpha)
    wait_for("the hook's timeout", lambda: "did not finish within 1s" in alpha.ctl("status").stdout, LIMIT_S, every=0.2)

    write_file(f"{alpha.directory}/hang", "")
    alpha.ctl("move", "admin", check=True)
    pair.wait_checks(alpha="failing", beta="passing")
    pair.wait_proxied(beta)
    os.remove(f"{alpha.directory}/hang")

    wait_for("beta to note its role", lambda: beta.run(["cat", "/run/clusterd/hooks/front"]).stdout == "active\n", LIMIT_S)
    pair.wait_notified(beta, "MASTER")
    before, worker = pair.notified(beta), beta.the("clusterd-worker").pid
    beta.reload()
    wait_for("a new worker", lambda: beta.the("clusterd-worker").pid != worker, LIMIT_S)
    pair.wait_checks(alpha="failing", beta="passing")
    run.expect(pair.notified(beta) == before, f"the reload has run hooks: {pair.notified(beta)}")

    run.lab.disk("beta", "eio")
    run.lab.cut()
    pair.wait_proxied(alpha)
    pair.wait_notified(beta, "BACKUP")
    wait_for("the stop hook to end HAProxy on beta", lambda: not beta.processes("haproxy"), LIMIT_S)
