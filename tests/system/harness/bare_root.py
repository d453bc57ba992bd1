"""A bare root of a Debian release, and a local repository for it. Both are cached, and several runs can share them."""
import contextlib
import fcntl
import hashlib
import os
import pathlib
import platform
import re
import shutil

from tools import run

CACHE = pathlib.Path("/var/cache/clusterd-tests/bare")
TOOL = pathlib.Path(__file__).resolve().parents[2] / "distributions/root"
RELEASES = ("bookworm", "trixie")
# What a machine needs to boot and to be reached, and what our package depends on.
PACKAGES = ("systemd systemd-sysv dbus openssh-server tzdata netbase iproute2 nftables procps libcurl4 libpq5 libsodium23 libmnl0 "
            "libnl-route-3-200").split()
# Their names change with the release, so the machine that has built the programs supplies them.
VERSIONED_LIBRARIES = re.compile(r"=> (/\S+/lib(?:boost_json|fmt|tinyxml2|sgutils2|prometheus-cpp-core)\S+)")
APT = ["apt-get", "-qy", "--no-install-recommends", "-oDir::State::lists=/mnt/lists", "-oDir::Cache=/mnt/cache",
       "-oDir::Cache::archives=/mnt/pool", "-oDir::Cache::pkgcache=pkgcache.bin", "-oDebug::NoLocking=1",
       "-oAPT::Sandbox::User=root"]


def own_release():
    """The programs need a C library that is as new as that of the machine that has built them."""
    name = platform.freedesktop_os_release().get("VERSION_CODENAME")
    return name if name in RELEASES else RELEASES[-1]


def digest(words):
    return hashlib.sha256(" ".join(sorted(words)).encode()).hexdigest()[:12]


@contextlib.contextmanager
def locked(path, kind=fcntl.LOCK_EX):
    with open(path, "w", encoding="ascii") as lock:
        fcntl.flock(lock, kind)
        yield


class BareRoot:
    """`path` is the root, which must not be changed. `pool` is a flat repository with everything that was downloaded."""

    def __init__(self, release, bin_dir):
        self.release, self.folder = release, CACHE / release
        self.pool = self.folder / "apt/pool"
        programs = [f"{bin_dir}/{name}" for name in ("clusterctl", "clusterd-worker", "cluster-agent", "clusterd-disk")]
        self.libraries = set(VERSIONED_LIBRARIES.findall(run(["ldd", *programs]).stdout))
        self.path = self.folder / ("root-" + digest([*PACKAGES, *self.libraries]))

    def _locked(self):
        for name in ("apt/lists/partial", "apt/cache", "apt/pool/partial", "downloaded"):
            (self.folder / name).mkdir(parents=True, exist_ok=True)
        return locked(self.folder / "lock")

    def _run(self, root, *command):
        run([TOOL, "run", "--bind", f"{self.folder}/apt:/mnt", root, "env", "DEBIAN_FRONTEND=noninteractive", *command],
            timeout=1800)

    def create(self):
        if self.path.exists():
            return
        with self._locked():
            base, draft = self.folder / "base", self.folder / "draft"
            if self.path.exists():
                return
            shutil.rmtree(draft, ignore_errors=True)
            if not base.exists():
                run([TOOL, "create", self.release, draft], timeout=1800, env=download_settings())
                draft.rename(base)
            run(["cp", "-a", base, draft], timeout=600)
            self._install(draft)
            self._index()
            draft.rename(self.path)

    def _install(self, root):
        (root / "etc/dpkg/dpkg.cfg.d/no-manuals").write_text("path-exclude /usr/share/man/*.gz\npath-exclude /usr/share/locale/*\n")
        policy = root / "usr/sbin/policy-rc.d"
        policy.write_text("#!/bin/sh\nexit 101\n")
        policy.chmod(0o755)
        self._run(root, *APT, "update")
        # Unstable has a later libsodium, so it runs only the portable package, which brings its own.
        self._run(root, *APT, "install", *(name for name in PACKAGES if (self.release, name) != ("sid", "libsodium23")))
        policy.unlink()
        folder = next(root.glob("usr/lib/*/libc.so.6")).parent
        for library in self.libraries:
            shutil.copy(library, folder)
        self._run(root, "sh", "-ec", "ldconfig; systemctl enable systemd-networkd\n"
                  "rm -f /var/lib/apt/lists/*_* /var/cache/apt/*.bin")

    def download(self, packages):
        """Adds the packages to the pool, with all that they need beyond the root's."""
        mark = self.folder / "downloaded" / digest([self.path.name, *packages])
        if mark.exists():
            return
        with self._locked():
            # The lists may be older than the mirror's packages.
            script = '"$@" install -d $0 || { "$@" update; "$@" install -d $0; }'
            self._run(self.path, "sh", "-ec", script, " ".join(packages), *APT)
            self._index()
            mark.touch()

    def _index(self):
        index = self.pool / "Packages"
        text = index.read_text() if index.exists() else ""
        known = set(re.findall(r"^Filename: \./(.*)$", text, re.M))
        new = [package for package in sorted(self.pool.glob("*.deb")) if package.name not in known]
        for package in new:
            content = package.read_bytes()
            text += (f"{run(['dpkg-deb', '--field', package]).stdout}Filename: ./{package.name}\nSize: {len(content)}\n"
                     f"SHA256: {hashlib.sha256(content).hexdigest()}\n\n")
        if new:  # An apt that is running in another scenario fails if the index is replaced.
            index.with_name("draft").write_text(text)
            index.with_name("draft").rename(index)


def download_settings():
    return {name: value for name, value in os.environ.items() if name == "DEBIAN_MIRROR" or name.lower().endswith("_proxy")}
