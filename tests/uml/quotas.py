"""Every kind of quota refuses a real write after a move and after a power cut."""
from machines import wait_for
from pair import DATA, VOLUME, expect, new_image, new_pair, say
from shared_disks import IDLE, require_programs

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
        node.run(WRITE.format(1, place + "/user/fits") + f"; rm {place}/user/fits")
        output = node.attempt(WRITE.format(3, place + "/user/excess"))[1]
        expect("Disk quota exceeded" in output, f"{when}, {place} has no limit: {output}")
        node.run(f"rm {place}/user/excess")
    say(f"{when}, {node.name} refuses the write in {', '.join(PLACES)}")


def set_limits(pair):
    for letter, (name, _, maker, options) in zip("defgh", DISKS):
        if maker:
            pair.alpha.run(f"{maker} /dev/ubd{letter}")
        pair.show(f"add filesystem /dev/ubd{letter} --mount /srv/{name} --protection permit {options}")
    pair.show("add mirror /dev/ubdc --mount /srv/mirror --quota")
    pair.add_data()
    pair.show(f"quota on {DATA}/mail")
    expect("Nothing to do" in pair.show("quota on stores"), "the repeated command did something")
    for place, mount in PLACES.items():
        pair.alpha.run(f"setquota -u 4000 0 5M 0 0 {mount}; install -d -o 4000 {place}/user")
        pair.alpha.run(WRITE.format(3, place + "/user/old"))


def cut_power_after_a_write(pair):
    """A plain quota file does not have the usage of the last seconds."""
    for place in PLACES:
        pair.beta.run(f"rm {place}/user/old")
    pair.beta.run("sync; " + "; ".join(WRITE.format(3, place + "/user/old") for place in PLACES))
    pair.beta.cut_power()
    pair.await_owner(pair.alpha)


def quotas(arguments):
    require_programs("setquota", "mkfs.xfs")
    with new_pair(arguments.bin, resources=IDLE, permit_s=12, spare_disk=64 << 20) as pair:
        images = [new_image(pair.room / f"{name}.disk", size << 20) for name, size, _, _ in DISKS]
        for node in pair.nodes:
            node.disks += images
        pair.start()
        set_limits(pair)
        expect_limits(pair.alpha, "at first")
        wait_for("both mirrors", lambda: pair.beta.run("cat /proc/drbd").count("UpToDate/UpToDate") == 2, 300, 2)
        wait_for("the move", lambda: pair.alpha.succeeds("clusterctl move app beta"), 120, 3)
        expect_limits(pair.beta, "after a move")
        cut_power_after_a_write(pair)
        expect_limits(pair.alpha, "after a power cut")


def quotas_off(arguments):
    require_programs("setquota")
    with new_pair(arguments.bin, resources=IDLE, permit_s=12, shared_disk=64 << 20) as pair:
        pair.start("true")
        pair.show("add filesystem /dev/ubdc --mount /srv/a --format ext4 --protection permit --quota")
        pair.alpha.run("setquota -u 4000 0 1M 0 0 /srv/a; chmod 777 /srv/a")
        for word in ("off", "on"):
            pair.show(f"quota {word} /srv/a")
            is_refused = not pair.alpha.succeeds(WRITE.format(2, "/srv/a/" + word))
            expect(is_refused == (word == "on"), f"'quota {word}' has no effect")
