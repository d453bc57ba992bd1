"""Trial starts of Debian's servers on the standby, and the properties of their sandbox."""
import contextlib
import json
import pathlib
import time

import pytest

from harness.network import SERVICE
from harness.output import say
from harness.probe import expect
from scenarios.containers.web_group import GIVEN_UP, cluster_with, settled, start_idle
from tools import run, wait_for

PACKAGES = ("nginx", "haproxy", "apache2", "dnsmasq", "postfix")
WITH_SERVERS = pytest.mark.pair(release="bare", installed=PACKAGES, alike=True, stage="off", short_timers=True)
NGINX, HAPROXY = "/etc/nginx/nginx.conf", "/etc/haproxy/haproxy.cfg"
SERVERS = {  # The unit, its health check, a configuration file, and a line that breaks it.
    "nginx": ("nginx", f'type="http" url="http://{SERVICE}/"', NGINX, "mistyped on;"),
    "haproxy": ("haproxy", f'type="http" url="http://{SERVICE}:81/"', HAPROXY, "  mistyped"),
    "apache": ("apache2", f'type="http" url="http://{SERVICE}:82/"', "/etc/apache2/ports.conf", "mistyped on"),
    "dnsmasq": ("dnsmasq", f'type="tcp" address="{SERVICE}" port="53"', "/etc/dnsmasq.conf", "conf-file=/etc/mistyped"),
    "postfix": ("postfix@-", f'type="tcp" address="{SERVICE}" port="25" expect="220"', "/etc/postfix/main.cf", "mistyped"),
}
# It stays up only if it finds each property of the sandbox.
INSPECTOR = f"""#!/bin/sh -ex
for kind in pid ipc net mnt uts user; do test -z "$(grep -F "$(readlink /proc/self/ns/$kind)" /srv/namespaces)"; done
ip address show dev eth0 | grep -q {SERVICE}/24
test -z "$(ip route | grep -v trial-names)"
test -z "$(find /dev -type b)"
test ! -w /proc/sys/kernel/hostname
findmnt -no OPTIONS /sys | tail -n 1 | grep -q ^ro
test ! -e /run/clusterd/clusterd.sock
test ! -e /srv/shared/file
test -z "$(curl -s --unix-socket /srv/web.sock http://localhost/)"
rm /srv/local/file /srv/namespaces
touch /srv/written /run/written /dev/shm/written
ipcmk -M 4096
exec sleep 1000
"""


def cluster_xml(other_group=None):
    """With another group, which stays offline, that group is the only one."""
    services = "".join(f'<service name="{name}" unit="{unit}.service" trial="yes" depends="web-ip">'
                       f'<health {check} every="10s" timeout="5s"/></service>\n' for name, (unit, check, _, _) in SERVERS.items())
    return cluster_with(f"""
<group name="{'other' if other_group else 'web'}" preferred="alpha" start="{'manual' if other_group else 'auto'}">
<ip-address name="web-ip" address="{SERVICE}/24" interface="eth0"/>
{other_group or services}</group>""")


@contextlib.contextmanager
def with_line(node, path, line):
    before = node.run(["cat", path]).stdout
    node.write(path, before + line + "\n")
    yield
    node.write(path, before)


def results(pair):
    return {each["resource"]: each for each in pair.alpha.status()["groups"][0].get("trials", [])}


def await_outcomes(pair, **others):
    def seen():
        found = results(pair)
        wanted = {**dict.fromkeys(SERVERS, "passed"), **others}
        expect({name: each["outcome"] for name, each in found.items()} == wanted, wanted, found)
        return found
    return wait_for("the automatic trial", seen, limit=180, every=1)


def try_now(pair):
    done = pair.alpha.run(["clusterctl", "--json", "check-standby", "--trial"], check=False, timeout=300)
    expect("trials" in json.loads(done.stdout), "the results", done.stdout)
    return {each["resource"]: each for each in json.loads(done.stdout)["trials"]}


def expect_now(pair, resource, outcome, words=""):
    result = try_now(pair)[resource]
    expect(result["outcome"] == outcome and words in result["message"], (outcome, words), result)
    say(f"{outcome}: {result['message']}")


def apply(pair, resources):
    pair.alpha.write("/root/next.xml", cluster_xml(resources))
    pair.alpha.run(["clusterctl", "apply", "--yes", "/root/next.xml"], timeout=300)


def sandboxes(node):
    return node.sh("ls /sys/fs/cgroup/system.slice/clusterd.service | grep clusterd-trial- || true")


def snapshot(node):
    wait_for("no trial to run", lambda: not sandboxes(node), limit=180, every=0.5)
    listing = "-printf '%p %s %m %U %C@\\n'"
    files = run(["sh", "-c", f"find {node.root} {listing}"]).stdout
    files += node.sh(f"find /run /tmp /dev/shm {listing}")
    rest = node.sh("ip address; ip route; ss -ltuH; ipcs; cat /proc/self/mountinfo;"
                   "ps -eo pid,comm | grep -Ev ' (ps|bash|grep|job-.*)$';"
                   "systemctl show -p Id,StateChangeTimestampMonotonic " + " ".join(each[0] for each in SERVERS.values()))
    daemons_own = ("/clusterd", "/journal", "/run/systemd")
    return {line for line in files.splitlines() if not any(word in line for word in daemons_own)} | set(rest.splitlines())


