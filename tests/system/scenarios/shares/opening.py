"""The first and the last day: the pair gets its share and its writer, and in the end every saved file is compared."""
import collections

from harness.network import SERVICE
from harness.output import announce
from harness.probe import expect
from harness.saved_files import Writer
from scenarios.shares.site import DISK, GROUP, TOP, disable_servers, gets

PACKAGES = {"opening": ("samba", "samba-vfs-modules"), "domain": ("winbind", "libnss-winbind"), "printer": ("cups",),
            "disk": ("quota",)}
SHARE = f"{TOP}/office"


def new_user(name, password="first"):
    """beta has other accounts with the usual first IDs."""
    return (f"adduser --quiet --firstuid 2000 --disabled-login --no-create-home --gecos '' {name}; adduser --quiet {name} office\n"
            + new_password(name, password, "-a"))


def new_password(name, password, option=""):
    return f"printf '{password}\\n{password}\\n' | smbpasswd -s {option} {name}"


def open_office(office):
    for node in office.pair.both:
        disable_servers(node)
    office.pair.setup("--group", GROUP)
    office.settle()
    if not office.has_kernels:
        office.clusterctl("add", "filesystem", DISK, "--mount", TOP, "--group", GROUP, "--protection", "permit", "--yes")
    office.install(PACKAGES["opening"], "smbd")
    office.type("sed -i '/^\\[global\\]/a\\   vfs objects = acl_xattr' /etc/samba/smb.conf\n"
                f"addgroup --quiet --gid 2000 office; install -d -g office -m 2770 {SHARE}\n" + new_user("dora"))
    office.pair.flush()
    office.clusterctl("add", "share", SHARE, "--protocol", "smb", "--address", SERVICE, "--set", "valid-users=@office", "--yes")
    office.client.boot()
    office.client.mount("cifs", f"//{SERVICE}/office", "/mnt/office", "user=dora,password=first")
    writer = office.writers[f"{SHARE}/documents"] = Writer(office.client, "/mnt/office/documents", office.pause_of_writers)
    office.holds("A client connects and creates a file", lambda: gets("OK", "dora", "first", "put - note", text="A note."))
    office.holds("The writer on the cifs mount goes on", lambda: writer.await_saves(3))
    office.all_well()


def expect_intact(writer, node, path):
    writer.stop()
    saved, damaged = writer.records("saved"), writer.damaged(node, path)
    errors = collections.Counter(error for _, _, error in writer.records("failed"))
    announce(f"{path}: {len(saved)} saves have succeeded, and {len(damaged)} documents are damaged. Failed saves: {dict(errors)}")
    expect(saved and not damaged, "intact documents", f"{len(damaged)} damaged ones, such as {list(damaged.items())[:5]}")


def close_office(office):
    for path, writer in office.writers.items():
        expect_intact(writer, office.owner(), path)
    office.all_well()
    office.clusterctl("status")
