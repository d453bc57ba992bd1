"""The steps of test_one_node in tests/system/scenarios/containers/guest_pair.py, which runs this file in a container."""
import atexit
import os
import signal
import subprocess
import sys
import time

from one_node import LOG, Node, pids_named, read, shell, wait_for, write

# Each container runs a program with a name of its own, and notes each of its starts in /srv/starts.
CONTAINERS = ("podman-new", "podman-old", "docker-new", "docker-old")
GUESTS = CONTAINERS + ("defined", "transient")
OPTIONS = "--network none --volume /srv/starts:/starts"
GROUPS = f"""
  <fence name="fence-alpha" node="alpha" agent="fence_dummy"><param name="status_file" value="/run/alpha.power"/></fence>
  <fence name="fence-beta" node="beta" agent="fence_dummy"><param name="status_file" value="/run/beta.power"/></fence>
  <group name="containers">
    <container name="podman-new" engine="podman" image="localhost/tiny" options="{OPTIONS}" command="/podman-new 'a b;$x'"/>
    <container name="podman-old" engine="podman" container="podman-old"/>
    <container name="docker-new" engine="docker" image="localhost/tiny" options="{OPTIONS}" command="/docker-new"/>
  </group>
  <group name="slow-container"> <container name="docker-old" engine="docker" container="docker-old"/> </group>
  <group name="slow-machine"> <vm name="defined" domain="defined" stop-timeout="1s" protection="permit"/> </group>
  <group name="machine">
    <vm name="transient" domain="transient" config="/srv/transient.xml" stop-timeout="1s" protection="permit"/>
  </group>
  <group name="pool"> <zfs name="tank" pool="tank" device-directory="/srv/disks" protection="fence"/> </group>
"""
PROGRAM = """#!/bin/sh
trap 'echo term >>/starts/$0.stops; exit' TERM
echo "start $1" >>/starts/$0
sleep 100000 &
wait
"""
# Both hooks hold up a start inside the daemon while /run/hold exists.
HOLD = "touch /run/held-{0}; while [ -e /run/hold ]; do sleep 0.1; done"


def prepare():
    write("/etc/containers/containers.conf", "[containers]\npids_limit = 0\ndefault_ulimits = []\n[engine]\nruntime = \"runc\"\n")
    write("/etc/docker/daemon.json", '{"bridge": "none", "iptables": false, "runtimes": {"slow": {"path": "/srv/slow-runc"}}}')
    write("/srv/slow-runc", f'#!/bin/sh\ncase " $* " in *" create "*) {HOLD.format("container")};; esac\nexec runc "$@"\n')
    write("/etc/libvirt/hooks/qemu", f'#!/bin/sh\nif [ "$1 $2" = "defined prepare" ]; then {HOLD.format("machine")}; fi\n')
    write("/etc/libvirt/qemu.conf", 'security_driver = "none"\ncgroup_controllers = []\nnamespaces = []\nremember_owner = 0\n')
    for name in CONTAINERS:
        write(f"/srv/image/{name}", PROGRAM)
    for name in ("defined", "transient"):
        write(f"/srv/{name}.xml", f"""<domain type="qemu"><name>{name}</name><memory unit="MiB">16</memory>
            <os><type machine="pc">hvm</type></os><devices><memballoon model="none"/></devices></domain>""")
    shell(f"""chmod +x /srv/image/* /srv/slow-runc /etc/libvirt/hooks/qemu; mkdir -p /srv/image/bin /srv/starts /srv/disks
        cp /bin/busybox /srv/image/bin; ln -s busybox /srv/image/bin/sh; ln -s busybox /srv/image/bin/sleep
        tar -C /srv/image -cf /srv/image.tar .; truncate -s 16M /srv/quorum; truncate -s 128M /srv/disks/one
        printf on >/run/alpha.power; printf on >/run/beta.power
        systemctl start dbus docker libvirtd; zfs-fuse --pidfile /run/zfs-fuse.pid >/dev/null 2>&1
        podman import -q /srv/image.tar localhost/tiny; docker import /srv/image.tar localhost/tiny
        podman create --name podman-old {OPTIONS} localhost/tiny /podman-old
        docker create --name docker-old --restart=always --runtime slow {OPTIONS} localhost/tiny /docker-old
        virsh define /srv/defined.xml; virsh autostart defined; zpool create -m /srv/tank tank /srv/disks/one""")
    print(shell("podman --version; docker --version; virsh --version; dpkg-query -W zfs-fuse"))


def pids_of(guest):
    if guest in CONTAINERS:
        return pids_named(guest)
    return [pid for pid in pids_named("qemu-system-x86") if f"guest={guest}," in read(f"/proc/{pid}/cmdline")]


def running():
    return tuple(guest for guest in GUESTS if pids_of(guest))


def wait_until_all_run(node):
    wait_for("all guests to run", lambda: running() == GUESTS, limit=300)
    node.wait_until("online")


