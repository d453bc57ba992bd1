"""Installing clusterd's package with the package manager's defaults must remove nothing."""
import os
import pathlib
import re
import shutil
import subprocess
import tempfile
import unittest

PACKAGING = pathlib.Path(__file__).resolve().parents[2] / "packaging"
COMMON = "Version: 8\nArchitecture: all\nMaintainer: A <a@example.org>\nDescription: test\n"
# Debian has no MySQL. MariaDB's packages conflict with these virtual packages, which every MySQL provides.
MYSQL = ("Package: mysql-client-core-8.0\nProvides: virtual-mysql-client-core\n",
         "Package: mysql-server-8.0\nProvides: virtual-mysql-server\nDepends: mysql-client-core-8.0\n")


def debian_relations():
    found = re.findall(r'CPACK_DEBIAN_PACKAGE_(DEPENDS|RECOMMENDS|SUGGESTS|CONFLICTS|BREAKS) "(.*?)"',
                       pathlib.Path(os.environ["CPACK_CONFIG"]).read_text())
    assert "DEPENDS" in dict(found), found
    return "".join(f"{field.title()}: {value}\n" for field, value in found)


def simulate_installation(name):
    """The simulated host has MySQL, and its repository has clusterd and the packages that this machine has."""
    offered = re.sub(r"(?m)^Status: .*", "Filename: x.deb\nSize: 1", pathlib.Path("/var/lib/dpkg/status").read_text())
    with tempfile.TemporaryDirectory() as folder:
        root = pathlib.Path(folder)
        (root / "Packages").write_text(f"Package: ours\n{COMMON}{debian_relations()}Filename: x.deb\nSize: 1\n\n{offered}")
        (root / "status").write_text("".join(f"{each}Status: install ok installed\n{COMMON}\n" for each in MYSQL))
        (root / "apt.conf").write_text(f'Dir "{root}"; Dir::State::status "{root}/status"; Dir::Log::Planner "";\n')
        done = subprocess.run(["apt-get", "--simulate", "--with-source", root / "Packages", "install", name], check=False,
                              env={**os.environ, "APT_CONFIG": str(root / "apt.conf")}, capture_output=True, text=True)
    return done.stdout + done.stderr


class Relations(unittest.TestCase):
    @unittest.skipUnless(shutil.which("apt-get") and os.path.exists("/usr/bin/mariadb-backup"), "needs apt and mariadb-backup")
    def test_apt_keeps_mysql(self):
        self.assertIn("Remv mysql-server-8.0", simulate_installation("mariadb-backup"))
        output = simulate_installation("ours")
        self.assertIn("Inst ours", output)
        self.assertEqual(re.findall(r"(?m)^Remv \S+", output), [])

    def test_the_rpm_pulls_in_and_replaces_nothing_optional(self):
        settings = re.sub(r"#.*", "", (PACKAGING / "rpm/settings.cmake").read_text())
        self.assertEqual(re.findall(r"(?i)recommends|obsoletes|conflicts", settings), [])


if __name__ == "__main__":
    unittest.main()
