"""Checks that the checker of tests/stores accepts honest copies, and that it notices each way in which a copy can be wrong."""
import json
import os
import shutil
import subprocess
import sys
import tempfile
import time
import unittest
from pathlib import Path

TESTS = Path(__file__).resolve().parents[1]
sys.path.insert(0, str(TESTS))

from stores.checker import Broken, Checker  # noqa: E402


def copy(source, target):
    shutil.rmtree(target, ignore_errors=True)
    subprocess.run(["cp", "--archive", source, target], check=True)


def writer(root, log, *options):
    return subprocess.Popen([sys.executable, "-B", TESTS / "stores/write", root, log, "--interval", "0", *options],
                            stderr=subprocess.DEVNULL, env={**os.environ, "TMPDIR": str(log.parent)})


class Stores(unittest.TestCase):
    """Each test begins with the stores after two runs, of 150 and 60 writes. `early` has the stores after the first run."""

    @classmethod
    def setUpClass(cls):
        cls.base = Path(cls.enterClassContext(tempfile.TemporaryDirectory()))
        cls.early, cls.late = cls.base / "early", cls.base / "late"
        writer(cls.late, cls.base / "first.log", "--writes", "150").wait()
        copy(cls.late, cls.early)
        writer(cls.late, cls.base / "first.log", "--writes", "60").wait()

    def setUp(self):
        self.root, self.log = self.base / "root", self.base / "test.log"
        copy(self.late, self.root)
        shutil.copy(self.base / "first.log", self.log)

    def start(self, writes=0, **promise):
        writer(self.root, self.log, "--writes", str(writes)).wait()
        return Checker(self.log).check(**promise)[-1]

    def fails(self, pattern, **promise):
        with self.assertRaisesRegex(Broken, pattern):
            self.start(**promise)

    def message(self, folder):
        return min((self.root / "mail" / folder).iterdir())

    def test_complete_copy_passes(self):
        self.assertEqual(self.start(unflushed=True)[1:4], (210, 0, 0))

    def test_killed_writer_loses_nothing(self):
        checker = Checker(self.log)
        for writes in (5, 40, 80):
            goal, process = checker.acknowledged() + writes, writer(self.root, self.log)
            while checker.acknowledged() < goal and process.poll() is None:
                time.sleep(0.01)
            process.kill()
            process.wait()
        self.assertEqual(self.start(unflushed=True).kept, checker.acknowledged())
        self.assertGreaterEqual(checker.acknowledged(), 335)

    def test_earlier_moment_passes_only_within_its_age(self):
        copy(self.early, self.root)
        start = self.start(max_age_s=600, unflushed=True)
        self.assertEqual((start.kept, start.lost), (150, 60))
        for limit in (None, start.age_s / 2):
            with self.assertRaisesRegex(Broken, "60 acknowledged writes"):
                Checker(self.log).check(limit)

    def test_preserved_copy_must_have_the_lost_writes(self):
        copy(self.early, self.root)
        self.start(max_age_s=600)
        checker = Checker(self.log)
        checker.check(600)
        for tree in (self.early, self.late):
            copy(tree, self.root)
            writer(self.root, tree.with_suffix(".log"), "--writes", "0").wait()
        checker.check_preserved(self.late.with_suffix(".log"), [self.late / "mail"])
        for databases, mail in ((self.early, self.late), (self.late, self.early)):
            with self.assertRaisesRegex(Broken, "the preserved copy"):
                checker.check_preserved(databases.with_suffix(".log"), [mail / "mail"])

    def test_empty_directory(self):
        shutil.rmtree(self.root)
        self.fails("210 acknowledged writes")

    def test_one_store_from_another_moment(self):
        copy(self.early / "ldap", self.root / "ldap")
        self.fails("different moments", max_age_s=600)

    def test_lost_writes_return(self):
        copy(self.early, self.root)
        self.start(3, max_age_s=600)
        copy(self.late, self.root)
        self.fails("have returned", max_age_s=600)

    def test_missed_write_through_mmap(self):
        shutil.copy(self.early / "sqlite/counter", self.root / "sqlite/counter")
        self.fails("mapped counter", unflushed=True)

    def test_two_writers(self):
        run = json.loads(self.log.read_text().splitlines()[-1])["run"]
        with self.log.open("a") as log:
            print(json.dumps({"run": run, "write": 61, "time": time.time() + 600}), file=log)
        self.fails("still writing", max_age_s=600)

    def test_torn_sqlite_file(self):
        with open(self.root / "sqlite/items.db", "r+b") as file:
            file.write((self.early / "sqlite/items.db").read_bytes()[:3 * 4096])
        self.fails("sqlite: ", max_age_s=600)

    def test_torn_ldap_file(self):
        with open(self.root / "ldap/data.mdb", "r+b") as file, open(self.early / "ldap/data.mdb", "rb") as old:
            file.seek(old.seek(2 * 4096))
            file.write(old.read(1 << 20))
        self.fails("ldap: ", max_age_s=600)

    def test_missing_message(self):
        self.message("new").unlink()
        self.fails("never had these stages", max_age_s=600)

    def test_changed_message(self):
        self.message("new").write_text("other")
        self.fails("wrong body", max_age_s=600)

    def test_hard_link_became_a_copy(self):
        archived = self.message(".Archive/cur")
        Path(shutil.copy2(archived, self.base / "message")).rename(archived)
        self.fails("inodes", max_age_s=600)

    def test_delivered_message_is_left_in_tmp(self):
        (self.root / "mail/tmp" / self.message(".Archive/cur").name).touch()
        self.fails("left in tmp", max_age_s=600)


if __name__ == "__main__":
    unittest.main()
