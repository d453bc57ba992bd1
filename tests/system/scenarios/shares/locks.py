"""An NFS export with the default settings, and a client that holds a lock."""
from harness.kernel_client import KernelClient
from harness.network import SERVICE
from harness.probe import expect
from harness.saved_files import Writer
from scenarios.shares.site import GROUP, TOP, has_resource_capability
from tools import wait_for

EXPORT = f"{TOP}/projects"
HOLDER = """import fcntl, os, time
file = os.open("/mnt/projects/locked", os.O_RDWR | os.O_CREAT | os.O_SYNC)
fcntl.lockf(file, fcntl.LOCK_EX)
while True:
    os.pwrite(file, b"held", 0)
    print("written", flush=True)
    time.sleep(1)
"""
RIVAL = """import fcntl
try:
    fcntl.lockf(open("/mnt/projects/locked", "r+"), fcntl.LOCK_EX | fcntl.LOCK_NB)
    print("granted")
except BlockingIOError:
    print("refused")
"""
SOON_S = 60  # Less than a grace period that runs to its end.


def mount(office, client):
    client.mount("nfs4", f"{SERVICE}:{EXPORT if office.has_kernels else '/projects'}", "/mnt/projects", "defaults")


def lock_is_held(office, holder, rival):
    """Linux answers each write with EIO once it has lost the lock, and the holder then ends."""
    before = holder.output().count("written")
    wait_for("the holder to write", lambda: holder.output().count("written") > before + 1 or "Error" in holder.output(),
             limit=SOON_S, every=0.2)
    expect("Error" not in holder.output(), "no error", holder.output().splitlines()[-1])
    mount(office, rival)
    try:
        answer = rival.run(["python3", "-BIS", "-c", RIVAL]).stdout.strip()
    finally:
        rival.run(["umount", "/mnt/projects"])
    expect(answer == "refused", "another client to be refused", answer)


def day(office):
    rival = KernelClient(office.pair, "client2", 6)
    rival.boot()
    if office.has_kernels:
        office.install(["nfs-kernel-server"], "nfs-server")
    else:
        office.install(["nfs-ganesha", "nfs-ganesha-vfs"], "nfs-ganesha")
    if not office.has_kernels and office.pair.system.release != "bookworm" and not has_resource_capability():
        office.type("echo 'NFS_CORE_PARAM { Allow_Set_Io_Flusher_Fail = true; }' >>/etc/ganesha/ganesha.conf\n"
                    "systemctl restart nfs-ganesha")
    office.type(f"install -d -m 1777 {EXPORT}")
    office.clusterctl("add", "share", EXPORT, "--protocol", "nfs", "--clients", "10.0.0.0/24", "--address", SERVICE, "--yes")
    mount(office, office.client)
    holder = office.client.start("holder", ["python3", "-BIS", "-c", HOLDER])
    writer = Writer(office.client, "/mnt/projects/documents", office.pause_of_writers)
    office.writers[f"{EXPORT}/documents"] = writer
    office.holds("The writer on the NFS mount goes on soon", lambda: writer.await_saves(3, SOON_S))
    office.holds("An NFS lock is held", lambda: lock_is_held(office, holder, rival))
    office.move()
    office.settle()
    office.clusterctl("drill", GROUP, "--yes")
    office.has_happened("a drill")
    office.power_cut()
    office.all_well()
