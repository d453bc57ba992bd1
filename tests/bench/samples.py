"""Where processes spend their processor time, by perf(1)'s samples of the whole machine. Used by profile."""
import collections
import contextlib
import os
import re
import subprocess
import tempfile

from tools import LabError

HERTZ = 1999  # in step with no timer of ours


def part_of(frames):
    """frames: (function, file), the innermost first. In the kernel: the system call; else the library, or the program itself."""
    file = os.path.basename(frames[0][1])
    if not file.startswith("[kernel"):
        return file.split(".so")[0] if ".so" in file or file.startswith("[") else "own code"
    for function, _ in frames:
        if call := re.match(r"__\w+?_sys_(\w+)", function):
            return f"kernel: {call.group(1)}"
    return "kernel: page faults" if any("page_fault" in function for function, _ in frames) else "kernel: other"


@contextlib.contextmanager
def sampled(names, *programs):
    """names: by pid; programs: of processes that come and go. Gives {name: {part: ms}}, which is filled when the block has ended."""
    found = collections.defaultdict(collections.Counter)
    with tempfile.TemporaryDirectory() as folder:
        data = os.path.join(folder, "perf.data")
        # Its command says when sampling has begun, and ends it with its input: also when we are killed.
        with subprocess.Popen(["perf", "record", "-qagN", "-e", "cpu-clock:I", "-F", str(HERTZ), "-o", data, "sh", "-c", "echo; cat"], stdin=subprocess.PIPE, stdout=subprocess.PIPE) as perf:
            if not perf.stdout.readline():
                raise LabError("perf can't sample here; 'perf record -a -e cpu-clock true' says why")
            yield found
        told = subprocess.run(["perf", "script", "-i", data, "--no-inline", "--no-demangle", "-F", "comm,pid,ip,sym,dso"], capture_output=True, text=True, check=True).stdout
    for command, pid, stack in re.findall(r"^(\S.*?) +(\d+) *\n((?:\t.*\n)+)", told, re.M):
        if name := command if command in programs else names.get(int(pid)):
            found[name][part_of(re.findall(r"^\s+\S+ (.*?) \((.*)\)$", stack, re.M))] += 1000 / HERTZ
