"""Mutants of core/copies and placement/copy_rules.cpp: the rules of docs/internals/replication.md.

The rules that a server keeps, and not the core, are broken in the simulated server instead (BrokenPromise).
"""
from rules.listing import mutant

PROMOTION = "promotion.cpp"
SYNCHRONY = "synchrony.cpp"
REPLICA = "replica_steps.cpp"
CONTROL = "copy_control.cpp"
LEADER = "copy_rules.cpp"
QUESTIONS = "copy_questions.cpp"

mutant("replica-follows-any-peer", "A replica follows the peer even while the replica's own node owns the group.",
       (REPLICA, "if (!s.own.following && !s.own.needs_rebuild && «may_follow_peer(s)») return ActionKind::follow;", "true"),
       (REPLICA, "if («before_promotion || must_stop_following(s)») return ActionKind::unfollow;", "before_promotion"))
mutant("promoted-while-following", "A replica is promoted while it still follows the old primary.",
       (PROMOTION, "if («s.own.following || call_in_progress») return Step::needs_unfollow", "false"))
mutant("outdated-copy-promoted", "A copy that is marked as outdated keeps its id in the decision, and is promoted.",
       ("copy_draft.cpp", "    «record.ids = {};» record.ids[at(node)] = id;", ";"),
       (PROMOTION, "if (s.record == nullptr || «s.is_marked()») return false;", "false"))
mutant("copy-with-another-id-promoted", "A copy is promoted although its id differs from the id in the decision.",
       (PROMOTION, "return s.own.id != 0 && «s.own.id == s.record->ids[at(s.self)]»;", "true"),
       (LEADER, "record.ids[at(node)] != 0 && «copy(node)->state.id != record.ids[at(node)]»;", "false"))
mutant("promoted-before-the-mark", "A replica is promoted before a committed decision marks the other copy as outdated.",
       (PROMOTION, "if («situation.peer_is_marked() && situation.mark->mark == request_->mark») step_ = Step::ready;", "true"))
mutant("released-before-the-mark", "Commits stop waiting for the replica before the replica is marked as outdated.",
       (SYNCHRONY, "s.now.mono < not_before_ || «!s.peer_is_marked()») return", "!s.peer_is_marked() && phase_ != Phase::marking"),
       (SYNCHRONY, "if (phase_ == Phase::marking && «s.mark->mark == request_->mark») {", "true"),
       (SYNCHRONY, "if («phase_ != Phase::apart» || !may_enter(s, permit))", "phase_ != Phase::apart || s.mark == nullptr"))
mutant("released-under-an-old-mark",
       "Commits stop waiting for the replica because of an old mark that the leader may be withdrawing.",
       (SYNCHRONY, "if (phase_ == Phase::marking && «s.mark->mark == request_->mark») {", "true"))
mutant("target-of-another-mark", "Reaching a target position withdraws a mark that the target does not name.",
       (LEADER, "if (!entries_.mark || «entries_.mark->mark != target.mark» ||", "false"))
mutant("target-of-another-replica", "A target position is accepted for a replica whose id has changed since the position was read.",
       (LEADER, "if («replica.id != target.replica» ||", "false"))
mutant("target-without-waiting",
       "The target position is reported before the server has confirmed that commits wait for the replica.",
       (SYNCHRONY, "if («!succeeded» || primary.role != CopyRole::primary) {", "false"))
mutant("target-not-reached", "A replica becomes current before it has reached the target position.",
       ("copies.hpp", "return history == target.history && «offset >= target.offset»;", "true"))
mutant("target-in-another-history", "A replica's position is accepted although the position belongs to a different log history.",
       ("copies.hpp", "return «history == target.history» && offset", "true"))
mutant("two-changes-of-waiting", "Waiting for the replica is turned on again before the server has confirmed that waiting is off.",
       (SYNCHRONY, "phase_ = «keeps_waiting» ? Phase::apart : Phase::releasing;", "true"),
       (CONTROL, "    if («!call_») {\n if (std::optional<ActionKind>", "true"),
       (CONTROL, "if (!call_ || «call_->action != ended.action») return std::nullopt;", "false"))
mutant("handed-over-before-demotion", "A group is handed over while the server on the old owner is still the primary.",
       ("planner.cpp", "return «is_warm(r)» || (it != report.resources.end()", "is_warm(r) || r.traits.replicated"))
mutant("final-position-ignored", "In a planned move, the replica is promoted without the old primary's last writes.",
       (PROMOTION, "if (switchover && «s.lacks_final_position()» && !is_failover) return", "false"))
mutant("forced-quorum-trusts-copies",
       "After forced quorum a copy is considered current, although a mark on that copy may have been lost.",
       ("leader.cpp", "if («membership.forced()» && replication_.first_of_term() && forget_current_copies", "false"))
