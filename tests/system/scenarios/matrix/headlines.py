"""Compares the headline on both nodes with what the clients meet."""
import contextlib
import json
import subprocess
import threading
import time
from typing import Any

from tools import LabError

AGREEMENT_S, INTERVAL_S, NOTICEABLE_PAUSE_S, LONGEST_REQUEST_S = 30, 5, 3, 12


class HeadlineWatch(threading.Thread):
    def __init__(self, site: Any) -> None:
        super().__init__(daemon=True)
        self.site, self.began, self.has_ended = site, time.time(), threading.Event()
        self.seen: list[tuple[float, float, str, dict[str, Any]]] = []

    def run(self) -> None:
        while not self.has_ended.wait(INTERVAL_S):
            for node in self.site.pair.both:
                with contextlib.suppress(LabError, OSError, ValueError, subprocess.TimeoutExpired):  # It may be off or frozen.
                    asked = time.time()
                    status = json.loads(node.run(["clusterctl", "--json", "status"], timeout=INTERVAL_S).stdout)
                    self.seen.append((asked, time.time(), node.name, status["diagnosis"]))

    def stop(self) -> None:
        self.has_ended.set()
        self.join()

    def expect_agreement(self) -> None:
        for asked, answered, node, diagnosis in self.seen:
            start = asked - AGREEMENT_S
            if start < self.began:
                continue
            # A client may still wait for a request that it has sent before the service returned.
            pauses = [client.pauses(start, min(time.time(), answered + LONGEST_REQUEST_S)) for client in self.site.clients]
            if diagnosis["serving"] is True and any(len(each) == 1 for each in pauses):
                raise LabError(f"a client was not served for {AGREEMENT_S} s, but {node} said: {diagnosis['headline']}")
            # An outage that has just begun shows in the clients' next pause.
            pauses = [client.pauses(start, min(time.time(), answered + 2 * NOTICEABLE_PAUSE_S)) for client in self.site.clients]
            if diagnosis["serving"] is False and diagnosis["code"] != "changing" and max(map(max, pauses)) < NOTICEABLE_PAUSE_S:
                raise LabError(f"the clients were served for {AGREEMENT_S} s, but {node} said: {diagnosis['headline']}")
