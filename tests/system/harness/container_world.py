"""Two containers with systemd and clusterd, the checks that many scenarios share, and the player of a list of steps."""
import os
import shutil
import sys
import tempfile
import time

from harness.machine import BRIDGE, Loop, Machine, cgroup_mounts
from harness.probe import expect
from tools import LabError, remove_cgroup, run, start_time, wait_for

BASE = "/var/tmp"
PREFIX = "clusterd-system-"
NODES = ("alpha", "beta")
NET = "10.79.0"
ADDRESS, CLIENT = f"{NET}.100", f"{NET}.9"
LONGEST_GAP = 250.0  # ms without an answer: up to here "the service goes on", on a machine that is busy with other things

CLUSTER = f"""<cluster name="system" version="1">
  <node name="alpha"> <link address="{NET}.1"/> </node>
  <node name="beta">  <link address="{NET}.2"/> </node>
  <quorum disk="/dev/quorum"/>
  <timing profile="default"/>
  <group name="web" preferred="alpha" failback="never">
    <ip-address name="web-ip" address="{ADDRESS}/24" interface="host0"/>
    <process name="web-server" command="/usr/sbin/nginx -e stderr -p /var/lib/web/ -c nginx.conf" stop-signal="QUIT"
             stop-timeout="3s" ready="tcp:80" depends="web-ip">
      <health type="http" url="http://{ADDRESS}/" every="1s" timeout="1s" failures="2"/>
    </process>
  </group>
</cluster>
"""


def nginx_conf(node):
    temporary = "".join(f"  {kind}_temp_path /var/lib/web/tmp;\n" for kind in ("client_body", "proxy", "fastcgi", "uwsgi", "scgi"))
    return f"""daemon off;
user root;
worker_processes 1;
pid /var/lib/web/nginx.pid;
error_log stderr;
events {{ worker_connections 1024; }}
http {{
  access_log off;
  keepalive_timeout 0;
  default_type text/plain;
{temporary}  server {{ listen 80 backlog=1024; location / {{ return 200 "{node}\\n"; }} }}
}}
"""


class World:
    cluster = CLUSTER

    def __init__(self, bin_dir):
        self.bin_dir = os.path.abspath(bin_dir)
        self.run_name = f"{PREFIX}{os.getpid()}"
        self.base = os.path.join(BASE, self.run_name)
        self.nodes, self.loops, self.probes = {}, [], []

    def __getitem__(self, name):
        return self.nodes[name]

    def other(self, name):
        return NODES[1 - NODES.index(name)]

    def up(self):
        os.mkdir(self.base, mode=0o700)
        # An overlay's upper layer must not be on the lower one's filesystem.
        run(["mount", "-t", "tmpfs", "-o", "mode=755", self.run_name, self.base])
        run(["ip", "-batch", "-"],
            input=f"link set lo up\nlink add {BRIDGE} address 02:79:00:00:00:fe type bridge mcast_snooping 0\n"
            f"address add {CLIENT}/24 dev {BRIDGE}\nlink set {BRIDGE} up\n")
        stage = self._install()
        image = os.path.join(self.base, "quorum.img")
        with open(image, "wb") as file:
            file.truncate(16 << 20)
        key = os.path.join(self.base, "key")
        run([os.path.join(stage, "usr/bin/clusterctl"), "key", "new", key])
        for number, name in enumerate(NODES, 1):
            self.loops.append(Loop(image))
            node = self.nodes[name] = Machine(self.base, self.run_name, name, number, self.loops[-1].device)
            node.make_disk()
            run(["cp", "-a", stage + "/.", node.root])
            node.write("/etc/clusterd/cluster.xml", self.cluster)
            if name == "alpha":  # beta is called as its machine is, by the unit's own default
                node.write("/etc/default/clusterd", "NODE=alpha\n")
            with open(key) as file:
                node.write("/etc/clusterd/key", file.read(), 0o600)
            node.write("/var/lib/web/nginx.conf", nginx_conf(name))
            os.mkdir(node.root + "/var/lib/web/tmp")

    def _install(self):
        build = os.path.dirname(self.bin_dir)
        if not os.path.exists(os.path.join(build, "cmake_install.cmake")):
            raise LabError(f"{build} is not a build tree: give --bin DIR, the bin/ of one "
                           "(cmake --preset release && ninja -C build/release)")
        stage = os.path.join(self.base, "stage")
        run(["cmake", "--install", build, "--prefix", "/usr"], env={"DESTDIR": stage})
        return stage

    def down(self):
        clean = True
        for probe in self.probes:
            probe.end()
        for node in self.nodes.values():
            clean = node.down() and clean
        for loop in self.loops:
            loop.close()
        run(["ip", "link", "delete", BRIDGE], check=False)  # another world may follow in this namespace
        for node in self.nodes.values():
            run(["umount", "-l", node.root], check=False)
        if os.path.ismount(self.base):
            run(["umount", "-l", self.base], check=False)
        try:
            os.rmdir(self.base)
        except FileNotFoundError:
            pass
        except OSError as error:
            print(f"{self.base} can't be removed: {error}", file=sys.stderr)
            clean = False
        return clean


