"""Secrets that are written into the configuration, and private keys, are stored and shown only where they must be."""
import pathlib

import config
from file_sets import arrives, on, with_files, write
from runner import scenario
from scenarios.versions import start_on_programs_of_their_own, upgrade
from tools import wait_for

SECRET = "a-planted-password"
GROUP_WITH_SECRET = f"""<group name="g"><dummy name="d">
  <health type="exec" command="/bin/true --password {SECRET}"/>
</dummy></group>
"""
KEY = "-----BEGIN OPENSSH PRIVATE KEY-----\nAAAA\n-----END OPENSSH PRIVATE KEY-----\n"


def is_on_the_vote(run):
    return SECRET.encode() in pathlib.Path(run.lab.base, "disk.img").read_bytes()


def lose_and_regain(run, node):
    """The other node stores a decision and its configuration on the quorum disk."""
    survivor = run.beta if node is run.alpha else run.alpha
    node.power_cut()
    wait_for(f"{survivor.name} to serve alone", lambda: run.permit(survivor) == "alone" and survivor.has_address(), 60)
    node.power_on()
    run.settled()


def learn_from_the_vote(run):
    """beta has missed a change, and reads it while alpha is off."""
    run.beta.terminate()
    wait_for("alpha to serve alone", lambda: run.permit(run.alpha) == "alone", 60)
    run.alpha.ctl("apply", "-", "--yes", input=run.lab.xml.replace('name="d"', 'name="later"'), check=True)
    run.alpha.power_cut()
    run.beta.start()
    wait_for("beta to have the change", lambda: 'name="later"' in run.beta.ctl("show", "config").stdout, 60)


@scenario(fresh=True, extra=GROUP_WITH_SECRET, **config.PATIENT)
def vote_holds_no_secret(run):
    """The configuration on the quorum disk is encrypted, also after a change of the key, and the other node can read it."""
    run.start_both()
    lose_and_regain(run, run.alpha)
    run.alpha.ctl("key", "rotate", check=True)
    learn_from_the_vote(run)
    run.expect(not is_on_the_vote(run), "the quorum disk has the secret")
    shown = run.beta.ctl("quorum", "show", "/run/quorum", check=True).stdout
    run.expect("missing" not in shown, f"quorum show says: {shown}")
    run.alpha.power_on()
    run.settled()


@scenario(fresh=True, older=True, extra=GROUP_WITH_SECRET, **config.PATIENT)
def vote_forgets_secrets_after_an_upgrade(run):
    """An older node can read what the newer one writes. When both are new, the clear text goes by itself."""
    start_on_programs_of_their_own(run, run.older)
    lose_and_regain(run, run.alpha)
    run.expect(is_on_the_vote(run), "the older version has stored no configuration")
    upgrade(run, run.alpha, run.lab.bin_dir)
    run.settled()
    learn_from_the_vote(run)
    run.alpha.power_on()
    run.settled()
    upgrade(run, run.beta, run.lab.bin_dir)
    wait_for("the clear text to be erased", lambda: not is_on_the_vote(run), 120, every=1)
    lose_and_regain(run, run.beta)
    run.expect(not is_on_the_vote(run), "the secret has been written again")


@scenario(fresh=True, **config.PATIENT)
def keys_end_with_their_files(run):
    """The versions of a removed <files> stay, except for its private keys. A change on trial removes nothing."""
    def stored(node):
        return {each.read_bytes().decode(errors="replace") for each in on(node, "state/files").glob("*/*")}
    run.lab.write_config(with_files())
    for node in (run.alpha, run.beta):
        on(node, "site").mkdir()
    run.start_both()
    for name, text in (("key", KEY), ("page", "a page")):
        write(run.alpha, f"site/{name}", text)
        arrives(run.beta, f"site/{name}", text)
    run.alpha.ctl("apply", "-", "--yes", "--confirm", "1h", input=config.cluster_xml(**config.PATIENT), check=True)
    run.settled()
    run.expect(all(KEY in stored(node) for node in (run.alpha, run.beta)), "a key is gone before the confirmation")
    run.alpha.ctl("confirm", check=True)
    for node in (run.alpha, run.beta):
        wait_for(f"the key to leave {node.name}", lambda node=node: KEY not in stored(node), 60)
        run.expect("a page" in stored(node) and on(node, "site/key").read_text() == KEY, "more than the stored key is gone")
    run.alpha.ctl("apply", "-", "--yes", input=with_files(), check=True)
    write(run.alpha, "site/page", "another page")
    arrives(run.beta, "site/page", "another page")
    run.alpha.ctl("files", "diff", check=True)
