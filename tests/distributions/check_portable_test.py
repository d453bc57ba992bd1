"""Tests that packaging/check-portable rejects each way in which a program can fail on an older system. It needs Debian 12."""
import pathlib
import subprocess
import tempfile
import unittest

CHECK = pathlib.Path(__file__).resolve().parents[2] / "packaging/check-portable"
EMPTY = "int main() {}"


class CheckPortable(unittest.TestCase):
    def check(self, source, *options):
        with tempfile.TemporaryDirectory() as directory:
            subprocess.run(["g++", "-xc++", "-", "-o", f"{directory}/program", "-Wl,--no-as-needed", *options],
                           input=source, text=True, check=True)
            return subprocess.run([CHECK, directory], text=True, capture_output=True)

    def expect_rejection(self, reason, source, *options):
        done = self.check(source, *options)
        self.assertEqual(done.returncode, 1, done.stderr)
        self.assertIn(reason, done.stderr)

    def test_a_newer_function_of_the_c_library_is_named(self):
        self.expect_rejection("GLIBC_2.36 of libc.so.6, which older systems lack, for arc4random",
                              "#include <stdlib.h>\nint main() { return arc4random(); }")

    def test_a_newer_function_of_libstdcxx(self):
        self.expect_rejection("GLIBCXX_3.4.30", '#include <cstddef>\nint main() { std::__glibcxx_assert_fail("", 0, "", ""); }',
                              "-D_GLIBCXX_ASSERTIONS")

    def test_packed_relocations(self):
        self.expect_rejection("GLIBC_ABI_DT_RELR", EMPTY, "-Wl,-z,pack-relative-relocs")

    def test_an_unknown_library_whether_linked_or_loaded(self):
        self.expect_rejection("needs libz.so.1", EMPTY, "-l:libz.so.1")
        self.expect_rejection("needs libz.so.1", '#include <dlfcn.h>\nint main() { dlopen("libz.so.1", RTLD_NOW); }')

    def test_an_optional_library_must_not_be_linked(self):
        self.expect_rejection("links libmariadb.so.3", EMPTY, "-lmariadb")

    def test_a_bundled_library_needs_the_search_path(self):
        self.expect_rejection("does not search /usr/lib/clusterd", EMPTY, "-lfmt")
        self.assertEqual(self.check(EMPTY, "-lfmt", "-Wl,--enable-new-dtags,-rpath,/usr/lib/clusterd").returncode, 0)

    def test_finding_nothing_is_an_error(self):
        with tempfile.TemporaryDirectory() as directory:
            self.assertEqual(subprocess.run([CHECK, directory], capture_output=True).returncode, 2)


if __name__ == "__main__":
    unittest.main()
