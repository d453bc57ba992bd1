"""Every kind of quota refuses a real write after a move and after a power cut."""
from harness.output import say
from scenarios.kernels.steps import COMMON, SPARE, app, await_mirror, await_owner, move, output_of, start, succeeds, with_kernels
from scenarios.kernels.stores_group import DATA, VOLUME, add_data

pytestmark = with_kernels("quota", "xfsprogs")
# The mount point's name, the size in MiB, how the disk was made, and the further options of `add filesystem`.
DISKS = (("new", 64, "", "--format ext4 --quota"),
         ("feature", 64, "mkfs.ext4 -q -O quota", ""),
         ("files", 64, "mkfs.ext4 -q", "--options usrquota"),
         ("journalled", 64, "mkfs.ext4 -q", "--options usrjquota=aquota.user,jqfmt=vfsv1"),
         ("xfs", 320, "", "--format xfs --quota"))
# Each directory, and the mount point that setquota needs for it.
PLACES = {f"/srv/{disk[0]}": f"/srv/{disk[0]}" for disk in DISKS} | {"/srv/mirror": "/srv/mirror", DATA: VOLUME}
WRITE = "setpriv --reuid 4000 dd if=/dev/zero bs=1M conv=fsync count={} of={}"


def expect_limits(node, when):
    """Each user has 5 MiB, of which 3 are in use. The second write fails only if that usage is still counted."""
    for place in PLACES:
        node.sh(WRITE.format(1, place + "/user/fits") + f"; rm {place}/user/fits")
        output = output_of(node, WRITE.format(3, place + "/user/excess"))
        assert "Disk quota exceeded" in output, f"{when}, {place} has no limit: {output}"
        node.sh(f"rm {place}/user/excess")
    say(f"{when}, {node.name} refuses the write in {', '.join(PLACES)}")


def set_limits(pair):
    for name, _, maker, options in DISKS:
        if maker:
            pair.alpha.sh(f"{maker} /dev/{name}")
        pair.alpha.clusterctl(f"add filesystem /dev/{name} --mount /srv/{name} --protection permit {options}")
    pair.alpha.clusterctl(f"add mirror {SPARE} --mount /srv/mirror --quota")
    add_data(pair)
    pair.alpha.clusterctl(f"quota on {DATA}/mail")
    assert "Nothing to do" in pair.alpha.clusterctl("quota on stores"), "the repeated command did something"
    for place, mount in PLACES.items():
        pair.alpha.sh(f"setquota -u 4000 0 5M 0 0 {mount}; install -d -o 4000 {place}/user")
        pair.alpha.sh(WRITE.format(3, place + "/user/old"))


def cut_power_after_a_write(pair):
    """A plain quota file does not have the usage of the last seconds."""
    for place in PLACES:
        pair.beta.sh(f"rm {place}/user/old")
    pair.beta.sh("sync; " + "; ".join(WRITE.format(3, place + "/user/old") for place in PLACES))
    pair.beta.power_cut()
    await_owner(pair.alpha)


def test_quotas(pair):
    for name, size, _, _ in DISKS:
        pair.add_disk(f"/dev/{name}", f"{size}M")
    for node in pair.both:
        node.add_own_disk(SPARE, "64M")
    pair.alpha.sh(f"mkdir -p {DATA}/mail")
    start(pair, app())
    set_limits(pair)
    expect_limits(pair.alpha, "at first")
    await_mirror(pair, 2)
    move(pair.beta)
    expect_limits(pair.beta, "after a move")
    cut_power_after_a_write(pair)
    expect_limits(pair.alpha, "after a power cut")


def test_quotas_off(pair):
    pair.add_disk(COMMON, "64M")
    start(pair, app())
    pair.alpha.clusterctl(f"add filesystem {COMMON} --mount /srv/a --format ext4 --protection permit --quota")
    pair.alpha.sh("setquota -u 4000 0 1M 0 0 /srv/a; chmod 777 /srv/a")
    for word in ("off", "on"):
        pair.alpha.clusterctl(f"quota {word} /srv/a")
        is_refused = not succeeds(pair.alpha, WRITE.format(2, "/srv/a/" + word))
        assert is_refused == (word == "on"), f"'quota {word}' has no effect"
