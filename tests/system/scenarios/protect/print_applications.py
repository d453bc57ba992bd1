"""CUPS: an existing server, a new one from `add printer`, and an old configuration. A pair can have only one of them."""
import re
import socket
import threading
import time

from harness.application import Application
from harness.network import ADDRESSES, CLIENT
from harness.output import announce
from harness.probe import expect
from harness.protect_steps import patiently, protect, settle
from harness.roots import INSTALL
from tools import run, wait_for

SWITCHED_OFF = f"socket://{CLIENT}:9101"


class Printer:
    """It keeps what it gets on port 9100."""

    def __init__(self):
        self.paper, self.listener = "", socket.create_server((CLIENT, 9100))
        threading.Thread(target=self.serve, daemon=True).start()

    def serve(self):
        while True:
            with self.listener.accept()[0] as connection, connection.makefile() as job:
                self.paper += job.read()


class ExistingServer(Application):
    """Each word is a job for a printer that is off."""
    packages, units, flushes = ("cups",), ("cups",), True

    def configure(self):
        self.alpha.sh(f"lpadmin -p laser -E -v {SWITCHED_OFF} -u deny:mallory")

    def client(self, *command, **options):
        if self.address == ADDRESSES["alpha"]:  # Debian's CUPS listens only on localhost.
            return self.alpha.run(command, **options)
        return run([command[0], "-h", self.address, *command[1:]], timeout=10, **options)

    def write(self, word):
        self.client("lp", "-d", "laser", "-o", "raw", input=word + "\n")

    def read(self):
        jobs = re.findall(r"^laser-(\d+) ", self.client("lpstat", "-o", "laser").stdout, re.MULTILINE)
        return self.owner().run(["cat", "/dev/null", *(f"/var/spool/cups/d{int(job):05}-001" for job in jobs)], check=False).stdout

    def timed_move(self, node):
        settle(self.alpha)
        began = time.monotonic()
        self.alpha.clusterctl("move", self.group, node.name)
        announce(f"The move with waiting jobs took {time.monotonic() - began:.1f} s")

    def expect_denial(self):
        denied = self.client("lp", "-U", "mallory", "-d", "laser", "-o", "raw", input="denied\n", check=False)
        expect("Not allowed" in denied.stderr, "the deny list", denied.stdout + denied.stderr)

    def print_through(self, queue, printer, word):
        patiently("a job", lambda: self.client("lp", "-d", queue, "-o", "raw", input=word))
        wait_for(f"{word} on paper", lambda: word in printer.paper, limit=60)

    def check_protected(self):
        printer, addition = Printer(), ("add", "printer", "labels", "--device", f"socket://{CLIENT}:9100")
        self.beta.clusterctl(*addition, code=5)
        self.alpha.clusterctl(*addition)
        expect("already has" in self.alpha.clusterctl(*addition), "no change", "a change")
        self.alpha.clusterctl("add", "printer", "colour", "--device", f"ipp://{CLIENT}:9101/ipp/print", code=1)
        self.alpha.sh("! lpstat -v colour")
        self.beta.sh(INSTALL + "--reinstall cups-daemon; ! pidof cupsd")
        self.timed_move(self.beta)
        self.expect_denial()
        self.print_through("labels", printer, "after-the-move")
        self.beta.sh("logrotate --force /etc/logrotate.d/cups-daemon || systemctl restart cups")
        self.timed_move(self.alpha)
        self.print_through("labels", printer, "after-the-way-back")


class NewPrinter(ExistingServer):
    def configure(self):
        super().configure()
        self.alpha.sh("systemctl stop cups.service; systemctl start cups.socket")

    def adopt(self):
        addition = ("add", "printer", "plotter", "--device", SWITCHED_OFF, "--address", self.service_address, *self.options)
        self.alpha.clusterctl(*addition, "--dry-run")
        self.alpha.sh("! lpstat -v plotter")
        self.alpha.clusterctl(*addition, "--yes")
        run(["lp", "-h", self.service_address, "-d", "plotter", "-o", "raw"], input="plan\n")

    def check_protected(self):
        expect("plotter-" in self.client("lpstat", "-o", "plotter").stdout, "the job after two moves", "none")


class OldQueue(ExistingServer):
    """cupsd runs on both nodes, and only a <print-queue> moves."""

    def adopt(self):
        self.beta.apt_install("cups")
        for node in (self.alpha, self.beta):
            node.sh("cupsctl --remote-any --share-printers")
        group = (f'<group name="cups" preferred="alpha"><print-queue name="laser" device="{SWITCHED_OFF}" model="raw"/>'
                 f'<ip-address name="cups-ip" address="{self.service_address}/24" depends="laser"/></group>'
                 '<expected-difference in="state:cups.service"/>')
        xml = self.alpha.sh("clusterctl show config")
        self.alpha.write("/root/cluster.xml", xml.replace("</cluster>", group + "</cluster>"))
        self.alpha.clusterctl("apply", "/root/cluster.xml", "--yes")
        for node in (self.beta, self.alpha):
            self.timed_move(node)
        self.alpha.clusterctl("compare", "--forget", "state:cups.service")
        expect("and back" in protect(self, "--yes"), "a test", "none")
