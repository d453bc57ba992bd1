"""An archive that has a disk of its own, outgrows its copies, or takes long to copy."""
import contextlib

import pytest

from harness.application import Application, fetch, options_for
from harness.machine import Loop
from harness.output import announce
from harness.protect_steps import audit, await_all_well, findings, protect, store
from harness.setup_steps import FAILED_START
from scenarios.protect.commands import moves, started
from tools import run, wait_for

PATH = "/srv/archive"
PARKED = "/var/lib/clusterd-data/disks/srv-archive/original"
FSTAB = f"/own-disk  {PATH}\text4 nodev 0 0\n"  # In a container, systemd ignores the lines for /dev.
SERVER = """#!/usr/bin/python3
import http.server, os, socketserver
class Handler(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        if self.path != "/":
            print(self.path, file=index, flush=True)
            os.fsync(index)
        self.send_response(200)
        self.end_headers()
        self.wfile.write(os.pread(index.fileno(), 1 << 20, 0))
    def log_message(self, *arguments):
        pass
index = open("/srv/archive/index", "a+")
socketserver.TCPServer.allow_reuse_address = True
socketserver.TCPServer(("", 8080), Handler).serve_forever()
"""


class Archive(Application):
    packages, units = ("python3",), ("archive",)

    def configure(self):
        self.group = "main"
        for node in self.pair.both:
            node.write("/opt/archive/server", SERVER, 0o755)
            node.write("/etc/systemd/system/archive.service", f"[Unit]\nRequiresMountsFor={PATH}\n[Service]\nUser=archive\n"
                       "ExecStart=/opt/archive/server\n[Install]\nWantedBy=multi-user.target\n")
            node.sh(f"useradd --system archive; install -d -o archive {PATH}; systemctl daemon-reload")
        self.alpha.systemctl("enable", "--now", "archive")

    def write(self, word):
        fetch(self.address + ":8080", "/" + word, timeout=15)

    def read(self):
        return fetch(self.address + ":8080", "/")


OPTIONS = {**options_for(Archive), "installed": ("python3",), "on_alpha": (), "short_timers": True}


def on_own_disks(pair):
    for node in pair.both:
        image = f"{node.directory}/own.img"
        run(["mkfs.ext4", "-q", image, "64M"])
        node.devices["/own-disk"] = pair.loops.enter_context(contextlib.closing(Loop(image))).device
        node.write("/etc/fstab", FSTAB)
    pair.install_and_boot()
    app = started(pair, Archive)
    pair.alpha.sh(f"cd {PATH}; head -c 40M /dev/urandom >large; echo old >deleted; sync -f .")  # It does not fit twice.
    return app


def as_service(app):
    app.pair.setup()
    app.alpha.clusterctl("add", "service", "archive", "--group", "main", "--no-files", "--port", "none", "--yes")
    app.pair.await_online("main", on=app.alpha)


def has_own_disk(node):
    return node.sh(f"findmnt -no SOURCE {PATH}; cat /etc/fstab") == "/own-disk\n" + FSTAB


@pytest.mark.pair(**OPTIONS, stage="off")
def test_own_disk(pair):
    app, alpha = on_own_disks(pair), pair.alpha
    pair.setup()
    assert "is protected" in protect(app, "--storage", "copy", "--yes")
    assert "nodev" in alpha.sh(f"rm {PATH}/deleted; findmnt -no OPTIONS {PATH}")
    moves(app, pair.beta)
    announce("After a power cut, the old disk stays out of the way")
    alpha.power_cut()
    alpha.boot()
    assert alpha.sh(f"! ls {PATH} 2>/dev/null && cat {PARKED}/deleted") == "old\n"
    moves(app, alpha)
    await_all_well(pair)
    announce("The hand-back returns to the disk")
    alpha.clusterctl("remove", "main", "--hand-back", "--yes")
    app.address = alpha.address
    audit(app)
    alpha.power_cut()
    alpha.boot()
    audit(app)
    assert has_own_disk(alpha) and has_own_disk(pair.beta)
    assert alpha.sh(f"cd {PATH}; ls; ls .before-clusterd-*").split() == ["index", "large", "lost+found", "deleted", "index"]


