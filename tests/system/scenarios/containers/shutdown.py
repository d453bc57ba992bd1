"""Reboots and shutdowns of the owner, with Debian's MariaDB, nginx and Samba. Played by containers.py --units."""
import os
import time

from harness.container_world import ADDRESS, NET, World, say, settled, wait_active
from harness.probe import expect
from scenarios.containers import stray_units
from tools import run, wait_for

STOPS = "/var/log/stops"
SLOW_SECONDS = 110  # longer than systemd's default stop timeout, the guard's limit for a leave and clusterd.service's own
CLUSTER = f"""<cluster name="system" version="1">
  <node name="alpha"> <link address="{NET}.1"/> </node>
  <node name="beta">  <link address="{NET}.2"/> </node>
  <quorum disk="/dev/quorum"/>
  <timing profile="default" permit="5s" kill="1s"/>
  <group name="shop" preferred="alpha">
    <ip-address name="shop-ip" address="{ADDRESS}/24" interface="host0"/>
    <filesystem name="db-data" device="/dev/database" mount="{stray_units.DATA}" type="ext4" protection="permit"/>
    <service name="db-server" unit="mariadb.service" depends="db-data">
      <health type="exec" command="/usr/bin/mariadb-admin ping" every="1s" timeout="20s" failures="2"/>
    </service>
    <file-share name="docs" protocol="smb" path="/srv/docs" guest="yes"/>
    <service name="web-server" unit="nginx.service" depends="shop-ip"/>
    <service name="backend" unit="shop@backend.service" depends="db-server docs web-server"/>
    <script name="between" start="/usr/bin/touch /run/between" status="/usr/bin/test -e /run/between"
            stop="/usr/local/bin/shop-stop between" depends="backend"/>
    <service name="frontend" unit="shop@frontend.service" depends="between" offline-timeout="10min"/>
  </group>
</cluster>
"""
# Many handwritten units have After=multi-user.target, which must not lead to an ordering cycle.
SHOP_UNIT = """[Unit]
After=multi-user.target
[Service]
ExecStart=/bin/sleep infinity
ExecStop=/usr/local/bin/shop-stop %i
"""
# Takes its time, and then records which of the things that it depends on still work.
SHOP_STOP = f"""#!/bin/sh
echo "$1 begins" >>{STOPS}
sleep "$(cat /run/stop-seconds-$1 2>/dev/null || echo 1)"
rm -f /run/$1
works=
mariadb -e 'SELECT 1' >/dev/null && works="$works mariadb"
smbclient -N //127.0.0.1/docs -c ls >/dev/null && works="$works samba"
curl -sf -m 10 http://{ADDRESS}/ >/dev/null && works="$works nginx"
echo "$1 ends with$works" >>{STOPS}
"""
ORDER = [line for name in ("frontend", "between", "backend")
         for line in (f"{name} begins", f"{name} ends with mariadb samba nginx")]


class UnitWorld(World):
    cluster = CLUSTER

    def _install(self):
        stage = super()._install()
        run(["cmake", "--install", os.path.dirname(self.bin_dir), "--prefix", "/usr", "--component", "debian"],
            env={"DESTDIR": stage})
        return stage

    def up(self):
        super().up()
        stray_units.add_disk(self)
        for node in self.nodes.values():
            os.makedirs(node.root + "/srv/docs")
            with open(node.root + "/etc/samba/smb.conf") as file:
                debian = file.read()
            node.write("/etc/samba/smb.conf", debian.replace("[global]\n", "[global]\n   include = /run/samba/clusterd.conf\n", 1))
            node.write("/etc/systemd/system/shop@.service", SHOP_UNIT)
            node.write("/usr/local/bin/shop-stop", SHOP_STOP, 0o755)
            run(["systemctl", "--root", node.root, "enable", "-q", "smbd.service"])


def owner_of(world):
    wait_for("the group to be online", lambda: world["alpha"].status()["groups"][0]["state"] == "online", limit=180, every=0.5)
    return world[settled(world)]


