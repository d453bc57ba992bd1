"""The fixture of mirrors: each half's disk and /etc/drbd.d, as the job "mirror" makes them for DRBD 8.4 and 9."""
import json
import pathlib
import re
import socket
import subprocess
import tempfile

import databases
from harness import PATH, LabError, run

VERSIONS = ("8.4.11", "9.1.0")
FILE = "/var/lib/clusterd-data/mirrors/files.img"
ADDRESSES = ("10.0.0.11", "10.0.0.12")


class Half:
    """One node's half of the mirror "files", in FOLDER/DRBD_VERSION/NODE."""
    suffix, place = "", {"disk": "/dev/vdb", "peer_disk": "/dev/vdb", "mount": "/run/files"}
    has_addresses = True

    def __init__(self, bin_dir, folder, version, index):
        self.agent, self.version, self.index = pathlib.Path(bin_dir, "cluster-agent").resolve(), version, index
        self.name = f"{version}/{('alpha', 'beta')[index]}{self.suffix}"
        self.folder = pathlib.Path(folder, self.name)
        self.renumber(ADDRESSES)

    def renumber(self, addresses):
        self.link = {"own": addresses[self.index], "peer": addresses[1 - self.index]}

    def run(self, *command, stdin=subprocess.DEVNULL):
        addresses = " ".join(self.link.values()) if self.has_addresses else ""
        done = subprocess.run([pathlib.Path(__file__).with_name("mirror_machine"), self.folder, self.version, *command],
                              stdin=stdin, env={"PATH": PATH, "ADDRESSES": addresses}, capture_output=True,
                              text=True, timeout=120, check=False)
        if done.returncode != 0:
            raise LabError(f"{command} failed on {self.name}: {done.stderr}")
        return done.stdout

    def step(self, step, record, **more):
        request = {"step": step, "record": record, "overwrite": "nothing", "fingerprint": "", "filesystem": "",
                   "filesystem_bytes": 0, "reconnect": False,
                   "surroundings": {"links": [self.link], "reserved_devices": [], "permit_ms": 3000}, **more}
        (self.folder / "calls").write_text("")
        ours, theirs = socket.socketpair()
        with ours, theirs:
            ours.sendall(json.dumps(request).encode() + b"\n")
            self.run(self.agent, "job", "mirror", stdin=theirs)
            reply = json.loads(ours.recv(1 << 20, socket.MSG_DONTWAIT))
        if reply["error"] and not reply.get("went_backwards"):
            raise LabError(f"the step {step} failed on {self.name}: {reply['error']}")
        return reply

    def prepare_new_disk(self, record):
        (self.folder / "disk").write_bytes(bytes(16 << 20))
        self.step("prepare", record, overwrite="everything", filesystem="ext4", filesystem_bytes=15 << 20,
                  fingerprint=self.step("inspect", record)["disk"]["fingerprint"])

    def calls(self):
        """What drbdadm has asked of the kernel in the last step."""
        return (self.folder / "calls").read_text()

    def node_ids(self):
        """The node's own ID and that of its peer. DRBD 8.4 has none."""
        return [int(each) for each in re.findall(r"^new-(?:resource|peer) files (\d+)", self.calls(), re.MULTILINE)]

    def store_node_id(self, node_id):
        """DRBD 9's kernel module does this when it first attaches a disk."""
        drbdmeta = f"drbdmeta --force - v09 {self.place['disk']} internal"
        self.run("sh", "-ec", f"{drbdmeta} dump-md | sed 's/^node-id .*/node-id {node_id};/' >/run/dump; "
                              f"{drbdmeta} restore-md /run/dump; {drbdmeta} dump-md | grep -x 'node-id {node_id};'")


class HalfInFile(Half):
    suffix = "-file"
    place = {"disk": FILE, "peer_disk": FILE, "mount": "/var/lib/clusterd-data/volumes/files", "file_bytes": 16 << 20}

    def prepare_new_disk(self, record):
        (self.folder / "disk").unlink(missing_ok=True)
        run(["mkfs.ext4", "-q", "-b", "4096", self.folder / "disk", "32M"])
        self.step("prepare", record, overwrite="everything", fingerprint=self.step("inspect", record)["disk"]["fingerprint"])


def halves(bin_dir, folder):
    kinds = ((Half, 0), (Half, 1), (HalfInFile, 0))
    return [kind(bin_dir, folder, version, index) for version in VERSIONS for kind, index in kinds]


def record(bin_dir, stem):
    report = {}
    with tempfile.TemporaryDirectory() as folder:
        for half in halves(bin_dir, folder):
            (half.folder / "drbd.d").mkdir(parents=True)
            (half.folder / "drbd.d/global_common.conf").write_text("global { usage-count no; }\n")
            wanted = {"name": "files", "id": "00a1b2c3d4e5f607", "secret": "only-for-tests", "number": 3, "port": 7790,
                      "link": half.link, **half.place}
            half.prepare_new_disk(wanted)
            if node_ids := half.node_ids():
                half.store_node_id(node_ids[0])
            report[half.name] = {"node_ids": node_ids, "record": half.step("look", wanted)["record"],
                                 "disk": half.step("inspect", wanted)["disk"]}
            (half.folder / "calls").unlink()
        databases.pack(pathlib.Path(folder), stem.with_suffix(".tar.xz"))
    stem.with_suffix(".json").write_text(json.dumps(report, indent=1) + "\n")
    print(f"Recorded {stem}")
