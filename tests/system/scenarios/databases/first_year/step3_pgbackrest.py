"""pgBackRest archives across a move and a failover. The pair is restored to the end of the archive, and to a point in time."""
import contextlib
import ctypes
import os
import re
import shutil
import subprocess
import tempfile

from harness.probe import expect
from tools import wait_for

SERVERS = ("postgres",)
PAGE = "reference/database-maintenance.md"
REPOSITORY = "/var/lib/pgbackrest"
OPEN_TREE, MOVE_MOUNT, AT_FDCWD, OPEN_TREE_CLONE, MOVE_MOUNT_F_EMPTY_PATH = 428, 429, -100, 1, 4


def mount_in_running_node(folder, node):
    libc = ctypes.CDLL(None)

    def attach():
        tree = libc.syscall(OPEN_TREE, AT_FDCWD, folder.encode(), OPEN_TREE_CLONE)
        entered = libc.setns(os.open(f"/proc/{node.init[0]}/ns/mnt", os.O_RDONLY), 0) == 0
        moved = entered and libc.syscall(MOVE_MOUNT, tree, b"", AT_FDCWD, REPOSITORY.encode(), MOVE_MOUNT_F_EMPTY_PATH) == 0
        os._exit(0 if moved else 1)
    subprocess.run(["true"], preexec_fn=attach, check=True)


@contextlib.contextmanager
def shared_repository(db):
    """It stands for an NFS mount."""
    with tempfile.TemporaryDirectory() as folder, contextlib.ExitStack() as mounts:
        shutil.chown(folder, "postgres", "postgres")
        for node in db.nodes:
            node.run(["install", "-d", "-o", "postgres", REPOSITORY, "/var/log/pgbackrest"])
            node.devices[REPOSITORY] = folder
            mounts.callback(node.devices.pop, REPOSITORY)
            mount_in_running_node(folder, node)
        yield


def fill_segments(db):
    """With the archiver held back, these segments are unarchived when the primary changes."""
    db.shell(db.primary(), "runuser -u postgres -- pgbackrest --stanza=main stop")
    for _ in range(2):
        db.writer.await_write()
        db.query("SELECT pg_switch_wal()")


def report_broken_backups(db):
    def status():
        return " ".join(db.primary().run(["clusterctl", "status"], check=False).stdout.split())
    db.shell(db.replica(), "echo repo1-path=/elsewhere >>/etc/pgbackrest.conf")
    db.ctl("compare", check=False)
    fill_segments(db)
    for text in ("/etc/pgbackrest.conf differs", "WAL is not being archived"):
        wait_for(text, lambda text=text: text in status(), 120, 1)
    db.ctl("status", check=False)
    db.shell(db.replica(), "sed -i '$d' /etc/pgbackrest.conf")
    db.shell(db.primary(), "runuser -u postgres -- sh -ec 'pgbackrest --stanza=main start; pgbackrest --stanza=main check'")
    db.ctl("compare", check=False)
    db.await_all_well()


def restore(db, edit):
    db.shell(db.primary(), "runuser -u postgres -- pgbackrest --stanza=main check")
    wait_for("an empty queue", lambda: not db.query("SELECT 1 FROM pg_ls_archive_statusdir() WHERE name ~ 'ready$'"), 120, 0.5)
    db.play_page(PAGE, "Restoring", lambda commands: edit(commands).replace("15 main", db.cluster.replace("/", " ")))
    db.settle()


def play(db):
    with shared_repository(db):
        db.play_page(PAGE, "PostgreSQL", lambda commands: commands.replace("15/main", db.cluster))
        db.settle()
        db.play_page(PAGE, "Taking a backup")
        report_broken_backups(db)
        db.pair.flush()
        for change_primary in (db.move, db.power_cut):
            fill_segments(db)
            change_primary()
            db.shell(db.replica(), "runuser -u postgres -- pgbackrest --stanza=main start")
        with db.writer.paused():
            restore(db, lambda commands: re.sub(r"^target=.*", "target=()", commands))
        db.audit()

        with db.writer.paused():
            moment = db.query("SELECT now()")
            db.query("DROP TABLE ledger")
            restore(db, lambda commands: commands.replace("2030-01-31 14:00:00+00", moment))
            db.query("ALTER SYSTEM SET archive_command = 'true'")
            db.ctl("reload", db.resource)
        targets = db.shell(db.replica(), f"grep -c ^restore_command {db.data}/postgresql.auto.conf || true")
        expect(targets.strip() == "0", "a replica without the restore's command", targets)
