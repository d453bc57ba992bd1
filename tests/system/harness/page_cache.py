"""A container shares the kernel, which writes its page cache out when it dies. This makes a power cut lose that cache."""
import contextlib
import fcntl
import os
import pathlib
import re
import struct

SHUTDOWN, NO_LOG_FLUSH = 0x8004587D, struct.pack("I", 2)  # ext4 and XFS have the same request.


def open_disk_filesystems(pid):
    """One directory of each filesystem that the process has mounted from a loop device."""
    found = {}
    with contextlib.suppress(OSError):
        for line in pathlib.Path(f"/proc/{pid}/mountinfo").read_text().splitlines():
            _, _, device, _, place = line.split()[:5]
            if not device.startswith("7:") or device in found or line.partition(" - ")[2].split()[0] not in ("ext4", "xfs"):
                continue
            place = re.sub(r"\\([0-7]{3})", lambda code: chr(int(code[1], 8)), place)
            with contextlib.suppress(OSError):
                directory = os.open(f"/proc/{pid}/root{place}", os.O_RDONLY | os.O_DIRECTORY)
                if os.fstat(directory).st_dev == os.makedev(*map(int, device.split(":"))):
                    found[device] = directory
                else:
                    os.close(directory)  # Another mount covers it.
    return found.values()


def shut_down(directory):
    """Stops the filesystem of an open directory without a flush, and closes the directory."""
    fcntl.ioctl(directory, SHUTDOWN, NO_LOG_FLUSH)
    os.close(directory)
