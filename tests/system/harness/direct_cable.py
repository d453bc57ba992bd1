"""A cable without a switch between two machines with kernels. Its addresses go with the carrier, as under systemd-networkd."""
import contextlib
import threading

from harness.network import ip

SWITCH = "direct"
# User-Mode Linux does not notice a carrier, so a file stands for it. The loop starts no program until that changes.
FOLLOWER = """ip link set eth1 up; mkfifo /dev/never
follow_carrier() {{
    had=delete
    until read -t 0.1 <>/dev/never; do
        [[ -e /host/carrier ]] && has=add || has=delete
        [[ $has == "$had" ]] || ip address $has {address}/24 dev eth1 || true
        had=$has
    done
}}
follow_carrier &
"""


def direct_address(node):
    return f"192.168.50.{node.number}"


class DirectCable(threading.Thread):
    """Both ends have a carrier while it is plugged in, and both machines are on."""

    def __init__(self, pair):
        super().__init__(daemon=True)
        self.pair, self.pullers, self.has_ended = pair, [], threading.Event()
        ip(f"link add {SWITCH} type bridge", f"link set {SWITCH} up")
        for node in pair.both:
            self.plug_in(node)
        self.start()
        pair.callback(self.join)
        pair.callback(self.has_ended.set)

    def plug_in(self, node):
        """The machine must be off."""
        node.switches.append(SWITCH)
        node.at_boot += "\n" + FOLLOWER.format(address=direct_address(node))

    @contextlib.contextmanager
    def without_carrier(self):
        self.pullers.append(None)
        try:
            yield
        finally:
            self.pullers.pop()

    def run(self):
        while not self.has_ended.wait(0.1):
            has_carrier = not self.pullers and all(node.on() for node in self.pair.both)
            for file in (node.shared / "carrier" for node in self.pair.both):
                if has_carrier != file.exists():
                    file.touch() if has_carrier else file.unlink()
