"""Finds two primaries in the writer's record. Only the order of requests and answers counts, and no duration does."""
import bisect

import config


def overlapping_primaries(acks):
    """Describes each connection on which a node accepted writes both before and after a write that the other node accepted.

    A primary that is demoted or killed ends its connections or refuses a write, and the writer then opens a new connection.
    """
    found = []
    for node, peer in (config.NODES, config.NODES[::-1]):
        of_peer = sorted((ack for ack in acks if ack.target == peer), key=lambda ack: ack.began)
        beginnings = [ack.began for ack in of_peer]
        spans = {}
        for ack in acks:
            if ack.target == node:
                spans.setdefault(ack.connection, [ack, ack])[1] = ack
        for first, last in spans.values():
            candidates = of_peer[bisect.bisect_right(beginnings, first.ended):bisect.bisect_left(beginnings, last.began)]
            between = next((ack for ack in candidates if ack.ended < last.began), None)
            if between:
                found.append(f"{node} accepted write {first.key}, then {peer} accepted write {between.key}, and then {node} "
                             f"accepted write {last.key} on the same connection as before")
    return found


def stale_primaries(acks, given_up):
    """Describes each write that a server accepted although the server lacked an earlier, confirmed write."""
    return [f"the server at the {ack.target} address accepted write {ack.key} without having the confirmed write {ack.lacks}"
            for ack in acks if ack.lacks is not None and ack.lacks not in given_up]
