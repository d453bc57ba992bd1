"""What goes wrong on the hand-written pair without a fault of either node. Any restart or failover fails the scenario."""
import re
import time

import pytest

from harness import classic_pair
from harness.classic_pair import smbclient
from harness.exampleclients import http
from harness.network import SERVICE
from harness.output import announce
from harness.protect_steps import await_all_well, findings, patiently, settle
from tools import LabError, wait_for

ALERT = '<alert command="sh -c \'echo $CLUSTERD_EVENT_KIND $CLUSTERD_EVENT_MESSAGE >>/root/alerts\'"/>'
NESTED = '<file-share name="scans" protocol="smb" path="/srv/office/docs/scans" depends="samba"/>'
DISK_CHECK = 'depends="disk"><health type="disk" path="/srv/office"/></filesystem>'
is_served = http(SERVICE, 8080, "/", "Hello")


def running_pair(pair):
    classic_pair.wire_up(pair)
    pair.install_and_boot()
    classic_pair.prepare(pair)
    classic_pair.start(pair, classic_pair.quick_xml().replace("<group ", ALERT + "<group "))
    return pair.alpha


def edit(node, old, new):
    xml = node.clusterctl("show config")
    assert old in xml
    node.write("/root/edited.xml", xml.replace(old, new))
    return node.clusterctl("apply --yes /root/edited.xml")


def resource(node, name):
    return next(each for each in node.group("notes")["resources"] if each["name"] == name)


def starts(node):
    return {each["name"]: each["since"] for each in node.group("notes")["resources"]}


def take_alerts(pair):
    return [line for node in pair.both for line in node.sh("touch alerts; cat alerts; rm alerts").splitlines()]


def renamed_folder(pair, owner):
    smbclient("docs", "mkdir scans")
    edit(owner, '<ip-address name="address" address="10.0.0.100/24" depends="server docs"/>',
         NESTED + '<ip-address name="address" address="10.0.0.100/24" depends="server docs scans"/>')
    await_all_well(pair)
    take_alerts(pair)
    before = starts(owner)
    smbclient("docs", "rename scans old")
    found = wait_for("the finding", lambda: findings(owner, "shared-fault"), 30, 0.5)
    assert [each["resource"] for each in found] == ["scans"]
    print(owner.clusterctl("status", code=None))
    wait_for("the alert", lambda: owner.sh("cat alerts 2>&1 || true").count("scans"), 30, 0.5)
    assert "old" in smbclient("docs", "ls") and is_served() and starts(owner) == before
    assert len(take_alerts(pair)) == 1
    announce("The group can still move, and the share returns on the other node")
    standby = pair.other(owner)
    owner.clusterctl("move notes")
    wait_for("the finding there", lambda: findings(standby, "shared-fault"), 30, 0.5)
    smbclient("docs", "rename old scans")
    patiently("the share", lambda: smbclient("scans", "ls"))
    await_all_well(pair)
    owner.clusterctl("move notes")


def one_share_stops(pair, owner):
    before = starts(owner)["address"]
    owner.clusterctl("offline scans")
    assert "scans" in smbclient("docs", "ls")
    owner.clusterctl("online scans")
    edit(owner, 'name="scans"', 'name="scans" read-only="yes" options="hide dot files = no\n  hide files = /x/"')
    wait_for("both settings", lambda: "hide dot files = no\n\thide files = /x/" in owner.sh("cat /run/samba/clusterd.conf"), 30)
    assert starts(owner)["address"] == before
    before = starts(owner)
    edit(owner, 'name="docs"', 'name="docs" comment="Letters"')
    wait_for("the comment", lambda: "Letters" in owner.sh("smbclient -N -L localhost || true"), 30, 0.5)
    assert starts(owner) == before


def full_disk(pair, owner):
    """The service cannot start without room, as many cannot."""
    edit(owner, 'depends="disk"/>', DISK_CHECK)
    owner.write("/etc/systemd/system/notes.service.d/room.conf",
                "[Service]\nExecStartPre=/bin/sh -c 'head -c 1M /dev/zero >/srv/office/started && rm /srv/office/started'\n")
    owner.sh("systemctl daemon-reload; for size in 16M 1M 4K; do "
             "while fallocate -l $size /srv/office/ballast-$size-$((n += 1)); do :; done; done 2>/dev/null")
    wait_for("the finding", lambda: findings(owner, "storage-failed"), 60, 1)
    print(owner.clusterctl("status", code=None))
    assert is_served() and "saved.txt" in smbclient("docs", "ls")
    began = time.strftime("%F %T", time.gmtime())
    with pair.expecting("restarted"):  # The kill itself does not name the lack of space.
        owner.systemctl("kill", "--signal=KILL", "notes")
        wait_for("more failed starts than the limit allows",
                 lambda: owner.journal("-u", "notes", "--since", began + " UTC").count("Failed to start") > 5, 60, 1)
    assert owner.group("notes")["owner"] == owner.name
    owner.sh("rm /srv/office/ballast-*")
    patiently("the service", is_served)
    owner.clusterctl("reset notes")
    owner.sh("rm -r /etc/systemd/system/notes.service.d/room.conf; systemctl daemon-reload")


def slow_answers_and_a_stop(pair, owner):
    owner.sh("sed -i '2i sleep 1.5' /usr/local/bin/check_notes")
    for _ in range(3):
        wait_for("a slow answer", lambda: "slow: the answer took" in resource(owner, "server")["message"], 30, 0.1)
        wait_for("the next run", lambda: "no answer within" in resource(owner, "server")["message"], 30, 0.1)
    owner.sh("sed -i 2d /usr/local/bin/check_notes; systemctl stop notes")
    wait_for("the hold", lambda: findings(owner, "unit-held"), 30, 0.5)
    assert "saved.txt" in smbclient("docs", "ls")
    owner.systemctl("start", "notes")


