"""nginx under `clusterctl setup`, with a local client and one behind the router."""
import contextlib
import http.client

from harness.network import CLIENT, SERVICE, ip
from tools import LabError, run

REMOTE_CLIENT = "192.168.7.9"


def fetch_page(source):
    """The HTTP status that a client with this address gets, or the error."""
    with contextlib.closing(http.client.HTTPConnection(SERVICE, timeout=3, source_address=(source, 0))) as connection:
        try:
            connection.request("GET", "/")
            response = connection.getresponse()
            return response.status if response.read() or response.status != 200 else "an empty page"
        except (OSError, http.client.HTTPException) as error:
            return str(error)


def clients_are_served():
    results = {source: fetch_page(source) for source in (CLIENT, REMOTE_CLIENT)}
    if set(results.values()) != {200}:
        raise LabError(f"the clients get {results}")
    return True


def start_nginx(pair):
    ip(f"address add {REMOTE_CLIENT} dev lo")
    run(["sysctl", "net.ipv4.conf.all.arp_ignore=1", "net.ipv4.conf.all.arp_announce=2"])
    for node in pair.both:
        node.write("/var/www/html/index.html", "The site.\n")
        node.systemctl("enable", "--now", "nginx")
    pair.flush()


def set_up_nginx(pair):
    """The group nginx ends on alpha. It has also run on beta, as after the test of `setup`."""
    start_nginx(pair)
    pair.setup("--service", "nginx", "--finish-connections", "0s")
    for node in (pair.beta, pair.alpha):
        pair.alpha.clusterctl("move", "nginx", node.name)
