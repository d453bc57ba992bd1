// The part of the reconciler that lets open connections finish on a group's old owner. See finishing.hpp.
#include "clusterd/core/model/warm.hpp"
#include "clusterd/core/reconciler/reconciler.hpp"

#include <algorithm>

namespace clusterd {
namespace {

// New connections wait during this time. If it is not enough, the group moves without finishing its connections.
constexpr Duration longest_finishing_preparation = std::chrono::seconds(2);

bool servers_run_on_peer(GroupSpec const& group, Report const& own, Report const& peer) {
    return std::ranges::all_of(group.resources, [&](ResourceSpec const& resource) {
        auto const runs_on = [&](Report const& report) {
            auto const found = report.resources.find(resource.name);
            return found != report.resources.end() && found->second.state == ResourceState::online;
        };
        return !is_warm(resource) || !resource.possible[at(peer.node)] || !runs_on(own) || runs_on(peer);
    });
}

}  // namespace

void Reconciler::on_finishing(Now now, event::FinishingChanged const& changed) {
    for (std::size_t place = 0; place < groups_.size(); ++place) {
        Finishing& finishing = groups_[place].finishing;
        if (!finishing.has_begun() || finishing.ticket != changed.ticket) continue;
        finishing.phase = changed.serving ? Finishing::Phase::serving : Finishing::Phase::over;
        finishing.until = changed.serving ? now.mono + groups_[place].spec->finish_connections : forever;
        agenda_.mark_changed(place);
    }
}

// Whether the group's servers (`warm` is true) or its other resources work on this node.
bool Reconciler::part_is_online(Group const& group, GroupDecision const& decided, bool warm) const {
    return std::ranges::all_of(group.members, [&](Local const* member) {
        ResourceSpec const& spec = *member->spec;
        bool const needed = spec.possible[at(self_)] && !decided.held_offline.contains(spec.name) && (spec.affects_group || !warm);
        if (!needed || member->on_probation() || member->warm.is_warm() != warm) return true;
        return member->state == ResourceState::online && !member->repair.pending() && shown_obstacle(*member) == nullptr;
    });
}

bool Reconciler::may_finish(Group const& group, Rights const& rights, GroupDecision const& decided,
                            std::set<std::string> const& making_way) const {
    if (group.spec->finish_connections == Duration{0} || !decided.wanted_online) return false;
    if (!rights.may_run || !rights.joined || rights.leaving_now || report().giving_up) return false;
    auto const is_replaced = [&](Local const* member) { return making_way.contains(member->spec->name); };
    return std::ranges::none_of(group.members, is_replaced) && part_is_online(group, decided, true);
}

void Reconciler::follow_finishing(Now now, Group& group, Rights const& rights, GroupDecision const* decided,
                                  std::set<std::string> const& making_way, Effects& out) {
    using Phase = Finishing::Phase;
    Finishing& finishing = group.finishing;
    bool const leaves = decided != nullptr && decided->owner == self_ && decided->draining_to == other(self_);
    if (finishing.phase == Phase::none && !leaves) return;
    bool const allowed = decided != nullptr && may_finish(group, rights, *decided, making_way);
    bool const has_addresses = allowed && part_is_online(group, *decided, false);
    if (finishing.has_begun()) {
        bool const is_needed = finishing.phase == Phase::preparing ? leaves && has_addresses : leaves || !has_addresses;
        if (allowed && is_needed && now.mono < finishing.until && decided->held_offline == finishing.held_offline) return;
        out.push_back(effect::FinishConnections{group.spec->name, finishing.ticket, false});
        finishing = {.phase = Phase::over};
    }
    if (leaves && finishing.phase == Phase::over) return;
    finishing = {};
    if (!leaves || !has_addresses || group.stays_until == long_ago || rights.peer == nullptr) return;
    // An older report may show a server that has been stopped since, because its own connections had finished.
    if (rights.peer->under != under_.id || !warmed_up(*group.spec, report(), *rights.peer) || awaits_warm_starts(group, rights)) {
        finishing.phase = Phase::awaiting_peer;
    } else if (servers_run_on_peer(*group.spec, report(), *rights.peer)) {
        finishing = {Phase::preparing, next_action_++, now.mono + longest_finishing_preparation, decided->held_offline};
        out.push_back(effect::FinishConnections{group.spec->name, finishing.ticket, true});
    }
}

}  // namespace clusterd