def install(pair):
    for node in pair.both:
        node.write("/etc/hosts", f"127.0.0.1 localhost\n{node.address} {node.name}.test {node.name}\n")
        run(["systemctl", "--root", node.root, "disable", *PACKAGES])
        node.write("/etc/apache2/ports.conf", f"Listen {SERVICE}:82\n")
        node.write("/etc/dnsmasq.conf", "interface=eth0\nbind-interfaces\nno-resolv\n")
        node.write(HAPROXY, pathlib.Path(node.root + HAPROXY).read_text()
                   + f"listen web\n  bind {SERVICE}:81\n  server nginx {SERVICE}:80\n")
        node.write("/srv/site/extra.conf", "")
        node.write("/etc/nginx/conf.d/site.conf", "include /srv/site/extra.conf;\n")
    pair.install_and_boot()
    pair.start(cluster_xml(), "system")
    settled(pair, "alpha")


def all_pass(pair):
    await_outcomes(pair)
    before = snapshot(pair.beta)
    # The command also reports Postfix's queue, which does not follow this group.
    text = pair.beta.run(["clusterctl", "check-standby", "--trial"], check=False, timeout=300).stdout
    expect("beta passed a trial start just now (" + ", ".join(SERVERS) in " ".join(text.split()), "all to pass", text)
    wait_for("an unchanged standby",
             lambda: expect(not (changed := snapshot(pair.beta) - before), "no change", changed) or True)
    print(text + pair.alpha.run(["clusterctl", "status"]).stdout)
    refused = pair.alpha.run("runuser -u nobody -g clusterd -- clusterctl check-standby --trial".split(), check=False)
    expect(refused.returncode == 5, "a refusal without root", refused)


def all_fail(pair):
    with contextlib.ExitStack() as stack:
        for _, _, path, line in SERVERS.values():
            stack.enter_context(with_line(pair.beta, path, line))
        found = await_outcomes(pair, **dict.fromkeys(SERVERS, "failed"))
        print(pair.alpha.run(["clusterctl", "status"], check=False).stdout)
        expect(all("mistyped" in each["message"] for each in found.values()), "each server's own message", found)
        done = pair.alpha.run(["clusterctl", "check-standby"], check=False)
        expect(done.returncode == 1 and "mistyped" in done.stdout, "check-standby to fail", done)
    await_outcomes(pair)


def error_log(pair):
    with with_line(pair.beta, "/etc/apache2/apache2.conf", "TypesConfig /etc/mistyped"):
        expect_now(pair, "apache", "failed", "mistyped")
    await_outcomes(pair)


def no_false_alarm(pair):
    with with_line(pair.beta, "/srv/site/extra.conf", "upstream app { server 192.0.2.1; }"), \
            with_line(pair.beta, HAPROXY, "  server far 192.0.2.1:80 check backup"):
        found = try_now(pair)
        expect(all(each["outcome"] == "passed" for each in found.values()), "passes", found)
        expect("trial-failed" not in json.dumps(pair.alpha.status()), "no finding", found)
    await_outcomes(pair)


def package_run(pair):
    node = pair.beta
    node.write("/root/slow/DEBIAN/control", "Package: slow\nVersion: 1\nArchitecture: all\nMaintainer: test\nDescription: test\n")
    node.write("/root/slow/DEBIAN/postinst", f"#!/bin/sh\nmv {NGINX} /root\nsleep 15\nclusterctl --json status >/root/during\n"
               f"mv /root/nginx.conf {NGINX}\n", 0o755)
    before = results(pair)
    node.sh("dpkg-deb -b /root/slow; dpkg -i /root/slow.deb")
    expect("trial-failed" not in node.sh("cat /root/during"), "no finding while dpkg runs", results(pair))
    wait_for("a trial after dpkg", lambda: results(pair) != before, limit=180, every=1)
    await_outcomes(pair)


def failed_move(pair):
    with with_line(pair.beta, NGINX, "mistyped on;"):
        pair.alpha.run(["clusterctl", "move", "web", "--to", "beta", "--force"], check=False, timeout=300)
        settled(pair, "alpha")
        await_outcomes(pair, nginx="failed", haproxy="started")
        expect("start-failed" in json.dumps(pair.alpha.status()), "the failed start to be remembered", pair.alpha.status())
    wait_for("a trial to clear it", lambda: "start-failed" not in json.dumps(pair.alpha.status()), limit=180, every=1)


def sleeps(node):
    return node.run(["pidof", "sleep"], check=False).returncode == 0


