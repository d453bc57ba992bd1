"""The Debian package, as a newcomer meets it: two containers with a real systemd and nothing of clusterd. Every command of docs/start/tutorial.md, and those of
other pages that say where they are typed, are run as they stand there; between them this looks at what the pages promise, and at the end for what is left."""
import os
import re
import shutil
import stat

import pytest

from harness.manual import blocks_of, play_section, try_block
from harness.network import SERVICE
from harness.output import say
from harness.packages import package_of
from harness.probe import Probe, expect
from harness.setup_steps import ANOTHER, CUT_OFF
from scenarios.containers.web_group import served_all_along
from tools import LabError, run, wait_for

MOST_EXPOSED = 8.6  # of `systemd-analyze security`; what runs for resources inherits the unit's limits, so they can't be tight: a filesystem may need its module
BUNDLED_LIBRARIES = ("/usr/lib/clusterd/lib", "/usr/share/doc/clusterd/licenses/")  # Only the portable package has them.


# ---- the steps

def changes_of(node):
    """What the container has on its disk that this machine hasn't, and in /run; and what it deleted of this machine's. The overlay's upper layer
    has exactly that."""
    new, deleted, upper = set(node.run(["find", "/run", "-xdev"], check=False).stdout.splitlines()), set(), os.path.join(node.disk.filesystem, "up")
    for folder, folders, names in os.walk(upper):
        for name in folders + names:
            path = os.path.join(folder, name)
            there, status = path[len(upper):], os.lstat(path)
            if stat.S_ISCHR(status.st_mode) and status.st_rdev == 0:
                deleted.add(there)
            elif not os.path.lexists(there):
                new.add(there)
    return new, deleted


def put(world, package):
    for node in world.both:
        shutil.copy(package, node.root + "/root/clusterd.deb")


def bare(world):
    package = world.given_package or package_of(world.bin_dir, lists_libraries=True)
    needs = run(["dpkg-deb", "-f", package, "Depends"]).stdout
    expect("libcurl4" in needs, "a dependency on libcurl4, which is loaded and not linked", needs)
    put(world, package)
    revision = run(["dpkg-deb", "-f", package, "Version"]).stdout.rpartition("-")[2]
    world.newer_package = package_of(world.bin_dir, int(revision) + 1)
    world.boot()
    for node in world.nodes.values():
        known = node.run(["dpkg-query", "-W", "clusterd"], check=False)
        expect(known.returncode != 0 and not os.path.exists(node.root + "/usr/sbin/clusterd"), "a machine without clusterd", known.stdout)
        node.before = changes_of(node)


def install(world):
    play_section(world, "Install")
    node = world.alpha
    state = node.run(["systemctl", "is-enabled", "clusterd"], check=False).stdout.strip()
    expect(state == "disabled" and not node.pids("clusterd"), "installed, neither enabled nor started", state)
    verify = node.run(["systemd-analyze", "verify", "clusterd.service"])
    expect(verify.stdout + verify.stderr == "", "systemd-analyze verify to be silent, man pages and all", verify.stdout + verify.stderr)
    overall = node.run(["systemd-analyze", "security", "--no-pager", "clusterd.service"]).stdout.splitlines()[-1]
    exposure = float(re.search(r"\d+\.\d+", overall).group())
    expect(exposure <= MOST_EXPOSED, f"an exposure of at most {MOST_EXPOSED}", overall)
    say(overall.strip())
    same_as_from_source(world, node)


