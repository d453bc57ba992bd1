#!/usr/bin/python3 -B
"""Checks that every name in a release's interface.txt still exists, and that the check reports names that do not."""
import argparse
import pathlib
import re

from harness import LabError, json_lines, lab_config, main, new_lab, require, wait_for
from interface import Interface

# Invented names of every kind, and real names in the wrong place. Each of these lines must be reported.
MADE_UP = """\
clusterd --made-up
clusterd --state
command  made-up
command  stat
command quorum made-up
command quorum status
option  --made-up
option apply --made-up
option move --drain
option made-up --help
option quorum show --ca
event "kind":"made-up"
json status .made_up
json status .groups[].made_up
json status .nodes[].owner
json made-up .name
metric clusterd_made_up gauge
metric clusterd_link_up counter
route get /v1/made-up
route get /v1/made-up/{id}
route post /v1/status
route delete /v1/failovers/{id}
xml <xs:element name="made-up"
xml <xs:element name="preferred"
xml <xs:attribute name="made-up"
made-up kind of line
""".splitlines()

# The list has members that are named after this group.
BATCH = '  <group name="batch" preferred="alpha"> <dummy name="batch-job"/> </group>\n'

ONLY_IN_TROUBLE = (r"json .*\.(peer\.lacks|findings|diagnosis\.problems|steps)\[\]|json plan .* \.(code|error|exit_code|problems)$|"
                   "metric clusterd_findings ")


def web_is_online(node):
    status = node.status()
    return status and status["role"] == "joined" and status["groups"][0]["state"] == "online"


def prepare(lab):
    """Some JSON members and metrics appear only after a move, a health check and a readiness check. Returns the group's owner."""
    alpha, beta = lab["alpha"], lab["beta"]
    lab.prepare_cluster()
    alpha.start()
    beta.start()
    wait_for("the group to be online", lambda: web_is_online(alpha) and web_is_online(beta), limit=60, every=0.1)
    alpha.ctl("move", "web", "--to", "alpha", check=True)
    alpha.ctl("pause", "alpha", "--drain", check=True)  # Unlike a plain move, this has an event that led to it.
    alpha.ctl("resume", "alpha", check=True)
    wait_for("the move to be recorded", lambda: json_lines(beta.ctl("--json", "failovers", check=True).stdout), every=0.1)
    beta.ctl("check-standby")
    return beta


def expect_names_of_trouble(node, lines):
    """Findings and refusals have their members only while something is wrong, so the peer is paused for a while.

    Returns the other lines."""
    node.ctl("pause", "alpha", check=True)
    troubled = [line for line in lines if re.match(ONLY_IN_TROUBLE, line)]
    expect_all(node, troubled)
    node.ctl("resume", "alpha", check=True)
    return [line for line in lines if line not in troubled]


def expect_all(node, lines):
    """Looks again for missing names, because a busy machine may not have run the first health check yet."""
    missing = dict.fromkeys(lines)

    def all_found():
        interface = Interface(node)
        for line in list(missing):
            missing[line] = interface.problem(line)
            if missing[line] is None:
                del missing[line]
        if missing:
            raise LabError("".join(f"\n  {line}: {problem}" for line, problem in missing.items()) + "\n")
        return True
    wait_for("every released name to be found", all_found, limit=60, every=0.2)


def test():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--bin", required=True, help="the directory with the current programs")
    parser.add_argument("names", type=pathlib.Path, help="the list: tests/compat/RELEASE/interface.txt")
    arguments = parser.parse_args()
    lines = arguments.names.read_text().splitlines()
    if not lines:
        raise LabError(f"{arguments.names} is empty")
    require("nginx")
    with new_lab(arguments.bin, disk="file", xml=lab_config.cluster_xml(extra=BATCH, **lab_config.PATIENT)) as lab:
        node = prepare(lab)
        expect_all(node, expect_names_of_trouble(node, lines))
        print(f"All {len(lines)} released names exist.")
        interface = Interface(node)
        accepted = [line for line in MADE_UP if interface.problem(line) is None]
        if interface.accepts_cluster_attribute("made-up", "0.7"):
            accepted.append('<cluster made-up="0.7">')
        if accepted:
            raise LabError(f"the check accepts names that do not exist: {accepted}")
        print(f"All {len(MADE_UP)} made-up names were reported.")


if __name__ == "__main__":
    main("compat/interface", test)
