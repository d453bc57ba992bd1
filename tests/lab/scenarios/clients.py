"""The nodes try each other's ports as clients would. The scenarios of long_clients wait for the warnings."""
import config
from clients_view import firewall, shown
from runner import scenario


@scenario(fresh=True, **config.PATIENT)
def clients_view_sees_a_firewall(run):
    """A firewall that resets port 80 is seen on the standby, where no server listens, and on the owner after a move."""
    with firewall(run.beta, "tcp dport 80 reject with tcp reset"):
        run.start_both()
        shown(run, {f"{config.ADDRESS} 80/tcp": "reached blocked"})
        run.alpha.ctl("move", "web", "--to", "beta", check=True)
        shown(run, {f"{config.ADDRESS} 80/tcp": "unreachable open"})
    run.settled("beta")
