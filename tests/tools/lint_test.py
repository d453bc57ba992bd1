#!/usr/bin/env python3
"""Tests tests/lint: plants errors in a small temporary repository and checks that each one is caught."""
import os
import re
import shutil
import subprocess
import tempfile
import unittest
from pathlib import Path

SOURCE = Path(__file__).resolve().parents[2]
CLANG_TIDY = os.environ.get("CLANG_TIDY") or "clang-tidy-22"
OLD_HEADER = "clusterd/wire/bytes.hpp"  # Any header of the exempt list that has not moved will do.
OLD_CODE = "#pragma once\ninline   int* old_pointer() { return 0; }\n"
CLEAN_CPP = "int answer() {\n    return 42;\n}\n"
NULL_AS_ZERO = "inline int* pointer() {\n    return 0;\n}\n"
NARROWING = "int narrow(long value) {\n    return value;\n}\n"
BAD_SHELL = "#!/bin/sh\nrm $1\n"
UNTYPED_PYTHON = "def double(value):\n    return 2 * value\n"


def function(statement, times):
    return "void work(int& value) {\n" + f"    {statement}\n" * times + "}\n"


class LintTest(unittest.TestCase):
    def setUp(self):
        self.scratch = Path(tempfile.mkdtemp(prefix="lint test "))
        self.addCleanup(shutil.rmtree, self.scratch)
        self.root = self.scratch / "tree"
        self.environment = {name: value for name, value in os.environ.items() if not name.startswith("GIT_")}
        self.environment["XDG_CACHE_HOME"] = str(self.scratch / "cache")
        shutil.copytree(SOURCE / "tests/linter", self.root / "tests/linter")
        for name in ("tests/lint", ".clang-tidy", ".clang-format", ".flake8"):
            shutil.copy(SOURCE / name, self.root / name)
        # The copy of the linter is ignored, and every exempt file but one counts as deleted.
        self.write(".gitignore", "build/\n/tests/lint\n/tests/linter/\n")
        lines = (SOURCE / "tests/lint-exempt").read_text().splitlines()
        originals = [line.split(" <- ")[-1] for line in lines if line and not line.startswith("#")]
        self.write("tests/lint-exempt", "".join(f"(deleted) <- {name}\n" for name in originals))
        self.replace("tests/lint-exempt", f"(deleted) <- {OLD_HEADER}\n", f"{OLD_HEADER}\n")
        self.write(OLD_HEADER, OLD_CODE)
        self.git("init", "--quiet")

    def git(self, *arguments):
        subprocess.run(["git", *arguments], cwd=self.root, env=self.environment, check=True)

    def write(self, name, text):
        (self.root / name).parent.mkdir(parents=True, exist_ok=True)
        (self.root / name).write_text(text)

    def replace(self, name, old, new):
        text = (self.root / name).read_text()
        self.assertIn(old, text)
        self.write(name, text.replace(old, new))

    def lint(self, *arguments, status, expect=()):
        """Runs the lint. Each pattern in `expect` must match a line of its output."""
        result = subprocess.run([self.root / "tests/lint", *arguments], cwd=self.root, env=self.environment, text=True,
                                stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
        self.assertEqual(result.returncode, status, result.stdout)
        for pattern in expect:
            self.assertRegex(result.stdout, pattern)
        return result.stdout

    def test_errors_in_typescript_and_javascript_are_caught(self):
        console = "clusterd/console"
        install = "from linter import node; node.install_modules()"
        subprocess.run(["python3", "-B", "-c", install], cwd=SOURCE / "tests", check=True)
        shutil.copytree(SOURCE / console, self.root / console, ignore=shutil.ignore_patterns("node_modules", "src", "dist"))
        (self.root / console / "node_modules").symlink_to(SOURCE / console / "node_modules")
        planted = {
            f"{console}/src/types.ts": ("export const count: number = null;\n", "TS2322"),
            f"{console}/src/promise.ts": ('fetch("status");\nexport {};\n', "no-floating-promises"),
            f"{console}/src/markup.ts": ("document.body.innerHTML = location.hash;\nexport {};\n", "must stay text"),
            "tests/unused.mjs": ("const unused = 1;\n", "no-unused-vars"),
            "tests/crooked.mjs": ("export   const one = 1\n", "not formatted"),
            "untyped.mjs": ("export const one = 1;\n", "type check does not cover"),
        }
        for name, (text, _) in planted.items():
            self.write(name, text)
        self.lint(status=1, expect=[f"{name}.*{finding}" for name, (_, finding) in planted.items()])

    def test_clean_files_pass_and_exempt_or_ignored_files_are_not_checked(self):
        self.write("CMakeLists.txt", 'target_compile_definitions(x PRIVATE DATA="${DIR}"\n  LEVEL=${level})\n')
        self.write("new.cpp", f'#include "{OLD_HEADER}"\n\nchar const* data = DATA;\nint level = LEVEL;\n')
        self.write("part/new.hpp", f'#pragma once\n\n#include "{OLD_HEADER}"\n\nconstexpr int level = LEVEL;\n')
        self.write("script", '#!/usr/bin/env bash\necho "$1"\n')
        self.write("tests/helper.py", UNTYPED_PYTHON)
        self.write("tests/narrow.cpp", NARROWING)
        self.write("build/generated.sh", BAD_SHELL)
        self.lint(status=0, expect=["clean. Files checked: 3 C\\+\\+, 1 shell, 1 Python; 1 exempt"])

    def test_each_kind_of_error_is_reported(self):
        planted = {
            "format.cpp": ("int   x;\n", "not formatted"),
            "header.hpp": (NULL_AS_ZERO, "modernize-use-nullptr"),
            "tests/tidy_test.cpp": (NULL_AS_ZERO, "modernize-use-nullptr"),
            "warning.cpp": (NARROWING, "clang-diagnostic-shorten-64-to-32"),
            "warning.hpp": (f"inline {NARROWING}", "clang-diagnostic-shorten-64-to-32"),
            "tests/incomplete.hpp": ("Missing value();\n", "unknown type name"),
            "first.hpp": (f"inline {NARROWING}", "clang-diagnostic-shorten-64-to-32"),
            "first.cpp": ('#include "first.hpp"\n\n' + NULL_AS_ZERO, "modernize-use-nullptr"),
            "long.cpp": (function("++value;", 80), "readability-function-size"),
            "complex.cpp": (function("if (value > 0) --value;", 26), "readability-function-cognitive-complexity"),
            "library.sh": (BAD_SHELL, "SC2086"),
            "shell script": (BAD_SHELL, "SC2086"),
            "tests/python_script": ("#!/usr/bin/env python3\nimport os\n", "F401"),
            "tests/wide.py": (f"x = '{'x' * 127}'\n", "E501"),
            "untyped.py": (UNTYPED_PYTHON, "no-untyped-def"),
            "plain.c": ("int x = 1;\n", "no linter is set up"),
        }
        for name, (text, _) in planted.items():
            self.write(name, text)
        self.git("add", "library.sh")
        self.lint(status=1, expect=[f"{name}:.*{finding}" for name, (_, finding) in planted.items()])

    def test_a_batch_hides_no_finding_that_needs_the_main_file(self):
        self.write("a.cpp", CLEAN_CPP)
        self.write("b.cpp", "namespace other {\nint thing();\n}\nusing other::thing;\n")
        self.write("c.cpp", "constexpr int unused = 1;\n")
        self.write("d.cpp", "#include <cerrno>\n\nint between;\n\n#include <cerrno>\n")
        self.write("e.hpp", NULL_AS_ZERO)
        for _ in range(2):
            self.lint(status=1, expect=["b.cpp:4:.*unused-using-decls", "c.cpp:1:.*unused-const-variable",
                                        "d.cpp:5:.*duplicate-include", "e.hpp:2:.*use-nullptr"])

    def test_the_files_of_a_batch_cause_no_findings_in_each_other(self):
        self.write("a.cpp", "enum { same };\nint value;\n")
        self.write("b.cpp", "enum { same };\n")
        self.write("c.cpp", function("++value;", 1))
        self.lint(status=0)

    def test_each_finds_what_only_compiles_in_a_batch(self):
        self.write("a.cpp", "#include <cstddef>\n")
        self.write("b.cpp", "std::size_t size;\n")
        self.lint(status=0)
        self.lint("--each", status=1, expect=["b.cpp:1:.*undeclared identifier"])

    def test_many_googletest_assertions_are_not_too_complex(self):
        self.write("tests/a_test.cpp", "#include <gtest/gtest.h>\n\nTEST(Suite, Case) {\n" + "    ASSERT_EQ(1, 1);\n" * 60 + "}\n")
        self.lint(status=0)

    def test_only_named_files_are_checked(self):
        self.write("good.sh", "#!/bin/sh\ntrue\n")
        self.write("scripts/bad.sh", BAD_SHELL)
        self.lint("good.sh", OLD_HEADER, status=0, expect=["0 C\\+\\+, 1 shell"])
        self.lint("scripts", status=1, expect=["SC2086"])
        self.lint("absent.sh", status=2, expect=["absent.sh does not exist"])

    def test_fix_formats_new_files_only(self):
        self.write("new.cpp", "int  answer( ) { return 42; }\n")
        self.lint("--fix", status=0)
        self.assertEqual((self.root / "new.cpp").read_text(), CLEAN_CPP)
        self.assertEqual((self.root / OLD_HEADER).read_text(), OLD_CODE)

    def test_a_tree_without_git_is_checked(self):
        shutil.rmtree(self.root / ".git")
        self.write("bad.sh", BAD_SHELL)
        self.write("build/generated.sh", BAD_SHELL)
        self.lint(status=1, expect=["bad.sh:.*SC2086", " 1 shell"])
        self.assertFalse((self.root / ".git").exists())

    def test_a_clone_of_another_user_is_checked(self):
        self.write("bad.sh", BAD_SHELL)
        if os.geteuid() == 0:
            subprocess.run(["chown", "-R", "65534", self.root], check=True)
        else:
            self.environment["GIT_TEST_ASSUME_DIFFERENT_OWNER"] = "1"
        self.lint(status=1, expect=["bad.sh:.*SC2086"])

    def test_a_move_or_deletion_must_be_recorded(self):
        (self.root / OLD_HEADER).rename(self.root / "moved.hpp")
        self.lint("--fix", status=1, expect=[f"{OLD_HEADER} does not exist.*NEW/PATH <- {OLD_HEADER}"])
        self.assertEqual((self.root / "moved.hpp").read_text(), OLD_CODE)
        self.replace("tests/lint-exempt", f"{OLD_HEADER}\n", f"moved.hpp <- {OLD_HEADER}\n")
        self.lint(status=0)
        (self.root / "moved.hpp").unlink()
        self.replace("tests/lint-exempt", "moved.hpp <-", "(deleted) <-")
        self.lint(status=0)

    def test_the_exempt_list_gains_no_entries(self):
        self.write("bad.sh", BAD_SHELL)
        original = (self.root / "tests/lint-exempt").read_text()
        for changed in (f"{original}bad.sh\n", f"{original}bad.sh <- {OLD_HEADER}\n", original.replace(OLD_HEADER, "bad.sh")):
            self.write("tests/lint-exempt", changed)
            self.lint(status=1, expect=["New files cannot be exempt"])

    def test_a_missing_tool_is_an_error(self):
        self.write("new.cpp", CLEAN_CPP)
        self.environment["CLANG_TIDY"] = "absent-clang-tidy"
        self.lint(status=2, expect=["absent-clang-tidy is not installed.*packaging/install-deps"])

    def test_a_crash_of_clang_tidy_is_not_a_pass(self):
        self.write("new.cpp", CLEAN_CPP)
        self.wrap_clang_tidy("kill -KILL $$")
        self.lint(status=1, expect=["new.cpp: clang-tidy failed"])

    def wrap_clang_tidy(self, command):
        """Runs a shell command each time that clang-tidy has checked new.cpp."""
        wrapper = self.scratch / "clang-tidy"
        wrapper.write_text(f'#!/bin/sh\n{CLANG_TIDY} "$@" || exit\ncase "$*" in *new.cpp*) {command} ;; esac\n')
        wrapper.chmod(0o755)
        self.environment["CLANG_TIDY"] = str(wrapper)

    def test_a_clean_result_is_cached_until_an_input_changes(self):
        self.wrap_clang_tidy("echo >>../runs")
        self.write(OLD_HEADER, "using Number = int;\n")
        self.write("part/new.cpp", f'#include "{OLD_HEADER}"\n\nint narrow(Number value) {{\n    return value;\n}}\n')
        self.lint(status=0)
        self.lint(status=0)
        self.assertEqual((self.scratch / "runs").read_text(), "\n")

        self.write(OLD_HEADER, "using Number = long;\n")
        self.lint(status=1, expect=["shorten-64-to-32"])
        self.lint(status=1, expect=["shorten-64-to-32"])
        self.write(OLD_HEADER, "using Number = int;\n")

        self.write(f"part/{OLD_HEADER}", "using Number = long;\n")  # The compiler finds this header first.
        self.lint("part/new.cpp", status=1, expect=["shorten-64-to-32"])
        (self.root / "part" / OLD_HEADER).unlink()

        self.replace(".clang-tidy", "LineThreshold, value: 70", "LineThreshold, value: 1")
        self.lint(status=1, expect=["readability-function-size"])

    def test_a_file_saved_during_the_run_is_not_cached(self):
        self.write("new.cpp", CLEAN_CPP)
        self.wrap_clang_tidy("echo 'int* pointer = 0;' >new.cpp")
        self.lint(status=0)
        self.lint(status=1, expect=["modernize-use-nullptr"])

    def test_clang_tidy_has_every_configured_check(self):
        configured = re.findall(r"^  ([a-z0-9-]+),?$", (self.root / ".clang-tidy").read_text(), re.MULTILINE)
        listing = subprocess.check_output([CLANG_TIDY, "--list-checks"], cwd=self.root, text=True)
        enabled = [name for name in listing.split()[2:] if not name.startswith("clang-analyzer-")]
        self.assertCountEqual(configured, enabled)


if __name__ == "__main__":
    unittest.main()
