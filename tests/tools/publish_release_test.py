"""Tests .github/publish-release with a mock of gh, which keeps what it would upload."""
import pathlib
import subprocess
import tempfile
import unittest

SCRIPT = pathlib.Path(__file__).resolve().parents[2] / ".github/publish-release"
GH = '#!/bin/sh\nmkdir uploaded; for each; do [ ! -f "$each" ] || cp "$each" uploaded; done\n'


class PublishRelease(unittest.TestCase):
    def setUp(self):
        self.root = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        (self.root / "gh").write_text(GH)
        (self.root / "gh").chmod(0o755)
        self.uploaded = self.root / "uploaded"

    def build(self, version):
        for arch in ("amd64", "arm64"):
            (self.root / arch).mkdir()
            for name in (f"clusterd_{version}-7_{arch}.deb", f"clusterd-{version}-7.{arch}.rpm"):
                (self.root / arch / name).write_text(name)
            subprocess.run("sha256sum -- *.deb *.rpm >SHA256SUMS", shell=True, cwd=self.root / arch, check=True)

    def publish(self, tag):
        return subprocess.run([SCRIPT, tag, "amd64", "arm64"], cwd=self.root, env={"PATH": f"{self.root}:/usr/bin:/bin"},
                              text=True, capture_output=True)

    def expect_refusal(self, tag, cause):
        done = self.publish(tag)
        self.assertEqual(done.returncode, 1)
        self.assertIn(cause, done.stderr)
        self.assertFalse(self.uploaded.exists())

    def test_one_list_of_checksums_covers_all_packages(self):
        self.build("0.3.0")
        self.assertEqual(self.publish("v0.3.0").returncode, 0)
        checked = subprocess.run(["sha256sum", "--check", "SHA256SUMS"], cwd=self.uploaded, text=True, capture_output=True)
        self.assertEqual(checked.stdout.count(": OK"), 4)
        notes = (self.uploaded / "notes.md").read_text()
        self.assertIn("Upgrading from 0.2.0", notes)
        self.assertNotIn("Upgrading from 0.1.0", notes)
        self.assertNotIn("](docs/", notes)
        self.assertNotIn("](#", notes)

    def test_the_tag_must_name_the_packages_version(self):
        self.build("0.3.0")
        self.expect_refusal("v0.4.0", "of version 0.4.0")

    def test_a_damaged_package_is_refused(self):
        self.build("0.3.0")
        next(self.root.glob("arm64/*.rpm")).write_text("damaged")
        self.expect_refusal("v0.3.0", "checksums")

    def test_the_changelog_must_date_the_version(self):
        self.build("99.0.0")
        self.expect_refusal("v99.0.0", "CHANGELOG.md")


if __name__ == "__main__":
    unittest.main()
