"""Debian's Mosquitto keeps its retained messages in a <data> directory, on two containers whose accounts have different IDs. Each
kind of storage goes through the adoption, moves, power cuts, reboots, a replaced node and the hand-back."""
import contextlib
import glob
import os
import socket

import pytest

from harness.network import ADDRESSES, SERVICE
from harness.output import announce
from harness.probe import expect
from harness.protect_steps import patiently, settle
from harness.setup_steps import FAILED_START
from tools import wait_for

pytestmark = pytest.mark.pair(release="bare", installed=("mosquitto",), short_timers=True)
PATH = "/var/lib/mosquitto"
SHARED = "/dev/disk/by-id/scsi-shared0"
BROKER = "listener 1883\nallow_anonymous true\nautosave_interval 1\nautosave_on_changes true\n"
FILESYSTEM = f'<filesystem name="volume" device="{SHARED}" mount="/srv/volume" type="ext4" protection="permit"/>'
# It gets a copy of every mount, and none of the unmounts.
HOLDER = f"[Service]\nExecStart=/usr/bin/unshare --mount --propagation private /bin/sh -c 'cd {PATH} && exec sleep infinity'\n"


def mqtt_packet(kind, *parts):
    body = b"".join(len(part).to_bytes(2, "big") + part.encode() if isinstance(part, str) else part for part in parts)
    return bytes([kind, len(body)]) + body


@contextlib.contextmanager
def mqtt_session(address):
    """Yields a function that sends a packet of less than 128 bytes, and returns the bodies of the next `count` packets."""
    with socket.create_connection((address, 1883), timeout=5) as connection, connection.makefile("rb") as stream:
        def exchange(packet, count=1):
            connection.sendall(packet)
            bodies = []
            for _ in range(count):
                if len(header := stream.read(2)) < 2:
                    raise ConnectionResetError
                bodies.append(stream.read(header[1]))
            return bodies
        exchange(mqtt_packet(0x10, "MQTT", b"\x04\x02\x00\x3c", "test"))
        yield exchange


def start_broker(node, number):
    node.write("/etc/mosquitto/conf.d/site.conf", BROKER)
    node.sh(f"""systemctl stop mosquitto; groupmod -g {number} mosquitto; usermod -u {number} mosquitto
        chown -R mosquitto: {PATH} /var/log/mosquitto; mkdir -p /srv/volume; systemctl enable --now mosquitto""")
    node.flush()


class Broker:
    """Mosquitto's group, and the messages that it must have."""

    def __init__(self, pair):
        self.pair, self.storage = pair, "copy" if pair.options.storage == "copy" else "volume"
        self.messages, self.address = [], ADDRESSES["alpha"]

    def clusterctl(self, *arguments, code=0):
        return " ".join(self.pair.alpha.clusterctl(*arguments, code=code).split())

    def apply(self, old, new, *options, code=0):
        xml = self.pair.alpha.run(["clusterctl", "show", "config"]).stdout
        expect(old in xml, f"{old} in the configuration", xml)
        self.pair.alpha.write("/root/next.xml", xml.replace(old, new, 1))
        return self.clusterctl("apply", "--yes", "/root/next.xml", *options, code=code)

    def group(self, on):
        return self.pair[on].status()["groups"][0]

    def settle(self, owner=None):
        """Waits until the standby could take over, and returns the owner."""
        settle(self.pair.alpha)
        found = self.group("alpha")["owner"]
        if owner not in (None, found):
            self.clusterctl("move", "mqtt", owner)
            return self.settle()
        return found

    def publish(self, topic):
        def attempt():
            with mqtt_session(self.address) as exchange:
                return exchange(mqtt_packet(0x33, topic, b"\x00\x01", topic.encode()))
        patiently("the broker to take a message", attempt)
        self.messages.append(topic)

    def audit(self):
        """The broker has every message."""
        def attempt():
            with mqtt_session(self.address) as exchange:
                return [exchange(mqtt_packet(0x82, b"\x00\x01", topic, b"\x00"), 2)[1] for topic in self.messages]
        bodies = patiently(f"the broker to have the messages {self.messages}", attempt)
        expect(all(body.endswith(topic.encode()) for body, topic in zip(bodies, self.messages)), "the messages", bodies)

    def owner_of_directory(self, node):
        return self.pair[node].run(["stat", "-c", "%U:%G", PATH, PATH + "/mosquitto.db"]).stdout.split()

    def is_mounted(self, node):
        return self.pair[node].run(["mountpoint", "-q", PATH], check=False).returncode == 0

    def has_stored(self, node, directory, topic):
        return self.pair[node].run(["grep", "-q", topic, directory + "/mosquitto.db"], check=False).returncode == 0


