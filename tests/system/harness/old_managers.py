"""Two bare machines that run keepalived or Pacemaker, and their client."""
import contextlib
import os
import pathlib
import socket
import threading
import time

from harness.network import ADDRESSES, SERVICE
from tools import wait_for

# The export also needs the databases. With one list, the installation is cached once.
WITH_PACEMAKER = ("pacemaker", "pacemaker-cli-utils", "corosync", "crmsh", "resource-agents", "psmisc", "iputils-ping", "e2fsprogs",
                  "nginx", "redis-server", "postgresql")
DISK = "/dev/disk/by-id/scsi-site"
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


def boot_without_servers(pair, *machines):
    for machine in machines:
        for unit in ("pacemaker", "corosync", "keepalived", "haproxy", "nginx", "redis-server", "postgresql"):
            pathlib.Path(machine.root, f"etc/systemd/system/multi-user.target.wants/{unit}.service").unlink(missing_ok=True)
    pair.boot(*machines)


def start_keepalived(pair):
    for node, priority in zip(pair.both, (150, 100)):
        node.write("/etc/keepalived/keepalived.conf", KEEPALIVED)
        node.write("/etc/keepalived/own.conf", f"priority {priority}\n")
        node.write("/etc/keepalived/notify", NOTIFY, 0o755)
        node.write("/etc/haproxy/haproxy.cfg", HAPROXY)
        node.systemctl("enable", "--now", "haproxy", "keepalived")
    wait_for("the site", is_served, limit=60, every=0.5)


def start_pacemaker(pair):
    alpha = pair.alpha
    alpha.write("/root/site/index.html", "site\n")
    alpha.run(["mkfs.ext4", "-q", "-d", "/root/site", DISK])
    for node in pair.both:
        node.apt_install("kmod")  # The agent Filesystem demands it.
        node.write("/etc/corosync/corosync.conf", COROSYNC)
        node.write("/etc/site.conf", NGINX)
        node.write("/etc/systemd/system/site.service", UNIT)
        node.write("/etc/init.d/queue", INIT_SCRIPT, 0o755)
        os.makedirs(node.root + "/srv/site")
        # The container's devices are bind mounts, which the agent Filesystem would unmount.
        node.run(["cp", "--archive", DISK, "/root/disk"])
        node.systemctl("enable", "--now", "corosync", "pacemaker")
    wait_for("Pacemaker", lambda: "Online: [ alpha beta ]" in alpha.run(["crm_mon", "-1"]).stdout, limit=180, every=2)
    alpha.run(["crm", "--force", "configure", "load", "update", "-"], input=RESOURCES, timeout=180)
    alpha.run(["crm_resource", "--wait"], timeout=180)
    wait_for("the site", is_served, limit=60, every=0.5)


def start_manager(pair, manager):
    pair.add_disk(DISK, "16M")
    boot_without_servers(pair, *pair.both)
    for node in pair.both:
        node.install_clusterd()
    {"keepalived": start_keepalived, "pacemaker": start_pacemaker}[manager](pair)
    pair.flush()


@contextlib.contextmanager
def watched(what):
    """Runs a client, and prints its gaps."""
    answers, finished = [time.monotonic()], threading.Event()

    def ask():
        while not finished.wait(0.02):
            if is_served():
                answers.append(time.monotonic())
    thread = threading.Thread(target=ask)
    thread.start()
    try:
        yield
        end = time.monotonic()
        wait_for("the site", lambda: answers[-1] > end, limit=180)
    finally:
        finished.set()
        thread.join()
    gaps = [round((later - earlier) * 1000) for earlier, later in zip(answers, answers[1:])]
    print(f"{what}: the longest gap was {max(gaps)} ms; those over 250 ms: {[gap for gap in gaps if gap > 250]}", flush=True)
