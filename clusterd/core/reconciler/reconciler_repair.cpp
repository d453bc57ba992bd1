// Repair before restart. A part of the reconciler.
//
// An address, a route or an export that another program has removed is started again while it still counts as online, so nothing
// that depends on it is stopped. A repair is an ordinary start and needs the same rights: a valid permit, a committed decision, and
// a group that is wanted here and is not moving.
#include "clusterd/core/model/catalogue.hpp"
#include "clusterd/core/reconciler/reconciler.hpp"

namespace clusterd {

bool Reconciler::is_repairable(Local const& l) {
    return l.spec->repairable && l.state == ResourceState::online && l.wanted && l.founded && !l.warm.staying() &&
           !l.warm.ahead() && !l.maintained;
}

// Returns false if the loss is not one that can be repaired.
bool Reconciler::begin_repair(Now now, Local& l, event::ResourceChanged const& e, Effects& out) {
    if (!is_repairable(l) || (!e.restart_here && e.obstacle.empty())) return false;
    Repair& r = l.repair;
    if (r.pending()) return true;
    std::string const cause = e.message.empty() ? text_of(reasons::resource_stopped_unexpectedly()) : e.message;
    std::erase_if(r.recent, [&](Instant at) { return now.mono - at >= repair_window; });
    if (e.obstacle.empty() && r.recent.size() >= repairs_allowed) {
        failed(now, l, text_of(reasons::repair_limit_reached(cause, r.recent.size())), true, out);
        return true;
    }
    if (e.obstacle.empty()) r.recent.push_back(now.mono);
    r.cause = cause;
    r.follows_thaw = false;
    r.due = now.mono;
    r.failed_attempts = 0;
    return true;
}

void Reconciler::drive_repair(Now now, Local& l, Rights const& rights, Effects& out) {
    if (!is_repairable(l)) {
        run_checks(l, false, out);
        return set_state(now, l, ResourceState::failed, l.repair.cause, out);
    }
    if (!rights.may_start || now.mono < l.repair.due || !needs_met(l)) return;
    l.action = next_action_++;
    l.kind = ActionKind::start;
    out.push_back(effect::ResourceAction{ActionKind::start, l.spec->name, l.action, l.spec->online_timeout});
}

// A repair is tried more than once, because a network reload removes a route a moment before the address that the route needs.
void Reconciler::take_repair_result(Now now, Local& l, event::ResourceChanged const& e, Effects& out) {
    Repair& r = l.repair;
    if (e.state == ResourceState::online) {
        if (!r.follows_thaw)
            out.push_back(record_of(Severity::warning, EventKind::repaired, reasons::resource_repaired(r.cause), subject(l)));
        r.cause.clear();
        if (e.intervention == Intervention::unusable || l.hold.seen == Intervention::unusable) l.but = e.message;
        take_intervention(now, l, e.intervention);
        run_checks(l, is_to_be_checked(l), out);
    } else if (!e.obstacle.empty()) {
        r.due = now.mono + recheck_when_urgent;
    } else if (e.state == ResourceState::failed && e.restart_here && ++r.failed_attempts < repair_attempts) {
        r.due = now.mono + r.failed_attempts * repair_retry_delay;
    } else {
        failed(now, l, text_of(reasons::repair_failed(r.cause, e.message)), e.restart_here, out);
    }
}

}  // namespace clusterd
