#include "clusterd/core/node/node.hpp"

#include "clusterd/core/model/change.hpp"
#include "clusterd/core/model/disk_id.hpp"
#include "clusterd/core/model/catalogue.hpp"
#include "clusterd/core/model/caused_event.hpp"
#include "clusterd/core/model/names.hpp"
#include "clusterd/core/node/node_impl.hpp"
#include "clusterd/core/node/operator_events.hpp"
#include "clusterd/core/placement/group_cause.hpp"

#include <algorithm>
#include <utility>

namespace clusterd {

namespace {

constexpr std::size_t many_groups = 100;  // to plan takes about 1 µs for each: from here on that is worth a wake-up of its own
constexpr int most_settle_rounds = 8;
constexpr std::size_t effects_per_slice = 500;  // The core and the worker need a few milliseconds for so many actions.

Membership make_membership(StartState const& s, Now now) {
    Spec const& spec = (s.stored ? s.stored->config : s.seed)->spec;
    Membership::Self const self{s.self, s.incarnation, s.store, spec.quorum_disk.has_value()};
    if (!s.resume) return Membership(self, s.terms, now);
    return Membership(self, s.terms, *s.resume, now);
}

}  // namespace

Node::Impl::Impl(StartState s, Now now)
    : start(std::move(s)),
      last(now),
      config(start.stored ? start.stored->config : start.seed),
      membership(make_membership(start, now)),
      replication(start.store, start.stored, start.terms),
      reconciler(start.self, start.incarnation) {
    membership.restore_vote_memory(start.vote_memory);
    reconciler.limit_effects_per_slice(effects_per_slice);
    reconciler.configure(shared_spec(), now);
    copies.configure(shared_spec(), now);
    if (start.resume && start.resume->permit_end > now.mono) {  // else the guard has ended it all
        reconciler.goes_on();
        entitled = {start.resume->acted_in, start.resume->entitled};
    } else if (start.permit_before > now.mono) {  // another incarnation, in a house that is lived in (seed 13000547)
        reconciler.goes_on();
    }
    networks.reset(spec().networks.size());
    permit_told = !start.resume.has_value();
    surround();
}

// ---- what everyone needs to know of everyone ----------------------------------------------------------------------------------

Rights Node::Impl::rights(Now now) const {
    Rights r;
    r.may_run = view.may_run();
    r.may_start = view.may_start();
    r.peer_takes = leave.peer_takes_groups();
    r.leaving_now = leave.requested() && !r.peer_takes;
    r.joined = joined();
    r.is_optional_move = is_optional_move;
    r.fenced_in_vain = fencing.in_vain();
    r.peer = view.known_reports()[at(peer())];
    r.networks_down = networks.mask_of(NetworkStates::State::down);
    r.peer_networks_up = membership.peer().networks;
    if (!membership.surroundings().can_talk) r.peer_unheard = now.mono - view.sync_down_since() - membership.talk_patience();
    return r;
}

void Node::Impl::surround() {
    Membership::Surroundings a;
    a.scheduling_delay_us = scheduling_delay_us;
    a.timing = timing_in_force(replication.stored().get(), spec());
    DecisionPtr const& stored = replication.stored();
    a.newest = id_of(stored);
    a.cluster = stored ? stored->cluster : start.cluster;
    a.listed = stored ? stored->stores : Votes{};
    a.fitness.groups_online = reconciler.groups_online();
    if (membership.peer_last_heard() == long_ago && replication.acting()) {
        auto const& groups = replication.acting()->groups;
        a.owns_groups = std::any_of(groups.begin(), groups.end(), [&](auto const& g) { return g.second.owner == self() && g.second.wanted_online; });
    }
    a.fitness.networks_down = networks.count_down();
    a.networks = networks.mask_of(NetworkStates::State::up);
    channel.advance(last, a.timing);
    a.can_talk = channel.works() || last.mono - channel.last_useful() < Membership::talk_patience(a.timing);
    a.anything_running = reconciler.anything_running() || emergency.in_progress();
    a.anything_online = reconciler.anything_online();
    // A peer that lost its store gets a vote only from one that is alone: for that the disk is claimed all the same (tests/traces/seeds/30).
    a.can_start = !emergency.leftovers() || (stored && membership.peer_view().heard_within(last, a.timing.suspect) && a.can_talk && !membership.peer().newest.exists());
    // A fresh disk would let a node that lost its store found the cluster anew, whatever this pair has decided.
    bool const votes = membership.disk_id() != 0 && a.listed[at(Voter::quorum_disk)] == membership.disk_id();
    a.seed_disk = spec().quorum_disk.has_value() && (replication.new_cluster() || (membership.disk_fresh() && votes && !replaces_another(membership.disk_id())));
    a.tiebreak = tiebreak.facts(leave.requested());
    a.watched_disk = stored ? stored->watched_disk : 0;
    if (replication.has_lost_vote()) a.vetted = {};
    else if (stored && stored->config->spec.has_marker) a.vetted = replication.vetted();
    a.peer_may_be_frozen = frozen.peer_may_be_frozen();
    a.may_rest = allows_rests(spec(), a.timing);
    a.unfit = tiebreak.weigh_ability(networks) || (is_router_silent && yields_without_router(view, reach.has_prompt_router(peer())));
    // With a gateway, the node with fewer groups stops after an overlap. Groups that are being killed must not outweigh the peer's.
    bool const still_serves = membership.permitted(last) && !emergency.in_progress();
    if (a.tiebreak.kind == TiebreakerSpec::Kind::gateway && !still_serves) a.fitness.groups_online = 0;
    membership.observe(a);
}

// ---- the permit's end -----------------------------------------------------------------------------------------------------------

// The worker's own enforcement, the first of several: at permit end - K everything is ended. `from`: effects before it are known.
void Node::Impl::enforce_permit(Now now, Effects& out, std::size_t from) {
    emergency.notice_orders(out, from);
    Instant const end = membership.permit_end();
    bool const due = end > long_ago && now.mono >= end - membership.surroundings().timing.kill && reconciler.anything_running() && !emergency.was_ordered_for(end);
    if (emergency.in_progress() || !due) return;
    emergency.order_for(end, reasons::permit_is_expiring(), out);
    Reason const cause = membership.role() == Role::alone && !membership.by_itself() ? reasons::quorum_disk_did_not_renew() : membership.why_permit_ends();
    Reason const what = frozen.would_freeze() ? reasons::freezing_for_permit(cause) : reasons::stopping_for_permit(cause);
    out.push_back(caused_by({}, record_of(Severity::critical, EventKind::permit_ended, what, {.evidence = view.evidence()})));
}

// ---- resources ------------------------------------------------------------------------------------------------------------------

// What can be found out ahead of a start is: is the address free?
void Node::Impl::ask_ahead(GroupSpec const& g, Effects& out) {
    for (auto const& r : g.resources)
        if (r.traits.floating_address) out.push_back(effect::ResourceAction{ActionKind::prepare, r.name, 0, r.online_timeout});
}

// While the peer's permit runs out.
void Node::Impl::prepare_takeover(Now now, Effects& out) {
    Instant const since = membership.seeking_since();
    bool const peer_may_return = membership.peer_heard(now) && !membership.peer().abstains;
    if (joined() || peer_may_return || membership.may_take_over(now) || prepared_for == since || !replication.acting()) return;
    prepared_for = since;
    for (auto const& g : spec().groups) {
        auto const it = replication.acting()->groups.find(g.name);
        if (it != replication.acting()->groups.end() && it->second.owner == peer()) ask_ahead(g, out);
    }
}

void Node::Impl::report(Now now, Effects& out) {
    DecisionId const under = handover.decision_to_report_under();
    if (reconciler.report().under != under) told.all = true;
    // A node that cannot start resources also reports that it is stepping down, so that the planner gives it no group.
    bool const steps_down = step_down.state() == StepDown::State::draining || emergency.leftovers();
    if (!reconciler.refresh_report(now, under, leave.requested(), steps_down)) return;
    handover.note_own_report();
    if (reconciler.news().whole) {
        told.all = true;
        leader.plan_again();
    } else {
        for (std::string const* resource : reconciler.news().resources) reported(reconciler.report(), *reconciler.group_of(*resource), *resource);
    }
    if (channel.connected()) out.push_back(effect::SendSync{reconciler.told()});
}

void Node::Impl::reported(Report const& report, std::string const& group, std::string const& resource) {
    told.groups.insert(group);
    leader.note_resource_news(report, group, resource, before.get());
}

void Node::Impl::hear(Report const& whole) {
    bool const newer = !peer_report || peer_report->incarnation != whole.incarnation || whole.sequence > peer_report->sequence;
    if (whole.node != peer() || !newer) return;
    peer_report = whole;
    told.all = true;
    handover.note_peer_news();
    leader.plan_again();
    reconciler.hear(whole);
}

void Node::Impl::hear(ReportChange const& change) {
    DecisionId const under = peer_report ? peer_report->under : DecisionId{};
    bool const other_copies = peer_report && peer_report->copies != change.news.copies;
    if (!peer_report || !take(*peer_report, change)) return;  // a whole one is on its way
    if (other_copies) leader.plan_again();
    reconciler.hear(change.news);
    for (auto const& [resource, state] : change.news.resources) {
        if (std::string const* group = reconciler.group_of(resource)) {
            reported(*peer_report, *group, resource);
            handover.note_peer_news(*group);
        } else {
            leader.plan_again();  // of a configuration that this node hasn't gone over to yet
        }
    }
    if (peer_report->under == under) return;
    told.all = true;
    handover.note_peer_news();
}

void Node::Impl::tell_role(Now now, Effects& out) {
    Role const role = membership.role();
    if (told_role == role) return;
    // A start, and the steps that follow a planned stop of the peer, are no reason for a warning.
    bool const after_stop = view.peer_left() && (told_role == Role::joined || role == Role::alone);
    bool const routine = !told_role || role == Role::joined || after_stop;
    bool const starts_anew = !told_role && !start.resume && start.stored;
    told_role = role;
    role_since_wall_ms = now.wall_ms;
    if (leave.has_released_permit()) return operations.leader_lost(out);  // it leaves: that was told
    auto const [kind, line] = role == Role::joined  ? std::pair(EventKind::joined, reasons::role_joined)
                              : role == Role::alone ? std::pair(EventKind::alone, reasons::role_alone)
                                                    : std::pair(EventKind::seeking, reasons::role_seeking);
    Reason const cause = after_stop && role == Role::seeking ? reasons::peer_was_stopped() : membership.last_change();
    auto record = record_of(routine ? Severity::info : Severity::warning, kind, line(view.self_name(), cause), {.evidence = view.evidence()});
    record.code = cause.code;  // The kind already names the role.
    if (starts_anew) record.links.cause = "clusterd was started on " + view.self_name();
    out.push_back(std::move(record));
    if (role == Role::seeking) operations.leader_lost(out);
}

void Node::Impl::fence_if_needed(Now now, Effects& out) {
    Fencing::View v{spec()};
    v.acting = replication.acting().get();
    v.peer = peer();
    v.peer_permit = membership.surroundings().timing.permit_with_drift();
    if (membership.role() == Role::alone && membership.permitted(now)) v.alone_since = membership.alone_since();
    v.certain = membership.peer_certainly_stopped(now);
    v.lost = peer_loss.unfenced() && !view.peer_left();
    v.leaving = leave.requested() || emergency.leftovers();
    v.released = &handover.released_here();
    // Whoever is heard stops by itself, and says so on the disk: there is no power to be cut before it had the time.
    if (membership.peer_heard(now)) v.patient_until = membership.alone_since() + 2 * membership.surroundings().timing.longest_permit();
    tiebreak.ask_for_fencing(v);
    fencing.observe(now, v, out);
}

// ---- every step -----------------------------------------------------------------------------------------------------------------

// Each round may enable the next (a decision commits, is adopted, starts something, changes the report ...).
void Node::Impl::settle(Now now, Effects& out) {
    came_to_rest = false;
    for (int round = 0; round < most_settle_rounds && !came_to_rest; ++round) came_to_rest = !run_round(now, out);
}

// Copies runs first, so that a promotion is allowed on this round's facts, and again afterwards, to see what has become due.
// Returns true if something about the copies has changed.
bool Node::Impl::reconcile(Now now, Effects& out) {
    Rights const allowed = rights(now);
    Copies::Round const round{replication.acting().get(), making_way, leave.requested(), is_planned_move};
    bool const changed_before = copies.advance(now, allowed, round, out);
    reconciler.reconcile(now, allowed, round.decision, making_way, out);
    bool const changed = copies.advance(now, allowed, round, out) || changed_before;
    if (changed) leader.plan_again();
    std::vector<Command> marks = copies.storage().release_commands(out);
    for (Command& mark : marks) operations.given(std::move(mark), {});
    return changed || !marks.empty();
}

// Returns true if the round did something that may enable more.
bool Node::Impl::run_round(Now now, Effects& out) {
    auto const before_round = out.size();
    surround();
    if (emergency.stops_admitting_peer(membership.surroundings().can_start)) step_down.release_disk_if_leftovers(out);
    // The guard never gets a permit from a step that ends with this node seeking.
    bool const renews_permit = std::ranges::any_of(out, [](Effect const& each) { return std::holds_alternative<effect::Permit>(each); });
    if (!leave.requested() && !renews_permit) mark_watch.advance(operations.awaited_marks(), out);
    membership.advance(now, out);
    peer_loss.observe(view);
    if (leave.has_tested_disk_for_peer()) replication.prove();
    replication.advance(now, membership, channel.connected(), out);
    tiebreak.reunite_decisions(replication);
    emergency.notice_orders(out, before_round);
    frozen.advance(leave.requested(), out);
    adopt(now, out);
    handover.take_released_groups();
    step_down.advance(leave.requested(), out);
    fence_if_needed(now, out);
    leader.route_commands(out);
    DecisionPtr const proposed = replication.proposed();
    leader.advance(out);
    if (!membership.leads()) timelines.keep_arrivals(now, self());
    bool const proposes = replication.proposed() != proposed;  // to be stored at once, not at the next heartbeat
    enforce_permit(now, out, before_round);
    bool const copies_changed = !emergency.in_progress() && reconcile(now, out);
    prepare_takeover(now, out);
    report(now, out);
    tell_role(now, out);
    look_at_timelines(now, out);
    operations.observe({spec(), replication.acting().get(), view.known_reports(), now, config, membership.role() != Role::seeking}, out);
    leave.advance(timelines.any(), out);
    // A heartbeat says how things are: it enables nothing.
    auto const enables = [](Effect const& e) { return !std::holds_alternative<effect::SendHeartbeat>(e); };
    return proposes || copies_changed || out.size() < before_round || std::any_of(out.begin() + static_cast<std::ptrdiff_t>(before_round), out.end(), enables);
}

void Node::Impl::on(Now, event::Tick const&, Effects&) {}
void Node::Impl::on(Now now, event::HeartbeatReceived const& e, Effects& out) { membership.on_heartbeat(now, e.heartbeat, out); }

void Node::Impl::on(Now now, event::SyncUp const&, Effects& out) {
    channel.connect(now);
    replication.on_sync_up();
    out.push_back(effect::SendSync{reconciler.report()});
}

void Node::Impl::on(Now now, event::SyncDown const&, Effects& out) {
    channel.disconnect(now, spec().timing);
    handover.peer_disconnected();
    if (!membership.leads()) operations.leader_lost(out);
}

void Node::Impl::on(Now, event::PeerLetsGo const&, Effects&) { handover.peer_supports_release(); }

void Node::Impl::on(Now, event::PeerSays const& e, Effects& out) {
    if (e.word == Word::this_is_stored) step_down.note_peer_can_store(), leave.note_peer_can_store();
    else if (view.peer_left()) leave.test_disk_for_peer(out);
    else if (membership.disk_votes()) replication.prove();  // who asks would go: not for a node that wouldn't claim this disk
}

void Node::Impl::on(Now now, event::SyncReceived const& e, Effects& out) {
    channel.note_message(now, e.message);
    if (auto const* m = std::get_if<sync::FollowerState>(&e.message)) replication.on_sync(now, *m, membership, out);
    else if (auto const* s = std::get_if<sync::StoreDecision>(&e.message)) replication.on_sync(now, *s, membership, out);
    else if (auto const* d = std::get_if<sync::DecisionStored>(&e.message)) replication.on_sync(now, *d, membership);
    else if (auto const* r = std::get_if<Report>(&e.message)) hear(*r);
    else if (auto const* n = std::get_if<ReportChange>(&e.message)) hear(*n);
    else if (auto const* c = std::get_if<sync::CommandForward>(&e.message)) leader.receive_forwarded(c->command, out);
    else if (auto const* a = std::get_if<sync::CommandAnswer>(&e.message)) operations.answered(*a, out);
    else if (auto const* h = std::get_if<sync::History>(&e.message)) out.push_back(effect::RecordFailover{h->record, false});
}

void Node::Impl::on(Now now, event::Persisted const& e, Effects& out) {
    if (replication.on_persisted(now, e, out)) {
        surround();
        membership.persisted(now, replication.durable(), replication.last_persist(), out);
        if (replication.proven()) out.push_back(effect::Say{Word::this_is_stored});
    }
}

void Node::Impl::on(Now now, event::CycleDone const& e, Effects& out) { membership.on_cycle(now, e, out); }
void Node::Impl::on(Now now, event::DiskReadDone const& e, Effects& out) { membership.on_read(now, e, out); }
void Node::Impl::on(Now now, event::DiskDecisionStored const& e, Effects&) { replication.on_disk_stored(now, e, membership); }
void Node::Impl::on(Now now, event::DiskDecisionsLoaded const& e, Effects&) { replication.on_loaded(now, e, membership); }

void Node::Impl::on(Now now, event::ResourceChanged const& e, Effects& out) {
    if (!emergency.in_progress()) reconciler.on_changed(now, e, out);  // else all of it is found out again afterwards
}
void Node::Impl::on(Now now, event::HealthResult const& e, Effects& out) {
    if (!emergency.in_progress()) reconciler.on_health(now, e, out);
}

void Node::Impl::on(Now now, event::CopyObserved const& e, Effects& out) {
    if (!emergency.in_progress() && !reconciler.is_frozen(e.resource)) copies.on_observed(now, e, out);
}
void Node::Impl::on(Now now, event::CopyCallEnded const& e, Effects& out) {
    if (!emergency.in_progress()) copies.on_call_ended(now, e, out);
}

void Node::Impl::on(Now, event::NetworkState const& e, Effects& out) {
    if (e.network < 0 || static_cast<std::size_t>(e.network) >= networks.size()) return;
    auto const network = static_cast<std::size_t>(e.network);
    if (!networks.update(network, e.well)) return;
    std::string const& name = spec().networks[network].name;
    std::string const details = e.message.empty() ? "" : ": " + e.message;
    if (e.well) out.push_back(record_of(Severity::info, EventKind::network_up, reasons::network_is_up(name, details)));
    else out.push_back(record_of(Severity::warning, EventKind::network_down, reasons::network_is_down(name, details)));
}

void Node::Impl::on(Now, event::CommandGiven const& e, Effects& out) {
    if (copies.storage().holds(e.command, out)) return;
    Command c = e.command;
    // "The other node" is settled where the command is given: it must not turn into the way back if it is asked twice.
    if (c.verb == Verb::move && c.to.empty() && replication.acting()) {
        auto const it = replication.acting()->groups.find(c.target);
        if (it != replication.acting()->groups.end()) c.to = name_of(spec(), other(it->second.owner));
    }
    std::set<std::string> groups;
    if (c.config) {
        OtherGroups const changed = other_groups(spec(), c.config->spec);
        for (GroupsByName const* side : {&changed.was, &changed.is})
            for (auto const& [name, group] : *side) groups.emplace(name);
    }
    operations.given(std::move(c), std::move(groups));
}
void Node::Impl::on(Now now, event::FenceDone const& e, Effects& out) {
    if (!fencing.done(now, e, spec(), out)) return;
    membership.peer_is_off(now, fencing.asked_since());
    peer_loss.note_fenced();
}

void Node::Impl::on(Now now, event::FenceOrdered const& e, Effects& out) {
    if (!e.confirmed) return fencing.order();
    bool const breaks_tie = membership.may_fence_to_break_tie();
    if ((membership.role() != Role::alone && !breaks_tie) || membership.on_gateway_vote()) return;  // the shell has refused it; this came a moment late
    membership.peer_is_off(now, breaks_tie ? membership.seeking_since() : membership.alone_since());
    fencing.confirmed(now);
    peer_loss.note_fenced();
    out.push_back(record_of(Severity::warning, EventKind::fenced, reasons::operator_confirmed_fencing(e.user, view.peer_name())));
}

void Node::Impl::on(Now, event::CommandAbandoned const& e, Effects&) { operations.abandoned(e.id); }

void Node::Impl::on(Now now, event::EmergencyStopped const& e, Effects& out) {
    bool const has_frozen = e.frozen && !emergency.kills_all();
    emergency.finish(e.proven);
    step_down.release_disk_if_leftovers(out);
    copies.forget_states();
    reconciler.forget_states(now, e.proven, e.proven ? text_of(reasons::stopped_for_permit()) : e.message, out);
    frozen.note_stop(has_frozen, out);
    if (e.proven && frozen.is_frozen()) return;
    if (e.proven) out.push_back(record_of(Severity::warning, EventKind::all_stopped, reasons::emergency_stop_complete()));
    else out.push_back(record_of(Severity::critical, EventKind::not_all_stopped, reasons::emergency_stop_incomplete(e.message)));
}

void Node::Impl::on(Now, event::LeaveRequested const& e, Effects& out) {
    if (e.machine_stops) reconciler.note_shutdown();
    leave.request(out);
}
void Node::Impl::on(Now now, event::Forced const& e, Effects& out) {
    step_down.override_by_force();
    membership.force(now);
    Reason const reason = reasons::operator_forced_quorum(operator_name(e.user), view.self_name());
    out.push_back(record_of(Severity::critical, EventKind::quorum_forced, reason, {.evidence = view.evidence()}));
}
void Node::Impl::on(Now, event::Measured const& e, Effects&) { scheduling_delay_us = e.scheduling_delay_us; }

// ---- Node -----------------------------------------------------------------------------------------------------------------------

Node::Node(StartState start, Now now) : impl_(std::make_unique<Impl>(std::move(start), now)) {}
Node::~Node() = default;
Node::Node(Node&&) noexcept = default;
Node& Node::operator=(Node&&) noexcept = default;

Effects Node::step(Now now, Event const& event) {
    Effects out;
    out.reserve(4);  // seldom more
    impl_->last = now;
    impl_->surround();
    if (!std::exchange(impl_->permit_told, true)) {
        out.push_back(effect::Permit{impl_->membership.permitted(now) ? impl_->membership.permit_end() : long_ago});
        impl_->stop_what_a_dead_worker_left(out);
    }
    // One that goes on by itself renews its permit from its own clock: if it slept into the last K, when its guard ends everything, it has to know that first.
    if (impl_->membership.by_itself()) impl_->enforce_permit(now, out, 0);
    impl_->membership.advance(now, out);  // what time has ended is ended before the event is looked at
    if (!impl_->view.may_run()) impl_->handover.forget_peer_releases();
    impl_->enforce_permit(now, out, 0);
    std::visit([&](auto const& e) { impl_->on(now, e, out); }, event);
    impl_->enforce_permit(now, out, 0);
    impl_->settle(now, out);
    for (Effect& each : out)
        if (auto* const record = std::get_if<effect::RecordEvent>(&each); record && !record->links.decision.exists())
            record->links.decision = id_of(impl_->replication.acting());
    return out;
}

Instant Node::next_wakeup() const {
    Impl const& i = *impl_;
    Instant at = std::min(i.membership.next_wakeup(i.last), i.reconciler.next_wakeup(i.last));
    auto const later = [&](Instant t) {
        if (t > i.last.mono) at = std::min(at, t);
    };
    later(i.replication.next_wakeup());
    later(i.copies.next_wakeup(i.last));
    if (i.reconciler.anything_running()) later(i.membership.permit_end() - timing().kill);
    later(i.leader.next_wakeup());
    later(i.fencing.next_wakeup());
    // Or the plan of each second (Settled) would be made in the step that sends the next heartbeat, and hold that up.
    if (i.membership.leads() && i.spec().groups.size() >= many_groups) later(i.last.mono + std::chrono::milliseconds(1000 - i.last.wall_ms % 1000));
    later(i.step_down.next_wakeup());
    later(i.frozen.next_wakeup());
    later(i.leave.next_wakeup());
    return at;
}

ResumeState Node::resume_state() const {
    ResumeState r = impl_->membership.resume(impl_->last);
    r.acted_in = impl_->entitled.term;
    r.entitled = impl_->entitled.what;
    return r;
}
bool Node::would_refuse(Now now, Command const& command) const {
    if (!decision()) return true;
    Decision tried = *decision();
    return !apply_command(impl_->leader.plan_view(now), command, tried).accepted;
}
Spec const& Node::spec() const { return impl_->spec(); }
Timing const& Node::timing() const { return impl_->membership.surroundings().timing; }
DecisionPtr const& Node::stored() const { return impl_->replication.stored(); }
ConfigPtr Node::config() const { return impl_->config; }
QuorumDiskView const& Node::quorum_disk() const { return impl_->membership.disk(); }
ClientReach const& Node::reach() const { return impl_->reach; }
Instant Node::permit_end() const { return impl_->membership.permit_end(); }
bool Node::idle() const { return !impl_->reconciler.anything_running() && !impl_->emergency.in_progress(); }
bool Node::may_start() const { return impl_->view.may_start(); }
bool Node::hears_peer() const { return impl_->membership.peer_heard(impl_->last); }
bool Node::has_leftovers() const { return impl_->emergency.leftovers(); }
bool Node::is_frozen(std::string const& group) const { return impl_->frozen.is_frozen(group); }
StandbyPace Node::pace_of_replica(std::string const& resource) const { return impl_->copies.pace_of_replica(resource); }
bool Node::abandons_storage(std::string const& group) const { return impl_->copies.storage().is_abandoned(group); }
DecisionId Node::stored_id() const { return id_of(impl_->replication.stored()); }
DecisionId Node::peer_newest() const { return impl_->membership.peer().newest; }
std::optional<DecisionId> Node::base_of(DecisionId proposal) const {
    Replication const& r = impl_->replication;
    return id_of(r.proposed()) == proposal ? std::optional(id_of(r.base())) : std::nullopt;
}
DecisionPtr Node::decision() const { return impl_->replication.acting(); }

BrokenInvariant Node::broken_invariant() const {
    Impl const& i = *impl_;
    CLUSTERD_INVARIANT(i.came_to_rest);
    for (BrokenInvariant const broken : {i.membership.broken_invariant(), i.step_down.broken_invariant(), i.leave.broken_invariant(), i.handover.broken_invariant(),
                                         i.reconciler.broken_invariant()})
        if (broken) return broken;
    return i.leader.broken_invariant();
}

}  // namespace clusterd
