"""An address firewall that cannot be installed at the start is retried, and both nodes show that it is missing."""
import pathlib
import shutil

from runner import scenario
from tools import wait_for


def install_late(run, trouble):
    """alpha's nft runs the shell command `trouble` first, which may wait for the file /run/lab/repaired."""
    def warns(node):
        return any("On alpha: no address firewall" in each for each in run.view(node).get("warnings", []))

    folder = pathlib.Path(run.alpha.directory)
    shutil.copy("/usr/sbin/nft", folder / "real-nft")
    (folder / "nft").write_text(f'#!/bin/sh\n{trouble}\nexec /run/lab/real-nft "$@"\n')
    (folder / "nft").chmod(0o755)
    run.alpha.run(["mount", "--bind", "/run/lab/nft", "/usr/sbin/nft"])
    run.alpha.mounts_at_boot = run.alpha.mounts()
    run.alpha.start()
    wait_for("alpha to answer", run.alpha.status, limit=60)
    run.beta.start()
    run.settled("alpha")
    wait_for("a warning on both nodes", lambda: warns(run.alpha) and warns(run.beta), limit=20)
    with run.watching() as probe:
        (folder / "repaired").touch()
        wait_for("the end of the warnings", lambda: not warns(run.alpha) and not warns(run.beta), limit=90, every=0.2)
        rules = run.alpha.run(["nft", "list", "ruleset"]).stdout
        run.expect("@allowed4 drop" in rules and "expires" in rules, rules)
        probe.hold(6)  # The address must outlive its old lifetime.
        run.judge(probe, blackout_below=1000)


@scenario(fresh=True, permit="5s")
def nft_fails_at_the_start(run):
    """nft fails on the owner. Both nodes warn, and the firewall is installed without an outage once nft works."""
    install_late(run, "[ -e /run/lab/repaired ] || exit 1")


@scenario(fresh=True, permit="5s")
def nft_is_slow_at_the_start(run):
    """nft misses its deadline on the owner. Both nodes warn, and the firewall is installed without an outage later."""
    install_late(run, "until [ -e /run/lab/repaired ]; do sleep 0.2; done")
