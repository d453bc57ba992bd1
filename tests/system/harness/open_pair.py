"""Keeps the containers of a test up for commands that are typed by hand."""
import pathlib
import shlex
import time

from tools import wait_for


def write_command(path, node):
    path.write_text(f'#!/bin/sh\n[ $# -gt 0 ] || set -- bash\nexec {shlex.join(node.entrance())} "$@"\n')
    path.chmod(0o755)


def keep_open(pair, folder, minutes):
    folder = pathlib.Path(folder)
    folder.mkdir(parents=True, exist_ok=True)
    machines = {node: folder / node.name for node in pair.machines.values() if node.on()}
    for node, command in machines.items():
        write_command(command, node)
    (folder / "open").touch()
    shown = shlex.quote(str(folder))
    print(f"The pair stays up for {minutes:g} minutes, or until you remove {shown}/open.\n"
          f"  {shown}/alpha [COMMAND...]   runs a command there; so do {', '.join(node.name for node in list(machines)[1:])}\n"
          f"  touch {shown}/alpha.off      cuts its power; it boots when you remove the file", flush=True)
    end = time.monotonic() + 60 * minutes

    def is_over():
        for node, command in machines.items():
            is_wanted = not command.with_suffix(".off").exists()
            if node.on() and not is_wanted:
                command.unlink()
                node.power_cut()
            elif is_wanted and not node.on():
                node.boot()
                write_command(command, node)
        return time.monotonic() > end or not (folder / "open").exists()
    try:
        wait_for("the end", is_over, limit=60 * minutes + 60, every=0.5)
    finally:
        for path in (*machines.values(), *folder.glob("*.off"), folder / "open"):
            path.unlink(missing_ok=True)
