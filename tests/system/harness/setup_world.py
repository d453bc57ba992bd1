"""The site in which setup_pairs.py and setup_failures.py run `clusterctl setup`: three bare machines with the Debian package, ssh
and nginx, a shared disk, a router, and a management controller for each node."""
import base64
import contextlib
import fcntl
import hashlib
import http.server
import json
import os
import pty
import re
import select
import ssl
import struct
import subprocess
import termios
import threading
import time

from harness.container_world import say
from harness.machine import BRIDGE
from harness.package_world import ADDRESSES, CLIENT, QUORUM, PackageWorld, blocks_of
from harness.probe import expect
from tools import LabError, dies_with_us, end_process, environment, run, wait_for

THIRD = "10.0.0.13"
PASSWORD = "it's a $ecret; \"really\""
# A permit of 3 s keeps the pair stable on a busy machine. CLUSTERD_SETUP_TIMING=default gives the figures for the benchmarks.
TIMING = os.environ.get("CLUSTERD_SETUP_TIMING", "3s")
BASIC = ["clusterctl", "setup", "--peer", ADDRESSES["beta"], "--address", "10.0.0.100", "--service", "nginx"]
QUICK = [*BASIC, "--timing", TIMING, "--yes"]

STATE = """find /etc/clusterd /var/lib/clusterd* /run/clusterd \\
  /etc/systemd/system /run/systemd/system /etc/rc?.d ! -name "*.d" 2>/dev/null
cat /etc/clusterd/* 2>/dev/null | sha256sum; nft list tables; ip -br address | cut -c16-
systemctl show -p Id,ActiveState,UnitFileState nginx clusterd clusterd-witness shop.service shop.socket"""


class Controller(http.server.BaseHTTPRequestHandler):
    """As much of Redfish as fence_redfish uses. Powering off is real. Powering on is left to the test."""

    def respond(self, status, document):
        body = json.dumps(document).encode()
        self.send_response(status)
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    def do_GET(self):
        name = self.path.split("/")[-1]
        if self.headers["Authorization"] != "Basic " + base64.b64encode(f"cluster:{PASSWORD}".encode()).decode():
            return self.respond(401, {})
        state = "Off" if name in self.server.switched_off else "On"
        self.respond(200, {"PowerState": state, "Actions": {"#ComputerSystem.Reset": {"target": self.path}}})

    def do_POST(self):
        name = self.path.split("/")[-1]
        if json.loads(self.rfile.read(int(self.headers["Content-Length"])))["ResetType"] == "On":
            self.server.switched_off.discard(name)
        else:
            self.server.switched_off.add(name)
            self.server.fenced.append(name)
            node = self.server.world[name]
            end_process(node.init)
            wait_for(f"{name} to be off", lambda: not node.on())
        self.respond(200, {})

    def log_message(self, *_):
        pass


class Terminal:
    """A command on a pseudo-terminal of a machine."""

    def __init__(self, node, arguments):
        self.master, slave = pty.openpty()
        fcntl.ioctl(slave, termios.TIOCSWINSZ, struct.pack("HHHH", 40, 100, 0, 0))
        self.process = subprocess.Popen(node.terminal_command(arguments), stdin=slave, stdout=slave, stderr=slave,
                                        preexec_fn=dies_with_us, env=environment())
        os.close(slave)
        self.name, self.screen, self.seen = node.name, "", 0

    def read(self):
        """Returns false at the end of the output."""
        try:
            if select.select([self.master], [], [], 0.1)[0]:
                self.screen += os.read(self.master, 65536).decode(errors="replace").replace("\r", "")
            return True
        except OSError:
            return False

    def wait(self, pattern, limit=180):
        end = time.monotonic() + limit
        while not (found := re.compile(pattern).search(self.screen, self.seen)):
            if not self.read() or time.monotonic() > end:
                raise LabError(f"{self.name} did not print '{pattern}':\n{self.screen}")
        self.seen = found.end()
        return found

    def type(self, text):
        os.write(self.master, text.encode())

    def answer(self, question, text):
        self.wait(question + r"[^\n]*: $")
        self.type(text + "\n")

    def has_ended(self):
        """The console, which setup offers at its end, is declined."""
        if self.seen < len(self.screen) and self.screen.endswith("Turn the web console on? (yes/no): "):
            self.seen = len(self.screen)
            self.type("no\n")
        return not self.read()

    def finish(self, code):
        wait_for(f"the command on {self.name} to end", self.has_ended, limit=240, every=0)
        os.close(self.master)
        show(self.screen)
        expect(self.process.wait(timeout=30) == code, f"exit code {code}", self.process.returncode)
        return " ".join(self.screen.split())