@pytest.mark.pair(**OPTIONS, stage="off")
def test_own_disk_after_an_undo_and_alone(pair):
    app, alpha = on_own_disks(pair), pair.alpha
    as_service(app)
    alpha.write("/etc/fstab", "")
    assert "/etc/fstab" in alpha.clusterctl("add", "data", PATH, "--storage", "copy", code=5)
    alpha.write("/etc/fstab", FSTAB)
    drop_in = "/etc/systemd/system/archive.service.d/fail.conf"
    alpha.write(drop_in, f"[Service]\nExecStartPre=+/bin/sh -c '! mountpoint -q {PARKED} || ! touch {PATH}/late'\n")
    alpha.systemctl("daemon-reload")
    with pair.expecting(*FAILED_START):
        alpha.clusterctl("add", "data", PATH, "--storage", "copy", code=1)
    audit(app)
    assert has_own_disk(alpha) and has_own_disk(pair.beta)
    alpha.sh(f"rm {PATH}/late {drop_in}; systemctl daemon-reload")
    assert PARKED in alpha.clusterctl("add", "data", PATH, "--storage", "copy")
    store(app, "in-the-cluster")
    pair.beta.power_cut()
    alpha.clusterctl("standalone", "--yes")
    alpha.power_off()
    alpha.boot()
    audit(app)
    assert has_own_disk(alpha)


@pytest.mark.pair(**OPTIONS, storage="shared-disk")
def test_outgrown_copies(pair):
    app, alpha = started(pair, Archive), pair.alpha
    pair.setup()
    protect(app, "--storage", "copy", "--yes", "--no-test")
    alpha.sh("mkdir /srv/second; echo kept >/srv/second/file")
    alpha.clusterctl("add", "data", "/srv/second", "--storage", "copy", "--max-loss", "1min")
    moves(app, pair.beta)
    moves(app, alpha)
    alpha.sh(f"cd {PATH}; mkdir many; cd many; touch a b; "
             "python3 -c \"import os; [os.link('ab'[n % 2], str(n)) for n in range(80000)]\"")
    advice = wait_for("the advice", lambda: findings(alpha, "storage-filling"), limit=300, every=2)
    assert f"add data {PATH} --storage mirror" in str(advice)
    alpha.clusterctl("add", "filesystem", pair.unused_disks.pop(), "--mount", "/mnt/volume", "--group", "main", "--protection",
                     "permit", "--yes")
    xml = alpha.sh("clusterctl show config")
    alpha.write("/root/next.xml", xml.replace('storage="copy"', 'storage="volume-data"', 1))
    assert "old contents" in alpha.clusterctl("apply", "--yes", "/root/next.xml", code=5)
    alpha.sh(f"rm -r {PATH}/many")
    starts = alpha.sh("journalctl -u archive").count("Started")
    alpha.clusterctl("add", "data", PATH, "--storage", "volume-data")
    store(app, "on-the-filesystem")
    assert alpha.sh("journalctl -u archive").count("Started") == starts + 1
    assert "Nothing to do" in alpha.clusterctl("add", "data", "/srv/second", "--storage", "volume-data")
    for node in pair.both:
        assert "before-the-cluster" in node.sh("cat /var/lib/clusterd-data/copies/srv-archive.old-*/files/index")
    await_all_well(pair)
    alpha.power_cut()
    store(app, "after-the-power-cut")
    assert pair.beta.sh("cat /srv/second/file") == "kept\n"


@pytest.mark.pair(**OPTIONS, storage="shared-disk")
def test_a_failed_copy_continues(pair):
    """A lease makes the copy fail at the last file. The disk has no room for a second copy of the first."""
    app, alpha = started(pair, Archive), pair.alpha
    as_service(app)
    alpha.sh(f"head -c 300M /dev/urandom >{PATH}/large; touch {PATH}/leased")
    command = ("add", "data", PATH, *pair.storage_for("main"))
    alpha.write("/root/lease.py", "import fcntl, os, signal\nsignal.signal(signal.SIGIO, signal.SIG_IGN)\n"
                f"fcntl.fcntl(os.open('{PATH}/leased', os.O_RDONLY), fcntl.F_SETLEASE, fcntl.F_WRLCK)\n"
                "os.fork() or signal.pause()\n")
    alpha.sh("systemd-run --unit lease --service-type forking python3 /root/lease.py")
    assert "continues the copy" in " ".join(alpha.clusterctl(*command, code=1).split())
    copied = alpha.sh("systemctl stop lease; stat -c '%i %z' /mnt/main/clusterd-data/srv-archive/adopting/large")
    alpha.clusterctl(*command)
    assert alpha.sh(f"stat -c '%i %z' {PATH}/large") == copied
    audit(app)
