"""A failing unit is added to the running group, and is then repaired. These steps are part of services.py."""
import json

from harness.output import say
from harness.probe import expect
from scenarios.containers.web_group import settled
from tools import wait_for

UNIT = """[Service]
ExecStart=/bin/sh -c 'test -e /etc/app.conf && exec sleep infinity; echo app.conf is missing >&2; exit 1'
[Install]
WantedBy=multi-user.target
"""


def status(node):
    return node.run(["clusterctl", "status"], check=False).stdout


def events(node):
    return [json.loads(line) for line in node.run(["clusterctl", "--json", "events", "-n", "1000"]).stdout.splitlines()]


def failing_unit(pair):
    owner = pair.alpha
    for node in pair.both:
        node.run(["sh", "-c", 'printf %s "$0" >/etc/systemd/system/app.service', UNIT])
        node.systemctl("daemon-reload")
    servers, earlier = owner.pids("nginx"), events(owner)
    active = owner.run(["clusterctl", "show", "config"]).stdout
    proposed = active.replace("</group>", '<service name="app" unit="app.service" trial="yes"/></group>')
    added = owner.run(["sh", "-c", 'printf %s "$0" | clusterctl apply --yes -', proposed], check=False)
    say(added.stdout + added.stderr)
    expect(added.returncode == 1, "the command reports the failure", added.returncode)
    wait_for("three retries", lambda: sum(each["kind"] == "retried" for each in events(owner)) >= 3, limit=90, every=1)
    say(status(owner))
    alerts = [each for each in events(owner) if each not in earlier and each["severity"] != "info" and each["group"]]
    expect([each["code"] for each in alerts] == ["resource-failed"], "one alert", alerts)
    expect(owner.pids("nginx") == servers, "nginx was not touched", owner.pids("nginx"))


def warning_ends(pair):
    owner = pair.alpha
    for node in pair.both:
        node.systemctl("enable", "-q", "app")
        node.run(["touch", "/etc/app.conf"])
    owner.run(["clusterctl", "reset", "app"])
    wait_for("the end of the probation", lambda: "on probation" not in status(owner), every=0.5)
    expect("the unit is enabled" in status(owner), "a warning about the enabled unit", status(owner))
    for node in pair.both:
        node.systemctl("disable", "-q", "app")
    wait_for("the warning to end", lambda: "is enabled" not in status(owner), limit=60, every=0.5)
    say(status(owner))
    owner.run(["clusterctl", "remove", "app", "--yes"])
    settled(pair, "alpha")


STEPS = [("a failing unit is added to the group", failing_unit, "restarted", "restarts-used-up"),
         ("a warning ends when its unit is disabled", warning_ends, "restarts-used-up")]