def same_as_from_source(world, node):
    """`cmake --install` puts the same files into the same places; what differs is what only a package needs, or doesn't."""
    stage = os.path.join(world.base, "stage")
    run(["cmake", "--install", os.path.dirname(world.bin_dir), "--prefix", "/usr"], env={"DESTDIR": stage})
    source = {os.path.join("/", os.path.relpath(os.path.join(folder, name), stage)) for folder, _, names in os.walk(stage) for name in names}
    package = {path for path in node.run(["dpkg", "-L", "clusterd"]).stdout.splitlines() if not os.path.isdir(node.root + path)}
    packed = {re.sub(r"\.gz$", "", path) for path in package if not path.startswith(BUNDLED_LIBRARIES)}
    differs = {re.sub(r"\.gz$", "", path) for path in source} ^ packed
    expected = {"/usr/share/doc/clusterd/LICENSE", "/usr/share/doc/clusterd/copyright", "/usr/share/doc/clusterd/changelog", "/usr/share/doc/clusterd/changelog.Debian",
                "/usr/share/lintian/overrides/clusterd", "/etc/default/clusterd", "/etc/pam.d/clusterd", "/usr/libexec/clusterd/apt-hook",
                "/etc/apt/apt.conf.d/80clusterd", "/etc/apt/apt.conf.d/99zz-clusterd", "/etc/needrestart/restart.d/clusterd.service",
                "/etc/needrestart/conf.d/clusterd.conf", "/etc/dpkg/dpkg.cfg.d/clusterd", "/usr/libexec/clusterd/dpkg-hook",
                "/usr/libexec/clusterd/apt-path/dpkg", "/usr/libexec/clusterd/apt-path/ischroot",
                "/etc/ufw/applications.d/clusterd"}
    expect(differs == expected, "the same files from `cmake --install` and from the package", sorted(differs ^ expected))
    say(f"{len(source & packed)} files, the same from `cmake --install` and from the package")


def set_up(world):
    # The package would have started nginx, but these machines already had the package's files.
    for node in world.nodes.values():
        node.systemctl("enable", "--now", "nginx")
    play_section(world, "See the plan")
    with world.expecting(*CUT_OFF):
        play_section(world, "Set up the pair")
    play_section(world, "Move the group")


def by_hand(world):
    """docs/reference/install.md: the pair is dissolved, and set up again without `setup`, with the quorum disk that the manual assumes."""
    play_section(world, "Start again", "reference/setup.md")
    play_section(world, "Set up a cluster manually", "reference/install.md")
    both_up(world)


def pull_the_plug(world):
    """The page's own command, which ends the container; who pushes the power button afterwards is this."""
    probe = Probe(world, SERVICE)
    blocks = blocks_of("start/tutorial.md", "Simulate a power cut")
    expect("--force --force" in blocks[0].commands, "the power cut comes first", blocks[0].commands)
    print(f"   alpha# {blocks[0].commands}", end="", flush=True)
    alpha = world.alpha
    try:
        world.alpha.sh(blocks[0].commands)
    except LabError:
        pass  # it died amid the command, as it should
    alpha.nspawn.wait(timeout=30)
    for block in blocks[1:3]:
        try_block(world, block)
    probe.wait_served("beta")
    result = probe.stop()
    say(f"client: {result['lost']} of {result['requests']} requests lost, blackout {result['blackout_ms']} ms")
    alpha.boot()
    for block in blocks[3:]:
        try_block(world, block)


def upgrade(world):
    """A newer package on both nodes, while a client asks every 10 ms."""
    put(world, world.newer_package)
    wait_for("the last move's connections to finish", lambda: not all(node.pids("nginx") for node in world.nodes.values()), limit=90)
    before = {name: (node.main_pid(), node.pids("clusterd-worker"), node.pids("nginx")) for name, node in world.nodes.items()}
    probe = Probe(world, SERVICE)
    play_section(world, "Upgrade")
    for name, node in world.nodes.items():
        main, worker, nginx = before[name]
        wait_for(f"{name}'s worker to be the new one", lambda: node.pids("clusterd-worker") not in ([], worker), limit=60)
        expect(node.main_pid() == main and node.pids("nginx") == nginx, f"{name}: guard {main} and nginx {nginx} as before", (node.main_pid(), node.pids("nginx")))
        program = node.run(["readlink", f"/proc/{main}/exe"]).stdout.strip()
        expect(program == "/usr/sbin/clusterd", "the guard to run the new program", program)
        version = node.run(["dpkg-query", "-W", "-f", "${Version}", "clusterd"]).stdout
        expect(version.endswith("-2"), "the newer version", version)
    both_up(world)
    served_all_along(probe.watch(3).stop(), "during the upgrade of both nodes")


def both_up(world):
    def look():
        seen = {name: [each["state"] for each in (node.status() or {"nodes": []})["nodes"]] for name, node in world.nodes.items()}
        if any(states != ["up", "up"] for states in seen.values()):
            raise LabError(f"they see {seen}")
        return True
    wait_for("both nodes to see both up", look, limit=60, every=0.1)


