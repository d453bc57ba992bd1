"""Shared by the compatibility tests: a lab (tests/lab) that is cleaned up afterwards, and a way to run a test as a program."""
import contextlib
import json
import os
import pathlib
import shutil
import sys

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parent.parent / "lab"))

import config as lab_config  # noqa: E402
from runner import tell_what_is_there  # noqa: E402
from tools import PATH, LabError, Skip, run, wait_for  # noqa: E402
from witness_servers import Server  # noqa: E402
from world import Lab, come_first, end_on_signals  # noqa: E402

__all__ = ["LabError", "Server", "Skip", "api_socket", "clusterctl", "json_lines", "lab_config", "main", "new_lab", "require",
           "run", "wait_for", "PATH"]


def require(*programs):
    """Skips the test unless the lab can run here and these programs are installed."""
    if os.geteuid() != 0:
        raise Skip("root is needed to create network namespaces")
    missing = [name for name in ("ip", "nft", "nsenter", "unshare", *programs) if not shutil.which(name, path=PATH)]
    if missing:
        raise Skip(f"not installed: {', '.join(missing)} (run 'sudo packaging/install-deps')")
    tried = run(["unshare", "--net", "--mount", "--pid", "--uts", "--fork", "true"], check=False)
    if tried.returncode != 0:
        raise Skip(f"namespaces cannot be created: {tried.stderr.strip()}")


@contextlib.contextmanager
def new_lab(bin_dir, *, disk, xml):
    """Two nodes on which clusterd is not started yet. If the block fails, the ends of their logs are printed."""
    lab = Lab(bin_dir, disk=disk, xml=xml)
    try:
        yield lab.up()
    except Exception:
        tell_what_is_there(lab)
        raise
    finally:
        clean = lab.down()
    if not clean:
        raise LabError(f"the lab in {lab.base} could not be removed")


def api_socket(node):
    return f"/proc/{node.init[0]}/root/run/clusterd/clusterd.sock"


def clusterctl(node, *arguments, check=True):
    """The output of clusterctl for a node. It runs outside the node's namespaces and cgroup, which take long to enter."""
    return run([node.program("clusterctl"), "--socket", api_socket(node), *arguments], check=check).stdout


def json_lines(text):
    return [json.loads(line) for line in text.splitlines()]


def main(name, function):
    """Runs the function and exits with 0 (passed), 1 (failed) or 77 (skipped)."""
    sys.stdout.reconfigure(line_buffering=True)
    end_on_signals()
    come_first()
    try:
        function()
    except Skip as reason:
        print(f"SKIPPED {name}: {reason}")
        sys.exit(77)
    except LabError as error:
        sys.exit(f"FAILED {name}: {error}")