def production(broker):
    """The broker has run on alpha for a while, and then becomes a service of a new pair."""
    for node in broker.pair.both:
        start_broker(node, 700 + node.number)
    broker.publish("before-the-cluster")
    broker.pair.setup("--service", "mosquitto", "--no-protect")
    broker.address = SERVICE
    broker.apply(f'<group name="{broker.group("alpha")["name"]}"', '<group name="mqtt"')
    if broker.storage == "volume":
        broker.apply("</group>", FILESYSTEM + "</group>")
    # The standby is not ready yet, because the broker's state would not follow.
    wait_for("the group to be online", lambda: broker.group("alpha")["state"] == "online", limit=90, every=1)
    if broker.group("alpha")["owner"] != "alpha":
        broker.clusterctl("move", "mqtt", "alpha")


def refusals(broker):
    """Nothing changes for an unsuitable path, too little room or a missing account."""
    alpha = broker.pair.alpha
    alpha.run(["sh", "-ec", "mkdir /srv/large /srv/foreign; useradd -r stranger; chown stranger /srv/foreign; touch /srv/file"])
    cases = [("/var/lib", "system directory"), ("/var/lib/clusterd/x", "clusterd's own"), ("/srv/missing", "No such file"),
             ("/srv/file", "not a directory"), ("/srv/foreign", "does not exist on beta"), ("/etc/mosquitto", "holds the data")]
    if broker.storage == "volume":
        alpha.run(["fallocate", "-l", "600M", "/srv/large/file"])
        cases.append(("/srv/large", "free"))
    for path, words in cases:
        expect(words in broker.clusterctl("add", "data", path, "--storage", broker.storage, code=5), words, "another message")
    if broker.storage == "copy":
        expect("--storage copy" in broker.clusterctl("add", "data", PATH, code=5), "the weaker promise to need a choice", "none")
    broker.clusterctl("add", "data", PATH, "--storage", broker.storage, "--dry-run")
    element = f'<data name="trial" path="{PATH}" storage="{broker.storage}"/></group>'
    expect("cannot be on trial" in broker.apply("</group>", element, "--confirm", "1m", code=5), "a refusal", "none")
    expect(not os.path.exists(alpha.root + "/var/lib/clusterd-data"), "no change", "a directory")


def failed_adoption(broker):
    """The broker writes to the mount but does not start. The undo keeps that write."""
    alpha = broker.pair.alpha
    drop_in = "/etc/systemd/system/mosquitto.service.d/fail.conf"
    for node in broker.pair.both:
        node.write(drop_in, f"[Service]\nExecStartPre=/bin/sh -c '! mountpoint -q {PATH} || ! touch {PATH}/late'\n")
        node.systemctl("daemon-reload")
    with broker.pair.expecting(*FAILED_START):
        assert "ordinary directory" in broker.clusterctl("add", "data", PATH, "--storage", broker.storage, code=1)
    for node in broker.pair.both:
        node.run(["sh", "-ec", f"rm {drop_in}; systemctl daemon-reload"])
    expect(broker.group("alpha")["owner"] == "alpha" and not broker.is_mounted("alpha"), "no change", broker.group("alpha"))
    alpha.run(["rm", PATH + "/late"])
    broker.pair.flush()
    expect("outdated" not in broker.clusterctl("status"), "no mark to remain", "a mark")
    # The broker has also failed on beta, which counts as unready until it has started there.
    broker.clusterctl("reset", "mqtt")
    for name in ("beta", "alpha"):
        broker.clusterctl("move", "mqtt", name, "--force")


