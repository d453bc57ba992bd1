"""Trial starts of Debian's servers on the standby, and the properties of their sandbox."""
import contextlib
import json
import time

from harness.container_world import ADDRESS, NET, World, say, settled
from harness.probe import expect
from tools import run, wait_for

PACKAGES = ["apache2", "dnsmasq", "postfix"]
DOWNLOADS = "/var/cache/clusterd-trial-packages"  # containers.sh fills it.
NGINX, HAPROXY = "/etc/nginx/nginx.conf", "/etc/haproxy/haproxy.cfg"
SERVERS = {  # The unit, its health check, a configuration file, and a line that breaks it.
    "nginx": ("nginx", f'type="http" url="http://{ADDRESS}/"', NGINX, "mistyped on;"),
    "haproxy": ("haproxy", f'type="http" url="http://{ADDRESS}:81/"', HAPROXY, "  mistyped"),
    "apache": ("apache2", f'type="http" url="http://{ADDRESS}:82/"', "/etc/apache2/ports.conf", "mistyped on"),
    "dnsmasq": ("dnsmasq", f'type="tcp" address="{ADDRESS}" port="53"', "/etc/dnsmasq.conf", "conf-file=/etc/mistyped"),
    "postfix": ("postfix@-", f'type="tcp" address="{ADDRESS}" port="25" expect="220"', "/etc/postfix/main.cf", "mistyped"),
}
# It stays up only if it finds each property of the sandbox.
INSPECTOR = f"""#!/bin/sh -ex
for kind in pid ipc net mnt uts user; do test -z "$(grep -F "$(readlink /proc/self/ns/$kind)" /srv/namespaces)"; done
ip address show dev host0 | grep -q {ADDRESS}/24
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
    return f"""<cluster name="system">
