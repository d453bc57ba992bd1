"""What happens during the week. Each function causes one fault, checks that `status` names its cause, and ends the fault.

It returns the seconds for which the fault itself kept clients out, whatever the cluster did.
"""
import time

from harness.output import say
from harness.probe import expect
from scenarios.classic.first_week.office import boot, set_ports, unit_property
from tools import LabError, wait_for

RIDE_OUT, PERMIT = 2.0, 1.0  # Seconds, as in office.xml.


def wait_until_shown(node, text, *command):
    def look():
        shown = " ".join(node.run(["clusterctl", *(command or ["status"])], check=False).stdout.split())
        if text not in shown:
            raise LabError(shown)
        return True
    wait_for(f"'{text}' in clusterctl {' '.join(command) or 'status'} on {node.name}", look, limit=60, every=0.5)
    say(f"{node.name} shows: {text}")


def server_processes(office, node):
    return {unit: unit_property(node, unit, "MainPID") for unit in office.units.values()}


def expect_undisturbed(office, owner, before):
    expect(office.owner() is owner, f"the groups to stay on {owner.name}", "they moved")
    expect(server_processes(office, owner) == before, f"the same server processes {before}", server_processes(office, owner))


def reload_network(office, owner, standby):
    before = server_processes(office, owner)
    owner.run(["networkctl", "reconfigure", "eth0"])
    wait_until_shown(owner, "repaired in place", "events")
    expect_undisturbed(office, owner, before)
    return 0.0


def restart_switch(office, owner, standby):
    before = server_processes(office, owner)
    ports = [owner.port, standby.port]
    began = time.monotonic()
    set_ports(ports, "down")
    wait_until_shown(standby, "no carrier")
    time.sleep(max(0.0, began + RIDE_OUT + 1 - time.monotonic()))  # The outage must be longer than the ride-out.
    set_ports(ports, "up")
    lasted = time.monotonic() - began
    expect_undisturbed(office, owner, before)
    return lasted


def start_unit_on_standby(office, owner, standby):
    before = server_processes(office, owner)
    standby.systemctl("start", *office.units.values(), timeout=180)
    running = [unit for unit in office.units.values() if unit_property(standby, unit, "ActiveState") != "inactive"]
    expect(not running, "no managed unit to run on the standby", running)
    expect_undisturbed(office, owner, before)
    return 0.0


def upgrade_packages(office, owner, standby):
    """Reinstalling runs the same maintainer scripts as an upgrade. The time that dpkg keeps a server stopped is the fault."""
    lasted = 0.0
    for node in (standby, owner):
        began = time.monotonic()
        node.sh(f"apt-get install --reinstall -y mariadb-server postgresql-{office.postgres} nginx")
        lasted = time.monotonic() - began
    wait_until_shown(owner, "maintenance", "events")
    expect(office.owner() is owner, f"the groups to stay on {owner.name}", "they moved")
    return lasted


def reboot(node, other):
    node.systemctl("reboot", check=False)
    node.nspawn.wait(timeout=240)
    wait_until_shown(other, "stopped by an operator")
    boot(node)


def reboot_standby(office, owner, standby):
    before = server_processes(office, owner)
    reboot(standby, owner)
    expect_undisturbed(office, owner, before)
    return 0.0


def reboot_owner(office, owner, standby):
    reboot(owner, standby)
    wait_until_shown(standby, f"{owner.name} is being stopped", "failovers")
    return 0.0


def reboot_both(office, owner, standby):
    began = time.monotonic()
    for node in (owner, standby):
        node.systemctl("reboot", check=False)
    for node in (owner, standby):
        node.nspawn.wait(timeout=240)
    for node in (owner, standby):
        boot(node)
    return time.monotonic() - began


def pull_cable(office, owner, standby):
    port = owner.port
    set_ports([port], "down")
    wait_for("the groups to move", lambda: office.owner() is standby, limit=180, every=0.5)
    wait_until_shown(standby, "no carrier")
    set_ports([port], "up")
    return RIDE_OUT


def cut_power(office, owner, standby):
    owner.power_cut()
    wait_for("the takeover", lambda: office.owner() is standby, limit=180, every=0.5)
    wait_for("status to report the lost node", lambda: standby.status()["diagnosis"]["code"] == "peer-down", limit=60, every=0.5)
    wait_until_shown(standby, f"{owner.name} is gone", "failovers")
    boot(owner)
    return PERMIT


def kill_clusterd(office, owner, standby):
    """The machine keeps running, and so would its units and mounts. clusterd is not restarted, as a start also removes them."""
    drop_in = "/run/systemd/system/clusterd.service.d/no-restart.conf"
    owner.run(["install", "-Dm644", "/dev/stdin", drop_in], input="[Service]\nRestart=no\n")
    owner.systemctl("daemon-reload")
    owner.run(["systemctl", "kill", "--signal=KILL", "clusterd.service"], check=False)
    wait_for("the servers to be killed", lambda: set(server_processes(office, owner).values()) == {"0"}, limit=60, every=0.5)
    for device in ("/dev/shop", "/dev/books", "/dev/files"):
        wait_for(f"{device} to be unmounted", lambda: owner.run(["findmnt", "-S", device], check=False).returncode != 0, 60, 0.5)
    wait_for("the takeover", lambda: {group["owner"] for group in office.groups(standby).values()} == {standby.name}, 60, 0.5)
    owner.run(["rm", drop_in])
    owner.systemctl("daemon-reload")
    owner.systemctl("start", "clusterd.service")
    return PERMIT
