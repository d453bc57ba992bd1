"""Mutants of core/copies and placement/copy_rules.cpp: the rules of docs/internals/replication.md.

The rules that a server keeps, and not the core, are broken in the simulated server instead (BrokenPromise).
"""
from rules.listing import mutant

PROMOTION = "promotion.cpp"
SYNCHRONY = "synchrony.cpp"
REPLICA = "replica_steps.cpp"
CONTROL = "copy_control.cpp"
LEADER = "copy_rules.cpp"

mutant("replica-follows-any-peer", "a replica follows the peer even while its own node owns the group",
       (REPLICA, "if (!s.own.following && !s.own.needs_rebuild && «may_follow_peer(s)») return ActionKind::follow;", "true"),
       (REPLICA, "if («before_promotion || must_stop_following(s)») return ActionKind::unfollow;", "before_promotion"))
mutant("promoted-while-following", "a replica is promoted without being told to stop following",
       (PROMOTION, "return «s.own.following || call_in_progress» ? Step::needs_unfollow", "false"))
mutant("outdated-copy-promoted", "a copy that is marked as outdated keeps its id in the decision, and is promoted",
       (LEADER, "    «record.ids = {};» record.ids[at(node)] = id;", ";"),
       (PROMOTION, "if (s.record == nullptr || «s.is_marked()») return false;", "false"))
mutant("copy-with-another-id-promoted", "a copy is promoted although its id differs from the one in the decision",
       (PROMOTION, "return s.own.id != 0 && «s.own.id == s.record->ids[at(s.self)]»;", "true"),
       (LEADER, "record.ids[at(node)] != 0 && «copy(node)->state.id != record.ids[at(node)]»;", "false"))
mutant("promoted-before-the-mark", "a replica is promoted before the mark on the other copy is committed",
       (PROMOTION, "if («situation.peer_is_marked() && situation.mark->mark == request_->mark») step_ = Step::ready;", "true"))
mutant("released-before-the-mark", "commits stop waiting before the replica is marked as outdated",
       (SYNCHRONY, "s.now.mono < not_before_ || «!s.peer_is_marked()») return", "!s.peer_is_marked() && phase_ != Phase::marking"),
       (SYNCHRONY, "if (phase_ == Phase::marking && «s.mark->mark == request_->mark») {", "true"),
       (SYNCHRONY, "if («phase_ != Phase::apart» || !may_enter(s, permit))", "phase_ != Phase::apart || s.mark == nullptr"))
mutant("released-under-an-old-mark", "commits stop waiting under a mark whose withdrawal may be in progress",
       (SYNCHRONY, "if (phase_ == Phase::marking && «s.mark->mark == request_->mark») {", "true"))
mutant("target-of-another-mark", "a target counts under a mark that it does not name",
       (LEADER, "if (!entries_.mark || «entries_.mark->mark != target.mark» ||", "false"))
mutant("target-of-another-replica", "a target counts for a replica whose id has changed since the target was read",
       (LEADER, "if («replica.id != target.replica» ||", "false"))
mutant("target-without-waiting", "the target is reported although the server has not confirmed that commits wait",
       (SYNCHRONY, "if («!succeeded» || primary.role != CopyRole::primary) {", "false"))
mutant("target-not-reached", "a replica becomes current before it has reached the target",
       ("copies.hpp", "return history == target.history && «offset >= target.offset»;", "true"))
mutant("target-in-another-history", "a replica's position counts although it belongs to another history",
       ("copies.hpp", "return «history == target.history» && offset", "true"))
mutant("two-changes-of-waiting", "waiting is turned on again before the server has confirmed that it is off",
       (SYNCHRONY, "phase_ = «keeps_waiting» ? Phase::apart : Phase::releasing;", "true"),
       (CONTROL, "    if («!call_») {\n if (std::optional<ActionKind>", "true"),
       (CONTROL, "if (!call_ || «call_->action != ended.action») return std::nullopt;", "false"))
mutant("handed-over-before-demotion", "a group is handed over while its replicated resource is still the primary",
       ("planner.cpp", "return «is_warm(r)» || (it != report.resources.end()", "is_warm(r) || r.traits.replicated"))
mutant("final-position-ignored", "in a planned move the replica is promoted without the old primary's last writes",
       (PROMOTION, "if (switchover && «s.lacks_final_position()») return", "false"))
mutant("forced-quorum-trusts-copies", "after forced quorum a copy counts as current, although a mark may be lost",
       ("leader.cpp", "if («membership.forced()» && replication_.first_of_term() && forget_current_copies", "false"))
mutant("kept-copy-overwritten", "a copy that may have newer data is overwritten without `copy discard`",
       ("situation.hpp", "return record != nullptr && «record->kept == self»;", "false"))
mutant("loss-without-bound", "an asynchronous primary admits clients however far its current replica is behind",
       (SYNCHRONY, "if («!has_bounded_loss(resource)» || (peer_is_outdated && !strict)) return forever;", "true"))
