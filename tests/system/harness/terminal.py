"""Commands that ask questions."""
import fcntl
import os
import pty
import re
import select
import struct
import subprocess
import termios
import time

from harness.output import show
from harness.probe import expect
from tools import LabError, dies_with_us, environment, wait_for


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
        if self.seen < len(self.screen) and self.screen.endswith("Turn the web console on? (yes/no) [no]: "):
            self.seen = len(self.screen)
            self.type("no\n")
        return not self.read()

    def finish(self, code):
        wait_for(f"the command on {self.name} to end", self.has_ended, limit=240, every=0)
        os.close(self.master)
        show(self.screen)
        expect(self.process.wait(timeout=30) == code, f"exit code {code}", self.process.returncode)
        return " ".join(self.screen.split())
