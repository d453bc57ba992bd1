"""Copied directories with restores, odd files, little room and bursts of changes."""
import os
import pathlib
import shutil
import time

from copied_data.backups import back_up, unpack_backup, use_copy
from copied_data.pair import GROUP, LIMIT_S
from copied_data.plain_files import DIRECTORY, HOME, FilesPair
from runner import scenario
from scenarios.good_copies import restore_owner_after_blackout
from var_lib import inside


@scenario(daemons=False)
def restored_machine_learns_from_its_peer(run):
    """The owner's own record of the copy's position is gone too. The operator wants the restored files."""
    with FilesPair(run) as pair:
        restore_owner_after_blackout(run, pair, lambda: shutil.rmtree(f"{run.alpha.directory}/state/copies"))
        use_copy(run.alpha, "docs")
        pair.settle(run.alpha)
        assert pair.stored(run.beta, "ledger").read_text() == "old"
        assert pair.kept(run.beta) == {"ledger": "newer"}


@scenario(daemons=False)
def store_restored_under_a_running_owner(run):
    """The copying stops, and the operator can return to the standby's copy, although that has been marked meanwhile."""
    with FilesPair(run) as pair:
        pair.write(run.alpha, "ledger", "old")
        back_up(run.alpha)
        pair.write(run.alpha, "ledger", "newer")
        assert run.beta.ctl("copy", "use", "docs", input="docs\n").returncode == 5
        unpack_backup(run.alpha)
        pair.await_finding(run.beta, "copy-unknown")
        use_copy(run.beta, "docs")
        pair.settle(run.beta)
        assert pair.file(run.beta, "ledger").read_text() == "newer"


@scenario(daemons=False)
def clean_stops_preserve_nothing(run):
    """Both machines are shut down, the standby first, and boot again."""
    with FilesPair(run) as pair:
        pair.write(run.alpha, "ledger", "old")
        run.beta.terminate()
        pair.file(run.alpha, "ledger").write_text("newer")
        run.alpha.terminate()
        for node in pair.nodes:
            node.run(["sync", "--file-system", HOME])
            node.power_cut()
        for node in pair.nodes:
            node.power_on()
        pair.settle(run.alpha)
        assert (pair.stored(run.beta, "ledger").read_text(), pair.kept(run.beta)) == ("newer", {})


def add_user(node, name, uid):
    pathlib.Path(node.directory, "passwd").write_text(pathlib.Path("/etc/passwd").read_text() + f"{name}:x:{uid}:0::/:/bin/false\n")
    node.run(["mount", "--bind", "/run/lab/passwd", "/etc/passwd"])


@scenario(daemons=False)
def every_legal_file_is_copied(run):
    """A reserved name, a huge sparse file, append-only files, and a file whose owner the standby lacks move there and back."""
    with FilesPair(run) as pair:
        add_user(run.alpha, "visitor", 4321)
        with open(pair.file(run.alpha, "sparse"), "wb") as file:
            os.pwrite(file.fileno(), b"end", 29 << 30)
        pair.file(run.alpha, "letter").touch()
        os.chown(pair.file(run.alpha, "letter"), 4321, 0)
        pair.write(run.alpha, ".clusterd-tmp-1", "saved")
        run.alpha.run(["chattr", "+a", f"{DIRECTORY}/letter", f"{DIRECTORY}/.clusterd-tmp-1"])
        pair.await_finding(run.alpha, "accounts-note", "user visitor")
        pair.move(run.beta)
        assert pair.file(run.beta, ".clusterd-tmp-1").read_text() == "saved"
        assert run.beta.run(["tail", "-c3", f"{DIRECTORY}/sparse"]).stdout == "end"
        assert run.beta.run(["stat", "-c%U", f"{DIRECTORY}/letter"]).stdout == "UNKNOWN\n"
        pair.file(run.beta, "letter").write_text("changed")
        pair.file(run.beta, ".clusterd-tmp-1").unlink()
        pair.move(run.alpha)
        assert pair.file(run.alpha, "letter").stat().st_uid == 4321
        add_user(run.beta, "visitor", 5432)
        pair.move(run.beta)
        assert pair.file(run.beta, "letter").stat().st_uid == 5432
        assert not pair.kept(run.alpha) and not pair.kept(run.beta)


