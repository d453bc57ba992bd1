"""The fixed sequence of writes, from which the contents of every store follow.

Each start of the writer is a *run* with its own items. An item is added, changed, and then archived or removed. The writer applies
each of these operations to all stores in turn, so the writes of a run have one order, and a moment is a prefix of that order.
"""
import hashlib
import itertools

STORES = ("sqlite", "ldap", "mail")
NEW, SEEN, ARCHIVED, REMOVED = "new", "seen", "archived", "removed"
OPERATIONS_UNTIL = {NEW: 1, SEEN: 2, ARCHIVED: 3, REMOVED: 3}


class Damage(Exception):
    """A store is in a state that no sequence of its writes and crashes can produce."""


def operations():
    """Yields each operation as an item and its next stage, without end."""
    for item in itertools.count(1):
        yield item, NEW
        if item > 2:
            yield item - 2, SEEN
        if item > 8:
            yield item - 8, REMOVED if item % 10 else ARCHIVED


def body(run, item, stage=NEW):
    """Most bodies have up to two pages. A few have many."""
    size = 100_000 if item % 50 == 7 else 100 + item * 7919 % 3000
    return hashlib.shake_128(f"{run} {item} {stage}".encode()).hexdigest(size).encode()


def operations_behind(stages):
    """The number of operations after which a run's items have exactly these stages."""
    count = sum(OPERATIONS_UNTIL[stages.get(item, REMOVED)] for item in range(1, max(stages) + 1))
    expected = {item: stage for item, stage in dict(itertools.islice(operations(), count)).items() if stage != REMOVED}
    if stages != expected:
        raise Damage(f"the items never had these stages at one time: {sorted(stages.items() ^ expected.items())[:8]}")
    return count


def writes_behind(counts):
    """The number of writes after which the stores, in the order of STORES, have had these numbers of operations."""
    if sorted(counts, reverse=True) != counts or counts[0] - counts[-1] > 1:
        raise Damage(f"the stores are from different moments: {dict(zip(STORES, counts))} operations")
    return sum(counts)
