"""Data that is on an encrypted disk stays on encrypted disks, unless the administrator says otherwise."""
from harness.output import announce
from scenarios.kernels.steps import SPARE, app, await_mirror, start, with_kernels

pytestmark = with_kernels("cryptsetup-bin", "dmsetup")
OTHER = "/dev/other"
SECRET = "a-planted-secret"


def encrypt(node, device, name):
    node.sh(f"""export DM_DISABLE_UDEV=1; modprobe -a dm-crypt xts ecb; head -c 32 /dev/urandom >/root/{name}.key
        cryptsetup luksFormat -q --type luks1 --pbkdf-force-iterations 1000 {device} /root/{name}.key
        cryptsetup open --key-file /root/{name}.key {device} {name}""")


def mount_vault(node):
    encrypt(node, SPARE, "own-vault")
    node.sh("mkfs.ext4 -q /dev/mapper/own-vault; mount --mkdir /dev/mapper/own-vault /var/vault; mkdir /var/vault/mirrors")


def refusal(node, command):
    before = node.sh("clusterctl show config")
    screen = " ".join(node.clusterctl(command, code=5).split())
    assert node.sh("clusterctl show config") == before and "is on an encrypted disk on alpha" in screen
    return screen


def test_luks(pair):
    alpha, beta = pair.both
    for node in pair.both:
        node.add_own_disk(SPARE, "400M")
        node.add_own_disk(OTHER, "48M")
    start(pair, app())
    mount_vault(alpha)
    alpha.sh(f"mkdir /var/vault/data /var/vault/keys /srv/plain; echo {SECRET} | tee /var/vault/data/file /var/vault/keys/key")
    adding = "add data /var/vault/data --group app --yes"

    announce("Each way off the encrypted disk is refused")
    assert "/var/lib/clusterd-data/copies on beta" in refusal(alpha, adding + " --storage copy")
    assert "--storage mirror:PLACE" in refusal(alpha, adding + " --size 64M")
    files = '<files name="keys" path="/var/vault/keys"/></group>'
    alpha.write("/root/next.xml", alpha.sh("clusterctl show config").replace("</group>", files))
    assert "/var/vault/keys on beta" in refusal(alpha, "apply /root/next.xml --yes")
    encrypt(alpha, OTHER, "half")
    mirroring = f"add mirror /dev/mapper/half --peer-disk {OTHER} --mount /srv/m --group app --erase alpha --yes"
    assert f"{OTHER} on beta" in refusal(alpha, mirroring)

    announce("Plain data, and data that the administrator releases, may go anywhere")
    alpha.clusterctl("add data /srv/plain --group app --storage copy --yes --dry-run")
    alpha.clusterctl(adding + " --storage copy --allow-unencrypted --dry-run")

    announce("The option in the refusal keeps the data encrypted")
    mount_vault(beta)
    alpha.clusterctl(adding + " --size 64M --storage mirror:/var/vault/mirrors")
    await_mirror(pair)
    alpha.clusterctl("move app beta")
    assert SECRET in beta.sh("cat /var/vault/data/file; sync")
    for node in pair.both:
        node.sh(f"! grep -c {SECRET} {SPARE}")
    announce("A mirror in encrypted files counts as encrypted")
    beta.sh("mkdir /var/vault/more")
    beta.clusterctl("add data /var/vault/more --group app --yes --dry-run")
