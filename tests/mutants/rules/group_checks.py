"""Mutants of the rules for the checks of a group, and for groups that stay together."""
from rules.listing import mutant

PLANNER = "planner.cpp"
PENALTY = "penalty.cpp"

mutant("moves-at-equal-penalties", "A group moves although its checks fail on both nodes.",
       ("penalty.hpp", "return «most < other.least»;", "most <= other.least && most > 0"))
mutant("missing-result-counts-as-a-pass", "A group moves to a node whose results are missing.",
       (PENALTY, "if («result.state != CheckState::passing») penalty.most", "result.state == CheckState::failing"))
mutant("settling-check-counts", "A check that passes only where the group runs undoes a move.",
       (PENALTY, "&& «!result.settling») penalty.least", "true"))
mutant("checks-of-an-older-decision-count", "The new owner's results from before the move are used.",
       (PLANNER, "is_healthier(view_, g, to) && «peer_ready(g, d.owner)»", "true"))
mutant("checks-move-to-a-failed-node", "Checks move a group to the node on which a resource has just failed.",
       (PLANNER, "«!failed_there(g, to)» && longest_hold(", "true"))
mutant("checks-move-without-delay", "Repeated moves that checks cause are not delayed.",
       (PLANNER, "!failed_there(g, to) && «longest_hold(view_, g) == Duration{0}»;", "true"))
mutant("fails-back-to-failing-checks", "A group fails back to a less healthy node.",
       (PLANNER, "return «!may_be_less_healthy(view_, g, to)» &&", "true"))
mutant("no-rise", "A failing check passes again after its first pass.",
       ("group_checks.cpp", "if («counter.must_rise» && counter.passes", "false"))
mutant("starts-before-the-first-results", "A group starts before it is known which node is healthier.",
       ("reconciler_group_checks.cpp", "peer_could_run && «may_leave» &&", "false"))
mutant("companions-stay-behind", "A group fails over without its companions.",
       (PLANNER, "if («g.companions.places && decided(g)->draining_to») take_companions", "false"))
mutant("companion-handed-over-at-once", "A report from before a companion was drained is accepted as proof that it has stopped.",
       (PLANNER, "if («taken_along_.contains(&g)») return;", "false"))
mutant("moves-although-a-companion-cannot", "A group fails over although a companion cannot move.",
       (PLANNER, "else if («companions_can_move(g, to)») {", "true"))
mutant("companions-stay-separated", "A group that is not on the node of its anchor stays there.",
       (PLANNER, "else if («is_separated(g, seen)») {", "false"))
mutant("starts-without-its-companion", "A group starts on a node that does not have the group that `with` names.",
       ("group_order.cpp", "&& «lacks_companion(g, *decision)») why", "false"))
