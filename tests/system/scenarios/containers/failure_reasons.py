"""Status quotes the error line of a unit that was restarted. These steps are part of services.py."""
from harness.output import say
from harness.probe import expect
from scenarios.containers.web_group import settled
from tools import wait_for

DROP_IN = "/run/systemd/system/nginx.service.d/fails-once.conf"
FAILS_ONCE = """[Service]
Type=simple
ExecStart=
ExecStart=/bin/sh -c 'if mkdir /run/failed-once; then echo cannot open the cache >&2; sleep 0.5; exit 1; fi; \\
    exec /usr/sbin/nginx -g "daemon off;"'
"""


def exits_after_its_start(pair):
    owner = pair.alpha
    owner.run(["sh", "-c", 'printf %s "$1" >"$0"', DROP_IN, FAILS_ONCE])
    owner.systemctl("daemon-reload")
    restart = owner.run(["clusterctl", "restart", "web-server"], check=False)
    say(restart.stdout + restart.stderr)
    expect(restart.returncode != 5, "a restart that is not refused", restart.stderr)
    reason = "last failure: unit nginx.service: the unit's main process exited with status 1 (the unit logged: "
    for node in pair.both:
        wait_for(f"the unit's error line on {node.name}", every=0.5,
                 condition=lambda: "cannot open the cache" in node.run(["clusterctl", "status"]).stdout.partition(reason)[2])
    say(owner.run(["clusterctl", "status"]).stdout)
    settled(pair, "alpha")
    owner.run(["clusterctl", "offline", "web-server"])
    owner.run(["rm", DROP_IN])
    owner.systemctl("daemon-reload")
    owner.run(["clusterctl", "online", "web"])
    settled(pair, "alpha")


STEPS = [("a unit that exits just after its start", exits_after_its_start, "restarted")]
