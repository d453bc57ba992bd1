"""A client with a real kernel, for cifs and NFS mounts: User-Mode Linux on this machine's own programs, without systemd.

As a program, this runs a command on the client with the given address."""
import os
import pathlib
import shlex
import shutil
import socket
import subprocess
import sys

HERE = pathlib.Path(__file__).resolve().parent
sys.path.append(str(HERE.parent))

from harness.emulators import UserModeLinux, plug_in, require_programs  # noqa: E402
from harness.network import BRIDGE  # noqa: E402
from tools import LabError, children, dies_with_us, end_process, environment, identity, wait_for  # noqa: E402


def ask(address, script, timeout):
    """The exit status and the output of a bash script, which ends at its first error."""
    try:
        with socket.create_connection((address, 7), 20) as connection:
            connection.settimeout(timeout)
            connection.sendall(script.encode())
            connection.shutdown(socket.SHUT_WR)
            with connection.makefile(errors="replace") as reply:
                return int(reply.readline()), reply.read()
    except (OSError, ValueError) as error:
        raise LabError(f"the client did not finish '{script}': {error}") from None


class Program:
    """A command that runs in the background. `output` also works while the client hangs."""

    def __init__(self, client, name, arguments):
        self.client, self.log = client, client.shared / f"{name}.log"
        self.log.write_text("")
        self.pid = int(client.shell(f"setsid {shlex.join(map(str, arguments))} >>/host/{name}.log 2>&1 & echo $!"))

    def output(self):
        return self.log.read_text(errors="replace")

    def signal(self, name):
        self.client.run(["kill", "-s", name, "--", -self.pid], check=False)


class KernelClient:
    """The directory `shared` is /host in the client. All its other changes are lost when it is switched off."""
    memory = "512M"

    def __init__(self, pair, name="client", number=4):
        """Its address is 10.0.0.(10 + number), as for the pair's other machines."""
        self.name, self.number, self.address = name, number, f"10.0.0.{10 + number}"
        self.directory = pathlib.Path(pair.base, name)
        self.shared, self.console = self.directory / "shared", self.directory / "console.log"
        self.kernel = None
        pair.callback(self.power_cut)

    def on(self):
        return self.kernel is not None and self.kernel.poll() is None

    def boot(self):
        """It does nothing if the client is on."""
        if self.on():
            return
        self.shared.mkdir(parents=True, exist_ok=True)
        shutil.copy(HERE / "obey.py", self.shared)
        self._power_on()
        wait_for(f"{self.name} to have booted", lambda: not self.on() or self.run(["true"]), limit=180, every=0.3)
        if not self.on():
            raise LabError(f"{self.name} did not boot:\n{self.console.read_text()[-3000:]}")

    def _power_on(self):
        tap = "tap-" + self.name
        plug_in(tap, BRIDGE)
        command = UserModeLinux(self).command(HERE / "kernel_client_init", [(tap, f"02:79:00:00:00:{self.number:02x}")])
        with self.console.open("ab") as console:
            self.kernel = subprocess.Popen(
                [*command, f"NAME={self.name}", f"ADDRESS={self.address}", f"SHARED={self.shared}"],
                stdin=subprocess.DEVNULL, stdout=console, stderr=console, preexec_fn=dies_with_us, env=environment())

    def power_cut(self):
        if self.on():
            for child in children(self.kernel.pid) or [self.kernel.pid]:
                end_process(identity(child))
            self.kernel.wait(timeout=60)

    def shell(self, script, timeout=300):
        return self.run(["eval", script], timeout=timeout).stdout

    def run(self, arguments, *, input=None, check=True, timeout=120):
        """As that of a Machine, but `stdout` also has the errors."""
        command = shlex.join(map(str, arguments))
        status, output = ask(self.address, command if input is None else f"printf %s {shlex.quote(input)} | {command}", timeout)
        if check and status != 0:
            raise LabError(f"{self.name}: {command}: exit {status}: {output.strip()}")
        return subprocess.CompletedProcess(arguments, status, output, "")

    def write(self, path, text, mode=0o644):
        self.run(["install", "-D", "-m", f"{mode:o}", "/dev/stdin", path], input=text)

    def start(self, name, arguments):
        return Program(self, name, arguments)

    def mount(self, kind, source, path, options):
        require_programs("--system", f"mount.{kind}")
        self.shell(f"mkdir -p {shlex.quote(path)}; {shlex.join(['mount', '-t', kind, '-o', options, source, path])}")

    def entrance(self):
        return ["nsenter", "-t", str(os.getpid()), "-n", "--", sys.executable, "-B", str(HERE / "kernel_client.py"), self.address]


if __name__ == "__main__":
    code, text = ask(sys.argv[1], shlex.join(sys.argv[2:]), 600)
    print(text, end="")
    sys.exit(code)
