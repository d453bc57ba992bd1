"""A writer on a mount of the kernel client, and the comparison of what it has saved with what the server has."""
import pathlib
import shutil

from tools import wait_for

PROGRAM = pathlib.Path(__file__).with_name("saving_program.py")


class Writer:
    """`folder` is a new directory on a mount of the client."""

    def __init__(self, client, folder, pause=0.1):
        shutil.copy(PROGRAM, client.shared)
        client.run(["mkdir", folder])
        name = folder.strip("/").replace("/", "-")
        self.program = client.start(name, ["python3", "-BIS", f"/host/{PROGRAM.name}", folder, pause])

    def records(self, kind=None):
        lines = self.program.output().split("\n")[:-1]
        return [words for line in lines if len(words := line.split(maxsplit=2)) == 3 and kind in (None, words[0])]

    def await_saves(self, count, limit=180):
        wanted = len(self.records("saved")) + count

        def has_saved():
            return len(self.records("saved")) >= wanted
        wait_for(f"{count} further saves; the last failures: {self.records('failed')[-2:]}", has_saved, limit=limit, every=0.1)

    def stop(self):
        self.program.signal("TERM")
        wait_for("the writer to end", lambda: self.program.output().endswith("ended\n"), limit=240, every=0.2)

    def damaged(self, node, path):
        """The saved documents that are not intact at `path` of the node, each with its fault. The writer must have ended.

        A revision that has failed may leave either version, and the old one under the name of its backup."""
        listed = node.run(["sh", "-ec", 'cd "$0"; find . -type f -printf "%P\\0" | xargs -0r md5sum', path], timeout=600).stdout
        digests = {name: digest for digest, name in map(str.split, listed.splitlines())}
        allowed = {}
        for kind, name, digest in self.records():
            if kind == "saved":
                allowed[name] = [(name, digest)]
            elif kind == "saving" and name in allowed:
                allowed[name] += [(name, digest), (name + ".bak", allowed[name][0][1])]

        def fault(name):
            if digests.get(name + ".tmp") == allowed[name][0][1]:
                return "has its temporary name"
            return "has another content" if name in digests else "is missing"
        return {name: fault(name) for name, states in allowed.items() if not digests.items() & set(states)}
