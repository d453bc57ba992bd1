"""The measurements of the benchmark `databases`. Each function yields one result for each run."""
import random
import time

from database_managers import LIMIT_S
from replication.writer import Pace, Writer
from tools import boot_ms, wait_for

QUICK_PACE = Pace(interval_s=0.002, retry_s=0.005, patience_s=0.1)
SLOW_PACE = Pace(interval_s=0.02, retry_s=0.05, patience_s=0.2)  # For an outage of many seconds. It leaves the CPU to others.


class Outages:
    def __init__(self, setup, pace):
        self.setup = setup
        self.writer = Writer(setup.lab, setup.client, pace, setup.addresses)
        self.missing = set()

    def wait_for_write_on(self, node, since):
        """The old primary may go on acknowledging writes, so the write must also be found on the given node."""
        def look():
            acks = self.writer.acks()
            last = acks[-1] if acks and acks[-1].began > since else None
            return last and self.setup.ask(lambda connection: self.setup.client.contains(connection, last.key), node) and last
        return wait_for(f"a write on {node.name}", look, LIMIT_S, every=0.1)

    def power_cut(self, primary):
        primary.power_cut()
        self.setup.after_power_cut(self.setup.other(primary))
        self.wait_for_write_on(self.setup.other(primary), boot_ms())

    def switchover(self, primary):
        self.setup.switch_over(primary)
        successor = self.setup.other(primary)
        wait_for("the roles to change", lambda: self.setup.find_primary() is successor, LIMIT_S, every=0.3)
        self.wait_for_write_on(successor, boot_ms())

    def measure(self, fault):
        """The outage is the longest time between two acknowledgements."""
        primary = self.setup.primary()
        first = self.wait_for_write_on(primary, boot_ms())
        time.sleep(random.uniform(0.5, 1.5))  # The fault must not always come at the same point of a manager's cycle.
        began = boot_ms()
        getattr(self, fault.replace(" ", "_"))(primary)
        acks = list(self.writer.acks())
        times = sorted(ack.ended for ack in acks if ack.ended >= first.ended)
        outage = max(later - earlier for earlier, later in zip(times, times[1:]) if later > began)
        stored = set(self.setup.ask(self.setup.client.keys, self.setup.other(primary)))
        lost = {ack.key for ack in acks} - stored - self.missing
        self.missing |= lost
        return {"what": fault, "value": round(outage, 1), "lost": len(lost), "acknowledged": len(times),
                "from": began, "to": times[-1]}


def outages(setup, runs, pace):
    measuring = Outages(setup, pace)
    try:
        for fault in ["switchover"] * runs + ["power cut"] * runs:
            for node in setup.nodes:
                if not node.on():
                    node.boot()
                    setup.start(node)
            yield measuring.measure(fault)
    finally:
        measuring.writer.stop()
