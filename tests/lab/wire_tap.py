"""Records what the two nodes send to each other, as somebody on the switch would see it."""
import collections
import ipaddress
import socket
import struct
import threading

ETH_P_ALL, TUNNEL_PORT = 3, 7784


class WireTap:
    """`clear` has the payloads of TCP by port. `tunnelled` counts the tunnel's bytes by network, such as "10.78.0" or "IPv6"."""

    def __init__(self, addresses):
        """It listens in the caller's network namespace, to the packets between these addresses."""
        self._addresses = {ipaddress.ip_address(each).packed for each in addresses}
        self._socket = socket.socket(socket.AF_PACKET, socket.SOCK_DGRAM, socket.htons(ETH_P_ALL))
        self._socket.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 32 << 20)
        self._socket.settimeout(0.2)
        self._ends = threading.Event()
        self._thread = threading.Thread(target=self._listen)
        self.forget()

    def __enter__(self):
        self._thread.start()
        return self

    def __exit__(self, *_):
        self._ends.set()
        self._thread.join()
        self._socket.close()

    def forget(self):
        self.clear, self.tunnelled = collections.defaultdict(bytearray), collections.Counter()

    def _listen(self):
        while not self._ends.is_set():
            try:
                packet, (_, protocol, kind, *_) = self._socket.recvfrom(1 << 16)
            except TimeoutError:
                continue
            if kind != socket.PACKET_OUTGOING:
                continue
            if protocol == 0x86DD and {packet[8:24], packet[24:40]} <= self._addresses:
                self._take(packet[6], "IPv6", packet[40:])
            if protocol == 0x0800 and {packet[12:16], packet[16:20]} <= self._addresses:
                self._take(packet[9], socket.inet_ntoa(packet[16:20]).rpartition(".")[0], packet[(packet[0] & 15) * 4:])

    def _take(self, protocol, network, segment):
        ports = struct.unpack_from("!HH", segment)
        if protocol == socket.IPPROTO_UDP and TUNNEL_PORT in ports:
            self.tunnelled[network] += len(segment)
        if protocol == socket.IPPROTO_TCP:
            for port in ports:
                self.clear[port] += segment[(segment[12] >> 4) * 4:]