def bare_mount_point(pair, owner):
    standby = pair.other(owner)
    standby.sh("mkdir -p backup; touch backup/kept")
    for command in ("rsync -a --delete /srv/office/ backup/", "touch /srv/office/stray"):
        assert standby.run(["sh", "-c", f"cd /root; {command}"], check=False).returncode != 0
    standby.sh("test -e backup/kept")


@pytest.mark.pair(stage="off", short_timers=True)
def test_faults_that_both_nodes_share(pair):
    owner = running_pair(pair)
    for step in (bare_mount_point, renamed_folder, one_share_stops, slow_answers_and_a_stop, full_disk):
        announce(step.__name__.replace("_", " "))
        step(pair, owner)
        await_all_well(pair)


@pytest.mark.pair(stage="off", storage="shared-disk", shared_disks=2, short_timers=True)
def test_another_disk_of_the_same_name(pair):
    name, other = pair.unused_disks
    pair.beta.devices[name] = pair.beta.devices[other]
    pair.install_and_boot()
    pair.beta.sh("mkdir /srv/x; echo old >/srv/x/below")
    pair.alpha.sh("mkdir /srv/x")
    head = re.sub(r' <link address="192[^>]*>|<group.*', "", classic_pair.quick_xml(), flags=re.S)
    pair.start(head + f'<group name="notes" preferred="alpha"><filesystem name="data" device="{name}" mount="/srv/x" '
                      'type="ext4" protection="permit"/></group></cluster>', "office")
    pair.await_online("notes", on=pair.alpha)

    def standby_check():
        return " ".join(pair.alpha.clusterctl("check-standby", code=None).split())
    wait_for("the difference", lambda: "a different disk" in standby_check(), 60, 1)
    kept = re.search(r"below /srv/x are kept in (/[^\s,;(]+[^\s,;(.])", standby_check())
    assert pair.beta.sh(f"cat {kept[1]}/below") == "old\n"
    assert "different disk" in " ".join(pair.alpha.clusterctl("move notes", code=5).split())
    pair.await_online("notes", on=pair.alpha)

    announce("beta remembers the filesystem through a reboot, and waits for its acceptance")
    pair.beta.power_off()
    pair.beta.boot()
    pair.await_online("notes", on=pair.alpha)
    pair.alpha.power_off()
    waiting = wait_for("the refusal", lambda: findings(pair.beta, "resource-waiting"), 60, 0.5)[0]["message"]
    assert pair.beta.run(["ls", "/srv/x/"], check=False).returncode != 0
    edit(pair.beta, 'name="data"', 'name="data" ' + re.search(r'uuid="[^"]*"', waiting)[0])
    pair.await_online("notes", on=pair.beta)

    announce("The seal ends with the resource")
    pair.alpha.boot()
    pair.await_online("notes", on=pair.beta)
    pair.beta.clusterctl("remove notes --yes")
    wait_for("the old directory", lambda: pair.beta.sh("cat /srv/x/below"), 30, 0.5)
    wait_for("the empty directory", lambda: pair.alpha.sh("ls -a /srv/x/"), 30, 0.5)


def is_refused(node, command):
    done = node.run(["sh", "-c", f"cd /root; {command}"], check=False)
    print(done.stderr)
    if done.returncode not in (0, 5):
        raise LabError(done.stderr)
    return done.returncode == 5


@pytest.mark.pair(stage="off", short_timers=True)
def test_git_and_the_way_out(pair):
    owner = running_pair(pair)
    owner.sh("mkdir scratch; TMPDIR=/root/scratch /usr/libexec/clusterd/prepare-samba plan | head -n 1; rmdir scratch")
    owner.sh("cp /etc/clusterd/cluster.xml git.xml")
    for node in pair.both:
        node.write("/etc/systemd/system/extra.service", "[Service]\nExecStart=/bin/sleep infinity\n")
        node.write("/etc/systemd/system/extra.timer", "[Timer]\nOnCalendar=daily\n")
    owner.clusterctl("add service extra.timer --group jobs --yes")
    assert is_refused(owner, "sed -i 's/every=\"2s\"/every=\"3s\"/' git.xml; clusterctl apply --yes git.xml")
    assert owner.group("jobs")

    announce("Whoever has seen the change may undo it, and is told about the jobs")
    said = owner.sh("""clusterctl show config | sed '/<group name="jobs"/,/<.group>/d' | clusterctl apply --yes - 2>&1""")
    assert "will run on neither node: extra.timer" in said
    assert not is_refused(owner, "clusterctl apply --yes git.xml")
    assert not is_refused(owner, "sed -i 's/every=\"3s\"/every=\"2s\"/' git.xml; clusterctl apply --yes git.xml")
    pair.await_online("notes", on=owner)
    settle(owner)

    announce("The way out")
    pair.beta.power_off()
    owner.sh("apt-get purge -y clusterd")
    text = owner.sh("cat /var/lib/clusterd-data/README.txt")
    print(text)
    owner.sh("\n".join(line for line in text.splitlines() if line.startswith("    ")))
    # In a container, systemd ignores the lines that name a device below /dev.
    owner.sh("ln -s $(cut -d ' ' -f 1 /etc/fstab) /disk; sed -i 's|^/dev/[^ ]*|/disk|' /etc/fstab")
    owner.power_off()
    owner.boot()
    patiently("the service", http(owner.address, 8080, "/", "Hello"))
    patiently("the share", lambda: "saved.txt" in owner.sh("smbclient -U dora%secret //localhost/docs -c ls"))
    assert "sync" in owner.sh("findmnt -no OPTIONS /srv/office")
