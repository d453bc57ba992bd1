"""Plays one cell on a living pair, and applies the checks."""
import concurrent.futures
import contextlib
import statistics
import time

import tools
from harness.output import say
from harness.protect_steps import patiently
from scenarios.matrix import work
from scenarios.matrix.faults import FAULTS
from scenarios.matrix.headlines import HeadlineWatch
from scenarios.matrix.sites import GROUP
from tools import LabError, wait_for

HEALING_S, DETECTION_OF_SLOWNESS_S, WATCH_OF_WORK_S = 120, 30, 120
NOTICEABLE_PAUSE_S = 3
SLOW_WRITE_S = 1  # A write that waits for the slow disk takes at least this long.
INTERRUPTIONS = ("restarted", "restarts-used-up", "failover", "healthier-node", "takeover")


def await_service(site, limit):
    began = time.time()
    wait_for("the clients to be served", lambda: all(len(client.since(began)) >= 3 for client in site.clients), limit, 0.2)


def await_redundancy(site, limit=HEALING_S):
    """Returns the owner."""
    def owner():
        for node in site.pair.both:
            group = node.group(GROUP)
            verdict = group["failover"]
            # Earlier cells make a node count as flapping, which prevents only a failback.
            if group["state"] != "online" or (verdict["answer"] != "automatic" and verdict["code"] != "node-flapping"):
                raise LabError(f"{node.name} sees the group {group['state']}, with '{verdict['label']}': {verdict['reason']}")
        site.check_storage()
        return site.pair[group["owner"]]
    return wait_for("the pair to be able to fail over", owner, limit, 3)