def takeover(pair):
    """nginx fails or hangs only in the sandbox, which has no socket of clusterd."""
    node = pair.beta
    node.write("/etc/systemd/system/nginx.service.d/test.conf",
               "[Service]\nExecStartPre=/bin/sh -c 'test -e /run/clusterd/clusterd.sock || . /etc/in-trial'\n")
    node.write("/etc/in-trial", "exit 1\n")
    await_outcomes(pair, nginx="failed", haproxy="started")
    node.write("/etc/in-trial", "sleep 1000\n")
    wait_for("a trial that hangs", lambda: sleeps(node), limit=120, every=0.5)
    pair.alpha.power_cut()
    wait_for("the takeover", lambda: node.has_address(SERVICE), limit=60, every=0.5)
    began = time.monotonic()
    wait_for("the trial to end", lambda: not sleeps(node) and not sandboxes(node), limit=20, every=0.5)
    say(f"the sandbox was gone {time.monotonic() - began:.2f} s after the address came")
    node.write("/etc/in-trial", "true\n")
    pair.alpha.boot()
    settled(pair, "beta")


def storage(point):
    return f'<filesystem name="data" device="server.test:/data" type="nfs" mount="{point}" protection="permit"/>'


def properties(pair):
    node = pair.beta
    apply(pair, '<process name="inspector" command="/srv/inspect"/>' + storage("/srv/shared"))
    node.write("/srv/inspect", INSPECTOR, 0o755)
    node.write("/srv/web.conf", "pid /srv/web.pid; events {} http { server { listen unix:/srv/web.sock; return 200 up; } }")
    node.sh("readlink /proc/1/ns/* >/srv/namespaces; nginx -c /srv/web.conf 2>/dev/null;"
            "curl -s --unix-socket /srv/web.sock http://localhost/;"
            "for each in local shared; do mkdir -p /srv/$each; mount -t tmpfs none /srv/$each; touch /srv/$each/file; done")
    expect_now(pair, "inspector", "passed")
    node.sh("ls /srv/local/file /srv/shared/file /srv/namespaces; kill $(cat /srv/web.pid); umount /srv/shared")
    left = node.sh("find /srv /run /dev/shm -maxdepth 1 -name written; ipcs -m | grep 4096 || true")
    expect(not left, "nothing of the trial outside", left)


def limits(pair):
    node = pair.beta
    node.write("/srv/inspect", "#!/usr/bin/python3\nimport time\nkept = b'x' * (2200 << 20)\ntime.sleep(100)\n")
    apply(pair, '<process name="inspector" command="/srv/inspect" ready="tcp:90"/>')
    expect_now(pair, "inspector", "not-run", "memory limit")
    limit = "/sys/fs/cgroup/system.slice/clusterd.service/cgroup.max.descendants"
    node.sh(f"echo 0 >{limit}")
    expect_now(pair, "inspector", "not-run", "cannot create a cgroup")
    node.sh(f"echo max >{limit}")
    expect("trial-failed" not in json.dumps(node.status()), "no finding", results(pair))


def configuration_tests(pair):
    node = pair.beta
    version = node.sh("ls /etc/postgresql").split()[0]
    units = {"nginx": ("nginx", NGINX, "mistyped on;"), "samba": ("smbd", "/etc/samba/smb.conf", "read only = mistyped"),
             "postgres": (f"postgresql@{version}-main", f"/etc/postgresql/{version}/main/postgresql.conf", "mistyped = 1"),
             "mariadb": ("mariadb", "/etc/mysql/mariadb.cnf", "[mysqld]\nmistyped = 1")}
    apply(pair, storage("/srv/shared") + "".join(f'<service name="{name}" unit="{each[0]}.service" depends="data"/>'
                                                 for name, each in units.items()))
    found = try_now(pair)
    weaker = {"nginx": "started", "samba": "started", "postgres": "configuration-tested", "mariadb": "configuration-tested"}
    expect({name: found[name]["outcome"] for name in units} == weaker, weaker, found)
    say(found["nginx"]["message"])
    with contextlib.ExitStack() as stack:
        for _, path, line in units.values():
            stack.enter_context(with_line(node, path, line))
        found = try_now(pair)
    expect(all(found[name]["outcome"] == "failed" and "mistyped" in found[name]["message"] for name in units), "failures", found)


@WITH_SERVERS
def test_typos(pair):
    install(pair)
    await_outcomes(pair)
    all_fail(pair)


@WITH_SERVERS
def test_daily_work(pair):
    install(pair)
    pair.play(DAILY_WORK)


def test_sandbox(pair):
    start_idle(pair)
    pair.play(SANDBOX)


DAILY_WORK = [
    ("their trials pass, and leave the standby unchanged", all_pass),
    ("a failure that Apache writes only to its log is quoted", error_log),
    ("back ends outside the sandbox raise no warning", no_false_alarm),
    ("trials wait for dpkg", package_run),
    ("a passed trial ends the finding of a failed move", failed_move, *GIVEN_UP),
    ("a takeover ignores a failed trial, and ends a running one", takeover),
]
SANDBOX = [
    ("the sandbox has its properties", properties),
    ("the memory limit, and a sandbox that cannot be set up", limits),
    ("servers that need their data get a configuration test", configuration_tests),
]
