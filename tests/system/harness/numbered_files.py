"""A client of a share.

numbered_files.py write DIRECTORY LOG     writes numbered files until LOG.stop exists, and logs each acknowledged one
numbered_files.py verify DIRECTORY LOG    fails unless every logged file has its content
"""

import os
import sys
import time
from pathlib import Path


def content(number: int) -> bytes:
    return f"record {number:08}\n".encode() * 256


def write(directory: Path, log: Path) -> None:
    number = 0
    while not log.with_suffix(".stop").exists():
        number += 1
        try:
            with (directory / str(number)).open("wb") as record:
                record.write(content(number))
                record.flush()
                os.fsync(record.fileno())
        except OSError as error:
            print(f"{number} was not acknowledged: {error}", flush=True)
        else:
            with log.open("a") as acknowledged:
                acknowledged.write(f"{number}\n")
        time.sleep(1)
    log.with_suffix(".stop").unlink()


def verify(directory: Path, log: Path) -> None:
    numbers = log.read_text().split()
    damaged = [number for number in numbers if (directory / number).read_bytes() != content(int(number))]
    if damaged or not numbers:
        sys.exit(f"{directory}: of {len(numbers)} acknowledged files, these are damaged: {damaged}")
    print(f"{directory}: all {len(numbers)} acknowledged files are intact")


if __name__ == "__main__":
    {"write": write, "verify": verify}[sys.argv[1]](Path(sys.argv[2]), Path(sys.argv[3]))
