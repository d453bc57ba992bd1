"""The office: its administrator, the events of its days, and the facts that must hold after each event."""
import re
import traceback

from harness.application import shell
from harness.package_world import SERVICE
from harness.probe import expect
from harness.protect_steps import announce, clock, clusterctl, complaints
from harness.setup_world import show
from tools import LabError, run, wait_for

GROUP, TOP = "files", "/srv/files"


def smbclient(user, password, command, share="office", text=None):
    """The output, and the first error of Samba's or else "OK". A user without a domain is one of the server's own."""
    done = run(["smbclient", f"//{SERVICE}/{share}", "--configfile=/dev/null", "--use-kerberos=off", "-U", f"{user}%{password}",
                "-c", command], input=text, check=False, timeout=120)
    error = re.search(r"NT_STATUS_(\w+)", done.stdout + done.stderr)
    expect(error or done.returncode == 0, "an answer of smbclient", done.stdout + done.stderr)
    return done.stdout, error[1] if error else "OK"


def gets(wanted, *arguments, **options):
    answer = smbclient(*arguments, **options)[1]
    expect(answer == wanted, wanted, answer)


class Office:
    """`results` has, for each check, the moments at which it was made and its error, if any."""

    def __init__(self, world, options, on_failure):
        self.world, self.options, self.on_failure = world, options, on_failure
        self.client, self.facts, self.writers, self.results, self.skipped = world.kernel_client, {}, {}, {}, {}
        self.day, self.moment, self.known_complaints, self.failures = "", "", set(), 0

    def has_failed(self):
        return self.failures > 0

    def check(self, name, action):
        error = None
        try:
            action()
        except Exception as raised:
            if not isinstance(raised, LabError):
                traceback.print_exc()
            announce(f"FAILED after {self.moment}: {name}: {raised}")
            error = " ".join(str(raised).split())[:300] or repr(raised)
            self.failures += 1
        self.results.setdefault(name, []).append((self.moment, error))
        return not error

    def holds(self, name, action):
        """Checks it now, and after every later event."""
        self.facts[name] = action
        self.check(name, action)

    def play(self, day, steps):
        """Returns whether the day has reached its end."""
        announce(f"The day '{day}'")
        self.day, self.moment, failures = day, f"the start of '{day}'", self.failures
        is_complete = self.check(f"The commands of '{day}' succeed", lambda: steps(self))
        if self.failures > failures:
            self.on_failure(day)
        for node in self.world.nodes.values():
            if not node.on():
                node.down()
                node.boot()
        return is_complete

    def owner(self):
        def find():
            for node in self.world.nodes.values():
                status = node.on() and node.status()
                for group in status["groups"] if status else ():
                    if (group["name"], group["state"], group["owner"]) == (GROUP, "online", node.name):
                        return node
            return None
        return wait_for("the group to be online", find, limit=300 if self.world.has_kernels else 90, every=1)

    def other(self, node):
        return self.world[self.world.other(node.name)]

    def type(self, script):
        """The administrator works on the owner."""
        owner = self.owner()
        print(f"   {clock()} {owner.name}# " + script.replace("\n", "\n        > "), flush=True)
        output = shell(owner, "exec 2>&1\n" + script)
        show(output)
        return output

    def clusterctl(self, *arguments):
        return clusterctl(self.owner(), *arguments)

    def install(self, packages, unit):
        announce("Installing " + " ".join(packages))
        self.world.install(self.owner(), packages, unit)

    def has_happened(self, event):
        self.moment = f"{event} in '{self.day}'"
        announce(f"Checking {len(self.facts)} facts after {event}")
        for name, action in self.facts.items():
            self.check(name, action)

    def all_well(self):
        """Each complaint is reported once."""
        def is_calm():
            found.clear()
            for node in self.world.nodes.values():
                found.update(complaints(node, self.world.usual_warnings) - self.known_complaints)
            return not found

        def becomes_calm():
            try:
                wait_for("all to be well", is_calm, limit=self.options.calm_limit, every=2)
            except LabError:
                self.known_complaints |= found
                show(self.owner().run(["clusterctl", "status"], check=False).stdout)
                raise LabError("; ".join(found)) from None
        found = set()
        self.check('Status is "all well"', becomes_calm)

    def settle(self):
        """Returns the owner, once the other node could take over."""
        owner = self.owner()
        wait_for("the standby to be ready", lambda: owner.run(["clusterctl", "check-standby"], timeout=180),
                 limit=240 if self.world.has_kernels else self.options.calm_limit, every=2)
        return owner

    def move(self):
        owner = self.settle()
        clusterctl(owner, "move", GROUP, self.other(owner).name)
        self.has_happened(f"a move to {self.other(owner).name}")

    def cut_power(self, just_before=lambda: None):
        """Returns the node, which stays off."""
        owner = self.settle()
        for writer in self.writers.values():
            self.check("The writers save before a power cut", lambda writer=writer: writer.await_saves(5))
        just_before()
        owner.power_cut()
        announce(f"{owner.name} has lost its power")
        owner.down()
        self.owner()
        self.has_happened(f"a power cut of {owner.name}")
        return owner

    def power_cut(self, just_before=lambda: None):
        node = self.cut_power(just_before)
        node.boot()
        self.excuse(node)

    def excuse(self, node):
        """The week passes in minutes, so status rightly warns of a node that is lost again and again."""
        owner = self.owner()
        wait_for(f"{node.name} to join", lambda: all(each["state"] == "up" for each in owner.status()["nodes"]), limit=240, every=1)
        if any(each["code"] == "node-flapping" for each in owner.status()["diagnosis"]["findings"]):
            clusterctl(owner, "resume", node.name)
