"""Clients of the lab's nginx that never retry: steady_clients.py FILE COUNT ADDRESS...

COUNT connections to each address are opened and left idle. Meanwhile, short requests follow each other. At SIGUSR1, each idle
connection sends its request. FILE gets a line of JSON with all counts ten times a second."""
import collections
import json
import resource
import select
import signal
import socket
import sys
import threading
import time


def repeated_syns():
    """The count is for the whole network namespace."""
    with open("/proc/net/netstat") as file:
        names, values = file.readline().split(), file.readline().split()
    return int(values[names.index("TCPSynRetrans")])


def ask(connection):
    """Returns the name of the node that has answered."""
    try:
        with connection, connection.makefile("rb") as reply:
            connection.sendall(b"GET / HTTP/1.0\r\n\r\n")
            return reply.read().split()[-1].decode()
    except (OSError, IndexError):
        return "failed"


def keep_asking(address, answers):
    while True:
        began = time.monotonic()
        try:
            answer = ask(socket.create_connection((address, 80), timeout=10))
        except OSError:
            answer = "failed"
        answers.append((answer, time.monotonic() - began))
        time.sleep(0.002)


def main(path, count, *addresses):
    signal.pthread_sigmask(signal.SIG_BLOCK, [signal.SIGUSR1])
    resource.setrlimit(resource.RLIMIT_NOFILE, (resource.getrlimit(resource.RLIMIT_NOFILE)[1],) * 2)
    idle = [socket.create_connection((address, 80), timeout=10) for address in addresses for _ in range(int(count))]
    ended = select.epoll()
    for connection in idle:
        ended.register(connection, select.EPOLLIN)
    answers, short, long, worst, syns = collections.deque(), collections.Counter(), {}, 0, repeated_syns()
    for address in addresses:
        threading.Thread(target=keep_asking, args=(address, answers), daemon=True).start()
    with open(path, "w", buffering=1) as file:
        while True:
            if signal.sigtimedwait([signal.SIGUSR1], 0.1):
                long = collections.Counter(map(ask, idle))
            while answers:
                answer, seconds = answers.popleft()
                short[answer] += 1
                worst = max(worst, seconds)
            print(json.dumps({"short": short, "long": long, "reset": len(ended.poll(0, len(idle) + 1)), "worst_ms": worst * 1000,
                              "repeated_syns": repeated_syns() - syns}), file=file)


if __name__ == "__main__":
    main(*sys.argv[1:])
