#include "clusterd/core/copies/node_copies.hpp"

#include "clusterd/core/copies/own_fault.hpp"
#include "clusterd/core/model/catalogue.hpp"
#include "clusterd/core/model/change.hpp"
#include "clusterd/core/model/copy_faults.hpp"
#include "clusterd/core/model/copy_trouble.hpp"
#include "clusterd/core/model/obstacles.hpp"

#include <algorithm>
#include <utility>

namespace clusterd {
namespace {

template <class Map>
typename Map::mapped_type const* copy_entry(Map const& map, std::string const& key) {
    auto const found = map.find(key);
    return found == map.end() ? nullptr : &found->second;
}

// A fault of this node's own storage can look like any of the other causes. Clients are waiting for a new primary's mark.
bool may_be_own_fault(MarkRequest const& request, CopySituation const& situation) {
    if (request.cause != MarkCause::promotion) return request.cause != MarkCause::replica_changed;
    return situation.record != nullptr && situation.record->last_primary == situation.self;
}

bool logins_wait_for_lock(CopyState const& state) {
    return state.attributes.contains(lock_wait_key) && copy_property(state.attributes, copy_refuses_key) == "sessions";
}

std::string why_promotion_is_overdue(CopyState const& state) {
    if (state.role == CopyRole::replica || state.message.empty()) return text_of(reasons::promotion_overdue());
    return text_of(reasons::replica_server_did_not_start("its time has run out, and its last state was: " + state.message));
}

}  // namespace

void Copies::configure(std::shared_ptr<Spec const> spec, Now now) {
    auto const previous_spec = std::exchange(spec_, std::move(spec));
    auto previous = std::exchange(controls_, {});
    storage_.configure(*spec_);
    for (GroupSpec const& group : spec_->groups) {
        for (ResourceSpec const& resource : group.resources) {
            if (!resource.traits.replicated) continue;
            auto old = previous.extract(resource.name);
            if (old && old.mapped().group().name == group.name && goes_on_as(old.mapped().resource(), resource))
                controls_.insert(std::move(old));
            CopyControl& control = controls_.try_emplace(resource.name, group, resource, incarnation_).first->second;
            control.configure(group, resource);
            reconciler_.hold_start(now, resource.name, control.hold());
        }
    }
    for (auto const& [name, control] : previous) last_problems_.erase(name);
}

CopySituation Copies::situation_of(CopyControl const& control, Now now, Rights const& rights, Round const& round) const {
    std::string const& name = control.resource().name;
    CopySituation s{.now = now, .self = self_, .resource = control.resource(), .own = control.state()};
    if (CopyReport const* const peer = rights.peer != nullptr ? copy_entry(rights.peer->copies, name) : nullptr)
        s.peer = &peer->state;
    s.state = reconciler_.state_of(name);
    s.promotion_due = reconciler_.start_is_due(name);
    s.joined = rights.joined;
    s.storage_is_ill = storage_.is_ill(control.group().name);
    s.storage_may_recover = storage_.may_recover(control.group().name);
    s.peer_is_blocked = is_blocked(*spec_, control.resource(), {rights.peer});
    s.may_run = rights.may_run;
    s.may_start = rights.may_start;
    s.must_stop = round.leaving || !control.resource().possible[at(self_)];
    bool const makes_way = round.making_way.contains(name);
    GroupDecision const* const group =
        round.decision != nullptr ? copy_entry(round.decision->groups, control.group().name) : nullptr;
    if (group == nullptr) {
        s.must_stop = s.must_stop || makes_way;
        return s;
    }
    s.record = copy_entry(round.decision->copies, name);
    s.mark = copy_entry(round.decision->old_copies, name);
    s.owns = group->owner == self_;
    s.peer_owns = !s.owns;
    s.moves_away = s.owns && group->draining_to == other(self_) && round.is_planned_move(group->cause);
    s.move_can_wait = s.moves_away && !rights.peer_takes && rights.is_optional_move(group->cause);
    s.wanted = group->wanted_online && !group->held_offline.contains(name) && !makes_way;
    s.maintenance = group->maintenance_until != 0 && !makes_way;
    if (Hold const* const hold = s.owns ? copy_entry(group->holds, name) : nullptr) {
        s.wanted = s.wanted && !hold->keeps_stopped();
        s.maintenance = false;
    }
    s.must_stop = s.must_stop || group->held_replica == self_;
    return s;
}

bool Copies::advance(Now now, Rights const& rights, Round const& round, Effects& out) {
    bool changed = false;
    for (auto const& [name, control] : controls_)
        storage_.note_server_fault(now, control.group().name, name,
                                   obstacle_from_own_fault(situation_of(control, now, rights, round)));
    storage_.advance(now, rights, round.decision);
    for (auto& [name, control] : controls_) {
        if (reconciler_.is_frozen(name)) continue;
        if (reconciler_.start_is_due(name) && !obstacle_of(control.state()).empty()) {
            reconciler_.block_held_start(now, name, obstacle_of(control.state()));
            changed = true;
        }
        CopySituation situation = situation_of(control, now, rights, round);
        Synchrony const& synchrony = control.synchrony();
        situation.storage_is_quick = synchrony.suspects_replica(control.resource()) && storage_.is_quick(control.group().name, out);
        if (synchrony.delays_commits(control.resource()) || logins_wait_for_lock(control.state()))
            storage_.note_waiting_writes(control.group().name, now.mono);
        control.advance(situation, spec_->timing.permit, next_action_, out);
        if (control.promotion_is_overdue(now.mono))
            reconciler_.fail_held_start(now, name, why_promotion_is_overdue(control.state()), false, out);
        if (reconciler_.hold_start(now, name, control.hold())) changed = true;
        CopyReport report = control.report();
        // Ill storage has its own rules, and the files may be intact when it has recovered.
        if (situation.storage_is_ill) report.state.attributes.erase(copy_damage_key);
        bool const needs_test = report.request && may_be_own_fault(*report.request, situation);
        if (needs_test && !storage_.allows_mark(control.group().name, report.request->mark, out)) report.request.reset();
        if (reconciler_.report_copy(name, std::move(report))) changed = true;
    }
    return changed;
}

void Copies::on_observed(Now now, event::CopyObserved const& observed, Effects& out) {
    auto const found = controls_.find(observed.resource);
    if (found == controls_.end()) return;
    if (auto const problem = found->second.observe(now, observed)) report_problem(now, found->second, *problem, out);
    if (observed.state.streaming || observed.state.role == CopyRole::primary) last_problems_.erase(observed.resource);
}

void Copies::on_call_ended(Now now, event::CopyCallEnded const& ended, Effects& out) {
    auto const found = controls_.find(ended.resource);
    if (found == controls_.end()) return;
    if (auto const problem = found->second.call_ended(now, ended)) report_problem(now, found->second, *problem, out);
}

void Copies::restart_replica(std::string const& resource) {
    if (auto const found = controls_.find(resource); found != controls_.end()) found->second.restart_replica();
}

// On the owner, a server that cannot start is a failure of the resource, unless the server waits for a precondition.
void Copies::report_problem(Now now, CopyControl const& control, CopyControl::Problem const& problem, Effects& out) {
    std::string const& name = control.resource().name;
    if (problem.prevents_start && reconciler_.start_is_due(name) && obstacle_of(control.state()).empty())
        return reconciler_.fail_held_start(now, name, text_of(problem.reason), true, out);
    if (std::exchange(last_problems_[name], problem.reason) == problem.reason) return;
    out.push_back(record_of(Severity::warning, EventKind::replica_problem, problem.reason, {control.group().name, name}));
}

void Copies::forget_states() {
    for (auto& [name, control] : controls_) control.forget();
}

StandbyPace Copies::pace_of_replica(std::string const& resource) const {
    CopyControl const* const control = copy_entry(controls_, resource);
    return control != nullptr ? control->synchrony().pace() : StandbyPace::normal;
}

bool Copies::any_server_may_run() const {
    return std::any_of(controls_.begin(), controls_.end(), [](auto const& entry) { return entry.second.server_may_run(); });
}

bool Copies::quiet(std::set<std::string> const& resources) const {
    auto const in_the_way = [&](auto const& entry) { return resources.contains(entry.first) && entry.second.server_may_run(); };
    return std::none_of(controls_.begin(), controls_.end(), in_the_way);
}

Instant Copies::next_wakeup(Now now) const {
    Instant wakeup = forever;
    for (auto const& [name, control] : controls_)
        if (control.next_wakeup() > now.mono) wakeup = std::min(wakeup, control.next_wakeup());
    return wakeup;
}

}  // namespace clusterd