def adoption(broker):
    """`add data` restarts the broker on its own data."""
    broker.publish("before-the-adoption")
    broker.clusterctl("add", "data", PATH, "--group", "mqtt", *(["--storage", "copy"] if broker.storage == "copy" else []))
    expect("Nothing to do" in broker.clusterctl("add", "data", PATH), "no change", "a change")
    broker.publish("after-the-adoption")
    broker.settle("alpha")
    broker.clusterctl("status")
    expect(not broker.has_stored("beta", PATH, "adoption"), "beta's own directory to be untouched", "the data")


def moves(broker):
    """The data moves and keeps its owner, although a unit with its own mounts is using it."""
    alpha = broker.pair.alpha
    alpha.write("/etc/systemd/system/holder.service", HOLDER)
    alpha.systemctl("start", "holder")
    wait_for("the holder to hold", lambda: alpha.pids("sleep"))
    for node in ("beta", "alpha"):
        broker.publish(f"before-the-move-to-{node}")
        broker.clusterctl("move", "mqtt", node)
        broker.audit()
        expect(set(broker.owner_of_directory(node)) <= {"mosquitto:mosquitto", "mosquitto:root"}, "the broker's account", "another")
        broker.settle(node)
    expect(not alpha.pids("sleep"), "the holder to have ended", "a process")


def edit_on_the_standby(broker):
    """Without a seal, status names a file that was written on the standby, also once the mount hides it."""
    def is_named():
        return f"{PATH}/rules was written on beta" in broker.pair.alpha.run(["clusterctl", "status"], check=False).stdout
    expect("was written" not in broker.clusterctl("status"), "no note about the cluster's own writes", "a note")
    broker.apply('<data ', '<data seal="no" ')
    wait_for("the seal to be lifted", lambda: broker.pair.beta.run(["touch", PATH + "/rules"]))
    wait_for("the regular search to find the file", is_named, limit=200, every=2)
    broker.settle("beta")
    expect(is_named(), "the note after the move", "none")
    broker.settle("alpha")
    broker.pair.beta.run(["rm", PATH + "/rules"])
    broker.pair.alpha.run(["clusterctl", "check-standby"], check=False, timeout=300)
    wait_for("the note to end", lambda: not is_named(), limit=60, every=1)
    broker.apply(' seal="no"', '')


def package_on_the_standby(broker):
    """The package's scripts succeed on the standby, and start no broker there."""
    beta = broker.pair.beta
    beta.sh("apt-get install --reinstall -y mosquitto")
    beta.flush()
    expect(not beta.pids("mosquitto"), "no broker on the standby", "a broker")
    broker.settle("beta")


def cut_owner(broker, topic):
    owner = broker.settle()
    broker.publish(topic)
    standby = broker.pair.other(owner)
    home = "/var/lib/clusterd-data/copies/var-lib-mosquitto/files"
    place = (standby, home) if broker.storage == "copy" else (owner, PATH)
    wait_for("the message to be stored", lambda: broker.has_stored(*place, topic), limit=60, every=0.5)
    if broker.storage == "volume":  # Mosquitto does not flush the renaming of its file.
        broker.pair[owner].run(["sync", PATH])
    broker.pair[owner].power_cut()
    broker.audit()
    return owner


def power_cut(broker):
    """The standby takes over with the data, and the old owner returns."""
    lost = cut_owner(broker, "before-the-power-cut")
    broker.publish("after-the-power-cut")
    broker.pair[lost].boot()
    broker.settle(lost)


