"""Mutants of rules/ that nothing notices because they break nothing, each with why. mutants.py --all tries them, too, and fails where one is noticed."""

EQUIVALENT = {
    "taken-over-and-not-found-out": "After a pause, the peer's clock shows the worker that the permit has expired. The guard then stops all resources, including those that the worker has not probed.",
    "taken-over-and-another-incarnation": "The guard stops all resources when the permit expires, and does not depend on the worker to know what is running.",
    "taken-over-and-worker-died": "A node receives the peer's heartbeats before it can store the peer's decision. Those heartbeats shorten the permit, so the permit has expired when the next worker starts.",
    "entitled-by-what-isn't-acted-on": "After a takeover, only a resource that survived a kill keeps a node from switching to the new decision. The mutant changes only whether the next worker repeats that kill.",
    "echo-of-another-incarnation-counts": "A peer that grants in this term is joined with this incarnation, and echoes no other incarnation. If the peer sees another incarnation, the peer becomes seeking and stops granting.",
    "echo-from-the-future-counts": "An echo for this incarnation carries a time from this node's own clock, which never goes back during an incarnation. The check is only a second safeguard.",
    "grant-of-another-process-counts": "A heartbeat of another incarnation is accepted only after the function `meet`, which first makes a joined node become seeking.",
    "waits-carried-over": "The beat and the incarnation identify each write of a slot. If both values are unchanged since the node was last seeking, the peer has not written in between, so the wait is still valid.",
    "last-read-counts-from-its-end": "A node becomes alone at the end of its read. If the peer writes after that read, the peer's own next read shows that this node is alone.",
    "stop-mark-below-the-alone-term-counts": "If the peer's alone-term is not retired, this node stays in step 1 until the peer's permits have expired. A retired alone-term is lower than the last joined term, and a stop mark below that term is rejected anyway.",
    "both-offer": "The follower sends its newer decision before the leader decides anything. Only a moment is lost, while the two offers make each other void.",
    "blank-store-claims": "The first decision that a store receives lists that store. A node without a decision knows of no listed disk, so the disk gives that node no vote.",
    "older-term's-decision-stored": "A proposed decision that is not yet stored is already dropped when its term ends. The mutant removes only a second check before each write.",
    "decision-of-another-term-stored": "This node leads no term between two terms in which it is the follower, so the sender leads both terms. The sender stored the decision before sending it, and builds the later term on that decision.",
    "report-of-another-incarnation-counts": "A report is valid only for the decision that it names, and only the new incarnation can report under a decision of the new term.",
    "emergency-results-believed": "After an emergency stop, the state of every resource becomes unknown and is probed again, regardless of earlier results.",
    "way-free-by-an-older-report": "The leader checks the reports only after the list `making_way` is committed. The follower reports any earlier start on the same channel before it acknowledges that decision.",
    "newest-of-follower-not-learned": "The node that makes the offer either was alone and has read the newest decision from the disk, or has the newer decision of the two nodes.",
}
