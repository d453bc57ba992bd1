// Frozen groups. A part of the reconciler.
//
// The emergency stop has killed the agent hosts and removed the addresses. After the thaw, each resource is probed, and nothing
// that the freeze has done to it counts as a failure.
#include "clusterd/core/model/catalogue.hpp"
#include "clusterd/core/reconciler/reconciler.hpp"

#include <algorithm>

namespace clusterd {

void Reconciler::freeze(Now now, GroupSpec const& group, std::string const& message) {
    unseen_ = true;
    for (ResourceSpec const& resource : group.resources) {
        Local& local = locals_.at(resource.name);
        local.freeze = Freeze::frozen;
        local.was_used = true;
        local.message = message;
        local.attempts.hold_until(forever);
        touched(now, local);
    }
}

void Reconciler::thaw(Now now, GroupSpec const& group) {
    for (ResourceSpec const& resource : group.resources) {
        Local& local = locals_.at(resource.name);
        local.freeze = Freeze::thawed;
        local.message.clear();
        local.attempts = {};
        touched(now, local);
    }
}

bool Reconciler::is_frozen(std::string const& resource) const {
    auto const found = locals_.find(resource);
    return found != locals_.end() && found->second.freeze == Freeze::frozen;
}

// Returns true if nothing is left to do. A missing address returns like one that is repaired, so its dependents keep running.
bool Reconciler::takes_first_state_after_thaw(Now now, Local& local, event::ResourceChanged const& found, Effects& out) {
    if (local.freeze != Freeze::thawed || found.state == ResourceState::unknown) return false;
    local.freeze = Freeze::none;
    local.health.begin_start_periods(now.mono, local.spec->health);
    if (found.state == ResourceState::online) return false;
    auto const may_run = [](Local const* dependent) { return dependent->state != ResourceState::offline; };
    if (local.spec->repairable && local.wanted && local.founded && std::ranges::any_of(local.dependents, may_run)) {
        set_state(now, local, ResourceState::online, "", out);
        local.repair.cause = text_of(reasons::stopped_for_permit());
        local.repair.due = now.mono;
        local.repair.failed_attempts = 0;
        local.repair.follows_thaw = true;
        return true;
    }
    if (found.state != ResourceState::failed || !found.restart_here || !found.obstacle.empty()) return false;
    set_state(now, local, ResourceState::failed, found.message, out);
    return true;
}

}  // namespace clusterd
