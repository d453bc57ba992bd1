"""The fixture of what the daemon stores besides its decisions: the versions of <files>, the operations and the failed starts."""
import json
import os
import pathlib
import tempfile

import databases
import fixture
from harness import clusterctl, lab_config, new_lab, run, wait_for

XML = f"""<cluster name="lab">
  <node name="alpha"> <link address="{lab_config.HEARTBEAT_NET}.1"/> </node>
  <node name="beta"> <link address="{lab_config.HEARTBEAT_NET}.2"/> </node>
  <quorum disk="{lab_config.quorum_of("file")}"/>
  <timing permit="6s" suspect="2s"/>
  <group name="web" preferred="alpha"> <dummy name="server"/> <files name="site" path="/run/lab/site"/> </group>
  <group name="batch" preferred="alpha">
    <script name="job" start="/bin/sh -c 'test ! -e /run/broken &amp;&amp; touch /run/job'" stop="/bin/rm -f /run/job"
            status="/bin/sh -c 'test -e /run/job || exit 3'"> <restart limit="0"/> </script>
  </group>
</cluster>
"""
EDITS = ("echo second >page", "mkdir keys; echo secret >keys/key; chmod 600 keys/key; ln -s page link", "rm old; chown 33:33 page")


def edit(node, commands):
    node.run(["sh", "-ec", f"mkdir -p /run/lab/site; cd /run/lab/site; {commands}"])


def tree(node):
    """Each path's mode, owner and content."""
    def describe(path):
        content = os.readlink(path) if path.is_symlink() else "" if path.is_dir() else path.read_text()
        return f"{path.lstat().st_mode:o} {path.lstat().st_uid}:{path.lstat().st_gid} {content}"
    site = pathlib.Path(node.directory, "site")
    return {str(path.relative_to(site)): describe(path) for path in site.rglob("*")}


def wait_until_equal(alpha, beta):
    wait_for("equal files", lambda: alpha.ctl("files", "diff").returncode == 0 and tree(alpha) == tree(beta), limit=60, every=0.2)


def stored(node):
    """What the node reports of the stored data."""
    versions = json.loads(clusterctl(node, "--json", "files", "log", "site"))["sets"][0]["versions"]
    operations = json.loads(clusterctl(node, "--json", "operations"))["operations"]
    findings = fixture.status(node)["diagnosis"]["findings"]
    return {"versions": {str(each["version"]): each for each in versions}, "operations": {each["id"]: each for each in operations},
            "findings": {each["code"]: each["group"] for each in findings if each["code"] in ("start-failed", "files-conflict")}}


def start_pair(lab):
    for node in lab.nodes.values():
        fixture.start(node)
    wait_for("the nodes to join", lambda: all(fixture.status(node)["role"] == "joined" for node in lab.nodes.values()), limit=60)
    for group in ("web", "batch"):
        wait_for(f"{group} to run on alpha", lambda group=group: clusterctl(lab["alpha"], "move", group, "--to", "alpha"), limit=60)


def record(bin_dir, stem):
    """The standby has a conflicting edit and a failed start when both nodes lose their power."""
    with new_lab(bin_dir, disk="file", xml=XML) as lab, tempfile.TemporaryDirectory() as temporary:
        alpha, beta, folder = lab["alpha"], lab["beta"], pathlib.Path(temporary)
        lab.prepare_cluster()
        fixture.set_clock(lab, fixture.RECORDED_AT)
        for node in (alpha, beta):
            edit(node, "echo first >page; echo old >old")
        start_pair(lab)
        report = {"recorded_at": fixture.RECORDED_AT, "trees": {}}
        for commands in ("true", *EDITS):
            edit(alpha, commands)
            wait_until_equal(alpha, beta)
            report["trees"][max(stored(alpha)["versions"], key=int)] = tree(alpha)
        clusterctl(beta, "restart", "server", "--reason", "Load the new page")
        clusterctl(alpha, "drill", "web", "--yes")
        beta.run(["touch", "/run/broken"])
        clusterctl(alpha, "drill", "batch", "--yes", check=False)
        edit(beta, "echo stray >stray")
        wait_for("both findings", lambda: all(len(stored(node)["findings"]) == 2 for node in (alpha, beta)), limit=90, every=0.5)
        report["nodes"] = {node.name: stored(node) for node in (alpha, beta)}
        for node in (alpha, beta):
            node.freeze()
        for node in (alpha, beta):
            node.power_cut()
        names = [f"{node}/{name}" for node in lab.nodes for name in ("state", "site", "key", "cluster.xml")]
        run(["env", "-C", lab.base, "cp", "-a", "--parents", "disk.img", *names, folder])
        databases.pack(folder, stem.with_suffix(".tar.xz"))
    stem.with_suffix(".json").write_text(json.dumps(report, indent=1) + "\n")
    print(f"Recorded {stem}")
