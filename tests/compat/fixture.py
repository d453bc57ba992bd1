"""A fixture holds the files that a released clusterd wrote (NAME.tar.xz) and what that release reported about them (NAME.json).

record.py writes fixtures, and stored_state_test.py opens them."""
import datetime
import io
import json
import pathlib
import struct
import tarfile
import time

from harness import LabError, clusterctl, json_lines

RECORDED_AT = int(datetime.datetime(2026, 1, 1, 12, tzinfo=datetime.timezone.utc).timestamp())
GROUP_ORDERS = ("wanted", "maintenance", "maintenance_until", "failovers_in_window", "failovers_count_until")


def set_clock(lab, seconds):
    """Sets the date that the daemons see from their next start, so that nothing in a fixture expires as the years pass."""
    for node in lab.nodes.values():
        pathlib.Path(node.directory, "wallclock").write_bytes(struct.pack("=q", seconds - int(time.time())))


def start(node):
    node.start(wait=False, under=("env", f"LD_PRELOAD={node.lab.program('lab-wallclock.so')}", "LAB_WALLCLOCK=/run/lab/wallclock"))


def outdate_peer(beta):
    marked = beta.ctl("mirror", "fence-peer", env={"DRBD_RESOURCE": "clusterd-fixture"})
    if marked.returncode != 4:  # For DRBD, 4 means that the peer is outdated.
        raise LabError(f"mirror fence-peer exited with {marked.returncode}: {marked.stderr}")


def check_format(beta, decision_format):
    written = {path.read_bytes().partition(b"CDEC")[2][:1] for path in pathlib.Path(beta.directory, "state").glob("decision.*")}
    if max(written) != bytes([decision_format]):
        raise LabError(f"the fixture should have decision format {decision_format}, but has {written}")


def pack(lab, archive):
    """Archives the lab's stored files without their owners and times."""
    base = pathlib.Path(lab.base)
    patterns = ("*/state/**/*", "*/key", "*/cluster.xml", "*/header-file", "*/ca-file", "disk.img", "witness/web/lab/*",
                "own-witness/**/*", "etcd-keys.json", "*/state-procedures/*")
    with tarfile.open(archive, "w:xz") as tar:
        for path in sorted(path for pattern in patterns for path in base.glob(pattern) if path.is_file()):
            content = path.read_bytes()
            member = tarfile.TarInfo(str(path.relative_to(base)))
            member.size, member.mode = len(content), path.stat().st_mode & 0o777
            tar.addfile(member, io.BytesIO(content))


def unpack(lab, archive, skip=()):
    """Writes the files into the lab, except those whose names start with one of `skip`."""
    with tarfile.open(archive) as tar:
        for member in tar:
            if member.name.startswith(tuple(skip)):
                continue
            path = pathlib.Path(lab.base, member.name)
            path.parent.mkdir(parents=True, exist_ok=True)
            content = tar.extractfile(member).read()
            with open(path, "wb") as file:  # The same inode is kept, because the nodes have the quorum disk bind-mounted.
                file.write(content.rstrip(b"\0"))
                file.truncate(len(content))
            path.chmod(member.mode)


def status(node):
    return json.loads(clusterctl(node, "--json", "status"))


def has_added_marker(node):
    """Whether the pair has made the revision that marks an older configuration."""
    return "both nodes are upgraded" in clusterctl(node, "--json", "show", "config", "--history")


def orders(node):
    """The parts of the decision that stay the same wherever the groups run."""
    now = status(node)
    return {"revision": now["revision"] - has_added_marker(node), "confirm_until": now["confirm_until"],
            "old_copies": now.get("old_copies", []),
            "paused": {each["name"]: each["paused"] for each in now["nodes"]},
            "groups": {group["name"]: {field: group[field] for field in GROUP_ORDERS} for group in now["groups"]},
            "configuration": clusterctl(node, "show", "config")}


def placement(node):
    """Each group's owner, the reason for it, and which resources are online. A group in maintenance is not started after a reboot,
    so its resources are left out."""
    return {group["name"]: {"owner": group["owner"], "cause": group["cause"],
                            "online": [each["name"] for each in group["resources"]
                                       if each["state"] == "online" and not group["maintenance"]]}
            for group in status(node)["groups"]}


def history(node):
    """The node's events, failovers and configuration revisions, each by its ID."""
    revisions = json_lines(clusterctl(node, "--json", "show", "config", "--history"))
    for each in revisions:
        each["xml"] = clusterctl(node, "show", "config", "--revision", each["revision"])
    events = json_lines(clusterctl(node, "--json", "events", "--limit", "1000"))
    if len({each["id"] for each in events}) != len(events):
        raise LabError(f"{node.name} has used an event ID twice: {[each['id'] for each in events]}")
    return {"events": {each["id"]: each for each in events},
            "failovers": {each["id"]: each for each in json_lines(clusterctl(node, "--json", "failovers"))},
            "revisions": {str(each["revision"]): each for each in revisions}}


def quorum(node, place):
    """The contents of the quorum disk or witness, authenticated with the key."""
    return json.loads(node.ctl("--json", "quorum", "show", *place, "--key", "/run/lab/key", check=True).stdout)


def differences(recorded, found, path=""):
    """Lists every recorded value that is missing or different. Objects may have gained members."""
    if isinstance(recorded, dict) and isinstance(found, dict):
        return [line for key, value in recorded.items()
                for line in (differences(value, found[key], f"{path}.{key}") if key in found else [f"{path}.{key} is missing"])]
    if isinstance(recorded, list) and isinstance(found, list) and len(recorded) == len(found):
        return [line for index, pair in enumerate(zip(recorded, found)) for line in differences(*pair, f"{path}[{index}]")]
    return [] if recorded == found else [f"{path} was {recorded!r} and is now {found!r}"]
