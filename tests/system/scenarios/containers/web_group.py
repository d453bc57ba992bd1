"""A group with an address and nginx, configured by hand, and the checks that its scenarios share."""
import os

from harness.network import ADDRESSES, SERVICE
from harness.output import say
from harness.probe import expect
from harness.votes import QUORUM
from tools import LabError, wait_for

DISK = "/dev/disk/by-id/scsi-shared0"  # With the storage "shared-disk".
# What a pair reports if a resource keeps failing, and if the owner's worker is frozen.
GIVEN_UP = ("restarted", "restarts-used-up", "failover")
FROZEN = ("permit-ended", "takeover")
TIMING = '<timing heartbeat="200ms" suspect="1s" permit="3s" kill="400ms"/>'  # The machine of the test is busy.


def cluster_with(groups):
    return f"""<cluster name="system" version="1">
  <node name="alpha"> <link address="{ADDRESSES['alpha']}"/> </node>
  <node name="beta">  <link address="{ADDRESSES['beta']}"/> </node>
  <quorum disk="{QUORUM}"/>
  {TIMING}{groups}</cluster>
"""


CLUSTER = cluster_with(f"""
  <group name="web" preferred="alpha" failback="never">
    <ip-address name="web-ip" address="{SERVICE}/24" interface="eth0"/>
    <process name="web-server" command="/usr/sbin/nginx -e stderr -p /var/lib/web/ -c nginx.conf" stop-signal="QUIT"
             stop-timeout="3s" ready="tcp:80" depends="web-ip">
      <health type="http" url="http://{SERVICE}/" every="2s" timeout="2s" failures="3"/>
    </process>
  </group>
""")
IDLE = cluster_with('<group name="idle" preferred="alpha"><dummy name="nothing"/></group>')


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


def prepare_nginx(pair):
    for node in pair.both:
        node.write("/var/lib/web/nginx.conf", nginx_conf(node.name))
        os.mkdir(node.root + "/var/lib/web/tmp")


def start_web(pair, xml=CLUSTER):
    prepare_nginx(pair)
    pair.start(xml, "system")
    settled(pair, "alpha")


def start_idle(pair):
    pair.start(IDLE, "system")
    pair.await_online("idle")


def settled(pair, owner=None):
    """Both nodes see both nodes up, the disk healthy (slow is what a busy machine's disk is), and the group online on that owner
    (None: any, but the same). The owner."""
    def look():
        wanted_owner = owner or (pair["alpha"].status() or {"groups": [{"owner": None}]})["groups"][0]["owner"]
        for node in pair.nodes.values():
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
    owner = wait_for(f"all to be well with the group on {owner or 'a node'}", look, limit=120, every=0.5)
    expect(pair[owner].has_address(SERVICE) and not pair[pair.other(owner)].has_address(SERVICE),
           f"the address on {owner} only", "not so")
    return owner


def served_all_along(result, while_what):
    expect(result["lost"] == 0, f"no lost request {while_what}", result)
    say(f"client: {result['requests']} requests, {result['lost']} lost, longest gap {result['blackout_ms']} ms")


def moved(result):
    say(f"client: {result['requests']} requests, {result['lost']} lost, blackout {result['blackout_ms']} ms")


def nothing_left(node, pids):
    wait_for(f"{node.name}: the unit's cgroup to be empty", lambda: not node.in_unit(), limit=20)
    left = [pid for pid in pids if node.run(["test", "-d", f"/proc/{pid}"], check=False).returncode == 0]
    expect(not left, "none of the processes that were", left)
    expect(not node.has_address(SERVICE), "no address", "it is still there")


def wait_active(node):
    wait_for(f"{node.name}: the unit to be active", lambda: node.unit("SubState") == {"SubState": "running"}, limit=120, every=0.5)