def remove_leftovers():
    """Of runs that were killed: everything else of theirs ended with them."""
    for directory in [BASE, *cgroup_mounts()]:
        for name in os.listdir(directory):
            owner = name[len(PREFIX):].split("-")[0] if name.startswith(PREFIX) else ""
            if owner.isdigit() and start_time(owner) is None:
                path = os.path.join(directory, name)
                if directory == BASE:
                    os.rmdir(path)  # its tmpfs was in their mount namespace
                else:
                    remove_cgroup(path)


def say(text):
    print(f"   {text}", flush=True)


def settled(world, owner=None):
    """Both nodes see both nodes up, the disk healthy (slow is what a busy machine's disk is), and the group online on that owner
    (None: any, but the same). The owner."""
    def look():
        wanted_owner = owner or (world["alpha"].status() or {"groups": [{"owner": None}]})["groups"][0]["owner"]
        for node in world.nodes.values():
            status = node.status()
            if not status:
                raise LabError(f"{node.name} gives no status")
            group = status["groups"][0]
            seen = {"nodes": [each["state"] for each in status["nodes"]],
                    "quorum": status["quorum"]["state"].replace("slow", "ok"), "group": group["state"],
                    "owner": group["owner"], "resources": [each["state"] for each in group["resources"]]}
            links = [link["state"] for each in status["nodes"] for link in each["links"]]
            wanted = {"nodes": ["up", "up"], "quorum": "ok", "group": "online", "owner": wanted_owner,
                      "resources": ["online"] * len(group["resources"])}
            if seen != wanted or "down" in links or not status["leader"]:
                raise LabError(f"{node.name} sees {seen}, links {links}, leader {status['leader']}")
        return wanted_owner
    owner = wait_for(f"all to be well with the group on {owner or 'a node'}", look, limit=60, every=0.1)
    expect(world[owner].has_address(ADDRESS) and not world[world.other(owner)].has_address(ADDRESS),
           f"the address on {owner} only", "not so")
    return owner


def served_all_along(result, while_what):
    expect(result["lost"] == 0 and result["blackout_ms"] < LONGEST_GAP, f"no lost request {while_what}", result)
    say(f"client: {result['requests']} requests, {result['lost']} lost, longest gap {result['blackout_ms']} ms")


def moved(result):
    say(f"client: {result['requests']} requests, {result['lost']} lost, blackout {result['blackout_ms']} ms")


def nothing_left(node, pids):
    wait_for(f"{node.name}: the unit's cgroup to be empty", lambda: not node.in_unit(), limit=20)
    left = [pid for pid in pids if node.run(["test", "-d", f"/proc/{pid}"], check=False).returncode == 0]
    expect(not left, "none of the processes that were", left)
    expect(not node.has_address(ADDRESS), "no address", "it is still there")


def wait_active(node):
    wait_for(f"{node.name}: the unit to be active", lambda: node.unit("SubState") == {"SubState": "running"}, limit=60, every=0.1)


def save_logs(world, directory):
    os.makedirs(directory, exist_ok=True)
    for node in world.nodes.values():
        if node.on():
            with open(os.path.join(directory, f"{node.name}-journal.log"), "w") as file:
                file.write(node.run(["journalctl", "--no-pager", "-o", "short-precise"], check=False).stdout)
            with open(os.path.join(directory, f"{node.name}-status.log"), "w") as file:
                for arguments in (["clusterctl", "status"], ["systemctl", "status", "--no-pager", "clusterd"], ["ip", "address"]):
                    done = node.run(arguments, check=False)
                    file.write(f"$ {' '.join(arguments)}\n{done.stdout}{done.stderr}\n")
        if os.path.exists(node.console):
            shutil.copy(node.console, os.path.join(directory, f"{node.name}-console.log"))
    print(f"   the nodes' journals are in {directory}", file=sys.stderr)


def play(world, steps, logs):
    began = time.monotonic()
    title = "setting up"
    try:
        world.up()
        for title, step in steps:
            print(f"== {title}  ({time.monotonic() - began:.0f} s)", flush=True)
            step(world)
    except Exception as error:
        print(f"FAILED: {title}: {error}", file=sys.stderr, flush=True)
        if not isinstance(error, LabError):
            import traceback
            traceback.print_exc()
        save_logs(world, logs or tempfile.mkdtemp(prefix=PREFIX + "logs-", dir="/tmp"))
        return 1
    print(f"== all seen ({time.monotonic() - began:.0f} s)")
    return 0


def in_a_world(world, steps, logs):
    result = 1
    try:
        result = play(world, steps, logs)
    finally:
        if not world.down():
            print("FAILED: something is left of the containers", file=sys.stderr)
            result = 1
    return result