class Play:
    """`failures` has a sentence for each check that the cell has failed, and `figures` has seconds."""

    def __init__(self, site, cell, owner):
        self.site, self.pair, self.cell, self.owner = site, site.pair, cell, owner
        self.failures, self.figures, self.began = [], {}, time.time()
        self.taken_over = None  # Only the sixth check notes when the new owner has begun to work.
        self.moved = None  # Only the second axis counts the moves.

    def run(self):
        if self.site.lock_server:
            work.await_work(self.owner)
            self.began = time.time()
        headlines = HeadlineWatch(self.site)
        headlines.start()
        with contextlib.ExitStack() as faults, self.check(2):
            self.endure(faults)
            if self.site.lock_server and self.cell.isolates_owner():
                with self.check(6):
                    self.expect_work_on_one_node()
        ended = time.time()
        with self.check(4):
            if off := [machine for machine in self.pair.machines.values() if not machine.on()]:
                self.pair.boot(*off)
            booted = time.time()
            owner = await_redundancy(self.site)
            self.figures["healed"] = time.time() - booted
            if self.figures["healed"] > HEALING_S * tools.slowness:  # The last look may have begun in time.
                raise LabError(f"the pair has needed {self.figures['healed']:.0f} s to heal")
            await_service(self.site, 30)
        if self.taken_over:
            with self.check(6):
                self.expect_quiet_return()
        headlines.stop()
        with self.check(5):
            headlines.expect_agreement()
        self.figures["outage"] = max(max(client.pauses(self.began, time.time())) for client in self.site.clients)
        if all(name in FAULTS and FAULTS[name].is_harmless for name, _ in self.cell.blows):
            with self.check(3):
                self.expect_ridden_through(ended)
            if self.site.lock_server:
                with self.check(6):
                    work.expect_same_workers(self.owner, self.began, ended)
        elif self.cell.spares_owner():
            with self.check(3):
                self.expect_undisturbed(ended)
        if "healed" in self.figures:
            with self.check(4):  # The move proves the verdict, and lets the audit read the other copy.
                owner.run(["clusterctl", "--timeout", "3min", "move", GROUP], timeout=200)
                await_service(self.site, 60)
        with self.check(1):
            self.expect_one_history({name for name, _ in self.cell.blows})

    @contextlib.contextmanager
    def check(self, number):
        try:
            yield
        except LabError as error:
            self.failures.append(f"check {number}: {error}")

    def strike(self, faults, name, target):
        machines = {"owner": [self.owner], "standby": [self.pair.other(self.owner)], "both": self.pair.both,
                    "vote": [self.site.vote]}[target]
        say(f"{time.strftime('%T')} {name} strikes {target}; the owner is {self.owner.name}")
        first, *others = (FAULTS[name].strike(self.site, machine) for machine in machines)
        if name == "power-cut":  # It starts a new disk, whose process would end with a thread.
            return [faults.enter_context(each) for each in (first, *others)]
        with concurrent.futures.ThreadPoolExecutor() as pool:
            return list(pool.map(faults.enter_context, (first, *others)))

    def endure(self, faults):
        """A second fault strikes while the pair is still reacting to the first."""
        end, limit = 0, 0
        for name, target in sorted(self.cell.blows, key=lambda blow: FAULTS[blow[0]].is_short):
            fault = FAULTS[name]
            duration = max(fault.permits * self.site.permit_s, fault.seconds)
            time.sleep(self.site.permit_s / 2 if end else 0)
            if fault.is_short:
                with contextlib.ExitStack() as brief:
                    self.strike(brief, name, target)
                    time.sleep(duration)
            else:
                self.strike(faults, name, target)
            end, limit = max(end, time.time() + max(duration, self.site.permit_s)), max(limit, fault.recovery_s)
        time.sleep(max(0, end - time.time()))
        if self.cell.can_serve():
            await_service(self.site, max(limit, *(3 * client.patience_s for client in self.site.clients)))

    def incidents(self, *kinds, outside=()):
        for node in self.pair.both:
            node.collect_events()
        return [message for (when, _, message), kind in sorted(self.pair.incidents.seen.items())
                if when >= self.began and kind in kinds and not any(start <= when <= end for start, end in outside)]

    def expect_same_servers(self):
        if interruptions := self.incidents(*INTERRUPTIONS):
            raise LabError(interruptions[0])
        for client in self.site.clients:
            if len({write.server for write in client.writes[-len(client.since(self.began)) - 1:]}) > 1:
                raise LabError(f"the server of the {client.name} was restarted")

    def expect_work_on_one_node(self):
        successor, served = self.pair.other(self.owner), time.time()
        wait_for("the end of the former owner's session", lambda: self.site.lock_server.sessions == [successor.address],
                 3 * work.KEEP_ALIVE_S, 0.5)
        time.sleep(max(0, served + WATCH_OF_WORK_S - time.time()))
        work.await_work(successor)
        starts = (second for kind in work.LASTING + work.JOBS for second, _ in work.seconds_of_work(successor, kind))
        self.taken_over = min(second for second in starts if second > self.began)
        work.expect_no_work(self.owner, self.taken_over)

    def expect_quiet_return(self):
        """The former owner must not take what is left of the group for running."""
        work.expect_no_work(self.owner, self.taken_over)
        if alarms := self.incidents("taken-over-while-running"):
            raise LabError(alarms[0])

    def expect_ridden_through(self, ended):
        self.expect_same_servers()
        self.figures["delay"] = max(client.pauses(ended, time.time())[0] for client in self.site.clients)
        if self.figures["delay"] > NOTICEABLE_PAUSE_S * tools.slowness:
            raise LabError(f"a client has waited {self.figures['delay']:.1f} s after the end of the fault")

    def expect_undisturbed(self, ended):
        self.expect_same_servers()
        is_slowness = self.cell.blows[0][0] == "slow-disk"
        start = self.began + DETECTION_OF_SLOWNESS_S * is_slowness
        for client in self.site.clients:
            pauses = [round(each, 1) for each in client.pauses(start, time.time()) if each > NOTICEABLE_PAUSE_S * tools.slowness]
            if len(pauses) > 1 or sum(pauses) > self.site.permit_s + 5:
                raise LabError(f"the client of the {client.name} had pauses of {pauses} s")
            times = [write.ended - write.began for write in client.since(start) if write.began < ended]
            if is_slowness and (not times or statistics.median(times) >= SLOW_WRITE_S):
                raise LabError(f"the client of the {client.name} stayed slow")

    def expect_one_history(self, faults):
        """A frozen node keeps its own half of a mirror mounted, so only addresses and acknowledged writes count."""
        if doubled := [each for each in self.incidents("two-owners", outside=self.site.unguarded) if "address" in each]:
            raise LabError(doubled[0])
        crashes = self.incidents("crash")
        if "freeze" in faults:  # It outlasts the permit, so systemd's watchdog may end the daemon.
            crashes = [each for each in crashes if "Main process exited, code=killed, status=6/ABRT" not in each]
        if crashes and not faults & {"killed", "failing-disk"}:
            raise LabError(crashes[0])
        for client in self.site.clients if "healed" in self.figures else ():
            writes = list(client.writes)
            stored = patiently(f"the {client.name}", client.read)
            lost = [write for write in writes if write.number not in stored]
            for write in lost:
                client.writes.remove(write)
            last_of = {write.server: write.ended for write in writes}
            allowed = client.may_lose_s if self.incidents(*client.loses_in) else 0
            if any(last_of[write.server] - write.ended >= allowed for write in lost):
                raise LabError(f"the {client.name} lack {len(lost)} acknowledged writes, from number {lost[0].number}")
