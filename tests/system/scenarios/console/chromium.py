"""Lets a Node.js script drive a browser against a pair. The script calls the methods of Calls; see tests/browser/lab.mjs."""
import contextlib
import json
import os
import socket
import subprocess
import sys

from harness import TOP, isolation
from tools import dies_with_us, environment


class Calls:
    """What the script can call."""

    def __init__(self, pair):
        self.pair, self.expected = pair, contextlib.ExitStack()

    def expect(self, *incidents):
        """They are expected until the next call."""
        self.expected.close()
        self.expected.enter_context(self.pair.expecting(*incidents))

    def sh(self, node, script):
        return self.pair[node].run(["sh", "-ec", script], timeout=400).stdout

    def power_cut(self, node):
        self.pair[node].power_cut()

    def boot(self, node):
        self.pair[node].boot()

    def console_url(self, *options):
        """The console listens on the browser's loopback, as an ssh tunnel would."""
        daemon = f"/proc/{self.pair['alpha'].init[0]}/root/run/clusterd/clusterd.sock"
        command = [f"{self.pair.bin_dir}/clusterctl", "--socket", daemon, "--json", "console", "--port", "0", *options]
        console = self.pair.enter_context(
            subprocess.Popen(command, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, preexec_fn=dies_with_us, env=environment()))
        self.pair.callback(console.terminate)
        return json.loads(console.stdout.readline())["url"]


def drive(name, calls, **settings):
    """If CLUSTERD_PICTURES names a directory, every screen is saved there."""
    sys.path.append(f"{TOP}/tests")
    from browser.pair import find_programs, npm, serve  # It loads the whole lab.

    node, chromium = find_programs(calls.pair.bin_dir)
    with isolation.downloading():
        npm.install_modules()
    ours, theirs = socket.socketpair()
    settings |= {"LAB_FD": str(theirs.fileno()), "CHROMIUM": chromium, "LAB_LOGS": calls.pair.logs, "TMPDIR": calls.pair.base}
    script = subprocess.Popen([node, f"{TOP}/tests/browser/{name}.test.mjs", os.environ.get("CLUSTERD_PICTURES", "")],
                              pass_fds=[theirs.fileno()], preexec_fn=dies_with_us, env=environment(settings))
    theirs.close()
    with contextlib.suppress(ConnectionError):
        serve(calls, ours)
    assert script.wait() == 0, "A step in the browser has failed."
