"""The Ansible role with Debian's ansible-core, and the plays of its README. The workstation is the controller and the witness."""
import concurrent.futures
import json
import pathlib
import re

import pytest

from harness import TOP
from harness.network import CLIENT, THIRD
from harness.output import show
from harness.probe import expect
from harness.setup_steps import BASIC, CUT_OFF, TIMING, enter, start_site, unchanged
from harness.web_pair import fetch_page
from scenarios.fleet.apt import FOLDER, URL, create_repository, publish, version
from tools import wait_for

pytestmark = [pytest.mark.load(1),
              pytest.mark.pair(release="bare", stage="booted", vote="witness", installed=("nginx", "python3-apt"),
                               on_workstation=("nginx", "python3-apt", "ansible-core", "gpg", "gpg-agent", "dpkg-dev"))]
ROLES = "packaging/ansible/roles"


def prepare_controller(pair):
    start_site(*pair.both)
    create_repository(pair)
    controller = pair.workstation
    plays = re.findall(r"```yaml\n(.*?)```", pathlib.Path(TOP, ROLES, "clusterd/README.md").read_text(), re.S)
    for name, text in zip(("site", "update"), plays):
        controller.write(f"/root/{name}.yml", text)
    controller.write("/root/ansible.cfg", f"[defaults]\ninventory=hosts.json\nroles_path={ROLES}\ngathering=explicit\ntimeout=60\n"
                     "interpreter_python=/usr/bin/python3\ndisplay_skipped_hosts=no\npipelining=yes\nremote_user=root\n")
    shop = {"clusterd_nodes": ["alpha", "beta"], "clusterd_setup": [*BASIC[2:], "--witness", THIRD, "--timing", TIMING]}
    controller.write("/root/hosts.json", json.dumps({"all": {
        "hosts": {name: {"ansible_host": machine.address} for name, machine in pair.machines.items()},
        "vars": {"clusterd_repository": URL, "clusterd_repository_key": f"{FOLDER}/clusterd.asc"},
        "children": {"shop": {"hosts": {"alpha": {}, "beta": {}}, "vars": shop}}}}))


def playbook(pair, *arguments, changes, error="", **variables):
    command = ["env", "-C", "/root", "HOME=/root", "ansible-playbook", *arguments, "-e", json.dumps(variables)]
    done = pair.workstation.run(command, check=False, timeout=1200)
    output = done.stdout + done.stderr
    show(output)
    expect(bool(done.returncode) == bool(error) and error in output, error or "success", f"exit code {done.returncode}")
    expect(bool(re.search(r"changed=[1-9]", output)) == changes, f"changes: {changes}", "the opposite")
    return output


def install_and_set_up(pair):
    with unchanged(pair):
        playbook(pair, "site.yml", "--check", changes=True)
        playbook(pair, "site.yml", "--limit", "beta", changes=False, error="must include both")
    playbook(pair, "site.yml", changes=True, clusterd_setup=[])
    with unchanged(pair):
        playbook(pair, "site.yml", "--check", changes=True)
    set_up(pair)


def set_up(pair):
    with pair.expecting(*CUT_OFF):
        playbook(pair, "site.yml", changes=True)
    expect_served_by(pair, "alpha")
    playbook(pair, "site.yml", changes=False)


def configure(pair):
    def active():
        return pair.beta.sh("clusterctl show config")

    def apply(status, *arguments, **expected):
        return playbook(pair, "site.yml", "--limit", "shop", *arguments, clusterd_repository="", clusterd_config="shop.xml.j2",
                        status=status, **expected)
    before = active()
    pair.workstation.write("/root/shop.xml.j2", "<!-- {{ ansible_managed }} -->\n" + before.replace("200-599", "{{ status }}"))
    apply("200-399", "--check", changes=True)
    apply("nonsense", changes=False, error="nonsense")
    expect(active() == before, "the same configuration", active())
    apply("200-399", changes=True)
    expect("200-399" in active(), "the new configuration", active())
    apply("200-399", changes=False)


def expect_served_by(pair, name):
    owner = pair[name].status()["groups"][0]["owner"]
    expect(owner == name and fetch_page(CLIENT) == 200, f"{name} serves the client", owner)


def expect_revision(pair, revision, names):
    found = [name for name in pair.machines if version(pair[name]).endswith(f"-{revision}")]
    expect(found == names, f"revision {revision} on {names}", found)


def update_with_reboot(pair):
    publish(pair, 9001)
    playbook(pair, "update.yml", "--check", changes=False)
    expect_revision(pair, 9001, [])
    beta = pair.beta
    for node in pair.both:
        node.run(["touch", "/run/reboot-required"])
    with concurrent.futures.ThreadPoolExecutor() as pool:
        update = pool.submit(playbook, pair, "update.yml", changes=True)
        wait_for("beta to reboot", lambda: update.done() or beta.nspawn.poll() is not None, limit=600, every=0.5)
        expect(not update.done(), "a reboot of beta", "the end of the play")
        expect_served_by(pair, "alpha")
        expect(not version(pair.alpha).endswith("-9001"), "the standby is updated first", version(pair.alpha))
        beta.boot()
        wait_for("alpha to reboot", lambda: update.done() or pair.alpha.nspawn.poll() is not None, limit=600, every=0.5)
        expect(not update.done(), "a reboot of alpha", "the end of the play")
        pair.alpha.boot()
        update.result()
    expect_revision(pair, 9001, ["alpha", "beta"])
    expect_served_by(pair, "beta")
    playbook(pair, "update.yml", changes=False)


def update_that_breaks_the_standby(pair):
    pair.workstation.sh("sed -i '$i rm /usr/sbin/nginx' unpacked/DEBIAN/postinst")
    publish(pair, 9002)
    playbook(pair, "update.yml", changes=False, error="alpha stays paused", clusterd_update_timeout=60,
             clusterd_update_packages=["clusterd"])
    expect(pair.beta.status()["nodes"][0]["paused"], "alpha stays paused", "a resumed node")
    playbook(pair, "update.yml", changes=False, error="an earlier update has stopped")
    expect_revision(pair, 9002, ["alpha"])
    expect_served_by(pair, "beta")


def lint(pair):
    enter(pair.workstation,
          ["env", "-C", f"/root/{ROLES}/..", "HOME=/root", "ansible-lint", "--offline", "--strict", "roles/clusterd"])


def test_setup(pair):
    prepare_controller(pair)
    set_up(pair)


def test_whole_role(pair):
    pair.workstation.apt_install("ansible-lint")
    for step in (prepare_controller, lint, install_and_set_up, configure, update_with_reboot, update_that_breaks_the_standby):
        step(pair)
