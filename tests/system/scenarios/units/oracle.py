"""Runs the same commands on a plain machine and on a pair's owner, and compares the results."""
import concurrent.futures
import re
import types

from harness.output import announce, show, typed
from harness.probe import expect
from harness.protect_steps import await_all_well, install, move, patiently, protect


class Oracle:
    """The application is installed on both, and protected on the pair."""

    def __init__(self, pair, kind, address="10.0.0.101"):
        self.pair = pair
        if "plain" not in pair.machines:
            pair.add_machine("plain", 4, installed=(*pair.options.installed, *pair.options.on_alpha)).boot()
        self.machine = pair["plain"]
        alone = types.SimpleNamespace(alpha=self.machine, both=(self.machine,), options=pair.options, flush=self.machine.flush,
                                      workstation=pair.workstation if kind.clients else None)
        self.plain, self.app = kind(alone, None), kind(pair, address)
        self.side_by_side(install)
        self.app.options = (*self.app.options, *pair.storage_for(self.app.group))
        protect(self.app, "--yes", "--no-test")
        self.app.address = address
        await_all_well(pair)

    def side_by_side(self, work):
        with concurrent.futures.ThreadPoolExecutor() as pool:
            return list(pool.map(work, (self.plain, self.app)))

    def machine_of(self, app):
        return self.machine if app is self.plain else app.owner()

    def compare(self, what, work):
        alone, protected = self.side_by_side(work)
        expect(alone == protected, f"for {what} what the plain machine gave, {alone!r}", repr(protected))
        return alone

    def run(self, command):
        """Compares the exit code and the standard output."""
        def outcome(app):
            machine = self.machine_of(app)
            done = machine.run(["bash", "-c", f"cd /root; export HOME=/root DEBIAN_FRONTEND=noninteractive; {command}"],
                               check=False, timeout=900)
            typed(machine.name, command)
            show(f"{done.stdout}{done.stderr}[{done.returncode}]\n")
            return done.returncode, done.stdout
        return self.compare(command, outcome)

    def write(self, word):
        self.side_by_side(lambda app: patiently(f"a write of {word}", lambda: app.write(word) or True))

    def read(self):
        """Answers also have times and addresses, so only the stored words are compared."""
        def words(app):
            text = patiently("an answer", lambda: [app.read()])[0]
            return sorted(re.findall(r"(?:before|after)-the-(?:cluster|backup|restore)|migrated to \d", text))
        found = self.compare("the clients' view", words)
        expect("before-the-cluster" in found, "the first word", found)
        return found

    def act(self, title, *steps):
        """A step is a command, which must succeed, a command with its exit code, or a function."""
        announce(title)
        for step in steps:
            if callable(step):
                step()
                continue
            command, code = (step, 0) if isinstance(step, str) else step
            found = self.run(command)[0]
            expect(found == code, f"the exit code {code} of {command}", found)
        self.read()

    def move(self):
        await_all_well(self.pair)
        move(self.app, self.pair.other(self.app.owner()))
        return self.read()
