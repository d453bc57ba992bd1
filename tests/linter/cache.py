"""Remembers which files clang-tidy found clean.

An entry lists every file that the compiler read, system headers included, with one digest over them all. It is valid for as
long as that digest stays the same. Paths inside the tree are relative, so all clones on a machine share the entries.
"""
import contextlib
import hashlib
import json
import os
import tempfile
import time
from collections import defaultdict
from pathlib import Path

from .tools import ROOT

STARTED = time.time()


def digest(value):
    return hashlib.sha256(json.dumps(value).encode()).hexdigest()


class Cache:
    def __init__(self, settings, all_files, exempt):
        """`settings` holds everything except the source files that can change a verdict."""
        self.directory = Path(os.environ.get("XDG_CACHE_HOME") or os.path.expanduser("~/.cache")) / "clusterd-lint"
        self.settings = digest(settings)
        self.exempt = exempt
        self.contents = {}
        self.namesakes = defaultdict(list)
        for path in all_files:
            self.namesakes[os.path.basename(path)].append(path)

    def content(self, path):
        if path not in self.contents:
            self.contents[path] = hashlib.sha256((ROOT / path).read_bytes()).hexdigest()
        return self.contents[path]

    def fingerprint(self, inputs):
        # A new file with the name of a header can take that header's place, so files of the same name are part of the digest.
        return digest([(path, self.content(path), path in self.exempt, self.namesakes.get(os.path.basename(path)))
                       for path in inputs])

    def entry(self, path):
        return self.directory / digest([self.settings, path])

    def is_clean(self, path):
        try:
            inputs, fingerprint = json.loads(self.entry(path).read_text(encoding="utf-8"))
            return fingerprint == self.fingerprint(inputs)
        except (OSError, ValueError, TypeError):
            return False

    def record_clean(self, path, headers):
        """Does nothing if the cache is not writable: the next run is then slower, but still correct."""
        inputs = sorted({path, *headers})
        with contextlib.suppress(OSError):
            record = [inputs, self.fingerprint(inputs)]
            if any((ROOT / name).stat().st_ctime >= STARTED for name in [*inputs, ".clang-tidy"]):
                return  # A file was saved during the run, so clang-tidy may have read different contents.
            self.directory.mkdir(parents=True, exist_ok=True)
            with tempfile.NamedTemporaryFile("w", dir=self.directory, delete=False) as file:
                json.dump(record, file)
            os.replace(file.name, self.entry(path))
