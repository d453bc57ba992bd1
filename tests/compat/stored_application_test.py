#!/usr/bin/python3 -B
"""Starts the current daemons on a release's copied data, accounts, journal, profiles and administrators, after a blackout."""
import argparse
import json
import os
import pathlib
import tempfile

import databases
import fixture
from application import ADDITION, HOME, NOTES, PAGES, move, patiently, prepare_machines, shell, tree
from harness import LabError, clusterctl, main, new_lab, require, run
from stored_state_test import expect


def restore(lab, folder):
    prepare_machines(lab)
    fixture.unpack(lab, folder / "cluster.tar.xz")
    for node in lab.nodes.values():
        node.power_cut()
        run(["cp", folder / f"{node.name}.img", node.data_disk.image])
        node.boot()


def standby_takes_over_with_the_pending_moment(_, beta, report):
    shell(beta, "sed -i '/^eve:/d' /etc/passwd /etc/shadow")  # Only the stored record knows the account now.
    beta.start()
    patiently("the takeover", lambda: PAGES in beta.mounts())
    patiently("an attempt to create the account", lambda: "account eve could not" in clusterctl(beta, "status", check=False))
    expect("the files", report["pages"], lambda: tree(beta))


def copies_open_without_a_rebuild(alpha, beta, report):
    def identities():
        return [shell(node, f"stat -c '%i %w' {HOME}/files/unchanged; find {HOME} -name 'kept-*'") for node in (alpha, beta)]
    before = identities()
    for node in (alpha, beta):
        node.start(wait=False)
    for node in (alpha, beta, alpha):
        move(node)
        expect(f"the files on {node.name}", report["pages"], lambda node=node: tree(node))
    expect("the inodes and the kept files", before, identities)


def interrupted_command_is_completed(alpha, _, report):
    patiently("status to name the command", lambda: "add data" in clusterctl(alpha, "status", check=False))
    done = alpha.ctl(*ADDITION, check=True, timeout=120)
    if "did not finish" not in done.stdout + done.stderr or NOTES not in alpha.mounts():
        raise LabError(f"the journal was not used:\n{done.stdout}{done.stderr}")
    expect("the adopted files", report["notes"], lambda: tree(alpha, NOTES))


def profiles_load(alpha, *_):
    shell(alpha, "echo '<application/>' >/etc/clusterd/applications/broken.xml")
    done = alpha.ctl("check", "/run/lab/cluster.xml")
    problems = [line for line in (done.stdout + done.stderr).splitlines() if "/etc/clusterd/applications/" in line]
    if not problems or any("broken.xml" not in line for line in problems):
        raise LabError(f"only broken.xml should be refused:\n{done.stdout}{done.stderr}")


def administrator_keeps_the_role(alpha, beta, _):
    program = os.path.join(alpha.lab.bin_dir, "clusterd-login")
    for node in (alpha, beta):
        shell(node, "printf '%s required pam_unix.so\\n' auth account >/etc/pam.d/clusterd")
        role = node.run([program], input="\0".join(["ann", "only-for-tests", "127.0.0.1", ""])).stdout
        if role != "administer":
            raise LabError(f"on {node.name}, the administrator's role is '{role}'")


def test():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--bin", required=True, help="the directory with the current programs")
    parser.add_argument("archive", help="the fixture: tests/compat/RELEASE/application.tar.xz")
    arguments = parser.parse_args()
    report = json.loads(pathlib.Path(arguments.archive.removesuffix(".tar.xz") + ".json").read_text())
    require("xz", "losetup", "mkfs.ext4", "useradd", os.path.abspath(f"{arguments.bin}/clusterd-login"))
    with tempfile.TemporaryDirectory() as folder:
        databases.unpack(arguments.archive, folder)
        for cases in ([standby_takes_over_with_the_pending_moment],
                      [copies_open_without_a_rebuild, interrupted_command_is_completed, profiles_load,
                       administrator_keeps_the_role]):
            with new_lab(arguments.bin, disk="file", xml="") as lab:
                restore(lab, pathlib.Path(folder, "power-cut"))
                for case in cases:
                    print(case.__name__)
                    case(lab["alpha"], lab["beta"], report)


if __name__ == "__main__":
    main("compat/stored-application", test)