<node name="alpha"><link address="{NET}.1"/></node> <node name="beta"><link address="{NET}.2"/></node>
<quorum disk="/dev/quorum"/> <timing permit="6s" suspect="2s" heartbeat="200ms"/>
<group name="{'other' if other_group else 'web'}" preferred="alpha" start="{'manual' if other_group else 'auto'}">
<ip-address name="web-ip" address="{ADDRESS}/24" interface="host0"/>
{other_group or services}</group></cluster>
"""


class TrialWorld(World):
    cluster = cluster_xml()


def shell(node, command):
    return node.run(["sh", "-ec", command], timeout=600).stdout


@contextlib.contextmanager
def with_line(node, path, line):
    before = node.run(["cat", path]).stdout
    node.write(path, before + line + "\n")
    yield
    node.write(path, before)


def results(world):
    return {each["resource"]: each for each in world["alpha"].status()["groups"][0].get("trials", [])}


def await_outcomes(world, **others):
    def seen():
        found = results(world)
        wanted = {**dict.fromkeys(SERVERS, "passed"), **others}
        expect({name: each["outcome"] for name, each in found.items()} == wanted, wanted, found)
        return found
    return wait_for("the automatic trial", seen, limit=180, every=1)


def try_now(world):
    done = world["alpha"].run(["clusterctl", "--json", "check-standby", "--trial"], check=False, timeout=300)
    expect("trials" in json.loads(done.stdout), "the results", done.stdout)
    return {each["resource"]: each for each in json.loads(done.stdout)["trials"]}


def expect_now(world, resource, outcome, words=""):
    result = try_now(world)[resource]
    expect(result["outcome"] == outcome and words in result["message"], (outcome, words), result)
    say(f"{outcome}: {result['message']}")


def apply(world, resources):
    world["alpha"].write("/root/next.xml", cluster_xml(resources))
    world["alpha"].run(["clusterctl", "apply", "--yes", "/root/next.xml"], timeout=300)


def sandboxes(node):
    return shell(node, "ls /sys/fs/cgroup/system.slice/clusterd.service | grep clusterd-trial- || true")


def snapshot(node):
    wait_for("no trial to run", lambda: not sandboxes(node), limit=180, every=0.5)
    listing = "-printf '%p %s %m %U %C@\\n'"
    files = run(["sh", "-c", f"find {node.directory}/up {listing}"]).stdout
    files += shell(node, f"find /run /tmp /dev/shm {listing}")
    rest = shell(node, "ip address; ip route; ss -ltuH; ipcs; cat /proc/self/mountinfo;"
                 "ps -eo pid,comm | grep -Ev ' (ps|sh|grep|job-.*)$';"
                 "systemctl show -p Id,StateChangeTimestampMonotonic " + " ".join(each[0] for each in SERVERS.values()))
    daemons_own = ("/clusterd", "/journal", "/run/systemd")
    return {line for line in files.splitlines() if not any(word in line for word in daemons_own)} | set(rest.splitlines())


def install(world):
    options = ["-o", f"Dir::Cache::archives={DOWNLOADS}", "install", "-y", "--no-install-recommends", *PACKAGES]
    for node in world.nodes.values():
        node.boot()
        node.write("/usr/sbin/policy-rc.d", "#!/bin/sh\nexit 101\n", 0o755)
        node.write("/etc/hosts", f"127.0.0.1 localhost\n{node.address} {node.name}.test {node.name}\n")
        shell(node, "rm -f /var/lib/man-db/auto-update; DEBIAN_FRONTEND=noninteractive apt-get --no-download " + " ".join(options))
        node.systemctl("disable", *PACKAGES, timeout=120)
        node.write("/etc/apache2/ports.conf", f"Listen {ADDRESS}:82\n")
        node.write("/etc/dnsmasq.conf", "interface=host0\nbind-interfaces\nno-resolv\n")
        node.write(HAPROXY, node.run(["cat", HAPROXY]).stdout + f"listen web\n  bind {ADDRESS}:81\n  server nginx {ADDRESS}:80\n")
        node.write("/srv/site/extra.conf", "")
        node.write("/etc/nginx/conf.d/site.conf", "include /srv/site/extra.conf;\n")
    world["alpha"].run(["clusterctl", "quorum", "init", "/dev/quorum", "--cluster", "system"])
    for node in world.nodes.values():
        node.systemctl("enable", "--now", "clusterd", timeout=120)
    settled(world, "alpha")


def all_pass(world):
    await_outcomes(world)
    before = snapshot(world["beta"])
    # The command also reports Postfix's queue, which does not follow this group.
    text = world["beta"].run(["clusterctl", "check-standby", "--trial"], check=False, timeout=300).stdout
    expect("beta passed a trial start just now (" + ", ".join(SERVERS) in " ".join(text.split()), "all to pass", text)
    wait_for("an unchanged standby",
             lambda: expect(not (changed := snapshot(world["beta"]) - before), "no change", changed) or True)
    print(text + world["alpha"].run(["clusterctl", "status"]).stdout)
    refused = world["alpha"].run("runuser -u nobody -g clusterd -- clusterctl check-standby --trial".split(), check=False)
    expect(refused.returncode == 5, "a refusal without root", refused)


def all_fail(world):
    with contextlib.ExitStack() as stack:
        for _, _, path, line in SERVERS.values():
            stack.enter_context(with_line(world["beta"], path, line))
        found = await_outcomes(world, **dict.fromkeys(SERVERS, "failed"))
        print(world["alpha"].run(["clusterctl", "status"], check=False).stdout)
        expect(all("mistyped" in each["message"] for each in found.values()), "each server's own message", found)
        done = world["alpha"].run(["clusterctl", "check-standby"], check=False)
        expect(done.returncode == 1 and "mistyped" in done.stdout, "check-standby to fail", done)
    await_outcomes(world)


def error_log(world):
    with with_line(world["beta"], "/etc/apache2/apache2.conf", "TypesConfig /etc/mistyped"):
        expect_now(world, "apache", "failed", "mistyped")
    await_outcomes(world)


def no_false_alarm(world):
    with with_line(world["beta"], "/srv/site/extra.conf", "upstream app { server 192.0.2.1; }"), \
            with_line(world["beta"], HAPROXY, "  server far 192.0.2.1:80 check backup"):
        found = try_now(world)
        expect(all(each["outcome"] == "passed" for each in found.values()), "passes", found)
        expect("trial-failed" not in json.dumps(world["alpha"].status()), "no finding", found)
    await_outcomes(world)


def package_run(world):
    node = world["beta"]
    node.write("/root/slow/DEBIAN/control", "Package: slow\nVersion: 1\nArchitecture: all\nMaintainer: test\nDescription: test\n")
    node.write("/root/slow/DEBIAN/postinst", f"#!/bin/sh\nmv {NGINX} /root\nsleep 15\nclusterctl --json status >/root/during\n"
               f"mv /root/nginx.conf {NGINX}\n", 0o755)
    before = results(world)
    shell(node, "dpkg-deb -b /root/slow; dpkg -i /root/slow.deb")
    expect("trial-failed" not in shell(node, "cat /root/during"), "no finding while dpkg runs", results(world))
    wait_for("a trial after dpkg", lambda: results(world) != before, limit=180, every=1)
    await_outcomes(world)


def failed_move(world):
    with with_line(world["beta"], NGINX, "mistyped on;"):
        world["alpha"].run(["clusterctl", "move", "web", "--to", "beta", "--force"], check=False, timeout=300)
        settled(world, "alpha")
        await_outcomes(world, nginx="failed", haproxy="started")
        expect("start-failed" in json.dumps(world["alpha"].status()), "the failed start to be remembered", world["alpha"].status())
    wait_for("a trial to clear it", lambda: "start-failed" not in json.dumps(world["alpha"].status()), limit=180, every=1)


def sleeps(node):
    return node.run(["pidof", "sleep"], check=False).returncode == 0


def takeover(world):
    """nginx fails or hangs only in the sandbox, which has no socket of clusterd."""
    node = world["beta"]
    node.write("/etc/systemd/system/nginx.service.d/test.conf",
               "[Service]\nExecStartPre=/bin/sh -c 'test -e /run/clusterd/clusterd.sock || . /etc/in-trial'\n")
    node.write("/etc/in-trial", "exit 1\n")
    await_outcomes(world, nginx="failed", haproxy="started")
    node.write("/etc/in-trial", "sleep 1000\n")
    wait_for("a trial that hangs", lambda: sleeps(node), limit=120, every=0.5)
    world["alpha"].power_cut()
    wait_for("the takeover", lambda: node.has_address(ADDRESS), limit=60, every=0.1)
    began = time.monotonic()
    wait_for("the trial to end", lambda: not sleeps(node) and not sandboxes(node), limit=5)
    say(f"the sandbox was gone {time.monotonic() - began:.2f} s after the address came")
    node.write("/etc/in-trial", "true\n")
    world["alpha"].boot()
    settled(world, "beta")


def storage(point):
    return f'<filesystem name="data" device="server.test:/data" type="nfs" mount="{point}" protection="permit"/>'


def properties(world):
    node = world["beta"]
    apply(world, '<process name="inspector" command="/srv/inspect"/>' + storage("/srv/shared"))
    node.write("/srv/inspect", INSPECTOR, 0o755)
    node.write("/srv/web.conf", "pid /srv/web.pid; events {} http { server { listen unix:/srv/web.sock; return 200 up; } }")
    shell(node, "readlink /proc/1/ns/* >/srv/namespaces; nginx -c /srv/web.conf 2>/dev/null;"
          "curl -s --unix-socket /srv/web.sock http://localhost/;"
          "for each in local shared; do mkdir -p /srv/$each; mount -t tmpfs none /srv/$each; touch /srv/$each/file; done")
    expect_now(world, "inspector", "passed")
    shell(node, "ls /srv/local/file /srv/shared/file /srv/namespaces; kill $(cat /srv/web.pid); umount /srv/shared")
    left = shell(node, "find /srv /run /dev/shm -maxdepth 1 -name written; ipcs -m | grep 4096 || true")
    expect(not left, "nothing of the trial outside", left)


def limits(world):
    node = world["beta"]
    node.write("/srv/inspect", "#!/usr/bin/python3\nimport time\nkept = b'x' * (2200 << 20)\ntime.sleep(100)\n")
    apply(world, '<process name="inspector" command="/srv/inspect" ready="tcp:90"/>')
    expect_now(world, "inspector", "not-run", "memory limit")
    limit = "/sys/fs/cgroup/system.slice/clusterd.service/cgroup.max.descendants"
    shell(node, f"echo 0 >{limit}")
    expect_now(world, "inspector", "not-run", "cannot create a cgroup")
    shell(node, f"echo max >{limit}")
    expect("trial-failed" not in json.dumps(node.status()), "no finding", results(world))


def configuration_tests(world):
    node = world["beta"]
    version = shell(node, "ls /etc/postgresql").split()[0]
    units = {"nginx": ("nginx", NGINX, "mistyped on;"), "samba": ("smbd", "/etc/samba/smb.conf", "read only = mistyped"),
             "postgres": (f"postgresql@{version}-main", f"/etc/postgresql/{version}/main/postgresql.conf", "mistyped = 1"),
             "mariadb": ("mariadb", "/etc/mysql/mariadb.cnf", "[mysqld]\nmistyped = 1")}
    apply(world, storage("/srv/shared") + "".join(f'<service name="{name}" unit="{each[0]}.service" depends="data"/>'
                                                  for name, each in units.items()))
    found = try_now(world)
    weaker = {"nginx": "started", "samba": "started", "postgres": "configuration-tested", "mariadb": "configuration-tested"}
    expect({name: found[name]["outcome"] for name in units} == weaker, weaker, found)
    say(found["nginx"]["message"])
    with contextlib.ExitStack() as stack:
        for _, path, line in units.values():
            stack.enter_context(with_line(node, path, line))
        found = try_now(world)
    expect(all(found[name]["outcome"] == "failed" and "mistyped" in found[name]["message"] for name in units), "failures", found)


STEPS = [
    ("the five servers are installed and run on alpha", install),
    ("their trials pass, and leave the standby unchanged", all_pass),
    ("a typo in each configuration is found, and its finding ends with it", all_fail),
    ("a failure that Apache writes only to its log is quoted", error_log),
    ("back ends outside the sandbox raise no warning", no_false_alarm),
    ("trials wait for dpkg", package_run),
    ("a passed trial ends the finding of a failed move", failed_move),
    ("a takeover ignores a failed trial, and ends a running one", takeover),
    ("the sandbox has its properties", properties),
    ("the memory limit, and a sandbox that cannot be set up", limits),
    ("servers that need their data get a configuration test", configuration_tests),
]
