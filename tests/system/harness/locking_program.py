"""Runs on an NFS client. It writes under a lock, and a second thread creates files. Linux fails a write whose lock is lost.

Each line of the output is "locked", "wrote", "failed ERROR", or "created SECONDS" with the time since the previous file."""
import fcntl
import itertools
import os
import sys
import threading
import time


def report(text):
    os.write(1, f"{text}\n".encode())


def repeat(action):
    for number in itertools.count():
        try:
            action(number)
        except OSError as error:
            report(f"failed {error}")
        time.sleep(0.25)


def main(path):
    held = os.open(path, os.O_RDWR | os.O_CREAT | os.O_SYNC)
    fcntl.lockf(held, fcntl.LOCK_EX)
    report("locked")
    times = [time.monotonic()]

    def write(number):
        os.pwrite(held, b"%12d" % number, 0)
        report("wrote")

    def create(number):
        os.close(os.open(f"{path}.{number}", os.O_WRONLY | os.O_CREAT))
        times.append(time.monotonic())
        report(f"created {times[-1] - times.pop(0):.2f}")
    threading.Thread(target=repeat, args=(create,), daemon=True).start()
    repeat(write)


main(sys.argv[1])
