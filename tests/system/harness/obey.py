"""Runs in the machine of kernel_client.py. A connection sends a script, and gets its exit status and its output."""
import _thread
import os
import socket

ENVIRONMENT = {"PATH": "/usr/sbin:/usr/bin:/sbin:/bin", "HOME": "/root"}


def serve(connection):
    with connection, connection.makefile("rb") as request, open(os.memfd_create("output"), "rb") as output:
        streams = [(os.POSIX_SPAWN_OPEN, 0, "/dev/null", os.O_RDONLY, 0)]
        streams += [(os.POSIX_SPAWN_DUP2, output.fileno(), stream) for stream in (1, 2)]
        child = os.posix_spawn("/bin/bash", ["bash", "-ec", request.read()], ENVIRONMENT, file_actions=streams, setsid=True)
        status = os.waitstatus_to_exitcode(os.waitpid(child, 0)[1])
        connection.sendall(b"%d\n" % status + os.pread(output.fileno(), 1 << 24, 0))


with open("/proc/self/oom_score_adj", "w", encoding="ascii") as score:
    score.write("-500")
server = socket.create_server(("", 7))
while True:
    _thread.start_new_thread(serve, (server.accept()[0],))
