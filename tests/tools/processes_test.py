"""Checks that the lab describes a process consistently while the process executes another program or exits."""
import os
import subprocess
import sys
import unittest
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "lab"))

from tools import read_process  # noqa: E402


class ReadProcess(unittest.TestCase):
    def test_running_process_has_its_arguments_and_parent(self):
        with subprocess.Popen(["cat", "-u", "-"], stdin=subprocess.PIPE, stdout=subprocess.PIPE, bufsize=0) as child:
            child.stdin.write(b"started\n")
            child.stdout.readline()
            found = read_process(child.pid)
        self.assertEqual((found.name, found.parent, found.arguments), ("cat", os.getpid(), ["cat", "-u", "-"]))

    def test_process_that_executes_and_exits_never_has_an_empty_command_line(self):
        for _ in range(100):
            with subprocess.Popen(["env", "nice", "-n", "0", "true"]) as child:
                while found := read_process(child.pid):
                    self.assertTrue(found.arguments, found.name)


if __name__ == "__main__":
    unittest.main()
