"""Confined servers on two virtual machines that enforce AppArmor's profiles: BIND on copies, Mosquitto on a mirror, and a podman
container. They must stay confined and keep their data through `protect`, trial starts, moves and a reboot, and the cluster must
cause no denial."""
import json
import re

import pytest

from harness.output import announce
from harness.probe import expect
from harness.protect_steps import audit, await_all_well, install, move, protect, store
from scenarios.kernels.steps import with_kernels
from scenarios.protect.messaging import Mosquitto
from scenarios.protect.network import Bind
from tools import wait_for

pytestmark = with_kernels(*"apparmor podman runc busybox-static bind9-utils dns-root-data mosquitto".split(), machines="qemu",
                          release="trixie", on_alpha=Bind.packages, on_workstation=Mosquitto.clients)
# Unlike BIND's, this profile forbids disconnected paths. Its rule for the data is only for the owner, whose ID differs on beta.
MOSQUITTO_PROFILE = """include <tunables/global>
profile mosquitto /usr/sbin/mosquitto {
  include <abstractions/base>
  include <abstractions/nameservice>
  include <abstractions/openssl>
  capability setuid setgid dac_override,
  /usr/sbin/mosquitto mr,
  /etc/mosquitto/{,**} r,
  /etc/hosts.{allow,deny} r,
  /run/mosquitto/* rw,
  /run/systemd/notify w,
  /var/log/mosquitto/* rw,
  /var/lib/mosquitto/ r,
  owner /var/lib/mosquitto/* rwk,
}
"""
IMAGE = "tar -C /usr -c bin/busybox | podman import - localhost/box:1"
CONTAINER = """<group name="box" preferred="alpha"><container name="box-server" engine="podman" image="localhost/box:1"
  stop-timeout="1s" options="--network none" command="/bin/busybox sleep 1000000" online-timeout="3min"/></group>"""
OWN_PROFILE = "/etc/apparmor.d/usr.sbin.mosquitto"
LOCAL_RULES, EXTRA = "/etc/apparmor.d/local/usr.sbin.named", "/srv/dns/extra.conf"


def denials(node):
    log = node.sh("journalctl --quiet --output=cat _TRANSPORT=kernel _TRANSPORT=audit")
    return {re.sub(r" (pid|fsuid|ouid)=\d+|(?<=/proc/)\d+|(?<=/task/)\d+| comm=\S+", "", line)
            for line in re.findall('apparmor="DENIED".*', log)}


def expect_confined(node, program, profile):
    """The processes of a trial start do not count."""
    labels = node.sh(f"for pid in $(pgrep -x {program}); do grep -q clusterd-trial /proc/$pid/cgroup || "
                     "cat /proc/$pid/attr/current; done").splitlines()
    expect(labels and all(re.fullmatch(profile + r" \(enforce\)", label) for label in labels),
           f"the profile {profile} for {program} on {node.name}", labels)


