"""What a step can do with the database and its two nodes. year_servers.py has the parts that differ between the servers."""
import os
import re

from harness import TOP
from harness.network import SERVICE
from harness.output import show, typed
from harness.probe import expect
from harness.year_writer import Writer
from tools import LabError, wait_for

LIMIT_S = 400


class Database:
    kind = ""

    def __init__(self, pair, is_short):
        self.pair, self.is_short = pair, is_short
        self.nodes = list(pair.both)
        self.group, self.resource = self.kind, self.kind + "-db"
        self.address = SERVICE
        self.alone_on = pair.alpha  # The node of the stand-alone server, or None while the cluster runs the database.
        self.expects_fault = False
        self.writer = Writer(self)

    def host(self):
        return self.alone_on.address if self.alone_on else self.address

    def other(self, node):
        return self.pair.other(node)

    def copies(self, node):
        """The copies by their roles, as that node sees them."""
        resources = [each for group in node.status()["groups"] for each in group["resources"]]
        return {copy["role"]: copy for copy in next(r for r in resources if r["name"] == self.resource)["replication"]["copies"]}

    def primary(self):
        def find():
            return self.copies(next(node for node in self.nodes if node.on() and node.status()))["primary"]["node"]
        return self.alone_on or self.pair[wait_for("a primary", find, LIMIT_S, 0.5)]

    def replica(self):
        return self.other(self.primary())

    def ctl(self, *arguments, on=None, **options):
        node = on or next(node for node in self.nodes if node.on())
        typed(node.name, " ".join(["clusterctl", *arguments]))
        done = node.run(["clusterctl", *arguments], **{"timeout": LIMIT_S, **options})
        show(done.stdout + done.stderr)
        return done.stdout

    def shell(self, node, script, **options):
        script = f"cd /; export HOME=/root DEBIAN_FRONTEND=noninteractive\n{script}"
        return node.run(["bash", "-ec", script], **{"timeout": LIMIT_S, **options}).stdout

    def query(self, text, on=None):
        return (on or self.primary()).run(self.client, input=text + "\n", timeout=LIMIT_S).stdout.strip()

    def settle(self):
        """Waits until both nodes see the group online, with a primary and a current replica."""
        def is_settled(node):
            copies = self.copies(node)
            if set(copies) != {"primary", "replica"} or not all(copy["current"] for copy in copies.values()):
                raise LabError(f"{node.name} sees {copies}")
            return any(group["name"] == self.group and group["state"] == "online" for group in node.status()["groups"])
        wait_for("a primary and a current replica", lambda: all(map(is_settled, self.nodes)), LIMIT_S, 0.5)

    def move(self):
        self.ctl("move", self.group, "--to", self.replica().name)
        self.settle()

    def power_cut(self):
        self.settle()
        node = self.primary()
        with self.writer.lock:
            self.expects_fault = True
        self.await_writes_on(self.other(node))
        node.power_cut()
        wait_for("the failover", lambda: self.primary() is not node, LIMIT_S, 0.5)
        self.expects_fault = False
        node.boot()
        self.settle()

    def hand_back(self):
        node = self.primary()
        screen = self.ctl("remove", self.group, "--hand-back", "--yes")
        self.point_clients_to(node)
        return screen

    def nodes_where(self, question, unit=None):
        """`question` is a command of systemctl, such as is-active."""
        return [node for node in self.nodes if node.systemctl(question, unit or self.unit, check=False).returncode == 0]

    def point_clients_to(self, node):
        with self.writer.paused():
            self.alone_on = node

    def await_all_well(self):
        def is_well():
            text = self.primary().run(["clusterctl", "status"]).stdout
            expect(not re.search(r"^!.*(config|postgres|mysql|mariadb|redis)", text, re.MULTILINE), "no problem", text)
            return True
        wait_for("a status without a problem of the database", is_well, 120, 1)

    def play_page(self, page, heading, edit=lambda commands: commands):
        """Types the page's sh blocks under the heading, and returns the output. A question gets the resource's name."""
        with open(os.path.join(TOP, "docs", page)) as file:
            parts = re.findall(r"^ *```(\w*)\n(.*?)^ *```$|^#+ ([^\n]*)$", file.read(), re.MULTILINE | re.DOTALL)
        outputs, section = [], ""
        for language, block, title in parts:
            section = title or section
            if section != heading or language != "sh":
                continue
            place, _, commands = block.strip().partition("\n")
            for node in self.nodes_called(place.removeprefix("# on ")):
                typed(node.name, edit(commands))
                outputs.append(self.shell(node, "exec 2>&1\n" + edit(commands), input=self.resource + "\n"))
                show(outputs[-1])
        expect(outputs, f"commands under '{heading}' in docs/{page}", "none")
        return "".join(outputs)

    def nodes_called(self, place):
        if place in ("the primary", "the replica"):
            return [self.primary() if place == "the primary" else self.replica()]
        return self.nodes if place == "both machines" else [self.pair[place]]

    def await_writes_on(self, node):
        wanted = set(self.writer.acknowledged)

        def has_all():
            lost = wanted - {int(word) for word in self.query(self.ledger_query, node).split() if word.isdigit()}
            expect(not lost, "no lost write", f"{len(lost)}, such as {sorted(lost)[:10]}")
            return True
        wait_for(f"all acknowledged writes on {node.name}", has_all, 60, 0.5)

    def audit(self):
        if not self.alone_on:
            self.settle()
        self.writer.await_write()
        for node in [self.alone_on] if self.alone_on else self.nodes:
            self.await_writes_on(node)
