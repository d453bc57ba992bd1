"""Trial starts of a process on the standby."""
import json
import pathlib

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
    run.expect("web: passed a trial start on beta" in status_text(run.alpha), "status should show the pass")
    run.beta.run(["test", "!", "-e", "/run/lab/nginx/nginx.pid"])


@scenario(fresh=True, **config.PATIENT)
def status_gives_its_evidence(run):
    """Status admits that a group has never run on the standby. A run there is evidence, also after a restart of clusterd."""
    def await_evidence(node, kind, standby):
        def is_shown():
            evidence = node.status()["groups"][0].get("evidence", {})
            return (evidence.get("kind"), evidence.get("node")) == (kind, standby)
        wait_for(f"the evidence '{kind}' on {node.name}", is_shown, limit=60, every=0.2)
    run.start_both()
    for node in (run.alpha, run.beta):
        await_evidence(node, "none", "beta")
    run.expect("web: has never run on beta" in status_text(run.alpha), status_text(run.alpha))
    wait_for("a passed check", lambda: run.alpha.status()["groups"][0]["resources"][-1]["health"] == "ok", limit=60)
    run.alpha.ctl("move", "web", "--to", "beta", check=True)
    await_evidence(run.beta, "ran", "alpha")
    run.expect("nothing has changed" not in status_text(run.beta), "without automatic trials, nothing watches the files")
    wait_for("the record", lambda: run.alpha.run(["grep", "-q", '"is_running":false', "/run/lab/state/runs.json"]), limit=60)
    run.alpha.terminate()
    run.alpha.start()
    await_evidence(run.alpha, "ran", "alpha")


@scenario(fresh=True, **config.PATIENT)
def trial_asks_for_each_zone(run):
    """BIND passes its check on the standby, but cannot load a zone there. The trial asks what the owner answers."""
    zone = "$TTL 60\n@ SOA ns root 1 60 60 60 60\n@ NS ns\nns A 192.0.2.1\n"
    settings = ('options { directory "/run/lab"; pid-file none; session-keyfile none; recursion no; dnssec-validation no; };\n'
                'controls { };\nzone "site.test" { type primary; notify no; file "/srv/db.site"; };\n')
    for node in (run.alpha, run.beta):
        pathlib.Path(node.directory, "named.conf").write_text(settings)
        pathlib.Path(node.directory, "db.site").write_text(zone)
        node.run(["sh", "-ec", "mount -t tmpfs -o mode=755 tmpfs /srv; cp /run/lab/named.conf /run/lab/db.site /srv"])
    server = ('<process name="names" command="/usr/sbin/named -g -n 1 -c /srv/named.conf" ready="tcp:53" trial="yes" '
              'depends="web-ip"/></group>')
    run.lab.write_config(run.lab.xml.replace("</group>", server, 1))
    run.start_both()
    wait_for("the shared question", lambda: run.beta.run(["grep", "-q", "site.test", "/run/lab/state/clients.json"]), limit=60)
    run.alpha.ctl("check-standby")
    run.expect(outcome(run.alpha) == ["passed"], status_text(run.alpha))
    run.beta.run(["rm", "/srv/db.site"])
    wait_for("status to name the zone", lambda: "site.test" in status_text(run.alpha), limit=60, every=0.5)
    run.step(status_text(run.alpha))
    run.expect("A trial start of names" in status_text(run.alpha), "the trial should have found it")
    run.alpha.ctl("remove", "names", "--yes", check=True)  # The final audit knows only the lab's own servers.
    for node in (run.alpha, run.beta):
        node.run(["umount", "--lazy", "/srv"])
