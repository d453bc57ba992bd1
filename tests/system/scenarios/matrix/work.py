"""Work that a group does by itself: in a unit, a cron job, a timer's job and a container of each engine.

Each worker notes every second of its work on its own node, so a node without a cable is watched too."""
import contextlib
import socket
import threading
import time

from harness.network import CLIENT
from scenarios.protect.contained_applications import PODMAN_SETTINGS
from tools import LabError, wait_for

PACKAGES = ("cron", "logrotate", "podman", "runc", "aardvark-dns", "iptables", "nftables", "catatonit",
            "docker.io", "busybox-static", "bindfs")
LASTING, JOBS = ("unit", "podman", "docker"), ("cron", "timer")
LOG, LOCK_PORT, KEEP_ALIVE_S = "/run/work", 9099, 6
WORKER = f"""#!/bin/busybox sh
began=$(/bin/busybox date +%s) left=${{2:-1000000}}
while [ $((left -= 1)) -ge 0 ]; do echo "$(/bin/busybox date +%s) $began" >>{LOG}/$1; /bin/busybox sleep 1; done
"""
# The unit has a session on another machine. The cron job does nothing before it is protected, and hides its environment from
# its child, as sudo does.
FILES = {
    "/etc/systemd/system/notes-sender.service": f"""[Service]
ExecStart=/bin/bash -c 'exec 3<>/dev/tcp/{CLIENT}/{LOCK_PORT}; exec /opt/notes/work unit'
ExecReload=/opt/notes/work reload 1
ExecStop=/opt/notes/work stop 1
ExecStopPost=/bin/true
Restart=always
[Install]
WantedBy=multi-user.target
""",
    "/etc/systemd/system/notes-job.service": "[Service]\nType=oneshot\nUser=notes\nExecStart=/opt/notes/work timer 4\n",
    "/etc/systemd/system/notes-job.timer":
        "[Timer]\nOnActiveSec=1\nOnCalendar=*:*:0/6\nAccuracySec=1ms\n[Install]\nWantedBy=timers.target\n",
    "/etc/cron.d/notes": "* * * * * notes test $CLUSTERD_CRON && env -i /opt/notes/work cron 70; true\n",
}
CONTAINERS = "".join(f'<container name="in-{engine}" engine="{engine}" image="localhost/work:1" stop-timeout="1s" '
                     f'options="--network {network} --volume {LOG}:{LOG}" command="/work {engine}"/>'
                     for engine, network in (("podman", "work"), ("docker", "host")))


def install_workers(pair):
    """Call it while the nodes run, and before `protect`."""
    for node in pair.both:
        node.write("/etc/tmpfiles.d/work.conf", f"d {LOG} 0777\n")
        node.write("/etc/containers/containers.conf", PODMAN_SETTINGS)
        node.write("/etc/docker/daemon.json", '{"bridge": "none"}')  # Its bridge would have the same address on both nodes.
        node.write("/root/image/work", WORKER, 0o755)
        if pair.system.release != "bookworm":
            node.apt_install("docker-cli")
        node.systemctl("restart", "docker")
        node.sh("""systemd-tmpfiles --create work.conf; cp --parents /bin/busybox image; tar -C image -cf image.tar .
                   podman import image.tar localhost/work:1; docker import image.tar localhost/work:1
                   podman network create work""")
    pair.alpha.write("/opt/notes/work", WORKER, 0o755)
    for path, text in FILES.items():
        pair.alpha.write(path, text)


def seconds_of_work(node, kind):
    """Each is a time, and the time at which that run of the worker began."""
    return [tuple(map(int, line.split())) for line in node.sh(f"cat {LOG}/{kind} 2>/dev/null || true").splitlines()]


def await_work(node, kinds=(*LASTING, *JOBS)):
    began = time.time()
    for kind in kinds:
        wait_for(f"the {kind} to work on {node.name}",
                 lambda kind=kind: any(second >= began for second, _ in seconds_of_work(node, kind)), 90, 1)


def expect_no_work(node, since):
    for kind in (*LASTING, *JOBS, "reload", "stop"):
        if late := [second for second, _ in seconds_of_work(node, kind) if second > since]:
            raise LabError(f"the {kind} has worked on {node.name} for {len(late)} s, until {late[-1] - since:.0f} s too late")


def expect_same_workers(node, before, after):
    """A timer's job is too short to be running at every fault."""
    await_work(node)
    for kind in (*LASTING, "cron"):
        if not any(began <= before and second >= after for second, began in seconds_of_work(node, kind)):
            raise LabError(f"the {kind} has not continued on {node.name}")


class LockServer(contextlib.AbstractContextManager):
    """Like a database, it keeps a client's session until the client closes it or stops answering keep-alive probes."""

    def __init__(self):
        self.listener, self.sessions = socket.create_server((CLIENT, LOCK_PORT)), []
        threading.Thread(target=self.serve, daemon=True).start()

    def __exit__(self, *_):
        self.listener.shutdown(socket.SHUT_RDWR)
        self.listener.close()

    def serve(self):
        with contextlib.suppress(OSError):
            while True:
                threading.Thread(target=self.keep, args=self.listener.accept(), daemon=True).start()

    def keep(self, connection, client):
        self.sessions.append(client[0])
        with connection, contextlib.suppress(OSError):
            connection.setsockopt(socket.SOL_SOCKET, socket.SO_KEEPALIVE, 1)
            for option, value in ((socket.TCP_KEEPIDLE, 1), (socket.TCP_KEEPINTVL, 1), (socket.TCP_KEEPCNT, KEEP_ALIVE_S)):
                connection.setsockopt(socket.IPPROTO_TCP, option, value)
            connection.recv(1)
        self.sessions.remove(client[0])
