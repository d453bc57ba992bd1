"""`clusterctl add` and `clusterctl remove` on a running pair (docs/reference/reconfiguring.md)."""
import json

import config
from runner import scenario
from tools import wait_for


@scenario(disk="file", fresh=True, extra="  <!-- Ask Ann before you change <this>. -->\n", **config.PATIENT)
def add_and_remove(run):
    """An address is added to the running group and removed again. The service is not restarted, and the text of the
    configuration ends as it began."""
    def active():
        return run.alpha.ctl("show", "config", check=True).stdout
    run.start_both()
    original, server = active(), run.alpha.the("nginx").pid

    preview = json.loads(run.beta.ctl("--json", "add", "service", "postfix", "--dry-run", check=True).stdout)
    added = '<service name="postfix" unit="postfix.service" trial="yes" depends="web-ip"/>'
    run.expect(added in preview["xml"], f"the preview is {preview}")
    stale = run.alpha.ctl("add", "address", config.MAIL_ADDRESS, "--revision", "99")
    run.expect(stale.returncode == 5, f"with a wrong revision: {stale.stderr}")
    needed = run.alpha.ctl("remove", "web-ip")
    run.expect(needed.returncode == 5 and "web-server" in needed.stderr, f"removing a needed resource: {needed.stderr}")
    run.expect(active() == original, "a preview or a refused command changed the configuration")

    run.beta.ctl("--reason", "a second name", "add", "address", config.MAIL_ADDRESS, check=True)
    wait_for("alpha to have the new address", lambda: run.alpha.has_address(config.MAIL_ADDRESS))
    wait_for("the reason to be recorded", lambda: "a second name" in run.alpha.ctl("events", check=True).stdout)
    again = run.alpha.ctl("add", "address", config.MAIL_ADDRESS, check=True)
    run.expect("Nothing to do" in again.stdout, f"the repeated command printed {again.stdout}")

    run.alpha.ctl("remove", "web-ip-2", "--yes", check=True)
    wait_for("the address to be gone", lambda: not run.alpha.has_address(config.MAIL_ADDRESS))
    run.expect(active() == original, f"the configuration is now {active()}")
    run.expect(run.alpha.the("nginx").pid == server, "nginx was restarted")
