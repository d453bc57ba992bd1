"""Under systemd, status and the commands name what would make the next start fail, and stay quiet about harmless changes."""
import time

from harness.output import say
from harness.probe import expect
from scenarios.containers.web_group import CLUSTER, settled, start_web
from tools import LabError, wait_for

UNIT = "/usr/lib/systemd/system/shop.service"
SHOP = "[Service]\nUser=shop\nExecStart=/usr/local/bin/shop -m http.server --bind 0.0.0.0 8080\n"
REPLACE = "cp -p {0} {0}.new; mv {0}.new {0}"
HOLD_LOCK = "import fcntl, time; file = open('/var/lib/dpkg/lock-frontend', 'w'); fcntl.lockf(file, fcntl.LOCK_EX); time.sleep(50)"


def problems(pair):
    findings = pair.alpha.status()["diagnosis"]["findings"]
    noise = ("cpu-starved", "quorum-slow")
    return [f"{each['message']} {each['next']}" for each in findings if each["severity"] != "info" and each["code"] not in noise]


def await_problems(pair, *phrases, limit=60):
    """Without phrases, it waits until there is no problem."""
    def look():
        text = "\n   ".join(problems(pair))
        if not all(phrase in text for phrase in phrases) or (text and not phrases):
            raise LabError(text)
        return text or "no problem"
    began = time.monotonic()
    text = wait_for(f"the problems {phrases}", look, limit=limit, every=1)
    say(f"after {time.monotonic() - began:.0f} s: {text}")


def expect_answers(pair, arguments, code, words):
    done = pair.alpha.run(["clusterctl", *arguments], check=False, timeout=120)
    say(done.stdout + done.stderr)
    warned = all(f"{name} is not ready to start {words}" in done.stderr for name in pair.nodes)
    expect(done.returncode == code and warned, f"the exit code {code} and a warning for each node", done)


def add_missing_unit(pair):
    add = ["add", "service", "shop", "--name", "shop", "--group", "web"]
    expect_answers(pair, [*add, "--dry-run"], 0, "shop: unit shop.service")
    expect_answers(pair, add, 1, "shop: unit shop.service")
    await_problems(pair, "shop is waiting", "beta would not be able to start shop", limit=15)
    for node in pair.both:
        node.sh("useradd --uid 4711 shop; cp /usr/bin/python3 /usr/local/bin/shop")
        node.write(UNIT, SHOP)
        node.systemctl("daemon-reload")
    await_problems(pair, limit=20)
    settled(pair, "alpha")
    moves = pair.alpha.run(["clusterctl", "--json", "failovers"]).stdout
    expect(not moves, "no move", moves)


def add_unprepared_database(pair):
    add = ["add", "database", "redis", "--name", "cache", "--group", "data", "--data", "/srv/cache", "--port", "6390"]
    expect_answers(pair, add, 1, "cache: cannot use the data directory")
    await_problems(pair, "cache is waiting", limit=15)
    for node in pair.both:
        node.sh("install -d -o redis -m 750 /srv/cache")
    await_problems(pair, limit=30)


def break_standby(pair):
    beta = pair.beta
    beta.sh("systemctl disable clusterd; hostname gamma; systemd-run -u rival python3 -m http.server --bind 0.0.0.0 8080")
    await_problems(pair, "is not enabled", "the host name is now 'gamma'", "listening on port 8080")
    beta.sh("systemctl enable clusterd; systemctl mask --no-reload clusterd; hostname beta; systemctl stop rival")
    beta.sh("userdel shop; mv /usr/local/bin/shop /root; "
            "mount -t tmpfs -o size=4k full /tmp; mount -t tmpfs -o ro stuck /var/log")
    await_problems(pair, "clusterd.service is masked", "runs as user shop", "/usr/local/bin/shop, which is not installed",
                   "/tmp is full", "/var/log is on a read-only")
    beta.sh("systemctl unmask clusterd; useradd --uid 4711 shop; mv /root/shop /usr/local/bin; systemctl mask shop; "
            "umount /tmp /var/log")
    await_problems(pair, "shop.service is masked")
    beta.systemctl("unmask", "shop")
    await_problems(pair, limit=20)


def upgrade_slowly(pair):
    alpha = pair.alpha
    alpha.run(["systemd-run", "-u", "upgrade", "python3", "-c", HOLD_LOCK])
    alpha.sh(REPLACE.format("/usr/local/bin/shop") + "; z=$(realpath /usr/lib/*/libz.so.1); " + REPLACE.format("$z"))
    for restarts in (True, False):
        until = time.monotonic() + 45
        while time.monotonic() < until:
            expect(not problems(pair), "no problem", problems(pair))
            time.sleep(3)
        if restarts:
            alpha.systemctl("restart", "shop")


def replace_programs(pair):
    for node in pair.both:
        for program in ("/usr/local/bin/shop", "/usr/sbin/nginx", "/usr/bin/redis-check-rdb"):
            node.sh(REPLACE.format(program))
    await_problems(pair, "restart of shop on alpha", "restart of web-server on alpha", "cache on alpha", "cache on beta")
    pair.alpha.sh("clusterctl restart shop; clusterctl restart web-server; clusterctl restart cache")
    pair.beta.systemctl("restart", "clusterd")
    await_problems(pair, limit=30)


def switch_users(pair):
    alpha = pair.alpha
    job = "su - -s /bin/sh nobody -c 'cat /proc/self/cgroup'"
    alpha.sh("systemctl unmask systemd-logind; systemctl start systemd-logind")
    outside = alpha.run(["systemd-run", "-q", "--wait", "--pipe", "sh", "-c", job]).stdout
    expect("session-" in outside, "su to open a login session outside the cluster", outside)
    for node in pair.both:
        node.write("/usr/local/bin/job", f"#!/bin/sh\nbusctl list >/dev/null && {job} >/run/job-cgroup\nexec sleep 1h\n", 0o755)
    group = '<group name="jobs" preferred="alpha"><process name="job" command="/usr/local/bin/job"/></group>'
    alpha.write("/root/jobs.xml", alpha.run(["clusterctl", "show", "config"]).stdout.replace("</cluster>", group + "</cluster>"))
    alpha.sh("clusterctl apply --yes /root/jobs.xml")
    inside = wait_for("the job", lambda: alpha.run(["cat", "/run/job-cgroup"]).stdout, limit=30)
    expect("clusterd.service" in inside and "session-" not in inside, "su to stay in the resource's cgroup", inside)


STEPS = [
    ("a unit that neither node has waits, and starts when it is installed", add_missing_unit),
    ("a database on unprepared nodes does the same", add_unprepared_database),
    ("ordinary faults of the standby are named within a minute", break_standby),
    ("an upgrade that replaces a library and restarts its server causes no warning", upgrade_slowly),
    ("servers that run deleted programs need a restart", replace_programs),
    ("a script that uses D-Bus and su stays under the guard", switch_users),
]


def test_next_start(pair):
    # Each node has its own nginx.conf there, which names the node.
    start_web(pair, CLUSTER.replace("</cluster>", '<expected-difference in="state:/var/lib/web"/></cluster>'))
    pair.play(STEPS)
