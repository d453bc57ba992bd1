"""The Ansible role with Debian's ansible-core, and the plays of its README. gamma is the controller and the witness. Played by
`fleet`."""
import concurrent.futures
import json
import pathlib
import re

from harness import TOP
from harness.package_world import CLIENT
from harness.probe import expect
from harness.setup_world import BASIC, THIRD, TIMING, show
from harness.web_pair import fetch_page
from scenarios.fleet.fleet_apt import FOLDER, URL, create_repository, publish
from tools import wait_for

ROLES = "packaging/ansible/roles"


def prepare_controller(world):
    for node in world.pair():
        world.install(node.name, "python3-apt")
    world.install("gamma", "ansible-core", "ansible-lint", "python3-apt")
    create_repository(world)
    gamma = world["gamma"]
    plays = re.findall(r"```yaml\n(.*?)```", pathlib.Path(TOP, ROLES, "clusterd/README.md").read_text(), re.S)
    for name, text in zip(("site", "update"), plays):
        gamma.write(f"/root/{name}.yml", text)
    gamma.write("/root/ansible.cfg", f"[defaults]\ninventory=hosts.json\nroles_path={ROLES}\ngathering=explicit\ntimeout=60\n"
                                     "interpreter_python=/usr/bin/python3\ndisplay_skipped_hosts=no\npipelining=yes\n")
    pair = {"clusterd_nodes": ["alpha", "beta"], "clusterd_setup": [*BASIC[2:], "--witness", THIRD, "--timing", TIMING]}
    gamma.write("/root/hosts.json", json.dumps({"all": {
        "hosts": {name: {"ansible_host": address} for name, address in world.addresses.items()},
        "vars": {"clusterd_repository": URL, "clusterd_repository_key": f"{FOLDER}/clusterd.asc"},
        "children": {"shop": {"hosts": {"alpha": {}, "beta": {}}, "vars": pair}}}}))


def playbook(world, *arguments, changes, error="", **variables):
    command = ["env", "-C", "/root", "HOME=/root", "ansible-playbook", *arguments, "-e", json.dumps(variables)]
    done = world["gamma"].run(command, check=False, timeout=1200)
    output = done.stdout + done.stderr
    show(output)
    expect(bool(done.returncode) == bool(error) and error in output, error or "success", f"exit code {done.returncode}")
    expect(bool(re.search(r"changed=[1-9]", output)) == changes, f"changes: {changes}", "the opposite")
    return output


def install_and_set_up(world):
    with world.unchanged():
        playbook(world, "site.yml", "--check", changes=True)
        playbook(world, "site.yml", "--limit", "beta", changes=False, error="must include both")
    playbook(world, "site.yml", changes=True, clusterd_setup=[])
    with world.unchanged():
        playbook(world, "site.yml", "--check", changes=True)
    playbook(world, "site.yml", changes=True)
    expect_served_by(world, "alpha")
    playbook(world, "site.yml", changes=False)


def configure(world):
    def active():
        return world.type("beta", "clusterctl show config")

    def apply(status, *arguments, **expected):
        return playbook(world, "site.yml", "--limit", "shop", *arguments, clusterd_repository="", clusterd_config="shop.xml.j2",
                        status=status, **expected)
    before = active()
    world["gamma"].write("/root/shop.xml.j2", "<!-- {{ ansible_managed }} -->\n" + before.replace("200-599", "{{ status }}"))
    apply("200-399", "--check", changes=True)
    apply("nonsense", changes=False, error="nonsense")
    expect(active() == before, "the same configuration", active())
    apply("200-399", changes=True)
    expect("200-399" in active(), "the new configuration", active())
    apply("200-399", changes=False)


def expect_served_by(world, name):
    owner = world[name].status()["groups"][0]["owner"]
    expect(owner == name and fetch_page(CLIENT) == 200, f"{name} serves the client", owner)


def expect_revision(world, revision, names):
    found = [name for name in world.nodes if world.version(name).endswith(f"-{revision}")]
    expect(found == names, f"revision {revision} on {names}", found)


def update_with_reboot(world):
    publish(world, 9001)
    playbook(world, "update.yml", "--check", changes=False)
    expect_revision(world, 9001, [])
    beta = world["beta"]
    for node in world.pair():
        node.run(["touch", "/run/reboot-required"])
    with concurrent.futures.ThreadPoolExecutor() as pool:
        update = pool.submit(playbook, world, "update.yml", changes=True)
        wait_for("beta to reboot", lambda: update.done() or beta.nspawn.poll() is not None, limit=600, every=0.5)
        expect(not update.done(), "a reboot of beta", "the end of the play")
        expect_served_by(world, "alpha")
        expect(not world.version("alpha").endswith("-9001"), "the standby is updated first", world.version("alpha"))
        beta.boot()
        wait_for("alpha to reboot", lambda: update.done() or world["alpha"].nspawn.poll() is not None, limit=600, every=0.5)
        expect(not update.done(), "a reboot of alpha", "the end of the play")
        world["alpha"].boot()
        update.result()
    expect_revision(world, 9001, ["alpha", "beta"])
    expect_served_by(world, "beta")
    playbook(world, "update.yml", changes=False)


def update_that_breaks_the_standby(world):
    world.type("gamma", "sed -i '$i rm /usr/sbin/nginx' unpacked/DEBIAN/postinst")
    publish(world, 9002)
    playbook(world, "update.yml", changes=False, error="alpha stays paused", clusterd_update_timeout=60,
             clusterd_update_packages=["clusterd"])
    expect(world["beta"].status()["nodes"][0]["paused"], "alpha stays paused", "a resumed node")
    playbook(world, "update.yml", changes=False, error="an earlier update has stopped")
    expect_revision(world, 9002, ["alpha"])
    expect_served_by(world, "beta")


def lint(world):
    world.setup(["env", "-C", f"/root/{ROLES}/..", "HOME=/root", "ansible-lint", "--offline", "--strict", "roles/clusterd"],
                on="gamma")


def play(world):
    for step in (prepare_controller, lint, install_and_set_up, configure, update_with_reboot, update_that_breaks_the_standby):
        step(world)
