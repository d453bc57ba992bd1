"""Without this, intact files would prove nothing: the power cut of a container must make plain Samba lose saves."""
import pytest

from harness.kernel_client import KernelClient
from harness.output import announce
from harness.saved_files import Writer

SHARE = "[plain]\\n  path = /srv\\n  read only = no\\n  guest ok = yes\\n  force user = root\\n"


@pytest.mark.pair(stage="off", storage="shared-disk")
def test_plain_samba_loses_files(pair):
    server, client, mount = pair.alpha, KernelClient(pair), f"mount {pair.unused_disks[0]} /srv"
    server.boot()
    server.sh(f"printf '{SHARE}' >>/etc/samba/smb.conf; {mount}; systemctl start smbd")
    client.boot()
    client.mount("cifs", f"//{server.address}/plain", "/mnt/plain", "guest")
    writer = Writer(client, "/mnt/plain/documents", 0.01)
    server.sh("sync --file-system /srv")
    writer.await_saves(50)
    writer.stop()
    client.run(["umount", "/mnt/plain"])
    server.power_cut()
    server.boot()
    server.sh(mount)
    damaged = writer.damaged(server, "/srv/documents")
    announce(f"Plain Samba has damaged {len(damaged)} documents in {len(writer.records('saved'))} saves")
    assert damaged
