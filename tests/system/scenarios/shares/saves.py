"""What clients see during a move, and a large file that is half written when the power fails."""
import concurrent.futures
import threading

from harness.output import announce
from harness.probe import expect
from scenarios.shares.site import smbclient
from tools import wait_for

from .opening import SHARE

# The low limit makes the client send its pages at once, as it otherwise would after 30 s.
PAUSED_COPY = """echo 65536 >/proc/sys/vm/dirty_background_bytes
head -c 27M /dev/urandom >/run/large
{ head -c 26M /run/large; until [ -e /host/resume ]; do sleep 0.5; done; tail -c 1M /run/large; } |
  dd of=/mnt/office/large bs=1M iflag=fullblock conv=fsync status=none
echo "exit $? $(md5sum </run/large)"
"""


def clients_only_wait(office):
    """A client whose connection is cut tries again. One that is told that the share or its file does not exist gives up."""
    answers, is_over = set(), threading.Event()

    def ask():
        while not is_over.wait(0.1):
            answers.add(smbclient("dora", "first", "ls note")[1])
    with concurrent.futures.ThreadPoolExecutor() as pool:
        asking = pool.submit(ask)
        try:
            office.move()
        finally:
            is_over.set()
        asking.result()
    waiting = {"OK", "IO_TIMEOUT", "CONNECTION_RESET", "CONNECTION_DISCONNECTED", "HOST_UNREACHABLE"}
    office.check("During a move, clients only wait", lambda: expect(answers <= waiting, "no refusal", answers - waiting))


def copy_is_intact_or_failed(office, copy):
    wait_for("dd to end", lambda: "exit " in copy.output(), limit=300, every=0.5)
    code, digest = copy.output().split("exit ")[-1].split()[:2]
    announce(f"dd has exited with {code}")
    is_intact = office.owner().sh(f"md5sum <{SHARE}/large").startswith(digest)
    expect(code != "0" or is_intact, "an intact file or an error", "neither")


def day(office):
    clients_only_wait(office)
    owner, copy = office.owner(), office.client.start("large", ["bash", "-c", PAUSED_COPY])

    def await_first_part():
        # The size says little, because the client sets it before it sends the pages.
        wait_for("most of the large file", lambda: int(owner.sh(f"du -m {SHARE}/large").split()[0]) > 20, limit=300, every=1)
    try:
        office.power_cut(await_first_part)
    finally:
        (office.client.shared / "resume").touch()
    office.check("A paused dd conv=fsync is intact, or fails", lambda: copy_is_intact_or_failed(office, copy))
    office.all_well()
