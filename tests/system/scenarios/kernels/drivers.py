"""The tests of tests/vm, each of which runs in a single virtual machine on this machine's own programs."""
import os
import subprocess

import pytest

from harness import TOP
from harness.emulators import require_programs
from tools import dies_with_us

NAMES = "scsi_disk multipath slow_disks races nfs_file nfs_races kernel_nfs ipvs storage watchdog".split()


@pytest.mark.load(1)
@pytest.mark.system("QEMU")
@pytest.mark.parametrize("name", NAMES)
def test_guest(bin_dir, name):
    require_programs("--vm", "qemu-system-x86_64", "iscsid")
    tree = os.path.dirname(bin_dir)
    arguments = {"kernel_nfs": [f"{tree}/tests/unit_resources"], "ipvs": [bin_dir], "storage": [bin_dir]}.get(name, [])
    subprocess.run(["unshare", "--pid", "--fork", "--kill-child", f"{TOP}/tests/vm/run", "env", f"CLUSTERD_BUILD={tree}",
                    f"{TOP}/tests/vm/{name}", *arguments],
                   env=os.environ | {"VM_SYSTEMD": "yes" * (name == "storage")}, preexec_fn=dies_with_us, check=True)