def show(output):
    print("".join(f"   | {line}\n" for line in output.splitlines()), end="", flush=True)


class SetupWorld(PackageWorld):
    addresses = {**ADDRESSES, "gamma": THIRD}
    revisions = (1,)
    controller = None

    def up(self):
        super().up()
        self.key, self.certificate = (os.path.join(self.base, name) for name in ("site.key", "site.crt"))
        run(["openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:prime256v1", "-nodes", "-subj", "/CN=site",
             "-addext", f"subjectAltName=IP:{THIRD}", "-keyout", self.key, "-out", self.certificate])
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        context.load_cert_chain(self.certificate, self.key)
        self.controller = http.server.ThreadingHTTPServer((CLIENT, 443), Controller)
        self.controller.socket = context.wrap_socket(self.controller.socket, server_side=True)
        self.controller.world, self.controller.switched_off, self.controller.fenced = self, set(), []
        threading.Thread(target=self.controller.serve_forever, daemon=True).start()
        for node in self.nodes.values():
            node.boot()
            node.run(["dpkg", "--no-triggers", "--install", "/root/clusterd.deb"], timeout=300)
            node.write("/var/www/html/index.html", node.name + "\n")
        for node in self.pair():
            node.write("/etc/systemd/system/broken.service", "[Service]\nType=exec\nExecStart=/usr/bin/no-such-program\n")
            node.systemctl("enable", "--now", "nginx")

    def build(self, revision):
        """Unlike packaging/build-release, this compiles nothing."""
        run(["cpack", "--config", os.path.join(os.path.dirname(self.bin_dir), "CPackConfig.cmake"), "-G", "DEB", "-B", self.base],
            timeout=600)
        return next(os.path.join(self.base, name) for name in os.listdir(self.base) if name.endswith(".deb"))

    def down(self):
        if self.controller:
            self.controller.shutdown()
            self.controller.server_close()
        return super().down()

    def pair(self):
        return self["alpha"], self["beta"]

    def setup(self, arguments, code=0, on="alpha"):
        """Runs the command without a terminal, and returns its output on one line."""
        done = self[on].run(arguments, check=False, timeout=400)
        show(done.stdout + done.stderr)
        expect(done.returncode == code, f"exit code {code}", done.returncode)
        return " ".join((done.stdout + done.stderr).split())

    def state(self):
        """Everything that setup could change."""
        with open(os.path.join(self.base, os.path.basename(QUORUM)), "rb") as image:
            lines = {"disk " + hashlib.sha256(image.read()).hexdigest()}
        for node in self.nodes.values():
            output = node.run(["sh", "-c", STATE], check=False).stdout
            lines |= {f"{node.name}: {line}" for line in re.sub(r"\n(?=ActiveState|UnitFileState)", " ", output).splitlines()}
        return lines

    @contextlib.contextmanager
    def unchanged(self, limit=0):
        before = self.state()
        yield

        def same():
            if difference := before ^ self.state():
                raise LabError(f"these differ: {sorted(difference)}")
            return True
        wait_for("the machines to be as they were", same, limit=limit, every=2)
        say("all machines and the disk are as they were")

    def start_again(self):
        for block in blocks_of("setup.md", "Start again"):
            for place in block.places:
                self.type(place, block.commands)
        for disk in self["alpha"].devices:
            with open(os.path.join(self.base, os.path.basename(disk)), "r+b") as image:
                image.write(bytes(16 << 20))

    @contextlib.contextmanager
    def switch_drops(self, *matches):
        rules = "".join(f"{match} drop; " for match in matches)
        table = f"table bridge fault {{ chain forward {{ type filter hook forward priority 0; {rules}}}; }}\n"
        run(["nft", "-f", "-"], input=table)
        try:
            yield
        finally:
            run(["nft", "delete", "table", "bridge", "fault"])

    def link_cut(self):
        """Both nodes reach everything but each other."""
        alpha, beta = (self.port(node) for node in self.pair())
        return self.switch_drops(f"iifname {alpha} oifname {beta}", f"iifname {beta} oifname {alpha}")

    def port(self, node):
        """The switch's end of the node's cable."""
        index = json.loads(node.run(["ip", "-j", "link", "show", "eth0"]).stdout)[0]["link_index"]
        ports = json.loads(run(["ip", "-j", "link", "show", "master", BRIDGE]).stdout)
        return next(port["ifname"] for port in ports if port["ifindex"] == index)