def start(world):
    for node in world.nodes.values():
        node.boot()
    alpha = world["alpha"]
    alpha.run(["sh", "-ec", f"mount /dev/database /mnt; cp -a {stray_units.DATA}/. /mnt; chown mysql: /mnt; umount /mnt"],
              timeout=120)
    alpha.run(["clusterctl", "quorum", "init", "/dev/quorum", "--cluster", "system"])
    for node in world.nodes.values():
        node.systemctl("enable", "-q", "--now", "clusterd")
    stray_units.sql(owner_of(world), "CREATE DATABASE shop; USE shop; CREATE TABLE orders AS SELECT seq FROM seq_1_to_100")


def stops_in_order(world, node, leave):
    """Runs `leave`, which returns when the node has stopped everything. Returns how many seconds that took."""
    node.write(STOPS, "")
    began = time.monotonic()
    leave()
    took = time.monotonic() - began
    with open(node.root + STOPS) as file:
        stops = file.read().splitlines()
    expect(stops == ORDER, ORDER, stops)
    if not node.on():
        node.boot()
    node.systemctl("start", "clusterd")
    wait_active(node)
    other = owner_of(world)
    expect(other is not node, "the group on the other node", node.name)
    rows = stray_units.sql(other, "SELECT COUNT(*) FROM shop.orders")
    expect(rows == "100", "100 rows", rows)
    log = other.run(["journalctl", "-b", "-u", "mariadb"]).stdout
    expect("Starting crash recovery" not in log, "a clean stop of MariaDB", "a crash recovery")
    events = other.run(["clusterctl", "events", "-n", "200"]).stdout
    expect("failed:" not in events, "no failure of a resource", events)
    say(f"{node.name} stopped in order, in {took:.1f} s")
    return took


def reboot_and_wait(node):
    node.systemctl("reboot", check=False)
    node.nspawn.wait(timeout=SLOW_SECONDS + 120)


def reboot(world):
    node = owner_of(world)
    took = stops_in_order(world, node, lambda: reboot_and_wait(node))
    expect(took < 60, "a reboot that waits for no timeout", f"{took:.0f} s")


def stop_of_clusterd(world):
    node = owner_of(world)
    took = stops_in_order(world, node, lambda: node.systemctl("stop", "clusterd", timeout=180))
    expect(took < 60, "a stop that waits for no timeout", f"{took:.0f} s")


def slow_stop_during_reboot(world):
    node = owner_of(world)
    node.run(["sh", "-c", f"echo {SLOW_SECONDS} >/run/stop-seconds-frontend"])
    stops_in_order(world, node, lambda: reboot_and_wait(node))


def server_hangs_at_boot(world):
    """As drbd.service does while it waits for its peer."""
    standby = world[world.other(owner_of(world).name)]
    hang = "/etc/systemd/system/smbd.service.d/hang.conf"
    standby.write(hang, "[Unit]\nDefaultDependencies=no\nAfter=basic.target\n"
                  "[Service]\nExecStartPre=/bin/sleep infinity\nTimeoutStartSec=0\n")
    standby.power_off()
    standby.boot()
    wait_active(standby)
    wait_for("the shutdown order", lambda: standby.systemctl("is-active", "clusterd-resources.target", check=False).returncode == 0)
    os.unlink(standby.root + hang)
    standby.systemctl("daemon-reload")
    standby.systemctl("stop", "smbd")
    standby.systemctl("start", "smbd", timeout=120)


STEPS = [
    ("MariaDB, nginx, a Samba share and units that need them come online", start),
    ("systemctl reboot of the owner stops them in order", reboot),
    ("systemctl stop clusterd stops them in order", stop_of_clusterd),
    (f"systemctl reboot waits for a unit that needs {SLOW_SECONDS} s to stop", slow_stop_during_reboot),
    ("a server that hangs at boot does not delay clusterd", server_hangs_at_boot),
]
