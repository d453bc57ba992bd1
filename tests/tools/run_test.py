#!/usr/bin/env python3
"""Tests how tests/run judges results. A copy of the script runs the real CMake and CTest on a project of shell commands."""
import json
import os
import pathlib
import re
import shutil
import subprocess
import tempfile
import unittest

TOP = pathlib.Path(__file__).resolve().parents[2]
FAILS_ONCE = "test -e seen || { touch seen; echo 1 instants with two owners; exit 1; }"
SKIPS = "echo SKIPPED because there is no tape drive; exit 77"
needs_root = unittest.skipUnless(os.geteuid() == 0, "the whole of tests/run needs root")


class Run(unittest.TestCase):
    def setUp(self):
        self.tree = pathlib.Path(tempfile.mkdtemp(prefix="clusterd-run-test-"))
        self.addCleanup(shutil.rmtree, self.tree)
        for name in ("packaging/install-deps", "tests/lint", "tests/fuzz/run", "bin/sync", "tests/servers/with",
                     "tests/system/run", "tests/system/update_apt", "tests/distributions/old-libraries"):
            self.script(name, "exit 0")
        self.script("packaging/build-release", "mkdir -p build/packages; cd build/packages; touch clusterd_1.deb clusterd-1.rpm")
        self.script("tests/tools/build-older", 'echo "$PWD/bin/$1"')
        for name in ("tests/run", "tests/suites.txt", "tests/tools/summary.py"):
            shutil.copy(TOP / name, self.tree / name)
        (self.tree / "tests/expected-skips").write_text("# A comment.\nunit/expected*\n")
        trees = {"release": "release", "ci": "release", "demo": "demo", "asan": "asan"}
        (self.tree / "CMakePresets.json").write_text(json.dumps({
            "version": 6,
            "configurePresets": [{"name": name, "generator": "Ninja", "binaryDir": f"build/{trees[name]}"} for name in trees],
            "buildPresets": [{"name": name, "configurePreset": name} for name in trees]}))
        self.tests = {"unit/fine": "true", "lab/fine": "true", "upgrade/fine": "true", "asan/fine": "true",
                      "sim/fine": "true", "mutants/fine": "true", "servers/fine": "true",
                      "long/bad": "false"}

    def script(self, name, command):
        path = self.tree / name
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_text(f"#!/bin/sh\n{command}\n")
        path.chmod(0o755)

    def run_script(self, *options, ci=""):
        lines = ["cmake_minimum_required(VERSION 4.4)", "project(fake NONE)", "enable_testing()"]
        lines += [f"add_custom_target({name})" for name in ("sim_run", "traces", "fuzz", "test-lists")]
        for name, command in self.tests.items():
            folder = name.split("/")[0]
            label = {"asan": "sim", "upgrade": "lab"}.get(folder, folder)
            lines += [f'if(CMAKE_BINARY_DIR MATCHES "/{"asan" if folder == "asan" else "(release|demo)"}$")',
                      f"add_test(NAME {name} COMMAND {self.tree}/{name})",
                      f"set_tests_properties({name} PROPERTIES LABELS {label} SKIP_RETURN_CODE 77)", "endif()"]
            if command is not None:
                self.script(name, command)
        (self.tree / "CMakeLists.txt").write_text("\n".join(lines) + "\n")
        path = f"{self.tree}/bin:{os.environ['PATH']}"  # A real sync would flush the filesystems of other tests.
        done = subprocess.run([self.tree / "tests/run", *options], env={**os.environ, "CI": ci, "PATH": path}, text=True,
                              stdout=subprocess.PIPE, stderr=subprocess.STDOUT, stdin=subprocess.DEVNULL)
        self.assertEqual(done.returncode == 0, "All green" in done.stdout, done.stdout)
        return done

    def assert_passes(self, done, text):
        self.assertEqual(done.returncode, 0, done.stdout)
        self.assertIn(text, done.stdout)

    def assert_fails(self, done, text):
        self.assertEqual(done.returncode, 1, done.stdout)
        self.assertIn(text, done.stdout)

    @needs_root
    def test_the_basic_suites_and_those_of_ci_run_each_test_once(self):
        self.assert_passes(self.run_script(ci="true"), "\n1 passed, 0 failed, 0 skipped\n")
        self.assertFalse((self.tree / "build/release/older").is_symlink())
        self.assert_passes(self.run_script("--ci", ci="true"), "\n5 passed, 0 failed, 0 skipped\n")

    def test_a_basic_suite_uses_the_quick_build_unless_the_release_is_wanted(self):
        for options, ci, tree in ((["unit"], "", "demo"), (["unit", "--release"], "", "release"), (["unit"], "true", "release"),
                                  (["unit", "protocol"], "", "release")):
            self.assert_passes(self.run_script(*options, ci=ci), " passed, 0 failed")
            self.assertEqual({path.name for path in (self.tree / "build").iterdir()}, {"reports", tree})
            shutil.rmtree(self.tree / "build")

    def test_a_unit_test_that_fails_once_fails_the_run(self):
        self.tests["unit/once"] = FAILS_ONCE
        self.assert_fails(self.run_script("--quick"), "FAILED: unit/once")

    @needs_root
    def test_two_owners_seen_once_fail_the_run(self):
        self.tests["lab/once"] = FAILS_ONCE
        self.assert_fails(self.run_script("--ci"), "FAILED: lab/once")

    @needs_root
    def test_a_broken_promise_fails_the_run(self):
        self.script("tests/system/run", 'echo "asked for $*"; test "$1" != --promises')
        for options, asked in (([], "basic --bin"), (["--ci"], "ci --bin"), (["--ci", "--until", "7"], "ci --until 7"),
                               (["--promises", "--afresh", "--until", "7"], "all --afresh --bin")):
            self.assert_fails(self.run_script(*options), "asked for --promises " + asked)

    @needs_root
    def test_a_sanitizer_report_seen_once_fails_the_run(self):
        self.tests["asan/once"] = FAILS_ONCE
        self.assert_fails(self.run_script("sanitizers"), "FAILED: asan/once")

    @needs_root
    def test_a_finding_of_the_fuzzer_fails_the_run(self):
        self.script("tests/fuzz/run", "exit 1")
        self.assert_fails(self.run_script("fuzz"), "FAILED: fuzz")

    @needs_root
    def test_a_missing_package_fails_the_run(self):
        self.script("packaging/build-release", "mkdir -p build/packages; touch build/packages/clusterd_1.deb")
        self.assert_fails(self.run_script("--ci"), "FAILED: release-packages")

    @needs_root
    def test_a_lint_error_ends_the_run_before_the_build(self):
        self.script("tests/lint", "exit 1")
        self.assert_fails(self.run_script("--ci"), "FAILED: lint")
        self.assertFalse((self.tree / "build/release").exists())

    @needs_root
    def test_keep_going_reports_every_failure_and_still_fails(self):
        self.tests.update({"unit/bad": "false", "lab/bad": "false", "asan/bad": "false"})
        self.assert_fails(self.run_script("--keep-going", "unit", "lab", "sanitizers"), "\n3 passed, 3 failed, 0 skipped\n")

    def test_a_named_suite_runs_alone(self):
        self.assert_passes(self.run_script("lint"), "[1/1] lint")
        self.assertFalse((self.tree / "build/release").exists())
        self.assertIn("There is no suite 'lnit'", self.run_script("lnit").stdout)

    def test_a_built_tree_is_used_as_it_is(self):
        self.run_script("quick")
        self.script("bin/cmake", "exit 1")
        self.assert_fails(self.run_script("quick"), "FAILED: quick")
        self.assert_passes(self.run_script("quick", "--built", self.tree / "build/release"), "3 passed")

    def test_a_suite_that_cannot_run_is_not_green(self):
        self.script("tests/lint", SKIPS)
        self.assertEqual(self.run_script("lint").returncode, 77)
        self.assert_fails(self.run_script("lint", ci="true"), "FAILED: lint")

    @needs_root
    def test_the_older_revision_is_built_and_linked(self):
        self.assert_passes(self.run_script("--upgrade", "abc"), "1 passed")
        self.assertEqual((self.tree / "build/release/older").readlink().name, "abc")
        self.script("tests/tools/build-older", "exit 1")
        self.assert_fails(self.run_script("upgrade"), "FAILED: upgrade")

    def test_the_suites_name_only_scripts_that_exist(self):
        text = "\n".join(re.findall(r"(?m)^  .*", (TOP / "tests/suites.txt").read_text()))
        for path in re.findall(r"(?<= )(?:tests|packaging)/[\w./-]+", text):
            self.assertTrue(os.access(TOP / path, os.R_OK if f"--from {path}" in text else os.X_OK), path)

    def test_the_summary_names_the_cause_of_each_failure(self):
        log = "seq -f '      alpha| event %g' 40"
        self.tests["unit/lab"] = f"{log}; echo '| cut | 1 | FAIL | - |'; echo '    wrong: two owners'; seq 500; exit 1"
        self.tests["unit/google"] = r"printf 'a_test.cpp:7: Failure\nValue of: joined\n'; seq 500; exit 1"
        self.tests["unit/other"] = "seq 500; printf '%0999d' 0; exit 1"
        summary = self.run_script("--quick", "--keep-going").stdout.split("== Summary")[1]
        for text in ("| cut | 1 | FAIL", "wrong: two owners", "alpha| event 40", "Value of: joined", "    500\n"):
            self.assertIn(text, summary)
        self.assertLess(len(summary.splitlines()), 3 * 28)
        self.assertNotIn("0" * 301, summary)

    def test_a_missing_test_program_is_a_failure_and_not_a_skip(self):
        self.tests["unit/expected-but-missing"] = None
        self.assert_fails(self.run_script("--quick"), "FAILED: unit/expected-but-missing")

    def test_an_unexpected_skip_is_listed_and_fails_only_in_ci(self):
        self.tests["unit/tape"] = SKIPS
        line = "Skipped unexpectedly: unit/tape: because there is no tape drive"
        self.assert_passes(self.run_script("--quick"), line)
        self.assert_fails(self.run_script("--quick", ci="true"), line)

    def test_an_expected_skip_passes_in_ci_with_the_reason_that_googletest_printed(self):
        self.tests["unit/expected"] = r"printf 'a_test.cpp:7: Skipped\nno tape drive\n[  SKIPPED ] A.B\n'; exit 77"
        self.assert_passes(self.run_script("--quick", ci="true"), "Skipped: unit/expected: no tape drive\n")


if __name__ == "__main__":
    unittest.main()
