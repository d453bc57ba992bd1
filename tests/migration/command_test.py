#!/usr/bin/python3
"""Tests `clusterctl import` as a process: exit codes, files and secrets. The first argument is the path of clusterctl."""
import json
import os
import pathlib
import shlex
import subprocess
import sys
import tempfile
import unittest
from xml.etree import ElementTree

CLUSTERCTL = os.path.abspath(sys.argv.pop(1))
DATA = pathlib.Path(__file__).resolve().parent / "data"
OPTIONS = ["--gateway", "10.77.0.9", "--node", "alpha=10.77.0.1", "--node", "beta=10.77.0.2"]
SECRET = "primitive app ocf:test:app params password=hunter2\nprimitive ip IPaddr2 ip=10.77.0.100\ngroup web ip app\n"


class ImportCommand(unittest.TestCase):
    def setUp(self):
        directory = tempfile.TemporaryDirectory()
        self.addCleanup(directory.cleanup)
        self.directory = pathlib.Path(directory.name)

    def run_import(self, *arguments, text="", environment=None):
        return subprocess.run([CLUSTERCTL, "import", *map(str, arguments)], input=text, capture_output=True, text=True,
                              cwd=self.directory, env=environment, timeout=60)

    def test_the_labs_configurations_have_no_difference(self):
        for kind, *names in (["keepalived", "weighted-alpha.conf", "weighted-beta.conf"], ["keepalived", "sticky.conf"],
                             ["keepalived", "router.conf"], ["pacemaker", "group.crm"], ["pacemaker", "fenced.crm"]):
            done = self.run_import(kind, *OPTIONS, *(DATA / name for name in names))
            self.assertEqual(done.returncode, 0, done.stderr)
            self.assertIn('preferred="alpha"', done.stdout)
        self.assertEqual(list(self.directory.iterdir()), [])

    def test_the_format_is_recognised_or_named(self):
        for kind, name in (("keepalived", "router.conf"), ("pacemaker", "group.crm")):
            done = self.run_import(DATA / name, *OPTIONS)
            self.assertEqual((done.returncode, done.stdout), (0, self.run_import(kind, DATA / name, *OPTIONS).stdout))
        self.assertIn("haresources", self.run_import("-", text="alpha 10.0.0.100/24 nginx").stderr)
        self.assertIn("not recognised", self.run_import("-", text="hello").stderr)
        for words in ([], ["keepalived"]):
            done = self.run_import(*words)
            self.assertEqual((done.returncode, "FILE is missing" in done.stderr, "apply" in done.stderr), (2, True, False))

    def test_the_exit_code_tells_the_worst_finding(self):
        text = "vrrp_instance web {\n interface eth0\n virtual_ipaddress { 10.77.0.100 }\n novel\n}\n"
        done = self.run_import("keepalived", "-", *OPTIONS, text=text)
        self.assertEqual(done.returncode, 6)
        self.assertIn("<stdin>:4: differs: novel", done.stderr)
        done = self.run_import("keepalived", "-", "--json", text=text)
        self.assertEqual((done.returncode, json.loads(done.stdout)["valid"]), (1, False))
        self.assertEqual(self.run_import("keepalived", "-", "--node", "alpha", text=text).returncode, 2)

    def test_a_secret_file_is_private_and_is_never_replaced(self):
        done = self.run_import("pacemaker", "-", *OPTIONS, text=SECRET)
        self.assertEqual(done.returncode, 0, done.stderr)
        self.assertNotIn("hunter2", done.stdout + done.stderr)
        secret = self.directory / "clusterd-secrets/app-password"
        self.assertEqual((secret.read_text(), secret.stat().st_mode & 0o777), ("hunter2\n", 0o600))
        self.assertEqual(self.run_import("pacemaker", "-", *OPTIONS, text=SECRET).returncode, 0)
        done = self.run_import("pacemaker", "-", *OPTIONS, text=SECRET.replace("hunter2", "other"))
        self.assertEqual((done.returncode, done.stdout, secret.read_text()), (1, "", "hunter2\n"))

    def test_nothing_from_the_input_is_run(self):
        agent = self.directory / "resource.d/test/app"
        agent.parent.mkdir(parents=True)
        agent.write_text(f"#!/bin/sh\n: >{self.directory}/ran\n")
        agent.chmod(0o755)
        text = f"vrrp_script s {{\n script {agent}\n}}\nvrrp_instance web {{\n track_script {{ s }}\n notify {agent}\n}}\n"
        self.assertIn(str(agent), self.run_import("keepalived", "-", *OPTIONS, text=text).stdout)
        done = self.run_import("pacemaker", "-", *OPTIONS, text=SECRET, environment={"OCF_ROOT": str(self.directory)})
        self.assertIn("test:app", done.stdout)
        self.assertFalse((self.directory / "ran").exists())

    def test_a_script_that_stops_keepalived_marks_the_node_until_the_marker_is_removed(self):
        script, marker = self.directory / "check", self.directory / "marker"
        for program in ("systemctl", "service"):
            (self.directory / program).write_text(f'#!/bin/sh\necho {program} "$@"\n')
            (self.directory / program).chmod(0o755)

        def run(check):
            command = shlex.split(check.get("command").replace("/run/keepalived-stopped", str(marker)))
            done = subprocess.run(command, capture_output=True, text=True, env={"PATH": f"{self.directory}:/usr/bin:/bin"})
            return done.returncode, done.stdout

        for shell, stop in (("sh", "systemctl stop keepalived.service"), ("bash", "`service keepalived stop`; exit 1"),
                            ("sh", "/usr/sbin/systemctl stop keepalived")):
            healthy = self.directory / "is healthy"
            script.write_text(f'#!/bin/{shell}\nsystemctl start exim\nif [ ! -e "$1" ]; then {stop}; fi\n')
            script.chmod(0o755)
            text = f"vrrp_script s {{\n script \"{script} '{healthy}'\"\n}}\n"
            text = "global_defs { script_user root }\n" + text
            text += "vrrp_instance web {\n virtual_ipaddress { 10.77.0.100 dev eth0 }\n track_script { s }\n}\n"
            done = self.run_import("keepalived", "-", *OPTIONS, text=text)
            self.assertEqual(done.returncode, 0, done.stderr)
            check, marker_check = ElementTree.fromstring(done.stdout).iter("health")
            self.assertEqual(run(check), (1, "systemctl start exim\n"))
            healthy.touch()
            self.assertEqual((run(check), run(marker_check)[0]), ((1, ""), 1))
            marker.unlink()
            self.assertEqual((run(check), run(marker_check)), ((0, "systemctl start exim\n"), (0, "")))
            healthy.unlink()

    def test_without_pacemaker_the_error_names_the_next_step(self):
        done = self.run_import("pacemaker", environment={"PATH": str(self.directory)})
        self.assertEqual(done.returncode, 1)
        self.assertIn("or give a FILE", done.stderr)


if __name__ == "__main__":
    unittest.main()
