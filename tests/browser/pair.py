"""A pair in the lab with its consoles, and a Node.js script that drives a browser against them.

The script and its browser run in the network namespace of the lab's client, so they can reach nothing but the lab. The script
calls the methods of Pair by sending lines of JSON through a socket; see lab.mjs.
"""
import contextlib
import json
import os
import select
import shutil
import socket
import subprocess
import sys
from pathlib import Path

TESTS = Path(__file__).resolve().parents[1]
sys.path[:0] = [str(TESTS / "lab"), str(TESTS)]

import config  # noqa: E402
from linter import node as npm  # noqa: E402
from runner import Scenario, prerequisites  # noqa: E402
from tools import LabError, Skip, dies_with_us, environment, run, wait_for  # noqa: E402
from world import Lab, clean, come_first, end_on_signals  # noqa: E402

REMOTE_PORT = 7781
# These times are long, so that a browser on the same two processors cannot make a node lose its permit.
TIMING = '<timing heartbeat="100ms" suspect="1500ms" permit="4s" kill="500ms"/>'


def cluster_xml(extra=""):
    return config.cluster_xml(mail=True, health=True, extra=extra).replace('<timing profile="default"/>', TIMING).replace(
        'timeout="1s"', 'timeout="10s"')


def find_programs(bin_dir):
    """Returns the paths of Node.js and Chromium. Raises Skip if anything is missing."""
    prerequisites(Scenario(find_programs, "browser", "fault", True, True, {}), bin_dir)
    chromium = os.environ.get("CHROMIUM") or shutil.which("chromium") or shutil.which("chromium-browser")
    if not (chromium and shutil.which("node") and shutil.which("npm")):
        raise Skip("Chromium, Node.js or npm (sudo packaging/install-deps)")
    if not (Path(bin_dir) / "../console/index.html").exists():
        raise Skip("the console's page (build the target console-assets)")
    return shutil.which("node"), chromium


