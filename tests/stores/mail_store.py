"""A Maildir. Messages arrive in tmp, reach new by a link or a rename, and move to cur. An archived message has two hard links."""
import collections
import os
import stat

from stores.model import ARCHIVED, NEW, REMOVED, SEEN, Damage, body

FOLDERS = ("tmp", "new", "cur", ".Archive/cur")
MODE = 0o640


def flush(path):
    descriptor = os.open(path, os.O_RDONLY)
    try:
        os.fsync(descriptor)
    finally:
        os.close(descriptor)


def received_s(item):
    """Mail servers take the time of a message's arrival from its file."""
    return 1_700_000_000 + item


class MailStore:
    def __init__(self, directory):
        self.directory = directory
        for folder in FOLDERS:
            (directory / folder).mkdir(parents=True, exist_ok=True)
        flush(directory / ".Archive")
        flush(directory)

    def close(self):
        pass

    def _path(self, folder, run, item):
        return self.directory / folder / f"{run}.{item}.lab{':2,S' if folder.endswith('cur') else ''}"

    def write(self, run, item, stage):
        temporary, new, current, archived = (self._path(folder, run, item) for folder in FOLDERS)
        if stage == NEW:
            self._deliver(temporary, new, run, item)
        elif stage == SEEN:
            new.rename(current)
        elif stage == ARCHIVED:
            os.link(current, archived)
        else:
            current.unlink()
        for path in {NEW: (new, temporary), SEEN: (current, new), ARCHIVED: (archived,), REMOVED: (current,)}[stage]:
            flush(path.parent)

    @staticmethod
    def _deliver(temporary, new, run, item):
        with open(temporary, "xb") as file:
            file.write(body(run, item))
            file.flush()
            os.fchmod(file.fileno(), MODE)
            os.utime(file.fileno(), (received_s(item), received_s(item)))
            os.fsync(file.fileno())
        if item % 2:
            os.link(temporary, new)
            temporary.unlink()
        else:
            temporary.rename(new)

    def _listing(self, folder):
        return [tuple(map(int, name.split(".")[:2])) for name in os.listdir(self.directory / folder)]

    def _inode_of_intact(self, folder, run, item):
        path = self._path(folder, run, item)
        status = path.stat()
        if path.read_bytes() != body(run, item):
            raise Damage(f"{path} has the wrong body")
        if (stat.S_IMODE(status.st_mode), status.st_mtime) != (MODE, received_s(item)):
            raise Damage(f"{path} has the mode {status.st_mode:o} and the time {status.st_mtime}")
        return status.st_ino

    def items(self):
        """Checks the store, and yields the run, the number and the stage of each item."""
        places, newest = collections.defaultdict(dict), collections.Counter()
        for folder in FOLDERS[1:]:
            for run, item in self._listing(folder):
                places[run, item][folder] = self._inode_of_intact(folder, run, item)
                newest[run] = max(newest[run], item)
        for run, item in self._listing("tmp"):
            if item - newest[run] not in (0, 1):  # Only a run's last delivery can have been interrupted.
                raise Damage(f"item {item} of run {run} is left in tmp, although the newest message is {newest[run]}")
        for (run, item), inodes in places.items():
            stage = {("new",): NEW, ("cur",): SEEN, ("cur", ".Archive/cur"): ARCHIVED}.get(tuple(inodes))
            if not stage or len(set(inodes.values())) != 1:
                raise Damage(f"item {item} of run {run} has these folders and inodes: {inodes}")
            yield run, item, stage