@scenario(daemons=False)
def uncopied_entry_needs_a_forced_move(run):
    """A path of 10,000 bytes is named, the other files follow, and the former owner keeps the original."""
    with FilesPair(run) as pair:
        run.alpha.run(["python3", "-c", f"import os; os.chdir('{DIRECTORY}')\n"
                       "for _ in range(40): os.mkdir('d' * 250); os.chdir('d' * 250)\nopen('only', 'w').write('copy')"])
        pair.file(run.alpha, "other").write_text("follows")
        refused = run.alpha.ctl("move", GROUP, "--to", "beta")
        print(refused.stderr)
        assert refused.returncode == 5 and "its path is too long" in " ".join(refused.stderr.split())
        run.alpha.ctl("move", GROUP, "--to", "beta", "--force", check=True)
        pair.settle(run.beta)
        assert pair.file(run.beta, "other").read_text() == "follows"
        pair.await_finding(run.beta, "data-preserved", "only (4 bytes)")


@scenario(daemons=False)
def former_owner_rejoins_with_little_room(run):
    """The data takes more than half of the disk. After a failover, the former owner keeps only what differs."""
    with FilesPair(run, disk_mib=200) as pair:
        pair.file(run.alpha, "archive").write_bytes(os.urandom(100 << 20))
        pair.write(run.alpha, "ledger", "before")
        run.alpha.run(["sync", "--file-system", DIRECTORY])
        run.alpha.power_cut()
        pair.wait("the failover", lambda: pair.file(run.beta, "ledger").exists())
        pair.file(run.beta, "ledger").write_text("after")
        run.alpha.power_on()
        pair.settle(run.beta)
        assert pair.kept(run.alpha) == {"ledger": "before"}


@scenario(daemons=False)
def most_files_deleted_are_kept(run):
    """81 of 86 files are deleted, and the standby has all of them in `previous`."""
    with FilesPair(run) as pair:
        run.alpha.run(["sh", "-ec", f"cd {DIRECTORY}; touch a b c d; mkdir many; cd many; seq 81 | split -l1"])
        pair.settle(run.alpha)
        shutil.rmtree(pair.file(run.alpha, "many"))
        pair.settle(run.alpha)
        assert sum(each.is_file() for each in inside(run.beta, f"{HOME}/previous").rglob("*")) == 86


@scenario(daemons=False)
def verify_compares_directories(run):
    """`copy verify` names and repairs a change on the standby that no event has shown."""
    with FilesPair(run) as pair:
        pair.write(run.alpha, "ledger", "right")
        assert "are equal" in run.beta.ctl("copy", "verify", "docs", check=True).stdout
        run.beta.run(["sh", "-ec", f"ln {HOME}/files/ledger /var/lib/hidden; printf wrong > /var/lib/hidden"])
        found = run.beta.ctl("copy", "verify", "docs")
        print(found.stderr)
        assert found.returncode != 0 and f"{DIRECTORY}/ledger" in found.stderr
        assert pair.stored(run.beta, "ledger").read_text() == "right"
        run.alpha.ctl("copy", "verify", "docs", check=True)


BURSTS = {
    "appends": "for i in $(seq 150); do echo line; sleep 0.2; done >> log",
    "sessions": "mkdir site; cd site; seq 48000 | split -l1 -a4",
    "release": "cp -al site next; sleep 5; mv site old; mv next site; rm -r old",
}


@scenario(daemons=False)
def standby_catches_up_after_bursts(run):
    """Reports how soon after each burst of writes the standby is current again."""
    with FilesPair(run, disk_mib=1500) as pair:
        run.alpha.run(["sh", "-ec", f"yes | head -c 500M > {DIRECTORY}/log"], timeout=LIMIT_S)
        pair.settle(run.alpha)
        for name, command in BURSTS.items():
            run.alpha.run(["sh", "-ec", f"cd {DIRECTORY}; {command}"], timeout=LIMIT_S)
            ended = time.time()
            pair.settle(run.alpha)
            run.numbers[f"{name}_s"] = round(time.time() - ended, 1)
        run.alpha.ctl("copy", "verify", "docs", check=True, timeout=LIMIT_S)
