#include "clusterd/core/node/node.hpp"

#include "clusterd/core/model/change.hpp"
#include "clusterd/core/model/disk_id.hpp"
#include "clusterd/core/model/catalogue.hpp"
#include "clusterd/core/model/names.hpp"
#include "clusterd/core/node/node_impl.hpp"

#include <algorithm>
#include <utility>

namespace clusterd {

namespace {

constexpr std::size_t many_groups = 100;  // to plan takes about 1 µs for each: from here on that is worth a wake-up of its own

Membership make_membership(StartState const& s, Now now) {
    Spec const& spec = (s.stored ? s.stored->config : s.seed)->spec;
    Membership::Self const self{s.self, s.incarnation, s.store, spec.quorum_disk.has_value()};
    if (!s.resume) return Membership(self, s.terms, now);
    return Membership(self, s.terms, *s.resume, now);
}

}  // namespace

Node::Impl::Impl(StartState s, Now now)
    : start(std::move(s)),
      config(start.stored ? start.stored->config : start.seed),
      membership(make_membership(start, now)),
      replication(start.store, start.stored, start.terms),
      reconciler(start.self, start.incarnation),
      last(now),
      talked_at(now.mono) {
    reconciler.configure(shared_spec(), now);
    if (start.resume && start.resume->permit_end > now.mono) {  // else the guard has ended it all
        reconciler.goes_on();
        entitled = {start.resume->acted_in, start.resume->entitled};
    } else if (start.permit_before > now.mono) {  // another incarnation, in a house that is lived in (seed 13000547)
        reconciler.goes_on();
    }
    unproven = start.stop_under_way;
    networks.assign(spec().networks.size(), 2);
    permit_told = !start.resume.has_value();
    surround();
}

// Where packets of full size don't get through, the channel is made again and again, and breaks as soon as it is used.
bool Node::Impl::talks() const { return sync_up && brief_sessions < 3; }

// ---- what everyone needs to know of everyone ----------------------------------------------------------------------------------

bool Node::Impl::may_run(Now now) const {
    return !emergency && now.mono < membership.permit_end() - spec().timing.kill;
}

bool Node::Impl::peer_can_take() const {
    if (!joined() || !sync_up || !replication.acting()) return false;
    auto const& r = reports[at(peer())];
    return r && !r->leaving && !r->giving_up && !replication.acting()->paused[at(peer())];
}

Rights Node::Impl::rights(Now now) const {
    Rights r;
    r.may_run = may_run(now);
    DecisionPtr const& acting = replication.acting();
    r.may_start = r.may_run && !unproven && membership.role() != Role::seeking && acting && replication.confirmed() && acting->id.term == membership.term();
    bool const patient = now.mono - leaving_since < leave_patience;
    r.peer_takes = leaving && peer_can_take() && patient;
    r.leaving_now = leaving && !r.peer_takes;
    r.joined = joined();
    r.fenced_in_vain = fencing.in_vain();
    r.peer = known_reports()[at(peer())];
    for (std::size_t i = 0; i < networks.size() && i < 32; ++i) r.networks_down |= static_cast<std::uint32_t>(networks[i] == 0) << i;
    r.peer_networks_up = membership.peer().networks;
    if (!membership.surroundings().can_talk) r.peer_unheard = now.mono - mute_since() - membership.talk_patience();
    return r;
}

std::array<Report const*, 2> Node::Impl::known_reports() const {
    std::array<Report const*, 2> known{};
    known[at(self())] = &reconciler.report();
    auto const& r = reports[at(peer())];
    if (joined() && r && r->incarnation == membership.peer_incarnation()) known[at(peer())] = &*r;
    return known;
}

PlanView Node::Impl::plan_view(Now now) const {
    // The planner's configuration is that of the decision it goes on from, whether or not this node has gone over to it yet.
    DecisionPtr const& base = replication.base();
    return PlanView{base && base->config ? base->config->spec : spec(), known_reports(), self(), joined(), membership.may_take_over(now), now, membership.peer_certainly_stopped(now), &let_go, &released, networks_well(), &failback_holds};
}

std::array<std::uint32_t, 2> Node::Impl::networks_well() const {
    std::array<std::uint32_t, 2> well{};
    well[at(self())] = membership.surroundings().networks;
    well[at(peer())] = membership.peer().networks;
    return well;
}

void Node::Impl::surround() {
    Membership::Surroundings a;
    a.scheduling_delay_us = scheduling_delay_us;
    a.timing = spec().timing;
    DecisionPtr const& stored = replication.stored();
    a.newest = id_of(stored);
    a.cluster = stored ? stored->cluster : start.cluster;
    a.listed = stored ? stored->stores : std::array<StoreId, 3>{};
    a.fitness.groups_online = reconciler.groups_online();
    if (membership.peer_last_heard() == long_ago && replication.acting()) {
        auto const& groups = replication.acting()->groups;
        a.owns_groups = std::any_of(groups.begin(), groups.end(), [&](auto const& g) { return g.second.owner == self() && g.second.wanted_online; });
    }
    a.fitness.networks_down = static_cast<std::uint8_t>(std::count(networks.begin(), networks.end(), 0));
    a.networks = 0;
    for (std::size_t i = 0; i < networks.size() && i < 32; ++i) a.networks |= static_cast<std::uint32_t>(networks[i] == 1) << i;
    if (sync_up && last.mono - sync_came >= session_lasts()) brief_sessions = 0;
    a.can_talk = talks() || last.mono - talked_at < Membership::talk_patience(a.timing);
    a.anything_running = reconciler.anything_running() || emergency;
    a.anything_online = reconciler.anything_online();
    // A peer that lost its store gets a vote only from one that is alone: for that the disk is claimed all the same (tests/traces/seeds/30).
    a.can_start = !unproven || (stored && membership.peer_view().heard_within(last, a.timing.suspect) && a.can_talk && !membership.peer().newest.exists());
    // A fresh disk would let a node that lost its store found the cluster anew, whatever this pair has decided.
    bool const votes = membership.disk_id() != 0 && a.listed[at(Voter::quorum_disk)] == membership.disk_id();
    a.seed_disk = spec().quorum_disk.has_value() && (replication.new_cluster() || (membership.disk_fresh() && votes && !replaces_another(membership.disk_id())));
    membership.observe(a);
}

// ---- the permit's end -----------------------------------------------------------------------------------------------------------

// The worker's own enforcement, the first of several: at permit end - K everything is ended. `from`: effects before it are known.
void Node::Impl::enforce_permit(Now now, Effects& out, std::size_t from) {
    for (auto i = from; i < out.size(); ++i)
        if (std::holds_alternative<effect::EmergencyStop>(out[i])) emergency = true;
    Instant const end = membership.permit_end();
    bool const due = end > long_ago && now.mono >= end - spec().timing.kill && reconciler.anything_running() && emergency_for != end;
    if (emergency || !due) return;
    emergency = true;
    emergency_for = end;
    out.push_back(effect::EmergencyStop{"the permit ends"});
    out.push_back(effect::RecordEvent{Severity::critical, "", "", "the permit ends (" + text_of(membership.last_change()) + "): everything here is stopped", EventKind::permit_ended, evidence(now)});
}

// ---- resources ------------------------------------------------------------------------------------------------------------------

// What can be found out ahead of a start is: is the address free?
void Node::Impl::ask_ahead(GroupSpec const& g, Effects& out) {
    for (auto const& r : g.resources)
        if (r.type == "ip-address") out.push_back(effect::ResourceAction{ActionKind::prepare, r.name, 0, r.online_timeout});
}

// While the peer's permit runs out.
void Node::Impl::prepare_takeover(Now now, Effects& out) {
    Instant const since = membership.seeking_since();
    if (joined() || membership.peer_heard(now) || membership.may_take_over(now) || prepared_for == since || !replication.acting()) return;
    prepared_for = since;
    for (auto const& g : spec().groups) {
        auto const it = replication.acting()->groups.find(g.name);
        if (it != replication.acting()->groups.end() && it->second.owner == peer()) ask_ahead(g, out);
    }
}

void Node::Impl::report(Now now, Effects& out) {
    DecisionId const under = reports_under();
    if (reconciler.report().under != under) told.all = true;
    if (!reconciler.refresh_report(now, under, leaving, giving_up || unproven)) return;  // who can start nothing is given nothing (seed 13007081)
    note_released();
    if (reconciler.news().whole) told.all = true, settled.forget();
    for (std::string const* resource : reconciler.news().resources) reported(reconciler.report(), *reconciler.group_of(*resource), *resource);
    if (sync_up) out.push_back(effect::SendSync{reconciler.told()});
}

void Node::Impl::tell_role(Now now, Effects& out) {
    if (told_any_role && told_role == membership.role()) return;
    // A start, and the steps that follow a planned stop of the peer, are no reason for a warning.
    bool const after_stop = peer_left() && (told_role == Role::joined || membership.role() == Role::alone);
    bool const routine = !told_any_role || membership.role() == Role::joined || after_stop;
    told_any_role = true;
    told_role = membership.role();
    role_since_wall_ms = now.wall_ms;
    if (marked_since != long_ago) return operations.leader_lost(out);  // it leaves: that was told
    char const* const words[] = {"seeks the peer and the quorum disk", "is alone and goes on", "is joined with its peer"};
    EventKind const kinds[] = {EventKind::seeking, EventKind::alone, EventKind::joined};
    out.push_back(effect::RecordEvent{routine ? Severity::info : Severity::warning, "", "",
                                      name_of(spec(), self()) + " " + words[static_cast<int>(told_role)] + ": " + (after_stop && told_role == Role::seeking ? text_of(reasons::peer_was_stopped()) : text_of(membership.last_change())),
                                      kinds[static_cast<int>(told_role)], evidence(now)});
    if (told_role == Role::seeking) operations.leader_lost(out);
}

// ---- every step -----------------------------------------------------------------------------------------------------------------

void Node::Impl::settle(Now now, Effects& out) {
    // Each round may enable the next (a decision commits, is adopted, starts something, changes the report ...).
    for (int round = 0; round < 8; ++round) {
        auto const before_round = out.size();
        surround();
        if (std::exchange(lets_in, unproven && membership.surroundings().can_start) && !lets_in) step_down_if_unproven(now, out);
        membership.advance(now, out);
        note_loss();
        replication.advance(now, membership, sync_up, out);
        adopt(now, out);
        take_what_is_let_go(now);
        find_unstoppable(now);
        give_up_if_stuck(now, out);
        bool const alone = membership.role() == Role::alone && membership.permitted(now);
        // Whoever is heard stops by itself, and says so on the disk: there is no power to be cut before it had the time.
        Instant const patient_until = membership.peer_heard(now) ? membership.alone_since() + 2 * spec().timing.permit : long_ago;
        fencing.observe(now, {spec(), replication.acting().get(), peer(), alone ? membership.alone_since() : long_ago, membership.peer_certainly_stopped(now), peer_lost && !peer_off && !peer_left(), leaving || unproven, &released, patient_until}, out);
        route_commands(out);
        DecisionPtr const proposed = replication.proposed();
        lead(now, out);
        bool const proposes = replication.proposed() != proposed;  // to be stored at once, not at the next heartbeat
        enforce_permit(now, out, before_round);
        if (!emergency) reconciler.reconcile(now, rights(now), replication.acting().get(), making_way, out);
        prepare_takeover(now, out);
        report(now, out);
        tell_role(now, out);
        look_at_timelines(now, out);
        operations.observe({spec(), replication.acting().get(), known_reports(), now, config, membership.role() != Role::seeking}, out);
        leave_if_done(now, out);
        // A heartbeat says how things are: it enables nothing.
        auto const enables = [](Effect const& e) { return !std::holds_alternative<effect::SendHeartbeat>(e); };
        if (!proposes && out.size() >= before_round && std::none_of(out.begin() + static_cast<std::ptrdiff_t>(before_round), out.end(), enables)) break;
    }
}

void Node::Impl::on(Now, event::Tick const&, Effects&) {}
void Node::Impl::on(Now now, event::HeartbeatReceived const& e, Effects& out) { membership.on_heartbeat(now, e.heartbeat, out); }

void Node::Impl::on(Now now, event::SyncUp const&, Effects& out) {
    sync_up = true;
    sync_came = now.mono;
    replication.on_sync_up();
    out.push_back(effect::SendSync{reconciler.report()});
}

void Node::Impl::on(Now now, event::SyncDown const&, Effects& out) {
    bool const brief = now.mono - sync_came < session_lasts();
    brief_sessions = brief ? brief_sessions + 1 : 0;
    if (!brief) talked_at = now.mono;
    sync_up = peer_lets_go = false;
    if (!membership.leads()) operations.leader_lost(out);
}

void Node::Impl::on(Now, event::PeerLetsGo const&, Effects&) { peer_lets_go = peer_said.all = true; }

void Node::Impl::on(Now now, event::PeerSays const& e, Effects&) {
    if (e.word == Word::this_is_stored) peer_stored = now.mono;
    else if (membership.disk_votes()) replication.prove();  // who asks would go: not for a node that wouldn't claim this disk
}

void Node::Impl::on(Now now, event::SyncReceived const& e, Effects& out) {
    // Only a newer decision proves that the channel works. Each new session repeats the last acknowledgement, which is small enough to pass any MTU.
    auto const* const order = std::get_if<sync::StoreDecision>(&e.message);
    auto const* const receipt = std::get_if<sync::DecisionStored>(&e.message);
    if (order || (receipt && receipt->id != std::exchange(last_receipt, receipt->id))) brief_sessions = 0, talked_at = now.mono;
    if (auto const* m = std::get_if<sync::FollowerState>(&e.message)) replication.on_sync(now, *m, membership, out);
    else if (auto const* s = std::get_if<sync::StoreDecision>(&e.message)) replication.on_sync(now, *s, membership, out);
    else if (auto const* d = std::get_if<sync::DecisionStored>(&e.message)) replication.on_sync(now, *d, membership);
    else if (auto const* r = std::get_if<Report>(&e.message)) {
        auto& known = reports[at(peer())];
        if (r->node == peer() && (!known || known->incarnation != r->incarnation || r->sequence > known->sequence)) known = *r, told.all = peer_said.all = true, settled.forget(), reconciler.hear(*r);
    } else if (auto const* n = std::get_if<ReportChange>(&e.message)) {
        auto& known = reports[at(peer())];
        DecisionId const under = known ? known->under : DecisionId{};
        if (!known || !take(*known, *n)) return;  // a whole one is on its way
        reconciler.hear(n->news);
        for (auto const& [resource, state] : n->news.resources)
            if (std::string const* group = reconciler.group_of(resource)) {
                reported(*known, *group, resource);
                if (coming.contains(*group)) peer_said.groups.insert(*group);
            } else {
                settled.forget();  // of a configuration that this node hasn't gone over to yet
            }
        if (known->under != under) told.all = peer_said.all = true;
    } else if (auto const* c = std::get_if<sync::CommandForward>(&e.message)) {
        if (membership.leads()) {
            queue.push_back(c->command);
            from_peer.insert(c->command.id);
        } else {
            out.push_back(effect::SendSync{sync::CommandAnswer{c->command.id, false, {}, "the leader changed; try again"}});
        }
    } else if (auto const* a = std::get_if<sync::CommandAnswer>(&e.message)) operations.answered(*a, out);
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
    if (!emergency) reconciler.on_changed(now, e, out);  // else all of it is found out again afterwards
}
void Node::Impl::on(Now now, event::HealthResult const& e, Effects& out) {
    if (!emergency) reconciler.on_health(now, e, out);
}

void Node::Impl::on(Now, event::NetworkState const& e, Effects& out) {
    if (e.network < 0 || static_cast<std::size_t>(e.network) >= networks.size()) return;
    auto& well = networks[static_cast<std::size_t>(e.network)];
    auto const was = std::exchange(well, static_cast<std::uint8_t>(e.well));
    if (was == well || (was == 2 && e.well)) return;
    out.push_back(effect::RecordEvent{e.well ? Severity::info : Severity::warning, "", "",
                                      "network " + spec().networks[static_cast<std::size_t>(e.network)].name + (e.well ? " is well again" : " is down here") + (e.message.empty() ? "" : ": " + e.message), e.well ? EventKind::network_up : EventKind::network_down});
}

void Node::Impl::on(Now, event::CommandGiven const& e, Effects&) {
    Command c = e.command;
    // "The other node" is settled where the command is given: it must not turn into the way back if it is asked twice.
    if (c.verb == Verb::move && c.to.empty() && replication.acting()) {
        auto const it = replication.acting()->groups.find(c.target);
        if (it != replication.acting()->groups.end()) c.to = name_of(spec(), other(it->second.owner));
    }
    std::set<std::string> groups;
    if (c.config) groups = compare(spec(), c.config->spec).groups;
    operations.given(std::move(c), std::move(groups));
}
void Node::Impl::on(Now now, event::FenceDone const& e, Effects& out) {
    if (!fencing.done(now, e, spec(), out)) return;
    membership.peer_is_off(now, fencing.asked_since());
    peer_off = true;
}

void Node::Impl::on(Now now, event::FenceOrdered const& e, Effects& out) {
    if (!e.confirmed) return fencing.order();
    if (membership.role() != Role::alone) return;  // the shell has refused it; this came a moment late
    membership.peer_is_off(now, membership.alone_since());
    fencing.confirmed(now);
    peer_off = true;
    out.push_back(effect::RecordEvent{Severity::warning, "", "", e.user + " says that " + name_of(spec(), peer()) + " is off", EventKind::fenced});
}

void Node::Impl::on(Now, event::CommandAbandoned const& e, Effects&) { operations.abandoned(e.id); }

void Node::Impl::on(Now now, event::EmergencyStopped const& e, Effects& out) {
    emergency = false;
    unproven = !e.proven;
    step_down_if_unproven(now, out);
    reconciler.forget_states(now, e.proven, e.proven ? "stopped at the permit's end" : e.message, out);
    out.push_back(effect::RecordEvent{e.proven ? Severity::warning : Severity::critical, "", "", e.proven ? "everything here is stopped" : "not everything could be proven stopped: " + e.message,
                                      e.proven ? EventKind::all_stopped : EventKind::not_all_stopped});
}

void Node::Impl::on(Now now, event::LeaveRequested const&, Effects& out) {
    if (leaving) return;
    leaving = true;
    leaving_since = now.mono;
    out.push_back(effect::RecordEvent{Severity::info, "", "", name_of(spec(), self()) + " is being stopped: its groups move away or go offline", EventKind::node_stopping});
}
void Node::Impl::on(Now now, event::Forced const& e, Effects& out) {
    membership.take_part();
    gave_up = false;  // the operator answers for what is left here
    membership.force(now);
    out.push_back(effect::RecordEvent{Severity::critical, "", "", (e.user.empty() ? std::string("an operator") : e.user) + " forces quorum on " + name_of(spec(), self()), EventKind::quorum_forced, evidence(now)});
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
    if (!impl_->may_run(now)) impl_->forget_what_was_let_go();
    impl_->enforce_permit(now, out, 0);
    std::visit([&](auto const& e) { impl_->on(now, e, out); }, event);
    impl_->enforce_permit(now, out, 0);
    impl_->settle(now, out);
    return out;
}

Instant Node::next_wakeup() const {
    Impl const& i = *impl_;
    Instant at = std::min(i.membership.next_wakeup(i.last), i.reconciler.next_wakeup(i.last));
    auto const later = [&](Instant t) {
        if (t > i.last.mono) at = std::min(at, t);
    };
    later(i.replication.next_wakeup());
    if (i.reconciler.anything_running()) later(i.membership.permit_end() - i.spec().timing.kill);
    later(i.revert_at);
    later(i.fencing.next_wakeup());
    // Or the plan of each second (Settled) would be made in the step that sends the next heartbeat, and hold that up.
    if (i.membership.leads() && i.spec().groups.size() >= many_groups) later(i.last.mono + std::chrono::milliseconds(1000 - i.last.wall_ms % 1000));
    if (i.giving_up) later(i.giving_up_since + move_patience);
    if (i.leaving && !i.left) later(i.marked_since == long_ago ? i.leaving_since + leave_patience : i.marked_since + mark_patience);
    return at;
}

ResumeState Node::resume_state() const {
    ResumeState r = impl_->membership.resume(impl_->last);
    r.acted_in = impl_->entitled.term;
    r.entitled = impl_->entitled.what;
    return r;
}
Spec const& Node::spec() const { return impl_->spec(); }
ConfigPtr Node::config() const { return impl_->config; }
Instant Node::permit_end() const { return impl_->membership.permit_end(); }
bool Node::idle() const { return !impl_->reconciler.anything_running() && !impl_->emergency; }
DecisionId Node::stored_id() const { return id_of(impl_->replication.stored()); }
DecisionId Node::peer_newest() const { return impl_->membership.peer().newest; }
std::optional<DecisionId> Node::base_of(DecisionId proposal) const {
    Replication const& r = impl_->replication;
    return id_of(r.proposed()) == proposal ? std::optional(id_of(r.base())) : std::nullopt;
}
char const* Node::broken_invariant() const { return impl_->membership.broken_invariant(); }
DecisionPtr Node::decision() const { return impl_->replication.acting(); }

}  // namespace clusterd
