"""packaging/build-apt-repository with the real apt. gamma signs and publishes the repository. Played by `fleet`."""
import shutil

from harness import TOP
from harness.container_world import say
from harness.package_world import blocks_of
from harness.probe import expect
from harness.setup_world import THIRD

URL = f"http://{THIRD}/clusterd"
FOLDER = "/var/www/html/clusterd"
BUILD = ["/root/packaging/build-apt-repository", "--key", "packages@example.org", FOLDER]


def create_repository(world):
    world.forget_mirrors()
    shutil.copytree(f"{TOP}/packaging", world["gamma"].root + "/root/packaging")
    world.type("gamma", "gpg --batch --passphrase '' --quick-generate-key packages@example.org ed25519\n"
                        "dpkg-deb --raw-extract clusterd.deb unpacked")
    world.setup([*BUILD, "/root/clusterd.deb"], on="gamma")


def repack(world, revision):
    world.type("gamma", f"sed -i '/^Version:/s/-.*/-{revision}/' unpacked/DEBIAN/control\n"
                        "dpkg-deb -Znone --build unpacked 'new one.deb'")
    return "/root/new one.deb"


def publish(world, revision):
    say(f"gamma publishes revision {revision}")
    world.setup([*BUILD, repack(world, revision)], on="gamma")


def refusals(world):
    listing = f"find {FOLDER} -type f | sort | xargs sha256sum"
    before = world.type("gamma", listing)
    world.type("gamma", "touch unpacked/usr/share/clusterd/extra")
    for command, message in (([*BUILD, repack(world, 9001)], "higher --revision"),
                             ([*BUILD, "/etc/hostname"], "not a Debian package"),
                             ([BUILD[0], "--key", "nobody@example.org", FOLDER], "exactly one secret key")):
        output = world.setup(command, code=1, on="gamma")
        expect(message in output, message, output)
    expect(world.type("gamma", listing) == before, "an unchanged repository", "a change")


def play(world):
    create_repository(world)
    shutil.copy(f"{world['gamma'].root}{FOLDER}/clusterd.asc", world["alpha"].root + "/root")
    world.type("alpha", blocks_of("install.md", "Publish an apt repository")[0].commands.replace("apt.example.org", THIRD))
    first = world.version("alpha")
    publish(world, 9001)
    world.type("alpha", "apt-get update --error-on=any; apt-get upgrade -y")
    expect(world.version("alpha").endswith("-9001"), "the newer package", world.version("alpha"))
    world.type("alpha", f"apt-get download clusterd={first}")
    refusals(world)
    world.type("gamma", f"sed -i s/^Label:.*/Label:damaged/ {FOLDER}/InRelease")
    world.type("alpha", "rm /var/lib/apt/lists/*InRelease")
    output = world.setup(["apt-get", "update"], code=100)
    expect("is not signed" in output, "apt refuses a damaged index", output)
