"""Without this, intact files would prove nothing: the power cut of a container must make plain Samba lose saves."""
import os

from harness.application import shell
from harness.machine import Loop
from harness.probe import expect
from harness.protect_steps import INSTALL, announce
from harness.saved_files import Writer
from tools import run

SHARE = "[plain]\\n  path = /srv\\n  read only = no\\n  guest ok = yes\\n  force user = root\\n"


def plain_samba_loses_files(office):
    world, server = office.world, office.world.workstation
    if world.has_kernels:
        office.skipped["Plain Samba loses saves in a power cut"] = "the nodes have page caches of their own"
        return
    image = os.path.join(world.base, "plain.img")
    run(["mkfs.ext4", "-q", image, "256M"])
    world.loops.append(Loop(image))
    server.devices["/dev/plain"] = world.loops[-1].device
    server.boot()
    shell(server, f"apt-get update; {INSTALL} samba; printf '{SHARE}' >>/etc/samba/smb.conf\n"
          "mount /dev/plain /srv; systemctl restart smbd")
    office.client.mount("cifs", f"//{server.address}/plain", "/mnt/plain", "guest")
    writer = Writer(office.client, "/mnt/plain/documents", 0.01)
    shell(server, "sync --file-system /srv")
    writer.await_saves(50)
    writer.stop()
    office.client.run(["umount", "/mnt/plain"])
    server.power_cut()
    server.down()
    server.boot()
    shell(server, "mount /dev/plain /srv")
    damaged = writer.damaged(server, "/srv/documents")
    server.power_off()
    announce(f"Plain Samba has damaged {len(damaged)} documents in {len(writer.records('saved'))} saves")
    office.check("Plain Samba loses saves in a power cut", lambda: expect(damaged, "damaged documents", "none"))