def tasks(world):
    """A node is paused, replaced by a bare machine, the cluster gets another quorum disk while it serves, and then other times."""
    play_section(world, "Work on a node", "operate/updates.md")
    world.beta.sh("apt-get purge -y clusterd")
    probe = Probe(world, SERVICE)
    play_section(world, "Replace a node", "operate/recovery.md")
    both_up(world)
    served_all_along(probe.stop(), "while the other node is replaced")
    probe = Probe(world, SERVICE)
    play_section(world, "Replace the quorum disk", "operate/recovery.md")
    served_all_along(probe.watch(3).stop(), "while the quorum disk is replaced")
    quorum = world.beta.status()["quorum"]
    expect((quorum["disk"], quorum["state"]) == (ANOTHER, "ok"), f"the quorum disk {ANOTHER}, ok", quorum)
    probe = Probe(world, SERVICE)
    play_section(world, "Change the timing", "reference/failures.md")
    served_all_along(probe.watch(3).stop(), "while the timing changes")
    play_section(world, "Change what is fixed", "reference/reconfiguring.md")
    both_up(world)
    probe = Probe(world, SERVICE)
    probe.stop()
    permit = world.beta.status()["permit"]
    expect(0 < permit["remaining_ms"] <= 300, "a permit of profile fast", permit)


def remove(world):
    """First `apt remove` and back, on one node: what the administrator made stays. Then the page's purge, and nothing does."""
    node = world.beta
    world.beta.sh("apt-get remove -y clusterd")
    kept = [path for path in ("/etc/clusterd/key", "/etc/clusterd/cluster.xml", "/var/lib/clusterd") if not os.path.exists(node.root + path)]
    expect(not kept, "configuration, key and state stay after `apt remove`", f"{kept} are gone")
    expect(not node.pids("clusterd", "clusterd-worker", "cluster-agent"), "no process of clusterd", node.pids("clusterd", "clusterd-worker", "cluster-agent"))
    world.beta.sh("apt-get install -y ./clusterd.deb && systemctl enable --now clusterd")
    both_up(world)
    play_section(world, "Uninstall")
    for node in world.nodes.values():
        nothing_left(node)


# What isn't clusterd's: logs and caches of apt, dpkg, systemd, ssh and nginx, and backups of the list of groups.
NOT_OURS = re.compile(r"/var/(lib/(dpkg|apt|systemd|nginx|PackageKit)|cache|log|backups|tmp)\b|/run/(?!clusterd|systemd/system)|/etc/(group|gshadow|passwd|shadow|subuid|subgid)-$|/root/\.|"
                      r"/etc/\.pwd\.lock|/etc/rc\d\.d/|/etc/ssh|/var/www/html/index.html|/etc/machine-id")


def nothing_left(node):
    for what, before, now in zip(("no file is left", "no file of others is gone"), node.before, changes_of(node)):
        wrong = sorted(path for path in now - before if not NOT_OURS.match(path))
        expect(not wrong, f"{node.name}: {what}", wrong)
    for what, command in (("process", "pgrep -l 'cluster|nginx'"), ("address", f"ip -br address | grep -F {SERVICE}/"), ("table of nftables", "nft list tables | grep clusterd"),
                          ("cgroup", "find /sys/fs/cgroup -name 'clusterd*' -o -name 'res-*'"), ("group", "getent group clusterd clusterd-admin clusterd-login"),
                          ("unit", "systemctl list-units --all --no-legend 'clusterd*'"), ("drop-in", "find /run/systemd /etc/systemd -name '*clusterd*' ! -path '*/journal/*'")):
        found = node.run(["sh", "-c", command], check=False).stdout.strip()
        expect(not found, f"{node.name}: no {what} is left", found)
    say(f"{node.name}: no file, process, address, nftables table, cgroup, group or unit is left")


STEPS = [
    ("two bare machines", bare),
    ("Install", install),
    ("One command to a running pair", set_up),
    ("Simulate a power cut", pull_the_plug, "takeover"),
    ("Upgrade of both nodes", upgrade),
    ("A pair with a quorum disk, set up manually", by_hand),
    ("Tasks: work on a node, replace it, replace the quorum disk, change what is fixed", tasks),
    ("Removal and purge", remove),
]


@pytest.mark.pair(stage="off")
@pytest.mark.load(2)  # The timing `fast` needs an idle machine.
def test_package(pair):
    pair.add_disk(ANOTHER, "16M")
    pair.play(STEPS)
