"""The site of tests/system/cutover: two machines that run keepalived or Pacemaker, a client, and a check for double mounts."""
import contextlib
import os
import socket
import threading
import time

from harness.package_world import ADDRESSES, ANOTHER, SERVICE, PackageWorld
from harness.probe import expect
from harness.setup_world import SetupWorld
from harness.web_pair import build_package
from tools import run, wait_for

KEEPALIVED = """vrrp_script proxy {
    script "/usr/bin/pgrep -x haproxy"
    interval 2
}
vrrp_instance site {
    interface eth0
    virtual_router_id 51
    include own.conf
    virtual_ipaddress {
        10.0.0.100/24
    }
    track_script {
        proxy
    }
    notify /etc/keepalived/notify
}
"""
NOTIFY = '#!/bin/sh\necho "${CLUSTERD_HOOK_NODE:+clusterd }$3" >>/root/notified\n[ "$3" != STOP ] || systemctl stop haproxy\n'
HAPROXY = """defaults
    mode http
    timeout client 5s
frontend site
    bind :80
    http-request return status 200 content-type text/plain string site
"""
COROSYNC = """totem {
    version: 2
    cluster_name: shop
    token: 10000
}
quorum {
    provider: corosync_votequorum
    two_node: 1
}
nodelist {
""" + "".join(f"node {{\nname: {name}\nnodeid: {number}\nring0_addr: {address}\n}}\n"
              for number, (name, address) in enumerate(ADDRESSES.items(), 1)) + "}\n"
RESOURCES = f"""property stonith-enabled=false
rsc_defaults resource-stickiness=100
primitive data Filesystem params device=/root/disk directory=/srv/site fstype=ext4 op monitor interval=60 timeout=60
primitive address IPaddr2 params ip={SERVICE} cidr_netmask=24 op monitor interval=60
primitive server systemd:site op monitor interval=60 timeout=100
primitive queue lsb:queue op monitor interval=60
primitive sleeper anything params binfile=/usr/bin/sleep cmdline_options=7777 op monitor interval=60
group site data address server
group jobs queue sleeper
location site-home site 50: alpha
location jobs-home jobs 50: beta
"""
NGINX = "daemon off; pid /run/site.pid; events {} http { access_log /srv/site/log; server { listen 80; root /srv/site; } }\n"
# With the file /root/break, the unit fails under clusterd and works under Pacemaker.
UNIT = """[Service]
Type=exec
ExecStartPre=/bin/sh -c '! test -e /root/break -a -e /run/clusterd/units/server/started'
ExecStart=/usr/sbin/nginx -c /etc/site.conf
"""
INIT_SCRIPT = """#!/bin/sh
### BEGIN INIT INFO
# Provides: queue
# Default-Start: 2 3 4 5
### END INIT INFO
case $1 in
    start) start-stop-daemon --start --oknodo --background --make-pidfile --pidfile /run/queue.pid --exec /usr/bin/sleep 8888 ;;
    stop) start-stop-daemon --stop --oknodo --remove-pidfile --pidfile /run/queue.pid ;;
    status) start-stop-daemon --status --pidfile /run/queue.pid ;;
esac
"""


def is_served():
    with contextlib.suppress(OSError), socket.create_connection((SERVICE, 80), timeout=0.1) as connection:
        connection.settimeout(1)
        connection.sendall(b"GET / HTTP/1.0\r\n\r\n")
        return b" 200 " in connection.recv(100)
    return False


def has_mount(node):
    with contextlib.suppress(OSError), open(f"/proc/{node.init[0]}/mounts") as file:
        return " /srv/site " in file.read()
    return False


class CutoverWorld(SetupWorld):
    addresses = ADDRESSES

    def __init__(self, bin_dir, package):
        super().__init__(bin_dir)
        self.package = package

    def build(self, revision):
        return self.package or build_package(self.bin_dir, self.base)

    def up(self):
        PackageWorld.up(self)
        for node in self.nodes.values():
            node.boot()
            node.run(["dpkg", "--no-triggers", "--install", "/root/clusterd.deb"], timeout=300)
            run(["install", os.path.join(self.bin_dir, "clusterctl"), node.root + "/usr/bin"])

    def start_keepalived(self):
        for node, priority in zip(self.pair(), (150, 100)):
            node.write("/etc/keepalived/keepalived.conf", KEEPALIVED)
            node.write("/etc/keepalived/own.conf", f"priority {priority}\n")
            node.write("/etc/keepalived/notify", NOTIFY, 0o755)
            node.write("/etc/haproxy/haproxy.cfg", HAPROXY)
            node.systemctl("enable", "--now", "haproxy", "keepalived")
        wait_for("the site", is_served, limit=60, every=0.5)

    def start_pacemaker(self):
        alpha = self["alpha"]
        alpha.write("/root/site/index.html", "site\n")
        alpha.run(["mkfs.ext4", "-q", "-d", "/root/site", ANOTHER])
        for node in self.pair():
            node.write("/etc/corosync/corosync.conf", COROSYNC)
            node.write("/etc/site.conf", NGINX)
            node.write("/etc/systemd/system/site.service", UNIT)
            node.write("/etc/init.d/queue", INIT_SCRIPT, 0o755)
            os.makedirs(node.root + "/srv/site")
            # The container's devices are bind mounts, which the agent Filesystem would unmount.
            node.run(["cp", "--archive", ANOTHER, "/root/disk"])
            node.systemctl("enable", "--now", "corosync", "pacemaker")
        wait_for("Pacemaker", lambda: "Online: [ alpha beta ]" in alpha.run(["crm_mon", "-1"]).stdout, limit=180, every=2)
        alpha.run(["crm", "--force", "configure", "load", "update", "-"], input=RESOURCES, timeout=180)
        alpha.run(["crm_resource", "--wait"], timeout=180)
        wait_for("the site", is_served, limit=60, every=0.5)

    @contextlib.contextmanager
    def watched(self, what):
        """Runs a client, and prints its gaps. Fails if both nodes have the filesystem at once."""
        answers, double_mounts, finished = [time.monotonic()], [], threading.Event()

        def ask():
            while not finished.wait(0.02):
                if is_served():
                    answers.append(time.monotonic())

        def look():
            while not finished.wait(0.05):
                if all(has_mount(self[name]) for name in ("alpha", "beta", "alpha")):
                    double_mounts.append(time.strftime("%T"))
        threads = [threading.Thread(target=work) for work in (ask, look)]
        for thread in threads:
            thread.start()
        try:
            yield
            end = time.monotonic()
            wait_for("the site", lambda: answers[-1] > end, limit=180)
        finally:
            finished.set()
            for thread in threads:
                thread.join()
        gaps = [round((later - earlier) * 1000) for earlier, later in zip(answers, answers[1:])]
        print(f"{what}: the longest gap was {max(gaps)} ms; those over 250 ms: {[gap for gap in gaps if gap > 250]}", flush=True)
        expect(not double_mounts, "never two mounts", double_mounts)
