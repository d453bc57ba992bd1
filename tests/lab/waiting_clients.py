#!/usr/bin/env python3
"""Clients that wait for a reply that never comes, and their server. Times are CLOCK_BOOTTIME in milliseconds.

  waiting_clients.py serve PORT [ipv4]              accepts connections over IPv4 and IPv6, and keeps them open
  waiting_clients.py wait FILE PORT COUNT ADDRESS…  opens COUNT connections to each address, and 20 more at each SIGUSR1
  waiting_clients.py watch FILE ADDRESS             records when the address appears on this machine

FILE gets one JSON object for each event.
"""
import json
import resource
import select
import signal
import socket
import sys
import time

LATE_CLIENTS = 20
RTMGRP_IPV4_IFADDR, RTM_NEWADDR = 0x10, 20


def record(file, **event):
    file.write(json.dumps({"ms": time.clock_gettime(time.CLOCK_BOOTTIME) * 1000, **event}) + "\n")
    file.flush()


def serve(port, only_ipv4=None):
    held = []
    family = {} if only_ipv4 else {"family": socket.AF_INET6, "dualstack_ipv6": True}
    with socket.create_server(("", int(port)), backlog=4096, **family) as server:
        while True:
            held.append(server.accept())


def wait(path, port, count, *addresses):
    poll, waiting = select.epoll(), {}
    with open(path, "w") as file:
        def connect(each):
            for address in addresses * each:
                connection = socket.create_connection((address, int(port)), timeout=30)
                connection.sendall(b"request")
                waiting[connection.fileno()] = connection
                poll.register(connection, select.EPOLLIN | select.EPOLLONESHOT)
            record(file, connected=len(addresses) * each)

        signal.signal(signal.SIGUSR1, lambda *_: connect(LATE_CLIENTS))
        connect(int(count))
        while True:
            record(file, told=len(poll.poll(maxevents=20_000)))


def watch(path, address):
    with socket.socket(socket.AF_NETLINK, socket.SOCK_RAW, socket.NETLINK_ROUTE) as monitor, open(path, "w") as file:
        monitor.bind((0, RTMGRP_IPV4_IFADDR))
        record(file, watching=address)
        while True:
            message = monitor.recv(65536)
            if int.from_bytes(message[4:6], sys.byteorder) == RTM_NEWADDR and socket.inet_aton(address) in message:
                record(file, added=address)


if __name__ == "__main__":
    most = resource.getrlimit(resource.RLIMIT_NOFILE)[1]
    resource.setrlimit(resource.RLIMIT_NOFILE, (most, most))
    {"serve": serve, "wait": wait, "watch": watch}[sys.argv[1]](*sys.argv[2:])