class Story:
    def __init__(self, pair):
        self.pair, self.alpha, self.beta = pair, *pair.both
        self.bind, self.mosquitto = self.apps = Bind(pair, "10.0.0.103"), Mosquitto(pair, "10.0.0.101")
        self.expected_denials = set()

    def expect_served_by(self, node, apps):
        for app in apps:
            audit(app)
            expect_confined(node, app.group, app.group)
            store(app, f"word-{len(app.words)}")

    def expect_calm(self):
        await_all_well(self.pair)
        for node in self.pair.both:
            new = {line for line in denials(node) - self.expected_denials if EXTRA not in line}
            expect(not new, f"no denial on {node.name}", new)

    def expect_passed_trials(self):
        """The sandbox lacks a mirror's data, so Mosquitto can only start there."""
        def have_passed():
            screen = self.alpha.run(["clusterctl", "--json", "check-standby", "--trial"], timeout=600).stdout
            trials = {each["resource"]: each for each in json.loads(screen)["trials"]}
            for resource, outcome in (("named-server", "passed"), ("mosquitto-server", "started")):
                expect(trials[resource]["outcome"] == outcome, f"the outcome {outcome}", trials[resource])
            return True
        wait_for("the trials", have_passed, limit=180, every=10)

    def machines(self):
        """beta lacks the package bind9, and the profile for Mosquitto. `protect` must bring both, and load their profiles."""
        self.beta.systemctl("disable", "mosquitto")
        self.alpha.write(OWN_PROFILE, MOSQUITTO_PROFILE)
        for node in self.pair.both:
            node.memory = "1536M"
        self.pair.install_and_boot()
        for app in self.apps:
            install(app)
        self.expect_served_by(self.alpha, self.apps)
        self.expected_denials = denials(self.alpha) | denials(self.beta)
        print(f"   {self.alpha.sh('uname -r').strip()}; denials without the cluster: {self.expected_denials or 'none'}")

    def protect_servers(self):
        self.bind.options = ("--storage", "copy")
        for app in self.apps:
            expect("and back" in protect(app, "--yes"), "a test", "none")
            app.address = app.service_address
        self.expect_served_by(self.alpha, self.apps)
        self.expect_passed_trials()
        self.expect_calm()

    def reboot_and_moves(self):
        self.beta.power_off()
        self.beta.boot()
        self.expect_calm()
        for owner in (self.beta, self.alpha):
            for app in self.apps:
                move(app, owner)
            self.expect_served_by(owner, self.apps)

    def container(self):
        """podman loads its profile at the first start of a container after each boot. This step comes last, because the emulated
        podman is too slow for the standby's inspection, which then warns."""
        for node in self.pair.both:
            node.sh(IMAGE)
        configuration = self.alpha.run(["clusterctl", "show", "config"]).stdout
        self.alpha.write("/root/new.xml", configuration.replace("</cluster>", CONTAINER + "</cluster>"))
        self.alpha.clusterctl("apply", "/root/new.xml", "--yes")
        self.alpha.clusterctl("online", "box")
        expect_confined(self.alpha, "busybox", r"containers-default-\S+")

    def missing_rule(self):
        """The administrator allows a further file only on the owner."""
        def allow(node):
            node.sh(f"echo '{EXTRA} r,' >>{LOCAL_RULES}; systemctl reload apparmor")

        def is_named():
            screen = " ".join(self.alpha.run(["clusterctl", "status"]).stdout.split())
            expect(f"AppArmor's profile named denied access to {EXTRA}" in screen, "the denial", screen)
            return True
        for node in self.pair.both:
            node.write(EXTRA, "acl office { 10.0.0.0/24; };\n")
        allow(self.alpha)
        self.alpha.sh(f"echo 'include \"{EXTRA}\";' >>/etc/bind/named.conf.local; rndc reconfig")
        wait_for("status to name the denial", is_named, limit=180, every=5)
        self.alpha.clusterctl("status")
        allow(self.beta)
        self.expect_passed_trials()
        self.expect_calm()


@pytest.mark.pair(release="bare", on_alpha=(), installed=("apparmor", "mosquitto"))
def test_own_profile(pair):
    """The administrator's profile, and a later rule in it, confine the server on the other node too."""
    alpha, beta = pair.both
    mosquitto = Mosquitto(pair, "10.0.0.101")
    beta.systemctl("disable", "mosquitto")
    alpha.write(OWN_PROFILE, MOSQUITTO_PROFILE)
    pair.install_and_boot()
    install(mosquitto)
    pair.setup()
    assert OWN_PROFILE in protect(mosquitto, "--storage", "copy", "--yes", "--no-test")
    mosquitto.address = mosquitto.service_address
    move(mosquitto, beta)
    audit(mosquitto)
    expect_confined(beta, "mosquitto", "mosquitto")
    beta.sh(f"echo 'profile later {{\n}}' >>{OWN_PROFILE}")
    loaded = "cat /sys/kernel/security/apparmor/profiles"
    wait_for("alpha to load the change", lambda: "later (enforce)" in alpha.sh(loaded), 120, 2)


def test_confined_servers(pair):
    story = Story(pair)
    for step in (story.machines, pair.setup, story.protect_servers, story.reboot_and_moves, story.missing_rule, story.container):
        announce(step.__name__)
        step()
