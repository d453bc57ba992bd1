"""The good copy of a directory survives a blackout and a restored backup."""
from copied_data.backups import back_up, black_out, unpack_backup, use_copy
from copied_data.plain_files import FilesPair
from replication.pair import status_of
from runner import scenario


@scenario(daemons=False)
def blackout_keeps_the_whole_upload(run):
    """An upload reaches the standby, but not the owner's disk. The group starts unattended, and status names the whole file."""
    with FilesPair(run) as pair:
        pair.write(run.alpha, "upload.pdf", "x" * 5120)
        black_out(pair)
        for node in pair.nodes:
            node.boot()
        pair.stored(run.alpha, "upload.pdf").write_text("")  # Another test's sync may have saved it.
        for node in pair.nodes:
            node.start()
        pair.settle(run.alpha)
        assert pair.kept(run.beta) == {"upload.pdf": "x" * 5120}
        pair.await_finding(run.alpha, "data-preserved", "upload.pdf (5 KiB)")


def restore_owner_after_blackout(run, pair, before_start=lambda: None):
    pair.write(run.alpha, "ledger", "old")
    back_up(run.alpha)
    pair.write(run.alpha, "ledger", "newer")
    black_out(pair)
    for node in pair.nodes:
        node.boot()
    unpack_backup(run.alpha, replacing=True)
    before_start()
    for node in pair.nodes:
        node.start()
    pair.wait("the nodes to join", lambda: all(status_of(node)["role"] == "joined" for node in pair.nodes))
    pair.wait("a question or a start", lambda: pair.findings(run.beta, "copy-unknown") or pair.group(run.beta)["state"] == "online")
    assert run.alpha.ctl("online", "app", "--timeout", "3s").returncode != 0, "the group has started without a choice"
    pair.await_finding(run.beta, "copy-unknown")
    assert [pair.stored(node, "ledger").read_text() for node in pair.nodes] == ["old", "newer"]


@scenario(daemons=False)
def restored_owner_waits_for_a_choice(run):
    """After a blackout, the owner's store is restored from a backup. The operator chooses the standby's newer copy."""
    with FilesPair(run) as pair:
        restore_owner_after_blackout(run, pair)
        use_copy(run.beta, "docs")
        pair.settle(run.beta)
        assert [pair.stored(node, "ledger").read_text() for node in pair.nodes] == ["newer", "newer"]
        assert pair.kept(run.alpha) == {"ledger": "old"}


@scenario(daemons=False)
def restored_standby_is_repaired_before_a_move(run):
    """A backup is unpacked over the running standby's store, and the group is moved at once."""
    with FilesPair(run) as pair:
        pair.write(run.alpha, "ledger", "old")
        back_up(run.beta)
        pair.write(run.alpha, "ledger", "newer")
        unpack_backup(run.beta)
        run.alpha.ctl("move", "app", "--to", "beta", check=True)
        assert pair.file(run.beta, "ledger").read_text() == "newer"
