"""Installs the console's npm packages, which include the linters for TypeScript and the tools of the browser tests."""
import fcntl
import hashlib
import os

from . import tools

CONSOLE = "clusterd/console"
MODULES = tools.ROOT / CONSOLE / "node_modules"


def install_modules():
    """Runs 'npm ci' unless the packages of the current lock file are installed."""
    with open(MODULES.parent / "package-lock.json", "rb") as lock_file:
        # The lint and the browser tests can start at the same time.
        fcntl.flock(lock_file, fcntl.LOCK_EX)
        installed = MODULES / f".installed-{hashlib.sha256(lock_file.read()).hexdigest()}"
        if not installed.exists():
            tools.output("npm", "ci", "--include=dev", "--prefer-offline", "--prefix", MODULES.parent)
            installed.touch()


def command(name, *options):
    """Returns the command line of a program from those packages."""
    return ("node", os.fspath(MODULES / ".bin" / name), *options)
