"""The results of one commit. They are kept, so that an interrupted run can be continued, and so that no scenario is repeated."""
import hashlib
import json
import pathlib

from harness import TOP
from tools import run


def git(*arguments):
    return run(["git", "-c", f"safe.directory={TOP}", "-C", TOP, *arguments], check=False).stdout.strip()


def commit_name():
    """Each state of a changed tree has its own name. Without git, there is none."""
    if not pathlib.Path(TOP, ".git").exists():
        return None
    new_files = filter(None, git("ls-files", "-z", "--others", "--exclude-standard").split("\0"))
    changes = git("diff", "--binary", "HEAD") + "".join(name + git("hash-object", "--", name) for name in new_files)
    return git("rev-parse", "--short=12", "HEAD") + f"-modified-{hashlib.sha256(changes.encode()).hexdigest()[:8]}" * bool(changes)


def digest_of_programs(bin_dir):
    digest = hashlib.sha256()
    for path in sorted(pathlib.Path(bin_dir).glob("cluster*")):
        digest.update(path.read_bytes())
    return digest.hexdigest()[:8]


class Ledger:
    """`results` has the outcome and the times of each scenario that has passed or failed."""

    def __init__(self, bin_dir, afresh):
        self.bin_dir, self.commit, self.programs = bin_dir, commit_name(), digest_of_programs(bin_dir)
        self.path = pathlib.Path(TOP, f"build/promises/{self.commit}-{self.programs}.json")
        self.results = json.loads(self.path.read_text()) if self.commit and not afresh and self.path.exists() else {}

    def is_current(self):
        return (commit_name(), digest_of_programs(self.bin_dir)) == (self.commit, self.programs)

    def add(self, report):
        self.results[report.nodeid] = {"outcome": report.outcome, "seconds": round(report.duration),
                                       "processor": round(report.processor)}
        self.path.parent.mkdir(parents=True, exist_ok=True)
        draft = self.path.with_suffix(".draft")
        draft.write_text(json.dumps(self.results, indent=1))
        draft.rename(self.path)
