#!/usr/bin/python3 -B
"""Starts the current daemons on a release's replicated database. Its copies must be promoted without an operator's choice."""
import argparse
import json
import pathlib
import tempfile

import databases
from harness import LabError, Skip, clusterctl, main, new_lab, require


def expect_keys(pair, recorded):
    """A new write must reach the replica too."""
    databases.wait_until_healthy(pair)
    pair.wait("the primary to answer", lambda: pair.ask(pair.adapter.keys))
    pair.ask(lambda connection: pair.adapter.write(connection, 0))
    for node in pair.nodes:
        pair.wait(f"{node.name} to have the recorded keys",
                  lambda: sorted(pair.ask(pair.adapter.keys, node.name)) == [0, *recorded["keys"]], limit=60)


def replica_of_an_offline_group_is_promoted(pair, recorded):
    replica = pair.other(pair.lab[recorded["primary"]])
    pair.wait("both stopped copies to be current",
              lambda: all(each["current"] and each["role"] == "stopped" for each in pair.replication(replica)["copies"]), limit=60)
    pair.wait("the move", lambda: clusterctl(replica, "move", pair.adapter.group, "--to", replica.name), limit=60)
    clusterctl(replica, "online", pair.adapter.group)
    if databases.wait_until_healthy(pair) is not replica:
        raise LabError(f"the copy on {replica.name} was not promoted")
    expect_keys(pair, recorded)


def pair_resumes_after_a_power_cut(pair, recorded):
    expect_keys(pair, recorded)


def test():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--bin", required=True, help="the directory with the current programs")
    parser.add_argument("archive", help="the fixture: tests/compat/RELEASE/database-SERVER.tar.xz")
    arguments = parser.parse_args()
    report = json.loads(pathlib.Path(arguments.archive.removesuffix(".tar.xz") + ".json").read_text())
    require("xz", {"postgres": "psql", "mariadb": "mariadbd", "redis": "redis-server"}[report["server"]])
    with tempfile.TemporaryDirectory() as temporary:
        folder = pathlib.Path(temporary)
        databases.unpack(arguments.archive, folder)
        if report["server"] == "postgres":
            version = report.get("postgres_version") or next(folder.glob("*/*/*/PG_VERSION")).read_text().strip()
            if not pathlib.Path(f"/usr/lib/postgresql/{version}/bin/postgres").exists():
                raise Skip(f"only PostgreSQL {version} can open the fixture")
        for state, case in (("offline", replica_of_an_offline_group_is_promoted), ("power-cut", pair_resumes_after_a_power_cut)):
            print(case.__name__)
            with new_lab(arguments.bin, disk="file", xml="") as lab:
                pair = databases.new_pair(lab, report["server"], empty=True)
                databases.restore(pair, folder / state, report["server"])
                databases.start_both(pair)
                case(pair, report[state])


if __name__ == "__main__":
    main("compat/stored-database", test)
