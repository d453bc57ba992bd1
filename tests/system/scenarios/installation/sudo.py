"""`sudo clusterctl setup` on three bare machines as an installer leaves them: with apt's recommendations, without a login for root,
and with an administrator whose sudo wants a password. Only alpha has the package, and its file is gone."""
import pytest

from harness.manual import play_section
from harness.network import ADDRESSES, SERVICE, THIRD, switch_drops
from harness.output import announce
from harness.probe import expect
from harness.setup_steps import CUT_OFF, TIMING, enter
from harness.terminal import Terminal
from harness.votes import QUORUM
from tools import run

PACKAGES = ("--install-recommends", "--fix-policy", "sudo", "nginx")
PASSWORD = "it's a $ecret %s \"really\""
SETUP = ["clusterctl", "setup", "--peer", ADDRESSES["beta"], "--address", SERVICE]
SCRIPTED = [*SETUP, "--service", "none", "--quorum-disk", QUORUM, "--timing", TIMING, "--yes"]
ADMINISTRATOR = """rm /root/.ssh/config; useradd -m -s /bin/bash -G sudo ann; mv /root/.ssh /home/ann; chown -R ann: /home/ann
    chmod 700 /home/ann/.ssh; echo 'PermitRootLogin no' >/etc/ssh/sshd_config.d/root.conf; systemctl restart ssh"""


def as_installed(pair):
    for machine in (*pair.both, pair.workstation):
        machine.sh(f"apt-get update; {ADMINISTRATOR}")
        machine.run(["chpasswd"], input=f"ann:{PASSWORD}\n")
    pair.alpha.sh("apt-get install -y ./clusterd.deb; rm clusterd.deb; echo NODE=alpha >>/etc/default/clusterd\n"
                  "mv /home/ann/.ssh/id_ed25519 /home/ann/key")
    pair.beta.sh("apt-get purge -y nftables")


def as_ann(pair, command):
    """ssh finds the key only in the agent."""
    script = 'cd; ssh-add -q key; sudo -k "$@"'
    terminal = Terminal(pair.alpha, ["runuser", "-u", "ann", "--", "ssh-agent", "sh", "-ec", script, "sh", *command])
    terminal.answer(r"\[sudo\] password for ann", PASSWORD)
    return terminal


def mentions(screen, *phrases):
    for phrase in phrases:
        expect(phrase in screen, f"'{phrase}' on the screen", screen)


def has_clusterd(node):
    return node.run(["test", "-e", "/usr/bin/clusterctl"], check=False).returncode == 0


def scripted(pair, command, code, *phrases):
    """As cron would run it, with ann's key and without a terminal."""
    mentions(enter(pair.alpha, ["env", "SUDO_USER=ann", *command], code), *phrases)


def nothing_without_consent(pair):
    terminal = as_ann(pair, SETUP)
    terminal.wait(r"continue connecting \(yes/no.*\? $")
    terminal.type("yes\n")
    terminal.answer("Install clusterd on", "no")
    mentions(terminal.finish(1), "Install the clusterd package there")
    mentions(as_ann(pair, [*SETUP, "--dry-run"]).finish(1), "without --dry-run")
    mentions(as_ann(pair, SCRIPTED).finish(1), "add --package")
    mentions(as_ann(pair, [*SCRIPTED, "--package", "/etc/passwd"]).finish(2), "neither a .deb nor an .rpm")
    terminal = as_ann(pair, SETUP)
    terminal.answer("Install clusterd on", "yes")
    terminal.wait("Password of ann for sudo on .*: $")
    terminal.type("\x03")
    terminal.finish(130)
    expect(not has_clusterd(pair.beta), "no package on beta", "it is installed")


def failed_installation(pair):
    """A changed installation is not copied, and apt's reason reaches the screen."""
    pair.alpha.sh("cp -p /etc/pam.d/clusterd pam; echo '# Ours' >>/etc/pam.d/clusterd")
    run(["cp", pair.package, pair.alpha.root + "/home/ann/ours.deb"])
    pair.beta.sh("mv /etc/apt/sources.list .")
    terminal = as_ann(pair, SETUP)
    for question, answer in (("Install clusterd on", "yes"), ("Path of clusterd's .deb", "nowhere"), ("Path of", "ours.deb"),
                             ("Password of ann", PASSWORD)):
        terminal.answer(question, answer)
    mentions(terminal.finish(1), "/etc/pam.d/clusterd was changed", "could not be installed", "nftables")
    pair.alpha.sh("mv pam /etc/pam.d/clusterd")
    pair.beta.sh("mv sources.list /etc/apt")


