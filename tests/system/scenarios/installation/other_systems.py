"""Nodes as Ubuntu and Red Hat set them up, made from Debian's packages of the same programs. Their kernels are not played."""
import pathlib
import re

import pytest

from harness.network import ROUTER, SERVICE, THIRD
from harness.output import announce
from harness.protect_steps import audit, await_all_well, install, move, store
from harness.setup_steps import CUT_OFF
from harness.terminal import Terminal
from scenarios.protect import trial
from scenarios.stacks.applications import Lemp
from tools import run, wait_for

from .sudo import ADMINISTRATOR, PASSWORD

QUESTIONS = ((re.compile(r"[Pp]assword[^\n]*: $"), PASSWORD), (re.compile(r"continue connecting \(yes/no.*\? $"), "yes"))
NETPLAN = """network:
  version: 2
  ethernets:
    eth0: {{addresses: [{0.address}/24], routes: [{{to: default, via: {1}}}], link-local: []}}
"""
KEYFILE = """[connection]
id=eth0
type=ethernet
interface-name=eth0
[ethernet]
cloned-mac-address={0.mac}
[ipv4]
method=manual
address1={0.address}/24,{1}
[ipv6]
method=disabled
"""
# Ubuntu keeps GNU's cp, mv and rm.
RUST_TOOLS = """for tool in /usr/lib/cargo/bin/coreutils/*; do
      case ${tool##*/} in cp | mv | rm) continue ;; esac
      for old in $(grep -xE "/usr/s?bin/${tool##*/}" /var/lib/dpkg/info/coreutils.list); do ln -sf "$tool" "$old"; done
    done
    ln -sf "$(command -v sudo-rs)" /usr/bin/sudo; sudo --version 2>&1 | grep sudo-rs; date --version | grep uutils"""


class LempWithMysql(Lemp):
    packages, available, sql = ("nginx", "php-fpm", "php-mysql", "mysql-server"), (), "mysql"


def like_ubuntu(node):
    node.write("/usr/bin/udevadm", "#!/bin/sh\n", 0o755)  # netplan calls it, but a container runs no udev.
    node.write("/etc/netplan/50-cloud-init.yaml", NETPLAN.format(node, ROUTER), 0o600)
    node.sh(f"rm /etc/systemd/network/10-eth0.network; ufw logging off; ufw allow 22,80/tcp; ufw --force enable\n{RUST_TOOLS}")


def like_red_hat(node):
    """The database, the copies and clusterd's state are on xfs."""
    node.write("/etc/NetworkManager/system-connections/eth0.nmconnection", KEYFILE.format(node, ROUTER), 0o600)
    node.write("/etc/NetworkManager/conf.d/container.conf", "[device]\nmatch-device=interface-name:eth0\nmanaged=1\n")
    node.sh("""rm /etc/systemd/network/10-eth0.network; systemctl mask systemd-networkd.service systemd-networkd.socket
               systemctl enable NetworkManager firewalld; firewall-cmd --permanent --add-service=http""")
    node.power_off()
    place = pathlib.Path(node.directory, "xfs")
    place.mkdir()
    run(["truncate", "--size", "3G", f"{place}.img"])
    run(["mkfs.xfs", "-q", f"{place}.img"])
    run(["mount", "-o", "loop", f"{place}.img", place])
    node.pair.callback(run, ["umount", "--lazy", place])
    run(["cp", "--archive", f"{node.root}/var/lib/.", place])
    node.devices["/var/lib"] = str(place)


def set_up_with_sudo(pair):
    """Only alpha has clusterd, and root cannot log in anywhere."""
    for machine in pair.machines.values():
        machine.sh(f"apt-get update; {ADMINISTRATOR}")
        machine.run(["chpasswd"], input=f"ann:{PASSWORD}\n")
    pair.alpha.sh("cp clusterd.deb /home/ann; apt-get install -y ./clusterd.deb")
    pair.flush()
    command = (f"cd; sudo clusterctl setup --peer {pair.beta.address} --address {SERVICE} --witness {THIRD} --protect nginx "
               f"--storage copy --timing {pair.kind.timing} --package clusterd.deb --open-ports --yes")
    terminal = Terminal(pair.alpha, ["runuser", "-u", "ann", "--", "sh", "-c", command])

    def has_ended():
        for question, answer in QUESTIONS:
            if question.search(terminal.screen, terminal.seen):
                terminal.seen = len(terminal.screen)
                terminal.type(answer + "\n")
        return terminal.has_ended()
    with pair.expecting(*CUT_OFF):
        wait_for("setup to end", has_ended, limit=900, every=0)
    assert "is protected. It has moved to beta and back" in terminal.finish(0)


def play(pair, app, convert, reloads):
    """A reload may take the group's address away for a moment, but it must restart and move nothing."""
    for node in pair.both:
        convert(node)
        if node.on():
            node.power_off()
    pair.boot()
    assert pair.workstation.on()
    install(app)
    set_up_with_sudo(pair)
    app.address = SERVICE
    await_all_well(pair)
    for number, command in enumerate(reloads):
        announce(command)
        for node in pair.both:
            node.sh(command)
            audit(app)
            await_all_well(pair)
        store(app, f"after-reload-{number}")
        assert app.owner() is pair.alpha
    announce("The owner reboots")
    pair.alpha.power_off()
    trial.go_on([app], "after-the-reboot")
    pair.boot(pair.alpha)
    move(app, pair.alpha)
    trial.power_cut(pair, [app])


def nodes_with(release, app, *packages):
    return pytest.mark.pair(release=release, stage="booted", vote="witness", short_timers=True, on_workstation=("sudo",),
                            installed=("sudo", "openssh-client", *packages), on_alpha=app.packages,
                            available=(*app.packages, *app.available))


@nodes_with("sid", LempWithMysql, "netplan.io", "udev", "ufw", "sudo-rs", "rust-coreutils")
def test_like_ubuntu(pair):
    play(pair, LempWithMysql(pair, SERVICE), like_ubuntu,
         ("netplan apply", "systemctl restart systemd-networkd", "ufw reload", "ufw disable; ufw --force enable"))


@nodes_with("trixie", Lemp, "network-manager", "firewalld")
def test_like_red_hat(pair):
    play(pair, Lemp(pair, SERVICE), like_red_hat,
         ("nmcli device reapply eth0", "nmcli connection up eth0", "systemctl restart NetworkManager", "firewall-cmd --reload",
          "systemctl restart firewalld"))
