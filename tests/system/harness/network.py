"""The site's network. The test itself is its switch, its router and a client."""
import contextlib
import uuid

from tools import run

BRIDGE = "br0"
ROUTER, CLIENT, THIRD, SERVICE = "10.0.0.1", "10.0.0.9", "10.0.0.13", "10.0.0.100"
ADDRESSES = {"alpha": "10.0.0.11", "beta": "10.0.0.12"}


def ip(*commands):
    run(["ip", "-batch", "-"], input="".join(each + "\n" for each in commands))


def make_switch():
    ip("link set lo up", f"link add {BRIDGE} address 02:79:00:00:00:fe type bridge mcast_snooping 0",
       f"address add {CLIENT}/24 dev {BRIDGE}", f"address add {ROUTER}/24 dev {BRIDGE}", f"link set {BRIDGE} up")


@contextlib.contextmanager
def switch_drops(*matches, hook="forward"):
    """The matches are in the language of nftables. The hooks prerouting and postrouting also see the test's own packets."""
    table, rules = f"table bridge fault_{uuid.uuid4().hex}", "".join(f"{match} drop; " for match in matches)
    run(["nft", "-f", "-"], input=f"{table} {{ chain faults {{ type filter hook {hook} priority 0; {rules}}}; }}\n")
    try:
        yield
    finally:
        run(["nft", "delete " + table])


def link_cut(one, other):
    """The two machines reach everything but each other."""
    return switch_drops(f"iifname {one.port} oifname {other.port}", f"iifname {other.port} oifname {one.port}")