def without_sudo(pair):
    pair.beta.sh("gpasswd -d ann sudo")
    terminal = as_ann(pair, SETUP)
    terminal.answer("Install clusterd on", "yes")
    terminal.answer("Password of ann", PASSWORD)
    mentions(terminal.finish(1), ": ann is not in the sudoers file")
    pair.beta.sh("gpasswd -a ann sudo")


def one_terminal(pair):
    pair.beta.write("/usr/sbin/getenforce", "#!/bin/sh\necho Enforcing\n", 0o755)
    terminal = as_ann(pair, ["clusterctl", "setup", "--timing", TIMING])
    for question, answer in (("other machine", ADDRESSES["beta"]), ("Install clusterd on", "yes"), ("Password of ann", "wrong"),
                             ("Password of ann", PASSWORD), ("Virtual IP address", SERVICE), ("systemd service", ""),
                             ("Third vote", "witness"), ("third machine", THIRD), ("TCP port", "")):
        terminal.answer(question, answer)
    terminal.wait(r"continue connecting \(yes/no.*\? $")
    terminal.type("yes\n")
    for question, answer in (("Password of ann", PASSWORD), ("Add ann on both nodes", "yes")):
        terminal.answer(question, answer)
    terminal.wait("Make these changes[^\n]*: $")
    for node in pair.machines.values():
        places = "/proc/[0-9]*/cmdline /proc/[0-9]*/environ /etc /home /root /tmp /var/log /var/tmp /run/log /var/lib/clusterd*"
        found = node.run(["sh", "-c", f"grep -rlsFf - {places}"], input=PASSWORD, check=False).stdout
        expect(not found, "the password in no file and no process", found)
    terminal.type("yes\n")
    with pair.expecting(*CUT_OFF):
        screen = terminal.finish(0)
    mentions(screen, "did not accept that password", "SELinux is enforcing on beta", "The test failover",
             "'sudo clusterctl status'")
    expect(PASSWORD not in screen, "a hidden password", screen)
    for name in ADDRESSES:
        mentions(pair[name].run(["runuser", "-u", "ann", "--", "clusterctl", "status"], check=False).stdout, SERVICE)
    verified = pair.beta.run(["dpkg", "--verify", "clusterd"]).stdout
    expect("/usr/bin" not in verified and "NODE=alpha" not in pair.beta.sh("cat /etc/default/clusterd || :"),
           "a whole package without alpha's name", verified)


def scripts(pair):
    """The pair is dissolved, and beta gets the package from its file."""
    play_section(pair, "Start again", "reference/setup.md")
    pair.alpha.sh("mv /home/ann/key /home/ann/.ssh/id_ed25519")
    scripted(pair, SCRIPTED, 1, "cannot become root", "a password is required", "only on a terminal")
    pair.beta.sh("apt-get purge -y clusterd; echo 'ann ALL=NOPASSWD: ALL' >/etc/sudoers.d/ann; rm /usr/sbin/getenforce")
    with switch_drops(f"oifname {pair.beta.port} ip daddr {SERVICE}"):
        scripted(pair, [*SCRIPTED, "--package", "/home/ann/ours.deb"], 1, "Installing clusterd on",
                 f"does not deliver packets for {SERVICE} to beta", "<api-address>", "package remains on")
        scripted(pair, [*SCRIPTED, "--no-test", "--dry-run"], 0, "Warning: The network does not deliver")


def networks(pair):
    dry_run = [*SCRIPTED, "--dry-run"]
    with switch_drops(f"iifname {pair.alpha.port} ip saddr {SERVICE}"):
        scripted(pair, dry_run, 1, f"drops the packets that alpha sends from {SERVICE}")
    pair.beta.sh(f"nft 'table inet own {{ chain input {{ type filter hook input priority 0; ip daddr {SERVICE} drop; }}; }}'")
    scripted(pair, dry_run, 0, "Nothing was changed")
    for name in ADDRESSES:
        pair[name].sh(f"sysctl net.ipv6.conf.eth0.disable_ipv6=0; ip address add fd50::{pair[name].number}/64 dev eth0 nodad")
    dry_run[dry_run.index(SERVICE)] = "fd50::100"
    scripted(pair, dry_run, 0, "Nothing was changed")
    with switch_drops(f"oifname {pair.beta.port} ip6 daddr fd50::100"):
        scripted(pair, dry_run, 1, "does not deliver packets for fd50::100 to beta")
    for name in ADDRESSES:
        addresses = pair[name].sh("ip -br address")
        expect(SERVICE not in addresses and "fd50::100" not in addresses, "no address of the test", addresses)


@pytest.mark.pair(release="bare", stage="booted", vote="witness", installed=PACKAGES, on_workstation=("sudo",))
def test_setup_under_sudo(pair):
    for step in (as_installed, nothing_without_consent, failed_installation, without_sudo, one_terminal, scripts, networks):
        announce(step.__name__)
        step(pair)
