"""The fixtures of replicated databases. The archive has a folder for each way in which the pair went down, with each node's data
disk and the cluster's own files. The report lists the keys that a client had stored by then.

A data disk is a filesystem image, because a copy's seal names the inodes and birth times of its files: unpacked files would count
as a restored backup. Version 0.2.0 made no seals, and its fixtures have plain folders."""
import json
import pathlib
import tempfile
import types

import fixture
from harness import LabError, clusterctl, new_lab, run
from replication import Pair
from replication.mariadb_adapter import MariadbAdapter
from replication.postgres_adapter import PostgresAdapter
from replication.redis_adapter import RedisAdapter

SERVERS = ("postgres", "mariadb", "redis")
USERS = {"postgres": "postgres", "mariadb": "mysql", "redis": "redis"}


def new_pair(lab, server, empty):
    """The pair is prepared, but clusterd does not run yet."""
    adapters = {"postgres": lambda: PostgresAdapter(initialized=() if empty else ("alpha",)), "mariadb": MariadbAdapter,
                "redis": lambda: RedisAdapter('accept-loss="auto"')}
    pair = Pair(types.SimpleNamespace(lab=lab, step=print, declares_private_links=not empty), adapters[server]())
    pair.prepare()
    return pair


def wait_until_healthy(pair):
    """Returns the primary's node. Unlike Pair.settle(), this answers none of the cluster's questions."""
    def look():
        for node in pair.nodes:
            seen = pair.replication(node)
            roles = sorted(each["role"] for each in seen["copies"] if each["current"])
            if roles != ["primary", "replica"] or pair.group(node)["state"] != "online":
                raise LabError(seen["summary"])
        return pair.lab[seen["primary"]]
    return pair.wait("a primary and a current replica", look, limit=120)


def reboot_both(pair):
    for node in pair.nodes:
        node.freeze()
    for node in pair.nodes:
        node.power_cut()
        node.boot()


def start_both(pair):
    for node in pair.nodes:
        node.start(wait=False)


def save(pair, folder):
    folder.mkdir()
    fixture.pack(pair.lab, folder / "cluster.tar.xz")
    for node in pair.nodes:
        run(["sync", "--file-system", node.data_disk.path()])
        node.power_cut()
        run(["e2fsck", "-p", "-E", "journal_only", node.data_disk.image])
        run(["e2image", "-ra", node.data_disk.image, folder / f"{node.name}.img"], timeout=120)  # This omits the free blocks.
        node.boot()


def restore(pair, folder, server):
    fixture.unpack(pair.lab, folder / "cluster.tar.xz")
    for node in pair.nodes:
        if (folder / node.name).is_dir():
            run(["cp", "-a", f"{folder / node.name}/.", node.data_disk.path()])
            continue
        node.power_cut()
        run(["cp", folder / f"{node.name}.img", node.data_disk.image], timeout=120)
        node.boot()
        # The server's user may have another number on this machine.
        run(["find", node.data_disk.path(), "!", "-uid", "0", "-exec", "chown", "-h", f"{USERS[server]}:", "{}", "+"])


def pack(folder, archive):
    """Keeps the owners' names and the exact times. Files of the same name are stored together, so that they compress well."""
    paths = sorted(folder.rglob("*"), key=lambda path: (not path.is_dir(), "" if path.is_dir() else path.name, path))
    run(["tar", "--create", "--sparse", "--format=posix", "--pax-option=delete=atime,delete=ctime", "--file", archive,
         "--use-compress-program=xz --lzma2=preset=3,dict=128M,depth=12", "--directory", folder, "--no-recursion",
         "--files-from=-"], input="".join(f"{path.relative_to(folder)}\n" for path in paths), timeout=900)


def unpack(archive, folder):
    run(["tar", "--extract", "--delay-directory-restore", "--file", archive, "--directory", folder], timeout=120)


def store_keys(pair, keys):
    primary = wait_until_healthy(pair)
    pair.ask(lambda connection: [pair.adapter.write(connection, key) for key in keys])
    return {"primary": primary.name, "keys": sorted(pair.ask(pair.adapter.keys))}


def record(bin_dir, stem, server):
    """Each copy has been the primary and the replica before it is recorded."""
    with new_lab(bin_dir, disk="file", xml="") as lab, tempfile.TemporaryDirectory() as temporary:
        pair, folder = new_pair(lab, server, empty=False), pathlib.Path(temporary)
        alpha, group = lab["alpha"], pair.adapter.group
        report = {"server": server}
        start_both(pair)
        primary = wait_until_healthy(pair)
        pair.ask(pair.adapter.create_schema)
        if server == "postgres":
            report["postgres_version"] = pathlib.Path(primary.data_disk.path("pg/PG_VERSION")).read_text().strip()
        if server == "mariadb":  # The help texts would be most of the archive.
            pair.adapter.sql(primary, "TRUNCATE mysql.help_topic")
        store_keys(pair, range(1, 5))
        clusterctl(alpha, "move", group)
        report["offline"] = store_keys(pair, range(5, 9))
        clusterctl(alpha, "offline", group)
        pair.wait("both servers to stop", lambda: all(pair.copy(node)["role"] == "stopped" for node in pair.nodes))
        for node in pair.nodes:
            node.terminate()
        save(pair, folder / "offline")
        start_both(pair)
        pair.wait("the group to start", lambda: clusterctl(alpha, "online", group))
        report["power-cut"] = store_keys(pair, range(9, 13))
        for node in pair.nodes if server == "redis" else ():  # Redis promises only what it has saved.
            pair.ask(lambda connection: connection("SAVE"), node.name)
            run(["sync", "--file-system", node.data_disk.path()])
        reboot_both(pair)
        save(pair, folder / "power-cut")
        pack(folder, stem.with_suffix(".tar.xz"))
    stem.with_suffix(".json").write_text(json.dumps(report) + "\n")
    print(f"Recorded {stem}")
