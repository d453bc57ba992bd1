"""Reboots and shutdowns of the owner, with Debian's MariaDB, nginx and Samba."""
import os
import time

import pytest

from harness.network import SERVICE
from harness.output import say
from harness.probe import expect
from scenarios.containers import stray_units
from scenarios.containers.web_group import DISK, cluster_with, settled, wait_active
from tools import wait_for

pytestmark = pytest.mark.pair(storage="shared-disk")
STOPS = "/var/log/stops"
SLOW_SECONDS = 110  # longer than systemd's default stop timeout, the guard's limit for a leave and clusterd.service's own
CLUSTER = cluster_with(f"""
  <group name="shop" preferred="alpha">
    <ip-address name="shop-ip" address="{SERVICE}/24" interface="eth0"/>
    <filesystem name="db-data" device="{DISK}" mount="{stray_units.DATA}" type="ext4" protection="permit"/>
    <service name="db-server" unit="mariadb.service" depends="db-data">
      <health type="exec" command="/usr/bin/mariadb-admin ping" every="3s" timeout="20s" failures="2"/>
    </service>
    <file-share name="docs" protocol="smb" path="/srv/docs" guest="yes"/>
    <service name="web-server" unit="nginx.service" depends="shop-ip"/>
    <service name="backend" unit="shop@backend.service" depends="db-server docs web-server"/>
    <script name="between" start="/usr/bin/touch /run/between" status="/usr/bin/test -e /run/between"
            stop="/usr/local/bin/shop-stop between" depends="backend"/>
    <service name="frontend" unit="shop@frontend.service" depends="between" offline-timeout="10min"/>
  </group>
""")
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
curl -sf -m 10 http://{SERVICE}/ >/dev/null && works="$works nginx"
echo "$1 ends with$works" >>{STOPS}
"""
ORDER = [line for name in ("frontend", "between", "backend")
         for line in (f"{name} begins", f"{name} ends with mariadb samba nginx")]


def owner_of(pair):
    pair.await_online("shop")
    return pair[settled(pair)]


def start(pair):
    for node in pair.both:
        node.write("/etc/systemd/system/shop@.service", SHOP_UNIT)
        node.write("/usr/local/bin/shop-stop", SHOP_STOP, 0o755)
        node.sh(r"""mkdir /srv/docs; sed -i '/^\[global\]/a include = /run/samba/clusterd.conf' /etc/samba/smb.conf
                    systemctl enable --now smbd""")
    stray_units.put_database_on_disk(pair)
    pair.start(CLUSTER, "system")
    stray_units.sql(owner_of(pair), "CREATE DATABASE shop; USE shop; CREATE TABLE orders AS SELECT seq FROM seq_1_to_100")


def stops_in_order(pair, node, leave):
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
    other = owner_of(pair)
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


def reboot(pair):
    node = owner_of(pair)
    took = stops_in_order(pair, node, lambda: reboot_and_wait(node))
    expect(took < 60, "a reboot that waits for no timeout", f"{took:.0f} s")


def stop_of_clusterd(pair):
    node = owner_of(pair)
    took = stops_in_order(pair, node, lambda: node.systemctl("stop", "clusterd", timeout=180))
    expect(took < 60, "a stop that waits for no timeout", f"{took:.0f} s")


def slow_stop_during_reboot(pair):
    node = owner_of(pair)
    node.run(["sh", "-c", f"echo {SLOW_SECONDS} >/run/stop-seconds-frontend"])
    stops_in_order(pair, node, lambda: reboot_and_wait(node))


def server_hangs_at_boot(pair):
    """As drbd.service does while it waits for its peer."""
    standby = pair.other(owner_of(pair))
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


def test_order_of_stops(pair):
    start(pair)
    reboot(pair)
    stop_of_clusterd(pair)


def test_slow_units(pair):
    start(pair)
    slow_stop_during_reboot(pair)
    server_hangs_at_boot(pair)
