"""What an administrator types on a machine. Each command runs once, and a refusal fails the scenario."""
import json
import shlex

from harness.output import show, typed
from harness.roots import INSTALL
from spent import spending
from tools import LabError


class Commands:
    """A part of every machine. It needs only the machine's `run` and `flush`."""

    def sh(self, script, timeout=900):
        """Returns the output. The script ends at its first error."""
        prepared = f"cd /root; export HOME=/root DEBIAN_FRONTEND=noninteractive\n{script}"
        with spending(f"sh {script.split()[0] if script.strip() else ''}"):
            return self.run(["bash", "-ec", prepared], timeout=timeout).stdout

    def clusterctl(self, *arguments, code=0, **options):
        """Shows the command and its screen, and returns the screen. A single argument is split as a shell would split it.

        The `code` None accepts any exit status."""
        words = shlex.split(arguments[0]) if len(arguments) == 1 else list(map(str, arguments))
        command = shlex.join(["clusterctl", *words])
        typed(self.name, command)
        with spending("clusterctl " + next((word for word in words if not word.startswith("-")), "")):
            done = self.run(["clusterctl", *words], **{"check": False, "timeout": 1200, **options})
        show(done.stdout + done.stderr)
        if code is not None and done.returncode != code:
            raise LabError(f"'{command}' exited with {done.returncode} instead of {code}: {(done.stderr or done.stdout)[-600:]}")
        return done.stdout if "--json" in words else done.stdout + done.stderr

    def apt_install(self, *packages):
        """Only on a bare Debian. The option `installed` of a pair is faster, because its result is cached."""
        self.pair.download(*packages)
        with spending("apt"):
            self.sh(f"apt-get update; {INSTALL} {shlex.join(packages)}")
        self.flush()

    def install_clusterd(self):
        with spending("dpkg"):
            triggers = "--triggers" if self.system.pool else "--no-triggers"  # Those of this machine's many packages are slow.
            self.run(["dpkg", triggers, "--force-unsafe-io", "--install", "/root/clusterd.deb"], timeout=300)
            if self.system.pool:
                self.run(["apt-get", "update"], timeout=300)
        self.flush()

    def start_clusterd(self):
        self.systemctl("enable", "--now", "-q", "clusterd", timeout=300)
        self.flush()

    def group(self, name):
        status = json.loads(self.run(["clusterctl", "--json", "status"]).stdout)
        return next(group for group in status["groups"] if group["name"] == name)
