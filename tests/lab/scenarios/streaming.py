"""The recipe streaming.xml: Icecast on both nodes, an encoder that sends MP3 to both, and wget with mpg123 as the listener."""
import contextlib
import os
import shutil
import subprocess
import sys
from xml.etree import ElementTree

import config
from recipe import Recipe, own_address
from runner import scenario
from tools import LabError, dies_with_us, environment, wait_for

# It sends silent MP3 frames (128 kbit/s, 26 ms each) in real time, and reconnects as encoders do.
ENCODER = r"""
import base64, socket, sys, time
login = base64.b64encode(b"source:hackme")
while True:
    try:
        with socket.create_connection((sys.argv[1], 8000), timeout=2) as server:
            server.sendall(b"PUT /live HTTP/1.0\r\nAuthorization: Basic " + login + b"\r\nContent-Type: audio/mpeg\r\n\r\n")
            while True:
                server.sendall((b"\xff\xfb\x90\x00" + bytes(413)) * 4)
                time.sleep(0.104)
    except OSError:
        time.sleep(0.2)
"""
LISTENER = (f"while sleep 0.2; do wget -q -O - --timeout=2 --tries=1 http://{config.ADDRESS}:8000/live; done"
            " | mpg123 --quiet --stdout -")
ONE_SECOND_OF_AUDIO = 44100 * 4


class Streaming(Recipe):
    example, group, program = "streaming.xml", "stream", "icecast2"
    needs = ("icecast2", "wget", "mpg123", "curl")
    own_directories = ("/var/log/icecast2",)

    def __init__(self, run, clients):
        super().__init__(run)
        self.clients = clients
        self.audio = os.path.join(run.lab.base, "audio.pcm")

    def install(self):
        for node in self.nodes:
            shutil.chown(self.path(node, "/var/log/icecast2"), "icecast2")

    def start_client(self, arguments, output=subprocess.DEVNULL):
        in_one_namespace = ["unshare", "--pid", "--kill-child", *arguments]  # A pipeline then ends with its first process.
        process = subprocess.Popen(self.run.client.command(in_one_namespace), stdin=subprocess.DEVNULL, stdout=output,
                                   stderr=subprocess.DEVNULL, env=environment(), preexec_fn=dies_with_us)
        self.clients.callback(process.wait)
        self.clients.callback(process.kill)

    def first_use(self):
        for node in self.nodes:
            self.start_client([sys.executable, "-c", ENCODER, own_address(node)])
        for node in self.nodes:
            wait_for(f"the stream to reach {node.name}", lambda node=node: self.listeners(node) == 0, 60, every=0.1)
        with open(self.audio, "wb") as output:
            self.start_client(["sh", "-c", LISTENER], output)

    def listeners(self, node):
        url = f"http://{own_address(node)}:8000/admin/stats"
        page = self.run.client.run(["curl", "-sSf", "--max-time", "5", "--user", "admin:hackme", url]).stdout
        listeners = ElementTree.fromstring(page).findtext("source/listeners")
        if listeners is None:
            raise LabError(f"{node.name} has no stream")
        return int(listeners)

    def serves(self, owner):
        if self.listeners(owner) == 0:
            return False
        before = os.path.getsize(self.audio)
        return wait_for("a second of decoded audio", lambda: os.path.getsize(self.audio) > before + ONE_SECOND_OF_AUDIO, 10)


@scenario(daemons=False, fresh=True)
def recipe_streaming_server(run):
    """The listener reconnects and decodes audio again after a move, a kill -9 of Icecast and a power cut."""
    with contextlib.ExitStack() as clients:
        Streaming(run, clients).play()
