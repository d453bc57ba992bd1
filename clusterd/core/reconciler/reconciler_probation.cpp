// Judges whether a resource that is on probation has worked (model/probation.hpp). A part of the reconciler.
#include "clusterd/core/model/probation.hpp"
#include "clusterd/core/reconciler/reconciler.hpp"

namespace clusterd {

// The owner does not wait for the leader's next decision.
void Reconciler::follow_probation(Now now, Group const& group, GroupDecision const& decided) {
    for (Local* member : group.members) {
        bool const listed = decided.on_probation.contains(member->spec->name);
        if (std::exchange(member->listed_as_new, listed) != listed) member->probation = listed ? Probation::begun : Probation::none;
    }
    for (bool again = group.is_mine && !decided.on_probation.empty(); std::exchange(again, false);) {
        for (Local* member : group.members) {
            if (!member->on_probation() || !has_worked(now, *member)) continue;
            member->probation = Probation::none;
            if (member->restarts.retry_delay() != Duration{0}) member->restarts.forgive();  // It has been repaired.
            again = true;
        }
    }
}

Instant Reconciler::earliest_end_of_probation(Local const& local) {
    return local.on_probation() && local.state == ResourceState::online ? local.restarts.online_since() + probation_time : forever;
}

bool Reconciler::has_worked(Now now, Local const& local) {
    if (now.mono < earliest_end_of_probation(local) || shown_obstacle(local) != nullptr || local.repair.pending()) return false;
    return local.health.confirms_start(local.spec->health) &&
           fulfilled(local.needs, [](Local const& needed) { return !needed.on_probation(); });
}

}  // namespace clusterd
