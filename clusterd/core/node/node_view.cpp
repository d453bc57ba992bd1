#include "clusterd/core/node/node_view.hpp"

#include "clusterd/core/model/mirrors.hpp"

#include <algorithm>

namespace clusterd {

bool NodeView::may_run() const {
    return !emergency.in_progress() && now.mono < membership.permit_end() - membership.surroundings().timing.kill;
}

bool NodeView::may_start() const {
    if (!may_run() || emergency.leftovers() || membership.role() == Role::seeking) return false;
    DecisionPtr const& acting = replication.acting();
    return acting && replication.confirmed() && acting->id.term == membership.term();
}

std::array<Report const*, 2> NodeView::known_reports() const {
    std::array<Report const*, 2> known{};
    known[at(self())] = &reconciler.report();
    if (joined() && peer_report && peer_report->incarnation == membership.peer_incarnation()) known[at(peer())] = &*peer_report;
    return known;
}

std::array<std::uint32_t, 2> NodeView::networks_up() const {
    std::array<std::uint32_t, 2> up{};
    up[at(self())] = membership.surroundings().networks;
    up[at(peer())] = membership.peer().networks;
    return up;
}

GroupDecision const* NodeView::decided(GroupSpec const& group) const {
    DecisionPtr const& acting = replication.acting();
    if (!acting) return nullptr;
    auto const found = acting->groups.find(group.name);
    return found == acting->groups.end() ? nullptr : &found->second;
}

bool NodeView::could_move_to_peer(GroupSpec const& group) const {
    GroupDecision const* const decision = decided(group);
    return decision && decision->owner == self() && possible_now(group, *replication.acting(), peer());
}

bool NodeView::peer_can_take_groups() const {
    if (!joined() || !channel.connected() || !replication.acting()) return false;
    return peer_report && !peer_report->leaving && !peer_report->giving_up && !replication.acting()->paused[at(peer())];
}

bool NodeView::peer_left() const {
    if (!peer_report || !peer_report->leaving) return false;
    auto const stopped = [](auto const& resource) { return resource.second.stopped; };
    return std::all_of(peer_report->resources.begin(), peer_report->resources.end(), stopped);
}

}  // namespace clusterd
