"""Mutants of the rules for the pace of heartbeats (docs/internals/protocol.md)."""
from rules.listing import mutant

PACE = "heartbeat_pace.cpp"
MEMBERSHIP = "membership.cpp"

mutant("rest-too-long", "An idle pair skips two heartbeats in a row.", (PACE, "(rests ? «2» : 1)", "3"))
mutant("rest-counts-as-silence", "The heartbeat that a pair has agreed to skip counts as missing.",
       (MEMBERSHIP, "«last_grant_ = std::max(last_grant_, pace_.skipped());»", ";"))
mutant("suspicion-counts-from-the-end-of-a-rest", "After a rest, a node suspects its peer too late for the required timing rule.",
       (PACE, "skipped_ = rests ? «echoed + timing.heartbeat» :", "echoed + 2 * timing.heartbeat"))
mutant("rest-despite-a-miss", "A pair keeps resting although packets get lost.", (PACE, "if («awaits_reply_») disturb", "false"))
mutant("news-waits-for-a-rest", "A node reports a new decision only after its rest.",
       (PACE, "return «skipped_ != long_ago»;", "false"))
