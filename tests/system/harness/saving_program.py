"""Runs on a client, and saves documents in the given directory as office programs do, without fsync, until SIGTERM.

It prints "saving NAME DIGEST" before each save, and "saved NAME DIGEST" or "failed NAME ERROR" after it."""
import hashlib
import itertools
import os
import random
import signal
import sys
import time

SIZES = (700, 9_000, 40_000, 150_000)


def save(name, content, is_revision):
    with open(name + ".tmp", "wb") as file:
        file.write(content)
    if is_revision:
        os.rename(name, name + ".bak")
    os.rename(name + ".tmp", name)
    if is_revision:
        os.unlink(name + ".bak")


def try_save(folder, name, is_revision):
    content = random.randbytes(random.choice(SIZES))
    digest = hashlib.md5(content).hexdigest()
    print("saving", name, digest, flush=True)
    try:
        save(f"{folder}/{name}", content, is_revision)
    except OSError as error:
        print("failed", name, error.strerror, flush=True)
        time.sleep(0.3)
        return False
    print("saved", name, digest, flush=True)
    return True


def main(folder, pause):
    signal.pthread_sigmask(signal.SIG_BLOCK, [signal.SIGTERM])  # A signal must not interrupt a save.
    unrevised = []
    for number in itertools.count():
        if try_save(folder, f"document-{number}", False) and number % 2:
            unrevised.append(f"document-{number}")
        if len(unrevised) > 3:
            try_save(folder, unrevised.pop(0), True)
        if signal.sigtimedwait([signal.SIGTERM], pause):
            print("ended", flush=True)
            return


main(sys.argv[1], float(sys.argv[2]))
