#include "clusterd/core/node/leader.hpp"

#include "clusterd/core/model/catalogue.hpp"
#include "clusterd/core/model/companions.hpp"
#include "clusterd/core/model/last_node.hpp"
#include "clusterd/core/model/mirrors.hpp"
#include "clusterd/core/model/names.hpp"
#include "clusterd/core/node/operator_events.hpp"
#include "clusterd/core/node/placement_links.hpp"
#include "clusterd/core/node/tiebreak_watch.hpp"
#include "clusterd/core/node/vote_list.hpp"
#include "clusterd/core/placement/copy_commands.hpp"
#include "clusterd/core/placement/copy_rules.hpp"

#include <algorithm>
#include <utility>

namespace clusterd {

// The planner uses the configuration of the decision that it builds on, even if this node has not switched to it yet.
PlanView Leader::plan_view(Now now) const {
    DecisionPtr const& base = replication_.base();
    PlanView view{base && base->config ? base->config->spec : node_.spec()};
    view.reports = node_.known_reports();
    view.self = node_.self();
    view.joined = node_.joined();
    // A decision that was found on the quorum disk may name a longer permit than this node has waited for.
    Duration const waited = node_.membership.surroundings().timing.longest_permit();
    view.may_take_over =
        node_.membership.may_take_over(now) && timing_in_force(base.get(), node_.spec()).longest_permit() <= waited;
    view.now = now;
    view.peer_stopped = node_.membership.peer_certainly_stopped(now);
    Slot const& peer_slot = node_.membership.peer_slot();
    view.peer_reported_stop = view.peer_stopped && peer_slot.stopped_term != 0 && node_.membership.peer().abstains &&
                              peer_slot.incarnation == node_.membership.peer_incarnation();
    view.let_go = &handover_.released_by_peer();
    view.released = &handover_.released_here();
    view.networks = node_.networks_up();
    view.failback_holds = &failback_holds_;
    view.failback_objections = &failback_objections_;
    view.forced = node_.membership.forced();
    view.apart = node_.membership.on_gateway_vote();
    view.unanswered = node_.membership.groups_to_take_by_gateway(now);
    if (view.apart) view.contested = node_.membership.surroundings().tiebreak.contested;
    if (node_.membership.role() == Role::alone) view.alone_for = now.mono - node_.membership.alone_since();
    return view;
}

// Planning costs time for every group, and each of thousands of resources may have news. Only a few kinds of news need a new plan.
void Leader::note_resource_news(Report const& report, std::string const& group, std::string const& resource,
                                Decision const* adopted) {
    if (!node_.membership.leads()) return;
    // In the configuration that is being planned, the group may have other members.
    if (adopted && adopted->config->hash != node_.config->hash) return plan_again();
    // An obstacle that has gone may allow a failover or a failback.
    for (Report const* known : node_.known_reports())
        if (known && known->failed_groups.contains(group)) return plan_again();
    if (adopted && adopted->groups.contains(group) && adopted->groups.at(group).away_by_failure) return plan_again();
    bool const has_holds = adopted && adopted->groups.contains(group) && !adopted->groups.at(group).holds.empty();
    if (has_holds || report.resources.at(resource).held) return plan_again();
    if (handover_.is_moving(group) && all_stopped(*node_.groups.at(group), report)) return plan_again();
    if (handover_.is_moving(group) && report.resources.at(resource).state == ResourceState::failed) return plan_again();
    if (change_.pending() && report.resources.at(resource).state == ResourceState::failed) plan_again();
}

// The way of a command to the leader.

void Leader::route_commands(Effects& out) {
    for (Command const& command : operations_.unsent()) {
        QueuedCommand request{command, false};
        if (node_.membership.role() == Role::seeking || !replication_.acting()) {
            send(answer_to(request, false, reasons::command_without_quorum(node_.membership.last_change())), out);
        } else if (Reason const refusal = refusal_without_reports(node_.spec(), node_.known_reports(), node_.joined(), command)) {
            send(answer_to(request, false, refusal), out);
        } else if (node_.membership.leads()) {
            queue_.push_back(std::move(request));
            operations_.sent(command.id);
        } else if (node_.channel.connected()) {
            out.push_back(effect::SendSync{sync::CommandForward{command}});
            operations_.sent(command.id);
        } else {
            send(answer_to(request, false, reasons::leader_unreachable(node_.peer_name())), out);
        }
    }
}

void Leader::receive_forwarded(Command const& command, Effects& out) {
    QueuedCommand request{command, true};
    if (!node_.membership.leads()) return send(answer_to(request, false, reasons::leader_changed()), out);
    queue_.push_back(std::move(request));
}

// The life of a proposal.

void Leader::advance(Effects& out) {
    announce_commit(out);
    if (!node_.membership.leads()) return resign(out);
    if (!replication_.may_decide() || !node_.membership.permitted(node_.now)) return;
    drop_proposal(out);  // If one is left, it was lost with its term.
    rollback_.advance(node_.now, replication_.base().get(), out);
    PlanView const view = plan_view(node_.now);
    if (!returns_first_vote(view)) decide(view, out);
}

void Leader::announce_commit(Effects& out) {
    DecisionId const committed = replication_.committed_now();
    if (!committed.exists() || committed != proposal_) return;
    for (PlannedEvent const& event : events_)
        out.push_back(effect::RecordEvent{event.severity, event.group, "", event.text, event.kind, event.evidence, event.code,
                                          event.links, event.grounds});
    for (Answer& answer : answers_) {
        answer.message.under = committed;
        send(answer, out);
    }
    events_.clear();
    answers_.clear();
}

void Leader::resign(Effects& out) {
    drop_proposal(out);
    for (QueuedCommand const& request : queue_) send(answer_to(request, false, reasons::leader_changed()), out);
    queue_.clear();
    cancel_change(reasons::apply_lost_its_leader(), out);
    rollback_.stop();
    blocked_since_ = forever;
}

// The proposal may or may not be committed. The peer needs no answer, because it notices that it has lost its leader.
void Leader::drop_proposal(Effects& out) {
    Reason const unknown = reasons::command_outcome_unknown();
    for (Answer const& answer : answers_)
        if (!answer.to_peer) operations_.fail(answer.message.id, text_of(unknown), out, unknown.code);
    answers_.clear();
    events_.clear();
}

// In nearly every step there is nothing to decide, and then the decision is not even copied.
void Leader::decide(PlanView const& view, Effects& out) {
    DecisionPtr const base = replication_.base();
    bool const must_seed_disk = node_.joined() && node_.membership.surroundings().seed_disk && !node_.membership.seeded();
    bool const step_is_due = change_.observe();
    bool const nothing_asked = !step_is_due && base && !replication_.base_unproven() && queue_.empty() && !must_seed_disk &&
                               next_votes(node_, leave_.requested(), base->stores) == base->stores;
    if (nothing_asked && change_.is_still_waiting(view) && settled_.is(view, base)) return;
    cancel_change_if_stuck(view, out);
    bool const needs_draft = !nothing_asked || !base->making_way.empty() || change_.pending();
    if (!needs_draft && settled_.is(view, base)) return;

    Draft draft = needs_draft ? begin_draft() : Draft{};
    draft.changed = draft.changed || must_seed_disk;
    // The new configuration must build on a committed step, so it never shares a decision with one.
    if (needs_draft && change_.take_step(view, draft.decision)) {
        draft.changed = true;
    } else {
        finish_change(view, draft);
    }
    for (QueuedCommand const& request : std::exchange(queue_, {})) {
        if (request.command.verb == Verb::apply) {
            decide_apply(view, request, draft, out);
        } else {
            decide_command(view, request, draft, out);
        }
    }
    // A changed draft gets its new id before it is planned. A report under the base's id may say "stopped" of a group that its
    // owner has begun to start since, and must not count for a move that only the draft contains.
    Term const term = node_.membership.term();
    DecisionId const next{term, id_of(base).term == term ? base->id.index + 1 : 1};
    if (draft.changed) draft.decision.id = next;

    Plan result = plan(view, needs_draft ? draft.decision : *base);
    if (rests_on_stale_word(result, draft)) return;
    if (!draft.changed && !result.changed) {
        if (nothing_asked) settled_.note(view, base);
        return change_.pick_resource_to_wait_for(view);
    }
    if (!result.changed) result.next = std::move(draft.decision);
    propose(std::move(result), next);
}

// A switch that fails blocks both nodes, and the peer cannot report that. A move that is stored here would keep the group from
// being frozen, so it waits for the echo of a heartbeat that was sent after the obstacle had appeared.
bool Leader::rests_on_stale_word(Plan const& result, Draft const& draft) {
    auto const leaves = [](PlannedEvent const& event) { return event.for_obstacle && event.kind == EventKind::failover; };
    auto const found = std::ranges::find_if(result.reasons, leaves);
    GroupSpec const* const group = found == result.reasons.end() ? nullptr : find_by_name(node_.spec(), found->group).group;
    if (group == nullptr) {
        blocked_since_ = forever;
        return false;
    }
    blocked_since_ = std::min(blocked_since_, node_.now.mono - group->ride_out);
    return !draft.changed && node_.membership.peer_view().last_echo() < blocked_since_;
}

// The last node tries the next decision. If the marks would no longer bar the peer, the commands wait while the votes return.
bool Leader::returns_first_vote(PlanView const& view) {
    DecisionPtr const base = replication_.base();
    if (!keeps_vote_from_joined_peer(node_) || replication_.base_unproven() || replication_.follower_store() == 0) return false;
    if (queue_.empty() && settled_.is(view, base)) return false;
    Decision tried = *base;
    bool needs_votes = sees_another_disk(node_);
    for (QueuedCommand const& request : queue_) {
        if (request.command.verb == Verb::apply)
            needs_votes = true;
        else
            (void)apply_command(view, request.command, tried);
    }
    Plan const planned = plan(view, tried);
    if (!needs_votes && marks_bar(planned.changed ? planned.next : tried, node_.peer())) return false;
    Plan step{true, *base, {}};
    step.next.stores = votes_after_first_return(node_);
    step.next.watched_disk = 0;
    propose(std::move(step), {base->id.term, base->id.index + 1});
    return true;
}

Leader::Draft Leader::begin_draft() const {
    Membership const& membership = node_.membership;
    Draft draft;
    Decision& decision = draft.decision;
    draft.changed = replication_.base_unproven();
    if (replication_.base()) {
        decision = *replication_.base();
    } else {
        decision.cluster = membership.disk_id() != 0 ? membership.disk_cluster() : node_.start.fresh_cluster;
        decision.config = node_.start.seed;
        draft.changed = true;
    }
    if (change_.undo_stale_change(decision)) draft.changed = true;
    Votes const votes = next_votes(node_, leave_.requested(), decision.stores);
    decision.watched_disk = next_watched_disk(node_, decision, votes);
    if (std::exchange(decision.stores, votes) != votes) draft.changed = true;
    if (membership.forced() && replication_.first_of_term() && forget_current_copies(decision.config->spec, decision))
        draft.changed = true;
    if (peer_loss_.term() == membership.term() && replication_.first_of_term())
        decision.losses[at(node_.peer())].push_back(node_.now.wall_ms);
    return draft;
}

void Leader::propose(Plan result, DecisionId id) {
    for (PlannedEvent& event : result.reasons) {
        if (event.for_obstacle) failback_holds_.left_for_obstacle(event.group, node_.now.mono);
        if (event.kind == EventKind::takeover) event.evidence = node_.evidence();
        events_.push_back(std::move(event));
    }
    bool const flapped_before = replication_.base() && flaps(*replication_.base(), node_.peer(), node_.now.wall_ms);
    if (!flapped_before && flaps(result.next, node_.peer(), node_.now.wall_ms))
        plan_event(Severity::warning, EventKind::node_flaps, reasons::node_is_flapping(node_.peer_name(), flaps_at));
    if (result.next.watched_disk != 0 && replication_.base()->watched_disk == 0)
        plan_event(Severity::info, EventKind::note, reasons::became_last_node(node_.peer_name(), node_.self_name()));
    result.next.id = proposal_ = id;
    link_placements(plan_view(node_.now), replication_.base().get(), result.next, events_);
    if (!result.next.config) result.next.config = node_.config;
    replication_.propose(std::make_shared<Decision const>(std::move(result.next)));
}

// Commands.

void Leader::decide_command(PlanView const& view, QueuedCommand const& request, Draft& draft, Effects& out) {
    Command const& command = request.command;
    Decision tried = draft.decision;
    CommandVerdict const verdict = apply_command(view, command, tried);
    Answer answer{request.from_peer, {command.id, verdict.accepted, {}, verdict.message, verdict.code}};
    if (!verdict.accepted || !verdict.changed) return answer_without_change(std::move(answer), draft, out);
    if (Reason const refusal = view.apart ? refusal_while_apart(draft.decision, tried, view.self) : Reason{})
        return send(answer_to(request, false, refusal), out);
    // A confirmation cancels a rollback that has begun, and the resources that were stopped for it start again.
    std::string const& previous = draft.decision.unconfirmed.previous_xml;
    bool const rolling_back = change_.pending() && !previous.empty() && change_.pending()->config->xml == previous;
    if (command.verb == Verb::confirm && rolling_back) {
        tried.making_way.clear();
        cancel_change(reasons::rollback_overtaken_by_confirm(), out);
    }
    draft = {std::move(tried), true};
    accept(view, command, std::move(answer));
}

void Leader::decide_apply(PlanView const& view, QueuedCommand const& request, Draft& draft, Effects& out) {
    using Progress = Reconfiguration::Progress;
    if (view.apart) return send(answer_to(request, false, reasons::gateway_vote_refuses_apply(node_.peer_name())), out);
    auto const [progress, reason] = change_.begin(view, request, draft.decision);
    if (progress == Progress::refused || progress == Progress::unchanged)
        return answer_without_change(answer_to(request, progress == Progress::unchanged, reason), draft, out);
    draft.changed = true;
    if (progress == Progress::decided) return accept(view, request.command, answer_to(request, true));
    // finish_change() answers the command.
    if (progress == Progress::announced) return;
    plan_event(Severity::info, EventKind::command, apply_began_event(request.command, draft.decision.making_way));
    auto const stops = [&draft](ResourceSpec const& resource) { return draft.decision.making_way.contains(resource.name); };
    PlannedEvent& event = events_.back();
    for (GroupSpec const& group : view.spec.groups)
        if (std::ranges::any_of(group.resources, stops)) event.links.affects.push_back(group.name);
    if (!event.links.affects.empty()) event.links.cause = event.text;
}

void Leader::accept(PlanView const& view, Command const& command, Answer answer) {
    answers_.push_back(std::move(answer));
    GroupSpec const* const group =
        command.verb == Verb::outdate ? group_of_mark(view.spec, command.target) : find_by_name(view.spec, command.target).group;
    if (group && command.verb == Verb::reset)
        for (GroupSpec const* member : companions_of(view.spec, *group)) failback_holds_.forget(member->name);
    bool const loses_data = command.verb == Verb::accept_loss;
    plan_event(loses_data ? Severity::critical : Severity::info, loses_data ? EventKind::loss_accepted : EventKind::command,
               command_event(command), group ? group->name : "");
    if (command.verb == Verb::online || command.verb == Verb::offline) events_.back().links.cause = events_.back().text;
}

void Leader::answer_without_change(Answer answer, Draft const& draft, Effects& out) {
    // The command may ask for what an earlier one has put into the draft. Then it is true only once that draft is committed.
    if (answer.message.accepted && draft.changed) return answers_.push_back(std::move(answer));
    answer.message.under = id_of(replication_.base());
    send(answer, out);
}

void Leader::finish_change(PlanView const& view, Draft& draft) {
    std::optional<QueuedCommand> const request = change_.finish(view, draft.decision);
    if (!request) return;
    draft.changed = true;
    answers_.push_back(answer_to(*request, true));
    plan_event(Severity::info, EventKind::command, apply_finished_event(request->command));
}

void Leader::cancel_change_if_stuck(PlanView const& view, Effects& out) {
    DecisionPtr const& base = replication_.base();
    if (!base) return;
    if (change_.lost_its_decision(*base)) return cancel_change(reasons::apply_interrupted_by_membership(), out);
    Reason const obstacle = change_.obstacle(view, *base);
    if (!obstacle) return;
    out.push_back(record_of(Severity::warning, EventKind::config_called_off, reasons::config_change_cancelled(obstacle)));
    cancel_change(reasons::apply_cancelled(obstacle), out);
}

void Leader::cancel_change(Reason const& reason, Effects& out) {
    if (auto const request = change_.abandon()) send(answer_to(*request, false, reason), out);
}

Leader::Answer Leader::answer_to(QueuedCommand const& request, bool accepted, Reason const& reason) {
    return {request.from_peer, {request.command.id, accepted, {}, text_of(reason), reason.code}};
}

void Leader::send(Answer const& answer, Effects& out) {
    if (answer.to_peer) return out.push_back(effect::SendSync{answer.message});
    operations_.answered(answer.message, out);
}

void Leader::plan_event(Severity severity, EventKind kind, Reason const& reason, std::string group) {
    PlannedEvent& event = events_.emplace_back();
    event.severity = severity;
    event.group = std::move(group);
    event.text = text_of(reason);
    event.kind = kind;
    event.code = reason.code;
}

}  // namespace clusterd
