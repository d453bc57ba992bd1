"""Tests packaging/install-deps with made-up os-release files and mock package managers. It installs nothing and needs no root."""
import pathlib
import subprocess
import tempfile
import unittest

PACKAGING = pathlib.Path(__file__).resolve().parents[2] / "packaging"

DEBIAN_12 = 'ID=debian\nVERSION_ID="12"\nVERSION_CODENAME=bookworm\n'
DEBIAN_13 = 'ID=debian\nVERSION_ID="13"\nVERSION_CODENAME=trixie\n'
UNSTABLE = "ID=debian\nVERSION_CODENAME=forky\n"
UBUNTU = 'ID=ubuntu\nID_LIKE=debian\nVERSION_ID="24.04"\nUBUNTU_CODENAME=noble\n'
MINT = 'ID=linuxmint\nID_LIKE="ubuntu debian"\nVERSION_ID="22"\nVERSION_CODENAME=wilma\nUBUNTU_CODENAME=noble\n'
FEDORA = "ID=fedora\nVERSION_ID=41\n"
ALMA_10 = 'ID="almalinux"\nID_LIKE="rhel centos fedora"\nVERSION_ID="10.0"\n'
UNSUPPORTED = ['ID=arch\nPRETTY_NAME="Arch Linux"\n', 'ID=debian\nVERSION_ID="11"\n', 'ID=ubuntu\nVERSION_ID="22.04"\n',
               'ID="rocky"\nID_LIKE="rhel centos fedora"\nVERSION_ID="9.4"\n', "ID=fedora\nVERSION_ID=$(false)\n", ""]

RECORD = 'echo "${0##*/} $*" >>"$CLUSTERD_DEPS_TEST_ROOT/calls"\n'
IS_INSTALLED = 'for last; do :; done; grep -qxF -- "$last" "$CLUSTERD_DEPS_TEST_ROOT/installed"'
MOCKS = {
    "id": 'echo "$MOCK_UID"',
    "dpkg-query": IS_INSTALLED + ' && printf "install ok installed"',
    "rpm": IS_INSTALLED,
    "apt-get": RECORD + '[ "$1" = update ] && exit 0\n"$CLUSTERD_DEPS_TEST_ROOT/usr/sbin/policy-rc.d"\n'
                        'echo "policy $?" >>"$CLUSTERD_DEPS_TEST_ROOT/calls"; exit "$MOCK_STATUS"',
    "apt-cache": 'cat "$CLUSTERD_DEPS_TEST_ROOT/dependencies"',
    "dnf": RECORD + 'exit "$MOCK_STATUS"',
    "dpkg": RECORD,
    "g++": 'echo "g++ (Debian ${MOCK_GCC:=16.2.0}-4) $MOCK_GCC"',
    "cmake": 'echo "cmake version ${MOCK_CMAKE:-4.4.0}"',
    "systemctl": RECORD,
}


