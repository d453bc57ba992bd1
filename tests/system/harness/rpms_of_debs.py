"""Runs in a node, and turns its Debian packages into RPM packages of the same files, without their scripts.

    rpms_of_debs.py FOLDER NAME...

The named packages go into FOLDER/system. Both nodes have their files, so only the settings have contents. The others are whole,
and go into FOLDER/repository."""
import collections
import os
import re
import shutil
import subprocess
import sys
import tempfile

RENAMED = {"cron": "cronie"}
MOVED = {"/usr/sbin/cron": "/usr/sbin/crond",
         **{f"/usr/lib/systemd/system/{old}.service": f"/usr/lib/systemd/system/{new}.service"
            for old, new in (("cron", "crond"), ("smbd", "smb"), ("nmbd", "nmb"))}}
LEFT_OUT = re.compile(r"^/(s?bin|lib\w*|\.|usr/share/(doc|man|locale)/.*|(proc|sys|dev|run|tmp|mnt)\b.*)$|[^\w/.+@:,=-]")


def output(*command):
    return subprocess.run(command, check=True, stdout=subprocess.PIPE, text=True).stdout


def stage(name, root, is_whole):
    """Returns the lines of %files."""
    lines = set()
    for listed in output("dpkg-query", "--listfiles", name).splitlines():
        path = os.path.join(os.path.realpath(os.path.dirname(listed)), os.path.basename(listed))
        path = MOVED.get(path, path)
        if LEFT_OUT.search(listed) or not os.path.lexists(path):
            continue
        is_directory, is_setting = os.path.isdir(path) and not os.path.islink(path), path.startswith("/etc/")
        os.makedirs(root + (path if is_directory else os.path.dirname(path)), exist_ok=True)
        if is_directory:
            shutil.copymode(path, root + path)
        elif not os.path.lexists(root + path):
            has_contents = is_whole or is_setting or os.path.islink(path)
            shutil.copy(path if has_contents else "/etc/resolv.conf", root + path, follow_symlinks=False)
        lines.add(("%dir " if is_directory else "%config(noreplace) " if is_setting else "") + path)
    return sorted(lines)


def convert(source, packages, folder, is_whole):
    with tempfile.TemporaryDirectory() as work:
        spec = [f"Name: {source}-source", "Version: 1", "Release: 1", "Summary: Test", "License: MIT", "%description"]
        for name, needs in packages.items():
            option = "-n " + RENAMED.get(name, name)
            spec += [f"%package {option}", "Summary: Test", "AutoReqProv: no", *(f"Requires: {each}" for each in needs),
                     f"%description {option}", f"%files {option}", *stage(name, work + "/root", is_whole)]
        with open(work + "/spec", "w", encoding="utf-8") as file:
            file.write("\n".join(spec) + "\n")
        output("rpmbuild", "--quiet", "-bb", "--buildroot", work + "/root", "-D", f"_rpmdir {folder}", work + "/spec")


def main(folder, *system):
    listing = output("dpkg-query", "--show", "--showformat=${Package} ${source:Package} ${Depends}, ${Pre-Depends}\n")
    rows = [line.split(" ", 2) for line in listing.splitlines()]
    names, sources = {row[0] for row in rows}, collections.defaultdict(dict)
    for name, source, depends in rows:
        needs = names.intersection(re.findall(r"(?:^|, )([\w.+-]+)", depends)) - RENAMED.keys()
        sources[source, name not in system][name] = needs
    for (source, is_whole), packages in sources.items():
        convert(source, packages, f"{folder}/{'repository' if is_whole else 'system'}", is_whole)


if __name__ == "__main__":
    main(*sys.argv[1:])
