"""The last node, and frozen groups."""
from rules.listing import mutant

BARS, FREEZABLE, FROZEN, RIDE = "last_node.cpp", "freezing.cpp", "frozen_groups.cpp", "ride_through.cpp"

mutant("last-node-without-marker", "The owner takes the only vote although the peer may not know that rule.",
       (BARS, "«!spec.has_marker» ||", "false"))
mutant("last-node-beside-an-open-group", "The owner takes the only vote although the peer could take over a group.",
       (BARS, "return «group_open_to(decision, peer) == nullptr» &&", "true"))
mutant("last-node-without-a-mark", "The owner takes the only vote although no mark bars the peer.",
       (BARS, "«decision.old_copies.empty()» ||", "false"), (BARS, "«std::ranges::any_of(spec.groups, is_marked)»", "true"))
mutant("last-node-writes-no-slot", "The last node ends its cycles, so that it seems to be off.",
       ("membership.hpp", "return «is_last_node() && disk_.id() == around.watched_disk»;", "false"))
mutant("last-node-restarts-by-itself", "After a restart, the last node needs neither the third vote nor the peer.",
       ("arbitration.cpp", "!watches_disk())) return «had_quorum_»;", "true"))
mutant("last-node-stops-for-a-claim", "A peer without a vote stops the last node by claiming the disk.",
       ("arbitration.cpp", "terms_.alone() && «!is_last_node()») {", "true"))
mutant("last-node-ignores-later-decisions", "The last node continues although the disk has a later decision of the peer.",
       (RIDE, "if («!is_last_node()» || role_ == Role::joined", "true"))
mutant("outdated-peer-claims", "A returning peer claims the disk before it has read the newest decision.",
       ("membership.cpp", "&& «has_vetted_disk()»;", "true"))
mutant("mark-withdrawn-before-the-votes", "A mark is withdrawn while the owner still has the only vote.",
       ("leader.cpp", "if (!«returns_first_vote(view)») decide", "false"))
mutant("peers-vote-returns-first", "The peer gets its vote back before the third vote, although that works.",
       ("vote_list.cpp", "if («node.membership.watches_disk() && disk_may_vote_again(node)»)", "false"))

mutant("freezes-without-marker", "Groups are frozen although the peer may not know that rule.",
       (FREEZABLE, "«!spec.has_marker» ||", "false"))
mutant("freezes-with-a-gateway", "Groups are frozen although a gateway cannot prove who has run them.",
       (FREEZABLE, "«spec.tiebreaker.kind == TiebreakerSpec::Kind::gateway»", "false"))
mutant("freezes-beside-a-fenced-group", "Frozen groups withhold the stop mark that another group's takeover needs.",
       (FREEZABLE, "«waits_for_fence(group)»", "false"))
mutant("freezes-every-type", "A resource is frozen although its late writes could leave its node.",
       (FREEZABLE, "«each.traits.may_freeze»", "true"))
mutant("freezes-on-a-shared-disk", "A group with a shared disk is frozen.",
       (FREEZABLE, "«has_shared_disk(group)»", "false"))
mutant("freezes-with-hooks", "A group is frozen although its hooks run meanwhile.",
       (FREEZABLE, "«!group.hooks.empty()»", "false"))
mutant("freezes-in-maintenance", "A group in maintenance is frozen, although nothing would add its address again.",
       (FROZEN, "«placed->maintenance_until != 0»", "false"))
mutant("thaws-after-a-takeover", "A group is thawed although the peer has owned it since.",
       (FROZEN, "«!stays_on(group, *decision, node_.self())»", "false"))
mutant("thaws-by-the-acting-decision", "A takeover is overlooked if the node itself has taken the group back.",
       (FROZEN, "«replication.base()»,", "DecisionPtr{}"),
       (FROZEN, ", «replication.found()»}", "DecisionPtr{}"),
       ("node_adoption.cpp", "if («!here») continue;", "true"))
mutant("thaws-before-a-commit", "A permit thaws the groups before a decision of its term is committed.",
       (FROZEN, "if (is_frozen() && «node_.may_start()») thaw", "node_.membership.permitted(node_.now)"))
mutant("frozen-for-ever", "A freeze has no time limit.",
       (FROZEN, "forced() || «is_overdue»}", "false"))
mutant("force-thaws", "Forced quorum thaws the groups, although it proves nothing.",
       (FROZEN, "|| «node_.membership.forced()» ||", "false"))
mutant("shutdown-keeps-frozen", "A node that leaves keeps its groups frozen.",
       (FROZEN, ".must_kill = «leaving» ||", "false"))
mutant("moves-on-a-stale-word", "An owner without its carrier stores a move to a peer that has lost the switch too.",
       ("leader.cpp", "if («rests_on_stale_word(result, draft)»)", "false"))
mutant("standby-never-yields", "A standby that reaches the third vote a moment sooner takes the frozen groups.",
       (RIDE, "return «around.peer_may_be_frozen» &&", "false"))
mutant("standby-always-yields", "A standby waits for an owner that has failed alone.",
       (RIDE, "&& «was_cut_off») yields_until_", "true"))
mutant("frozen-mirror-is-kept", "The mirror of a frozen group stays connected, and may be resumed or released.",
       ("mirror_course.cpp", "if («facts.is_frozen»)", "false"))
