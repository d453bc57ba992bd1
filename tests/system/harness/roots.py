"""What a new machine has on its disk: this machine's own files, or a bare Debian with packages that were installed once."""
import fcntl
import os
import pathlib
import shutil
import stat
import tempfile

from harness.bare_root import TOOL, BareRoot, digest, locked
from harness.system_disk import SystemDisk, format_image
from tools import LabError, run

REPOSITORY = "/mnt/debs"
APT_SOURCES = f"deb [trusted=yes] file:{REPOSITORY} ./\n"
INSTALL = "DEBIAN_FRONTEND=noninteractive apt-get install -y --no-install-recommends "
OFFLINE_INSTALL = f"""hostname "$0"; printf '127.0.0.1 localhost\\n127.0.1.1 %s\\n' "$0" >/etc/hosts
exec >&2; ip link set lo up; : >/etc/resolv.conf
printf '#!/bin/sh\\nexit 101\\n' >/usr/sbin/policy-rc.d; chmod +x /usr/sbin/policy-rc.d
apt-get update; {INSTALL} "$@"; rm /usr/sbin/policy-rc.d"""


def inside(root, path):
    """The path below `root`. An absolute link among its directories would lead to the machine that runs the test."""
    whole = pathlib.Path(root, path.lstrip("/"))
    if not whole.parent.resolve().is_relative_to(os.path.realpath(root)):
        raise LabError(f"A symbolic link leads {path} out of the test's machine. Use --release bare.")
    return whole


def make_different(root):
    """Makes beta another machine: it has another time zone, and the IDs that alpha gives to new accounts are taken."""
    files = {name: pathlib.Path(root, "etc", name).read_text() for name in ("passwd", "shadow", "group", "gshadow")}
    users, groups = ({int(line.split(":")[2]) for line in files[name].splitlines()} for name in ("passwd", "group"))
    for number in (*range(100, 130), *range(970, 1005)):
        name = f"other{number}"
        if number not in users:
            files["passwd"] += f"{name}:x:{number}:65534::/nonexistent:/usr/sbin/nologin\n"
            files["shadow"] += f"{name}:!:19000::::::\n"
        if number not in groups:
            files["group"] += f"{name}:x:{number}:\n"
            files["gshadow"] += f"{name}:!::\n"
    for name, text in (files | {"timezone": "Asia/Tokyo\n"}).items():
        pathlib.Path(root, "etc", name).write_text(text)
    run(["ln", "-sf", "/usr/share/zoneinfo/Asia/Tokyo", f"{root}/etc/localtime"])


def use_system_libraries(root):
    """A toolchain in /opt may replace libraries for all programs, but a unit such as Redis's may run only code in /usr/lib."""
    files = [inside(root, str(path.relative_to(root))) for path in root.glob("etc/ld.so.conf.d/*.conf")]
    foreign = [path for path in files if path.is_file() and any(word.startswith("/opt/") for word in path.read_text().split())]
    for path in foreign:
        path.unlink()
    if foreign:
        run(["ldconfig", "-X", "-r", root], timeout=120)


class HostRoot:
    """This machine's files, with all its servers installed, and none enabled. `path` can name another installed system."""
    pool = None

    def __init__(self, path="/"):
        self.path = path

    def new_disk(self, machine, size, _packages, _is_different):
        disk = SystemDisk(machine.directory, self.path)
        format_image(disk.image, size)
        disk.mount()
        root = pathlib.Path(disk.root)
        for path in ("usr/sbin/policy-rc.d", "var/lib/man-db/auto-update"):
            inside(root, path).unlink(missing_ok=True)
        for pattern in ("etc/systemd/system/*.wants/*", "etc/systemd/system/*.requires/*", "etc/rc[0-6].d/*"):
            for link in filter(os.path.islink, root.glob(pattern)):
                inside(root, str(link.relative_to(root))).unlink()
        shutil.rmtree(inside(root, "var/log/journal"), ignore_errors=True)
        use_system_libraries(root)
        # The machines reach no mirror, so apt must not know of newer packages.
        inside(root, "etc/apt/apt.conf.d/99no-sources").write_text(
            'Dir::Etc { sourcelist "/dev/null"; sourceparts "/dev/null"; };\n')
        return disk


class DebianRoot(BareRoot):
    """A bare Debian. Its image and the result of each installation are cached beside it."""

    def new_disk(self, machine, size, packages, is_different):
        disk = SystemDisk(machine.directory)
        run(["cp", "--sparse=always", self._image(size), disk.image], timeout=600)
        disk.mount()
        root = pathlib.Path(disk.root)
        if packages:
            run(["tar", "--xattrs", "--xattrs-include=security.*", "--acls", "--numeric-owner", "-C", root,
                 "-xf", self._installed(machine.name, packages, is_different)], timeout=600)
            for path in (root / "removed").read_text().splitlines():
                run(["rm", "-rf", root / path])
        elif is_different:
            make_different(root)
        (root / "etc/apt/sources.list").write_text(APT_SOURCES)
        (root / "etc/dpkg/dpkg.cfg.d/unsafe-io").unlink()
        machine.devices[REPOSITORY] = str(self.pool)
        return disk

    def _image(self, size):
        image = self.folder / f"{self.path.name}-{size}.img"
        with locked(f"{image}.lock"):
            if not image.exists():
                format_image(f"{image}.draft", size, "-d", self.path)
                os.rename(f"{image}.draft", image)
        return image

    def _installed(self, name, packages, is_different):
        """An archive of what the installation has changed. Its file `removed` names what is gone."""
        archive = self.folder / f"installed-{digest([self.path.name, name, str(is_different), *packages])}.tar"
        with locked(f"{archive}.lock"):
            if not archive.exists():
                # A download would change the repository's index under apt.
                with locked(self.folder / "lock", fcntl.LOCK_SH), tempfile.TemporaryDirectory(dir="/var/tmp") as folder:
                    run(["mount", "-t", "tmpfs", "none", folder])
                    try:
                        changes = self._install_in(pathlib.Path(folder), name, packages, is_different)
                        run(["tar", "--xattrs", "--acls", "-C", changes, "-cf", f"{archive}.draft", "."], timeout=600)
                    finally:
                        run(["umount", "--lazy", folder])
                os.rename(f"{archive}.draft", archive)
        return archive

    def _install_in(self, folder, name, packages, is_different):
        root, changes, work = (folder / each for each in ("root", "changes", "work"))
        for each in (root, changes, work):
            each.mkdir()
        run(["mount", "-t", "overlay", "-o", f"lowerdir={self.path},upperdir={changes},workdir={work},metacopy=off", "none", root])
        if is_different:
            make_different(root)
        (root / "etc/apt/sources.list").write_text(APT_SOURCES)
        run(["unshare", "--net", "--uts", "--ipc", "--pid", "--fork", "--kill-child", "--mount-proc", TOOL, "run",
             "--bind", f"{self.pool}:{REPOSITORY}", root, "sh", "-ec", OFFLINE_INSTALL, name, *packages], timeout=1800)
        whiteouts = [path for path in changes.rglob("*") if stat.S_ISCHR(path.lstat().st_mode) and path.lstat().st_rdev == 0]
        for path in whiteouts:
            path.unlink()
        (changes / "removed").write_text("".join(f"{path.relative_to(changes)}\n" for path in whiteouts) + "removed\n")
        return changes
