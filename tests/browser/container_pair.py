"""Lets a Node.js script drive a browser against a pair of containers. The script calls the methods of Containers; see lab.mjs."""
import argparse
import contextlib
import json
import os
import socket
import subprocess
import sys
import tempfile

from pair import TESTS, dies_with_us, environment, find_programs, serve

sys.path.append(str(TESTS / "system"))

from harness.web_pair import DEFAULT_BIN  # noqa: E402


class Containers:
    """What the script can call."""

    def __init__(self, world, bin_dir, cleanup):
        self.world, self.bin_dir, self.cleanup = world, bin_dir, cleanup

    def sh(self, node, script):
        return self.world[node].run(["sh", "-ec", script], timeout=400).stdout

    def power_cut(self, node):
        self.world[node].power_cut()

    def boot(self, node):
        self.world[node].down()
        self.world[node].boot()

    def console_url(self, *options):
        """The console listens on the browser's loopback, as an ssh tunnel would."""
        daemon = f"/proc/{self.world['alpha'].init[0]}/root/run/clusterd/clusterd.sock"
        command = [f"{self.bin_dir}/clusterctl", "--socket", daemon, "--json", "console", "--port", "0", *options]
        console = self.cleanup.enter_context(
            subprocess.Popen(command, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, preexec_fn=dies_with_us, env=environment()))
        self.cleanup.callback(console.terminate)
        return json.loads(console.stdout.readline())["url"]


def drive(name, world, bin_dir, pictures, calls=Containers):
    node, chromium = find_programs(bin_dir)
    ours, theirs = socket.socketpair()
    with tempfile.TemporaryDirectory() as profile, contextlib.ExitStack() as cleanup:
        settings = {"LAB_FD": str(theirs.fileno()), "CHROMIUM": chromium, "LAB_LOGS": pictures, "TMPDIR": profile}
        script = subprocess.Popen([node, TESTS / f"browser/{name}.test.mjs", pictures], pass_fds=[theirs.fileno()],
                                  stdin=subprocess.DEVNULL, preexec_fn=dies_with_us, env=environment(settings))
        theirs.close()
        with contextlib.suppress(ConnectionError):
            serve(calls(world, bin_dir, cleanup), ours)
        return script.wait()


def option_parser(description):
    parser = argparse.ArgumentParser(description=description)
    parser.add_argument("--bin", default=DEFAULT_BIN, type=os.path.abspath, help="bin/ of a build tree with page and manual")
    parser.add_argument("--pictures", default="", metavar="DIRECTORY", help="also save every screen there")
    parser.add_argument("--inside", action="store_true", help=argparse.SUPPRESS)
    return parser
