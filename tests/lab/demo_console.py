#!/usr/bin/env python3
"""The web console for the pair that `packaging/demo --keep` leaves running. `packaging/demo --console [NODE]` runs this file."""
import os
import subprocess
import sys

from console_client import on_node
from tools import alive, environment
from world import all_labs


def console_command(node):
    return on_node(node, [node.program("clusterctl"), "console", "--port", "0"])


def console_environment():
    return environment({"SUDO_USER": os.environ.get("SUDO_USER", "")})


def start_in_background(node):
    """Starts a console that ends with its node, and returns the text that tells how to open it."""
    with open(os.path.join(node.directory, "console.log"), "w+") as log:
        process = subprocess.Popen(console_command(node), stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=log, text=True,
                                   env=console_environment(), start_new_session=True)
        url = process.stdout.readline().strip()
        if not url:
            log.seek(0)
            return f"The web console did not start. {log.read().strip()}"
    return (f"The web console runs on {node.name}. This link works once, within 15 minutes:\n  {url}\n"
            "For another link, run: sudo packaging/demo --console [alpha|beta]")


def main(name="beta"):
    kept = [lab for lab in all_labs() if lab.keep and alive(lab.hub)]
    if len(kept) != 1:
        sys.exit("demo: --console needs exactly one running demo. Start one with 'sudo packaging/demo --keep'.")
    if name not in kept[0].nodes or not kept[0][name].on():
        sys.exit(f"demo: '{name}' is not a node that is powered on. The nodes are alpha and beta.")
    command = console_command(kept[0][name])
    os.execvpe(command[0], command, console_environment())


if __name__ == "__main__":
    main(*sys.argv[1:2])
