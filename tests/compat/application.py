"""The fixture of what follows an application: copied data, accounts, a journal, profiles and the console's administrators.

Each node's /var/lib and its changes of /etc are in one filesystem image, which keeps their inodes and times."""
import json
import pathlib
import signal
import tempfile
import types

import databases
import fixture
from harness import LabError, clusterctl, new_lab, run, wait_for
from copied_data.pair import COPIES, cluster_xml, prepare_node
from replication.adapter import DATA
from tools import signal_process
from var_lib import inside

PAGES, NOTES = "/var/lib/pages", "/var/lib/notes"
HOME = f"{COPIES}/var-lib-pages"
PENDING = f"{COPIES}/%incoming/app/committed"
XML = cluster_xml(f'<data name="pages" path="{PAGES}" storage="copy" max-loss="10min"/> '
                  '<accounts name="people" users="bob eve" groups="office"/>', permit_s=6)
ADDITION = ("add", "data", NOTES, "--group", "app", "--storage", "copy", "--name", "notes", "--yes")
OWN_ETC = [f"mkdir -p {DATA}/etc {DATA}/work",
           f"mount -t overlay -o lowerdir=/etc,upperdir={DATA}/etc,workdir={DATA}/work,index=off overlay /etc"]
NEW_MACHINE = f"""cd /etc; echo root:x:0:0::/root:/bin/sh >passwd; echo 'root:*:19000::::::' >shadow
echo root:x:0: >group; echo 'root:*::' >gshadow; : >subuid; : >subgid
groupadd -r clusterd; groupadd -r clusterd-admin; useradd -l -u 1500 ann; echo ann:only-for-tests | chpasswd -c SHA512
mkdir -p {PAGES} {NOTES} clusterd/applications"""
FIRST_FILES = f"""cd {PAGES}; seq 9000 >unchanged; seq 5000 >edited; echo old >deleted; echo moved >renamed; mkdir -m 750 uploads
ln unchanged hard-link; ln -s edited link; truncate -s 1M sparse; echo note >{NOTES}/note"""
LAST_CHANGES = f"""cd {PAGES}; echo more >>edited; rm deleted; mv renamed new-name; chown bob:office edited
echo new >uploads/new"""
# The lab has no systemd. This answers for the units of the console.
WITHOUT_SYSTEMD = """mkdir -p /run/systemd/system; printf '#!/bin/sh\\necho 0.0.0.0 port 7782\\n' >/run/systemctl
chmod +x /run/systemctl; mount --bind /run/systemctl "$(command -v systemctl)" """


def shell(node, script):
    return node.run(["sh", "-ec", script]).stdout


def patiently(what, condition):
    return wait_for(what, condition, limit=90, every=0.2)


def prepare_machines(lab):
    for node in lab.nodes.values():
        prepare_node(node, 256)
        node.boot_commands += OWN_ETC
        shell(node, "\n".join(OWN_ETC))


def tree(node, folder=PAGES):
    return sorted(shell(node, f"cd {folder}; find . -printf '%p %M %n %u:%g %l\\n'; find . -type f | xargs md5sum").splitlines())


def move(node):
    patiently(f"the move to {node.name}", lambda: clusterctl(node, "move", "app", "--to", node.name))
    patiently("the mount", lambda: PAGES in node.mounts())
    patiently("a current standby", lambda: "old_copies" not in fixture.status(node))


def make_administrator(alpha, beta):
    for node in (alpha, beta):
        shell(node, WITHOUT_SYSTEMD)
    alpha.ctl("console", "--enable", "--administrator", "ann", check=True)
    for node in (alpha, beta):
        shell(node, 'umount -l "$(command -v systemctl)"; rm -r /run/systemd /etc/clusterd/remote')


def add_accounts(alpha, beta):
    """A daemon in the lab records accounts, but never changes one."""
    for node in (alpha, beta):
        shell(node, "groupadd office; useradd -l -G office bob; useradd -l eve")
        patiently("the record", lambda node=node: shell(node, "grep -w eve /run/lab/state/accounts.json"))
    patiently("equal accounts", lambda: "could not be changed" not in clusterctl(beta, "status", check=False))


def interrupt_addition(alpha):
    alpha.background(" ".join([alpha.program("clusterctl"), *ADDITION]), "addition.log")
    command, = wait_for("the command", lambda: alpha.processes("clusterctl"))
    wait_for("the first copy", inside(alpha, f"{COPIES}/var-lib-notes/adopting").exists, limit=120, every=0.001)
    signal_process(command.pid, signal.SIGKILL)
    patiently("status to name the command", lambda: "add data" in clusterctl(alpha, "status", check=False))


def cut_power_during_a_moment(pair):
    """An immutable directory stops the standby in the middle of the moment. Returns the owner's files."""
    alpha, beta = pair.nodes
    shell(beta, f"chattr +i {HOME}/files/uploads")
    shell(alpha, LAST_CHANGES)
    files = tree(alpha)
    patiently("half of the moment", lambda: inside(beta, PENDING).exists() and inside(beta, f"{HOME}/files/new-name").exists())
    for node in pair.nodes:
        run(["sync", "--file-system", node.data_disk.path()])
    databases.reboot_both(pair)
    shell(beta, f"chattr -i {HOME}/files/uploads")
    if not inside(beta, PENDING).exists() or tree(beta, f"{HOME}/files") == files:
        raise LabError("the standby has no pending moment")
    return files


def record(bin_dir, stem):
    """The profiles are the shipped ones, from which users start their own."""
    profiles = pathlib.Path(bin_dir).resolve().parents[2].glob("config/applications/*.xml")
    with new_lab(bin_dir, disk="file", xml=XML) as lab, tempfile.TemporaryDirectory() as temporary:
        alpha, beta = lab["alpha"], lab["beta"]
        pair = types.SimpleNamespace(lab=lab, nodes=[alpha, beta])
        lab.prepare_cluster()
        prepare_machines(lab)
        for node in pair.nodes:
            shell(node, NEW_MACHINE)
        run(["install", "-m", "644", *profiles, inside(alpha, "/etc/clusterd/applications")])
        shell(alpha, FIRST_FILES)
        databases.start_both(pair)
        for node in (alpha, beta, alpha):
            move(node)
        make_administrator(alpha, beta)
        add_accounts(alpha, beta)
        interrupt_addition(alpha)
        report = {"notes": tree(alpha, NOTES), "pages": cut_power_during_a_moment(pair)}
        databases.save(pair, pathlib.Path(temporary, "power-cut"))
        databases.pack(pathlib.Path(temporary), stem.with_suffix(".tar.xz"))
    stem.with_suffix(".json").write_text(json.dumps(report, indent=1) + "\n")
    print(f"Recorded {stem}")