def kills_logged(resource):
    return read(LOG).count(f"resource {resource}: killed the")


def readiness_names_what_would_start_outside_the_cluster(node):
    report = node.readiness()
    for text in ("docker-old has the restart policy always", "libvirt starts the domain defined at boot", "tank is imported"):
        assert text in report, report
    shell("docker update --restart=no docker-old; virsh autostart --disable defined; zpool export tank")
    assert node.readiness() == "", node.readiness()


def everything_starts(node):
    node.start()
    wait_until_all_run(node)
    assert read("/srv/starts/podman-new") == "start a b;$x\n"
    shell("mountpoint /srv/tank; echo kept >/srv/tank/file")


def a_crash_is_noticed_and_repaired(node):
    old = {guest: pids_of(guest)[0] for guest in GUESTS}
    for pid in old.values():
        os.kill(pid, signal.SIGKILL)
    wait_for("new processes", lambda: all(set(pids_of(guest)) - {pid} for guest, pid in old.items()), limit=300)
    wait_until_all_run(node)


def a_reload_keeps_the_guests_and_a_stop_is_graceful(node):
    before = [pids_of(guest) for guest in GUESTS]
    shell("systemctl reload clusterd")
    wait_for("the reload", lambda: "re-executed as" in read(LOG))
    node.wait_until("online")
    assert [pids_of(guest) for guest in GUESTS] == before
    holder = subprocess.Popen(["sleep", "1000"], cwd="/srv/tank")
    for group in node.states():
        node.control(f"offline {group}")
    assert running() == () and holder.wait(timeout=10) < 0 and "tank" not in shell("zpool list -H", check=False)
    assert all(read(f"/srv/starts/{name}.stops") for name in CONTAINERS)


def a_manual_start_is_refused_or_killed(node):
    shell("""for name in podman-old clusterd-podman-new; do if podman start $name; then exit 1; fi; done
        for name in docker-old clusterd-docker-new; do if docker start $name; then exit 1; fi; done""")
    shell("virsh start defined", check=False)
    wait_for("the machine to be killed", lambda: kills_logged("defined") and not running())
    for group in node.states():
        node.control(f"online {group}")
    wait_until_all_run(node)
    assert read("/srv/tank/file") == "kept\n"


def the_guard_alone_kills_the_guests_while_their_daemons_are_frozen(node):
    daemons = pids_named("dockerd", "containerd", "libvirtd")
    stops = node.completed_emergency_stops()
    node.freeze()
    for pid in daemons:
        os.kill(pid, signal.SIGSTOP)
    try:
        wait_for("the emergency stop", lambda: node.completed_emergency_stops() > stops)
        assert running() == (), running()
    finally:
        for pid in daemons:
            os.kill(pid, signal.SIGCONT)
    print("  " + [line for line in read(LOG).splitlines() if "were stopped in" in line][-1])
    node.thaw()
    wait_until_all_run(node)


def a_start_that_completes_after_the_permit_is_killed(node):
    for group in ("slow-container", "slow-machine"):
        node.control(f"offline {group}")
    shell("rm -f /run/held-*; touch /run/hold")
    for group in ("slow-container", "slow-machine"):
        node.control(f"online {group} --no-wait")
    wait_for("both starts to be in progress", lambda: os.path.exists("/run/held-container") and os.path.exists("/run/held-machine"))
    stops, starts, kills = node.completed_emergency_stops(), read("/srv/starts/docker-old"), kills_logged("defined")
    node.freeze()
    wait_for("the emergency stop", lambda: node.completed_emergency_stops() > stops)
    began = time.monotonic()
    os.remove("/run/hold")
    wait_for("the late machine to be killed", lambda: kills_logged("defined") > kills)
    wait_for("the late container to be refused", lambda: "assert" in shell("docker inspect -f {{.State.Error}} docker-old"))
    wait_for("no guest to run", lambda: not running())
    print(f"  after {time.monotonic() - began:.1f} s")
    assert read("/srv/starts/docker-old") == starts
    node.thaw()
    wait_until_all_run(node)


def the_clean_up_after_a_killed_guard_kills_the_guests(node):
    node.kill_and_clean_up()
    assert running() == (), running()
    node.start()
    wait_until_all_run(node)


if __name__ == "__main__":
    prepare()
    atexit.register(shell, "zpool export tank; kill $(cat /run/zfs-fuse.pid)", check=False)
    Node(sys.argv[1], GROUPS, "/srv/quorum", permit="5s").run_steps(
        readiness_names_what_would_start_outside_the_cluster, everything_starts, a_crash_is_noticed_and_repaired,
        a_reload_keeps_the_guests_and_a_stop_is_graceful, a_manual_start_is_refused_or_killed,
        the_guard_alone_kills_the_guests_while_their_daemons_are_frozen, a_start_that_completes_after_the_permit_is_killed,
        the_clean_up_after_a_killed_guard_kills_the_guests)