class Pair:
    def __init__(self, lab):
        self.lab = lab
        self.consoles = {}

    def start(self):
        self.lab.up()
        self.lab.prepare_cluster()
        for node in self.lab.nodes.values():
            node.start(wait=False)
        self.settle()
        # Chromium aborts its requests with ERR_NETWORK_CHANGED when an address of its machine becomes valid.
        tentative = ["ip", "-6", "-oneline", "address", "show", "tentative"]
        wait_for("the client's link-local address to be valid", lambda: not self.lab.client.run(tentative).stdout, every=0.1)

    def settle(self):
        """Waits until both nodes are joined and report every group online."""
        def settled(node):
            status = node.status()
            return status and status["role"] == "joined" and all(group["state"] == "online" for group in status["groups"])
        wait_for("all groups to be online", lambda: all(map(settled, self.lab.nodes.values())), limit=120, every=0.2)

    def ctl(self, node, *arguments):
        return self.lab[node].ctl(*arguments, check=True).stdout

    def power_cut(self, node):
        self.lab[node].power_cut()

    def power_on(self, node):
        self.lab[node].power_on()

    def stop_daemon(self, node):
        self.lab[node].terminate()

    def start_daemon(self, node):
        self.lab[node].start()

    def freeze_daemon(self, node):
        self.lab[node].freeze()

    def thaw_daemon(self, node):
        self.lab[node].thaw()

    def cut_link(self, link):
        self.lab.cut(links=[link])

    def disk(self, node, mode):
        self.lab.disk(node, mode)

    def heal(self):
        self.lab.heal()

    def console_url(self, *options):
        """Returns a new URL of alpha's 'clusterctl console'. It listens on the browser's loopback, as an ssh tunnel would."""
        if options in self.consoles:
            self.consoles[options].stdin.write(b"\n")
        else:
            daemon = f"/proc/{self.lab['alpha'].init[0]}/root/run/clusterd/clusterd.sock"
            command = [self.lab.program("clusterctl"), "--socket", daemon, "--json", "console", "--port", "0", *options]
            self.consoles[options] = subprocess.Popen(self.lab.client.command(command), stdin=subprocess.PIPE, bufsize=0,
                                                      stdout=subprocess.PIPE, preexec_fn=dies_with_us, env=environment())
            self.lab.reap_later(self.consoles[options])
        output = self.consoles[options].stdout
        line = output.readline() if select.select([output], [], [], 60)[0] else b""
        if not line:
            raise LabError("clusterctl console printed no URL")
        return json.loads(line)["url"]

    def remote_url(self, name):
        return f"https://{config.SERVICE_NET}.{self.lab[name].host}:{REMOTE_PORT}/"

    def certificates(self):
        """Makes a CA, a certificate for the nodes and one for the operator ann. Returns their directory."""
        folder = Path(self.lab.base) / "tls"
        if not folder.exists():
            folder.mkdir()
            addresses = ",".join(f"IP:{config.SERVICE_NET}.{node.host}" for node in self.lab.nodes.values())
            signed = ["-CA", folder / "ca.pem", "-CAkey", folder / "ca.key", "-addext", "basicConstraints=CA:FALSE"]
            for name, options in (("ca", []), ("node", [*signed, "-addext", f"subjectAltName={addresses}"]), ("ann", signed)):
                run(["openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes", "-days", "2",
                     "-subj", f"/CN={name}", "-keyout", folder / f"{name}.key", "-out", folder / f"{name}.pem", *options])
            (folder / "fleet.pem").write_text((folder / "ann.pem").read_text() + (folder / "ann.key").read_text())
        return str(folder)

    def start_remote(self, name, peer):
        """Starts clusterd-remote on a node, and returns its URL. Its fleet has this pair, and a pair that does not respond."""
        node, folder = self.lab[name], self.certificates()
        fleet = Path(node.directory) / "fleet"
        fleet.write_text(f"https://{config.SERVICE_NET}.{config.CLIENT_HOST}:{REMOTE_PORT}\n")
        node.background(f"{self.lab.program('clusterd-remote')} --certificate {folder}/node.pem --key-file {folder}/node.key "
                        f"--clients-ca {folder}/ca.pem --operator ann --peer-url {self.remote_url(peer)} --fleet /run/lab/fleet "
                        f"--fleet-certificate {folder}/fleet.pem --fleet-ca {folder}/ca.pem",
                        "remote.log")
        listeners = ["ss", "-Htln", f"sport = {REMOTE_PORT}"]
        wait_for(f"clusterd-remote on {name}", lambda: node.run(listeners).stdout, limit=60, every=0.1)
        return self.remote_url(name)


def serve(pair, channel):
    """Answers the script's calls until the script closes the socket."""
    for line in channel.makefile():
        method, *arguments = json.loads(line)
        try:
            answer = {"value": getattr(pair, method)(*arguments)}
        except LabError as error:
            answer = {"error": str(error)}
        channel.sendall(json.dumps(answer).encode() + b"\n")


def as_ordinary_process():
    """The browser does not inherit the lab's high priority."""
    dies_with_us()
    os.setpriority(os.PRIO_PROCESS, 0, 0)


def drive(script, bin_dir, *, xml=None, logs=None, arguments=()):
    """Starts a pair, runs the script, and removes the pair. Returns the script's exit status."""
    node, chromium = find_programs(bin_dir)
    npm.install_modules()
    end_on_signals()
    come_first()
    clean()
    lab = Lab(bin_dir, xml=xml or cluster_xml())
    status = 1
    ours, theirs = socket.socketpair()
    try:
        pair = Pair(lab)
        pair.start()
        # The browser's profile is in the lab's directory, so it is removed with the lab.
        settings = {"LAB_FD": str(theirs.fileno()), "CHROMIUM": chromium, "LAB_LOGS": logs or "", "TMPDIR": lab.base}
        process = subprocess.Popen(lab.client.command([node, script, *arguments]), pass_fds=[theirs.fileno()],
                                   stdin=subprocess.DEVNULL, preexec_fn=as_ordinary_process, env=environment(settings))
        lab.reap_later(process)
        theirs.close()
        with contextlib.suppress(ConnectionError):
            serve(pair, ours)
        status = process.wait()
    finally:
        lab.down(keep_logs_in=logs if status else None)
    return status
