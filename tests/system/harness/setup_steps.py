"""What the scenarios of `clusterctl setup` share."""
import contextlib
import hashlib
import pathlib
import re
import shlex

from harness.machine import Machine
from harness.manual import play_section
from harness.network import ADDRESSES, SERVICE
from harness.output import say, show, typed
from harness.probe import expect
from harness.votes import QUORUM
from spent import spending
from tools import LabError, wait_for

ANOTHER = "/dev/disk/by-id/scsi-36001405c"  # The new quorum disk of docs/operate/recovery.md.
TIMING = Machine.timing
BASIC = ["clusterctl", "setup", "--peer", ADDRESSES["beta"], "--address", SERVICE, "--service", "nginx"]
# The scenarios count the nodes on which nginx runs, and add resources to its group by hand.
ONE_SERVER = ["--finish-connections", "0s"]
QUICK = [*BASIC, *ONE_SERVER, "--timing", TIMING, "--yes"]
# The incidents when a running node is cut off, as in the test of `setup`, and those of a service that cannot start.
CUT_OFF = ("permit-ended", "takeover")
FAILED_START = ("restarted", "restarts-used-up", "failover")
STATE = """find /etc/clusterd /var/lib/clusterd* /run/clusterd \\
  /etc/systemd/system /run/systemd/system /etc/rc?.d ! -name "*.d" 2>/dev/null
cat /etc/clusterd/* 2>/dev/null | sha256sum; nft list tables; ip -br address | cut -c16-
systemctl show -p Id,ActiveState,UnitFileState nginx clusterd clusterd-witness shop.service shop.socket"""


def start_site(*machines):
    """nginx serves the machine's name, and broken.service cannot start."""
    for machine in machines:
        machine.write("/var/www/html/index.html", machine.name + "\n")
        machine.write("/etc/systemd/system/broken.service", "[Service]\nType=exec\nExecStart=/usr/bin/no-such-program\n")
        machine.systemctl("enable", "--now", "nginx")
        machine.flush()


def boot_with_another_disk(pair):
    pair.add_disk(ANOTHER, "16M")
    pair.boot()
    for node in pair.both:
        node.install_clusterd()
    start_site(*pair.both)


def enter(machine, command, code=0):
    """Runs the command once, without a terminal. It returns the screen on one line, because phrases are wrapped."""
    typed(machine.name, shlex.join(command))
    with spending(" ".join(command[:2])):
        done = machine.run(command, check=False, timeout=1200)
    show(done.stdout + done.stderr)
    expect(done.returncode == code, f"exit code {code}", done.returncode)
    return " ".join((done.stdout + done.stderr).split())


def state(pair):
    """Everything that setup could change."""
    lines = {"disk " + hashlib.sha256(pathlib.Path(pair.disks[QUORUM]).read_bytes()).hexdigest()}
    for name, machine in pair.machines.items():
        output = machine.run(["sh", "-c", STATE], check=False).stdout
        lines |= {f"{name}: {line}" for line in re.sub(r"\n(?=ActiveState|UnitFileState)", " ", output).splitlines()}
    return lines


@contextlib.contextmanager
def unchanged(pair, limit=0):
    before = state(pair)
    yield

    def same():
        if difference := before ^ state(pair):
            raise LabError(f"these differ: {sorted(difference)}")
        return True
    wait_for("the machines to be as they were", same, limit=limit, every=2)
    say("all machines and the disk are as they were")


def start_again(pair):
    play_section(pair, "Start again", "reference/setup.md")
    pair.alpha.sh(f"dd if=/dev/zero of={QUORUM} bs=1M count=16 oflag=direct")
    pair.flush()