def reboots(broker):
    """Both nodes shut down and boot."""
    broker.publish("before-the-reboots")
    owner = broker.settle()
    for name in (broker.pair.other(owner), owner):
        broker.pair[name].power_off()
    with broker.pair.expecting("takeover"):  # The node that is up first does not wait for the other.
        for name in (broker.pair.other(owner), owner):
            broker.pair[name].boot()
        broker.settle("beta")


def replacement(broker):
    """A blank machine with other IDs replaces beta, and takes the group."""
    pair = broker.pair
    new = pair.replace(cut_owner(broker, "before-the-replacement"))
    new.boot()
    new.install_clusterd()
    start_broker(new, 703)
    pair.alpha.run(["rm", "-f", "/root/.ssh/known_hosts"])
    broker.clusterctl("replace-node", "beta", "--yes")
    broker.settle("beta")


def dynamic_user(broker):
    """A unit with DynamicUser= keeps its state directory, which is a link."""
    unit = ("[Service]\nDynamicUser=yes\nStateDirectory=counter\nType=oneshot\nRemainAfterExit=yes\n"
            "ExecStart=/bin/sh -c 'echo start >>/var/lib/counter/starts'\n")
    for node in broker.pair.both:
        node.write("/etc/systemd/system/counter.service", unit)
        node.systemctl("daemon-reload")
    group = '<group name="other" preferred="alpha"><service name="counter" unit="counter.service"/></group>'
    broker.apply("</cluster>", group + "</cluster>")
    broker.clusterctl("add", "data", "/var/lib/counter", "--group", "other", "--storage", "copy")
    broker.clusterctl("move", "other", "beta")
    starts = broker.pair.beta.run(["cat", "/var/lib/counter/starts"]).stdout.split()
    expect(len(starts) == 3, "three starts", starts)
    broker.clusterctl("remove", "other")


def stale_directory(broker):
    """No change of the configuration restarts the broker on the directory below the mount."""
    expect("--hand-back" in broker.clusterctl("remove", "mosquitto-data", code=5), "the next step", "none")
    if broker.storage == "volume":
        expect("--hand-back" in broker.apply('storage="volume"', 'storage="copy"', code=5), "the next step", "none")
    broker.clusterctl("remove", "mqtt", "--dry-run")


def hand_back(broker):
    """The newest data becomes an ordinary directory, first by the resource's name, and then with the whole group."""
    owner = broker.settle("beta")
    node = broker.pair[owner]
    broker.publish("before-the-hand-back")
    broker.clusterctl("remove", "mosquitto-data", "--hand-back")
    expect(not broker.is_mounted(owner) and glob.glob(f"{node.root}{PATH}.before-clusterd-*"), "two ordinary directories", "others")
    broker.audit()
    broker.publish("between-the-adoptions")
    broker.clusterctl("add", "data", PATH, "--storage", broker.storage, "--json")
    broker.publish("before-the-removal")
    owner = broker.settle("alpha")
    broker.clusterctl("remove", "mqtt", "--hand-back")
    broker.address = ADDRESSES[owner]
    broker.pair[owner].systemctl("is-enabled", "mosquitto")
    expect(set(broker.owner_of_directory(owner)) <= {"mosquitto:mosquitto", "mosquitto:root"}, "the broker's account", "another")


STEPS = (production, refusals, failed_adoption, adoption, moves, edit_on_the_standby, package_on_the_standby, power_cut, reboots,
         replacement, dynamic_user, stale_directory, hand_back)


def play(pair, steps):
    broker = Broker(pair)
    for step in steps:
        announce(step.__doc__)
        step(broker)
        broker.audit()


@pytest.mark.pair(release="trixie")
def test_short(pair):
    play(pair, (production, adoption, moves, power_cut, stale_directory, hand_back))


@pytest.mark.parametrize((), [pytest.param(id=kind, marks=pytest.mark.pair(storage=kind)) for kind in ("copy", "shared-disk")])
def test_whole(pair):
    play(pair, STEPS)
