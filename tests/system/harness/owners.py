"""Watches a pair for two owners, without asking clusterd."""
import contextlib
import fcntl
import os
import select
import socket
import struct
import threading
import time

from harness.network import BRIDGE, ip

TUNSETIFF, TAP_WITHOUT_HEADER = 0x400454CA, 0x1002
OWN_MAC = bytes.fromhex("0279000000fd")
ARP = bytes.fromhex("0806 0001 0800 06 04 00")
# An answer names the address that has asked, and so its round. These are the last bytes of those addresses.
ASKERS = range(240, 254)
ROUND_S = 0.05


class OwnerWatch(threading.Thread):
    """It asks by ARP for each address that a node has announced, and looks where the shared disks are mounted.

    An owner that changes can make both nodes answer in one round, but not in two rounds in succession.
    It has its own port, because its answers would otherwise correct the client's neighbour table."""

    def __init__(self, nodes, report):
        super().__init__(daemon=True)
        self.nodes, self.report, self.is_wanted = nodes, report, True
        self.addresses, self.answers, self.error = set(), 0, None
        self.port = os.open("/dev/net/tun", os.O_RDWR)
        fcntl.ioctl(self.port, TUNSETIFF, struct.pack("16sH22x", b"watch", TAP_WITHOUT_HEADER))
        ip(f"link set watch master {BRIDGE} up")

    def run(self):
        earlier = set()
        try:
            while self.is_wanted:
                for asker in ASKERS:
                    doubled = self._addresses_on_both(asker) | self._disks_on_both()
                    for each in doubled & earlier:
                        self.report({"kind": "two-owners", "time": time.time(), "message": f"both nodes have {each}"})
                    earlier = doubled
        except Exception as error:
            self.error = error

    def stop(self):
        self.is_wanted = False
        self.join()
        os.close(self.port)
        if self.error:
            raise self.error

    def _addresses_on_both(self, asker):
        nodes = {bytes.fromhex(node.mac.replace(":", "")): node for node in list(self.nodes.values())}
        for address in self.addresses:
            source = address[:3] + bytes([asker])
            with contextlib.suppress(OSError):  # A scenario may turn the switch off.
                os.write(self.port, b"\xff" * 6 + OWN_MAC + ARP + b"\1" + OWN_MAC + source + bytes(6) + address)
        holders, end = {}, time.monotonic() + ROUND_S
        while self.is_wanted and (left := end - time.monotonic()) > 0 and select.select([self.port], [], [], left)[0]:
            frame = os.read(self.port, 65536)
            node, address = nodes.get(frame[6:12]), frame[28:32]
            if not node or frame[12:21] != ARP or socket.inet_ntoa(address) in ("0.0.0.0", node.address):
                continue
            self.addresses.add(address)
            if frame[:6] == OWN_MAC and frame[21] == 2 and frame[41] == asker:
                holders.setdefault(address, set()).add(node.name)
                self.answers += 1
        return {f"the address {socket.inet_ntoa(address)}" for address, names in holders.items() if len(names) > 1}

    def _disks_on_both(self):
        mounted = [node.mounted_shared_disks() for node in list(self.nodes.values())]
        return {f"mounted {path}" for path in mounted[0] & mounted[1]}
