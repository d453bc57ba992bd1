"""Mutants of rules/ that nothing notices because they break nothing, each with why. mutants.py --all tries them, too, and fails where one is noticed."""

EQUIVALENT = {
    "taken-over-and-not-found-out": "a worker that was paused learns by the peer's clock that its permit is over, and the guard ends then whatever is there, found out or not",
    "taken-over-and-another-incarnation": "likewise: the guard needs nobody to tell it what runs",
    "taken-over-and-worker-died": "before it can store what the other one decided it has heard that one, and its permit has been cut short: nothing is left of it when the next worker looks",
    "entitled-by-what-isn't-acted-on": "what keeps a node from going over after a takeover was killed in vain: the next worker tries that once more, or, as here, doesn't",
    "echo-of-another-incarnation-counts": "whoever grants in this term was joined with this incarnation and echoes no other: on meeting another it seeks, and grants no more",
    "echo-from-the-future-counts": "an echo of this incarnation is of its own clock, which doesn't go back while the incarnation lives: a second lock on the same door",
    "grant-of-another-process-counts": "a heartbeat of another incarnation counts only after `meet`, which makes a joined node seek first",
    "waits-carried-over": "a slot is told by its beat and incarnation: one that is the same in both seekings was not written in between, so the wait is as true as before",
    "last-read-counts-from-its-end": "who goes alone does so at the end of the read; what the peer writes after that read it follows by a read of its own, which finds this node alone",
    "stop-mark-below-the-alone-term-counts": "an alone-term that isn't retired keeps the reader in step 1 until its permits are over; one that is retired lies below the joined term, under which no mark counts",
    "both-offer": "whoever leads is sent the newer decision by its follower before it decides anything: what is lost is a moment, while the two offers make each other void",
    "blank-store-claims": "the first decision that a store is given lists it; a node that has none knows of no listed disk, so the disk is no vote for it",
    "older-term's-decision-stored": "what was proposed in a term and isn't stored yet is dropped when the term ends: this looks again before each write",
    "decision-of-another-term-stored": "between two terms in which this node follows there is none of its own, so the sender is the leader of both: it stored the decision before it sent it, and builds the later term on it",
    "report-of-another-incarnation-counts": "a report counts for the very decision that it names, and a decision of the new term has no report before the new incarnation's own",
    "emergency-results-believed": "when the emergency stop is done, everything is unknown and found out anew, whatever was believed before",
    "way-free-by-an-older-report": "the list is committed before it is asked for: what the follower had begun before it stored that, it reported on the same channel before it said so",
    "unnamed-area-kept": "nothing is written to that area before the next slot has named what lies there, and whoever finds that decides on top of it",
    "newest-of-follower-not-learned": "whoever makes the offer was alone and has learned it from the disk, or has the newer decision of the two",
}
