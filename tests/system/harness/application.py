"""What every application of the test has."""
import urllib.parse
import urllib.request

from harness.probe import expect


def fetch(address, path, form=None, timeout=60):
    opener = urllib.request.build_opener(urllib.request.ProxyHandler({}))
    data = urllib.parse.urlencode(form).encode() if form else None
    with opener.open(urllib.request.Request(f"http://{address}{path}", data), timeout=timeout) as response:
        return response.read().decode()


class Application:
    """`write` stores a word, and `read` returns a text with every stored word. The workstation gets the `clients`."""
    packages, clients, units = (), (), ()
    available = ()  # Further packages of the repository, which `protect` may install.
    flushes = False  # Whether a word is on the disk when `write` returns.
    options = ()  # Further arguments of `protect`.
    answers = ""  # For debconf. The installation is then not cached.

    def __init__(self, pair, address):
        self.pair, self.service_address = pair, address
        self.address, self.words, self.group = pair.alpha.address, [], self.units[0]

    alpha = property(lambda self: self.pair.alpha)
    beta = property(lambda self: self.pair.beta)
    workstation = property(lambda self: self.pair.workstation)

    def check_jobs(self, owner, standby):
        """Only some have jobs."""

    def check_protected(self):
        """The application's own checks, after a move to beta and back."""

    def owner(self):
        nodes = [node for node in self.pair.both if node.on() and node.has_address(self.address)]
        expect(len(nodes) == 1, f"one node with {self.address}", [node.name for node in nodes])
        return nodes[0]


def options_for(*kinds):
    """The options of a pair whose alpha has these applications' packages."""
    return {"release": "bare", "on_alpha": tuple(name for kind in kinds if not kind.answers for name in kind.packages),
            "on_workstation": tuple(name for kind in kinds for name in kind.clients),
            "available": tuple(name for kind in kinds for name in (*kind.packages, *kind.available))}
