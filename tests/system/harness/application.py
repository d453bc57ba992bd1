"""What every application of the test has."""
import urllib.parse
import urllib.request

from harness.package_world import ADDRESSES
from harness.probe import expect


def shell(node, script):
    return node.run(["sh", "-ec", script], timeout=900).stdout


def fetch(address, path, form=None):
    opener = urllib.request.build_opener(urllib.request.ProxyHandler({}))
    data = urllib.parse.urlencode(form).encode() if form else None
    with opener.open(urllib.request.Request(f"http://{address}{path}", data), timeout=60) as response:
        return response.read().decode()


class Application:
    """`write` stores a word, and `read` returns a text with every stored word. The workstation gets the `clients`."""
    packages, clients, units = (), (), ()
    available = ()  # Further packages of the repository, which `protect` may install.
    flushes = False  # Whether a word is on the disk when `write` returns.
    options = ()  # Further arguments of `protect`.

    def __init__(self, world, address):
        self.alpha, self.beta, self.service_address = world["alpha"], world["beta"], address
        self.address, self.words, self.group = ADDRESSES["alpha"], [], self.units[0]
        self.workstation, self.kernel_client = world.workstation, world.kernel_client
        self.domain_controller = world.domain_controller

    def check_jobs(self, owner, standby):
        """Only some have jobs."""

    def owner(self):
        nodes = [node for node in (self.alpha, self.beta) if node.on() and shell(node, "ip address show to " + self.address)]
        expect(nodes, "a node with the address", "none")
        return nodes[0]