mutant("kept-copy-overwritten", "A copy that may have newer data is overwritten without `copy discard`.",
       ("situation.hpp", "return record != nullptr && «record->kept == self»;", "false"))
mutant("loss-without-bound", "An asynchronous primary admits clients regardless of how far the current replica is behind.",
       (SYNCHRONY, "if («!has_bounded_loss(resource)» || (peer_is_outdated && !strict)) return forever;", "true"))
mutant("unknown-copy-passed-over", "A copy is promoted although the other copy has data that clusterd did not write.",
       (QUESTIONS, "(state.foreign_server || («unknown» && record.kept != node))", "false"))
mutant("rolled-back-primary-passed-over", "The replica is promoted without a question beside a primary that went back in time.",
       (QUESTIONS, "contains(copy_untouched_key) && «record.last_primary != node»", "true"))
mutant("move-without-proof", "A planned move does not wait until the replica has shown a new write.",
       ("node_copies.cpp", "s.move_can_wait = «s.moves_away» &&", "false"))
mutant("unknown-copy-overwritten", "A rebuild that was ordered before a restore overwrites the restored data.",
       ("replacement.cpp", "if («state.foreign && state.has_data && !order.covers(state)») return", "false"))
mutant("order-covers-any-copy", "An order to replace a copy also covers data that appeared later.",
       ("copy_orders.hpp", "return !name.empty() && «id == state.id»;", "true"))
mutant("unknown-copy-chosen-automatically", "A loss is accepted automatically although a copy has unknown data.",
       (LEADER, "if («open.undecided[0] || open.undecided[1]» ||", "false"))
mutant("empty-copy-replaces-unseen", "An empty copy is chosen, and a copy whose server cannot start is not kept.",
       (LEADER, "if («may_lack_data» && !is_known_to_be_empty(other(chosen)))", "false"))
mutant("continued-log-ignored", "The replica stays current although another server has continued the primary's log.",
       (QUESTIONS, "if («state.foreign» && record.last_primary == node", "false"))
mutant("production-server-stopped", "A running server is stopped before an operator has adopted it.",
       (REPLICA, "if («s.awaits_adoption()») return", "false"))
mutant("copy-chosen-beside-a-primary", "`copy use` is accepted while the other node has the primary.",
       ("copy_commands.cpp", "if («may_be_primary(other(node))»)", "false"))
mutant("given-up-copy-current", "A copy that is kept or awaits its replacement becomes current.",
       (LEADER, "if («entries_.record->kept == standby || orders().replace[at(standby)]») return;", "false"))
mutant("different-copy-current", "A replica stays current although it differs from the primary.",
       (QUESTIONS, "if («result.verdict != Verdict::different») return;", "true"))
mutant("regular-difference-only-reported", "A replica that the regular comparison has found different stays current.",
       (QUESTIONS, "if (is_scheduled && «resource_.replication.mode == ReplicationMode::strict») return;", "true"))
mutant("differing-copy-overwritten", "A replica that differs is rebuilt by a driver that would not keep its data.",
       (QUESTIONS, "return «own.contains(copy_sets_aside_key)» &&", "true"))
mutant("second-difference-rebuilt", "A further difference causes a rebuild while a former copy is still set aside.",
       (QUESTIONS, "&& «!has_earlier_one» &&", "true"))
mutant("rebuilt-from-damaged-primary", "A replica that differs is rebuilt from a damaged primary without an operator.",
       (QUESTIONS, "&& «!primary.contains(copy_damage_key)»;", "true"))
mutant("lone-node-adopts-its-data", "At the first start, a node that is alone chooses data that clusterd did not write.",
       (LEADER, "!has_data(chosen) || «copy(chosen)->state.foreign»)", "false"))
mutant("half-rebuilt-copy-chosen", "`copy use` is accepted for a copy whose rebuild was interrupted.",
       ("copy_commands.cpp", "copy(node) != nullptr && «is_incomplete(copy(node)->state)»)", "false"))
mutant("half-rebuilt-copy-started", "A server is started on a copy whose rebuild was interrupted.",
       (REPLICA, "bool const may_start = «!s.own.needs_rebuild» &&", "true"))
mutant("current-copy-rewound", "A copy is rewound in place although it is not marked as outdated.",
       (REPLICA, "return «s.is_marked()» && s.record != nullptr && s.record->is_current", "true"))
mutant("crashed-primary-always-rewound", "A crashed primary is rewound although its copy may be the only good one.",
       (REPLICA, "if («is_expendable(s)» && may_follow_peer(s))", "true"))
mutant("rewound-without-current-primary", "A copy is rewound in place although the primary's copy is not current.",
       (REPLICA, "s.record != nullptr && «s.record->is_current(other(s.self))»;", "true"))