class InstallDeps(unittest.TestCase):
    def setUp(self):
        directory = tempfile.TemporaryDirectory()
        self.addCleanup(directory.cleanup)
        self.root = pathlib.Path(directory.name)
        for name in ("etc", "bin", "usr/sbin"):
            (self.root / name).mkdir(parents=True)
        for name, script in MOCKS.items():
            (self.root / "bin" / name).write_text(f"#!/bin/sh\n{script}\n")
            (self.root / "bin" / name).chmod(0o755)
        (self.root / "installed").touch()
        self.policy = self.root / "usr/sbin/policy-rc.d"

    def run_on(self, os_release, *arguments, status=0, **variables):
        (self.root / "etc/os-release").write_text(os_release)
        (self.root / "calls").write_text("")
        environment = {"PATH": f"{self.root}/bin:/usr/bin:/bin", "CLUSTERD_DEPS_TEST_ROOT": str(self.root),
                       "MOCK_UID": "0", "MOCK_STATUS": "0", **variables}
        done = subprocess.run([PACKAGING / "install-deps", *arguments], env=environment, text=True, capture_output=True)
        self.assertEqual(done.returncode, status, done.stderr)
        self.calls = (self.root / "calls").read_text().splitlines()
        return done

    def listed(self, os_release, *arguments):
        names = self.run_on(os_release, "--list", *arguments).stdout.split()
        self.assertEqual(self.calls, [])
        return set(names)

    def installation(self, manager):
        [call] = [call for call in self.calls if call.startswith(f"{manager} install ")]
        return {word for word in call.split()[2:] if not word.startswith("-") and "=" not in word}

    def test_each_system_gets_its_package_manager_and_its_boost(self):
        cases = [(DEBIAN_12, "apt-get", "libboost1.81-dev"), (DEBIAN_13, "apt-get", "libboost-dev"),
                 (UNSTABLE, "apt-get", "libboost-dev"), (UBUNTU, "apt-get", "libboost-dev"), (MINT, "apt-get", "libboost-dev"),
                 (FEDORA, "dnf", "boost-devel"), (ALMA_10, "dnf", "boost-devel")]
        for os_release, manager, boost in cases:
            with self.subTest(os_release):
                wanted = self.listed(os_release)
                self.assertIn(boost, wanted)
                self.run_on(os_release)
                self.assertEqual(self.installation(manager), wanted)

    def test_an_unsupported_system_gets_a_list_and_no_installation(self):
        for os_release in UNSUPPORTED:
            with self.subTest(os_release):
                message = self.run_on(os_release, "--demo", status=1).stderr
                self.assertIn("Boost 1.81 or later", message)
                self.assertIn("CLUSTERD_SKIP_DEPS=1", message)
                self.assertNotIn("Samba", message)
                self.assertEqual(self.calls, [])
                self.run_on(os_release, "--demo", CLUSTERD_SKIP_DEPS="1")
                self.assertEqual(self.calls, [])

    def test_an_old_system_gets_only_the_tools_for_a_debian_root(self):
        self.run_on(UNSUPPORTED[2], "--package")
        self.assertEqual(self.installation("apt-get"), {"debootstrap", "debian-archive-keyring"})
        self.run_on(UNSUPPORTED[3], "--package")
        self.assertEqual(self.installation("dnf"), {"debootstrap"})
        self.assertIn("EPEL", self.run_on(UNSUPPORTED[3], "--package", status=1, MOCK_STATUS="1").stderr)
        self.assertIn("debian-archive-keyring", self.listed(UBUNTU, "--package"))

    def test_the_demo_installs_no_test_tools(self):
        build, demo, everything = (self.listed(DEBIAN_13, *option) for option in (["--build"], ["--demo"], []))
        self.assertLess(build, demo)
        self.assertLess(demo, everything)
        self.assertLessEqual({"libgtest-dev", "libbenchmark-dev", "clang-tidy-22", "shellcheck", "git"}, everything - demo)
        self.assertEqual(self.listed(DEBIAN_13, "--fuzz"), everything)

    def test_an_old_toolchain_is_named_where_it_would_compile(self):
        message = self.run_on(DEBIAN_12, "--demo", status=1, MOCK_GCC="12.2.0").stderr
        self.assertIn("needs g++ 16 or later, but the PATH has 12.2.0", message)
        self.assertIn("packaging/install-toolchain", message)
        self.assertIn("needs cmake 4.4 or later", self.run_on(DEBIAN_12, "--package", status=1, MOCK_CMAKE="4.3.4").stderr)
        self.run_on(DEBIAN_12, "--demo", MOCK_GCC="17.1.0", MOCK_CMAKE="4.10.0")
        self.run_on(DEBIAN_13, "--package", MOCK_GCC="14.2.0")

    def test_only_missing_packages_are_installed(self):
        (self.root / "installed").write_text("\n".join(self.listed(DEBIAN_13, "--build") - {"ccache"}))
        self.run_on(DEBIAN_13, "--build")
        self.assertEqual(self.installation("apt-get"), {"ccache"})

    def test_root_is_needed_only_if_something_is_missing(self):
        self.assertIn("sudo packaging/install-deps --build", self.run_on(FEDORA, "--build", status=1, MOCK_UID="1000").stderr)
        self.assertEqual(self.calls, [])
        (self.root / "installed").write_text("\n".join(self.listed(FEDORA, "--build")))
        self.assertEqual(self.run_on(FEDORA, "--build", MOCK_UID="1000").stdout, "")
        self.assertEqual(self.calls, [])

    def test_runtime_libraries_follow_the_development_packages(self):
        libraries = {"libboost-json1.83.0", "libcurl4t64", "libssl3t64", "libtinyxml2-11", "libfmt10", "libsodium23", "libmnl0",
                     "libnl-route-3-200", "libsystemd0", "libsgutils2-1.48", "libprometheus-cpp-core1.0", "libpq5", "libmount1",
                     "libblkid1", "libpam0g", "libxxhash0"}
        (self.root / "dependencies").write_text("libfmt-dev\n  Depends: libfmt10\nlibc6-dev\n" + "\n".join(libraries))
        self.assertEqual(self.listed(DEBIAN_13, "--runtime"), libraries | {"diffutils", "iproute2", "nftables", "procps"})
        (self.root / "dependencies").write_text("\n".join(libraries - {"libfmt10"}))
        self.assertIn("does not offer", self.run_on(DEBIAN_13, "--runtime", status=1).stderr)
        self.assertEqual(self.calls, ["apt-get update -q"])

    def test_servers_are_not_started_or_left_enabled(self):
        self.run_on(DEBIAN_13, "--bench")
        self.assertIn("policy 101", self.calls)
        self.assertIn("systemctl disable pacemaker.service", self.calls)
        self.assertFalse(self.policy.exists())

    def test_the_administrators_policy_is_kept(self):
        self.policy.write_text("#!/bin/sh\nexit 0\n")
        self.run_on(DEBIAN_13)
        self.assertEqual(self.policy.read_text(), "#!/bin/sh\nexit 0\n")

    def test_a_failed_installation_lists_the_software_and_cleans_up(self):
        for os_release in (DEBIAN_13, ALMA_10):
            self.assertIn("CMake 4.4 or later", self.run_on(os_release, status=1, MOCK_STATUS="100").stderr)
            self.assertFalse(self.policy.exists())

    def test_cross_compiling_installs_the_libraries_for_arm64(self):
        self.run_on(DEBIAN_12, "--arm64")
        self.assertEqual(self.calls[:2], ["dpkg --add-architecture arm64", "apt-get update -q"])
        self.assertLessEqual({"libboost1.81-dev:arm64", "binutils-aarch64-linux-gnu", "cmake"}, self.installation("apt-get"))
        self.assertIn("only on Debian", self.run_on(FEDORA, "--arm64", status=1).stderr)

    def test_wrong_usage_installs_nothing(self):
        for arguments in (["--everything"], ["--demo", "--build"], [""]):
            self.assertIn("nothing was installed", self.run_on(DEBIAN_13, *arguments, status=2).stderr)
            self.assertEqual(self.calls, [])

    def test_every_renamed_package_is_in_the_main_list(self):
        known = self.listed(DEBIAN_13, "--system") | self.listed(DEBIAN_13, "--bench")
        rows = [line.split() for line in (PACKAGING / "dependencies-renamed.txt").read_text().splitlines()]
        self.assertLessEqual({row[1] for row in rows if row and row[0] != "#"}, known)


if __name__ == "__main__":
    unittest.main()
