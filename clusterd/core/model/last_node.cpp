#include "clusterd/core/model/last_node.hpp"

#include "clusterd/core/model/mirrors.hpp"

#include <algorithm>

namespace clusterd {
namespace {

// An agent's score is no mark: it can change while the nodes are apart.
bool is_marked_outdated(GroupSpec const& group, Decision const& decision, NodeIndex node) {
    if (old_storage(group, decision, node) != nullptr) return true;
    ResourceSpec const* const database = replicated_resource(group);
    if (database == nullptr || database->traits.agent_replicates) return false;
    auto const mark = decision.old_copies.find(database->name);
    return mark != decision.old_copies.end() && mark->second.node == node;
}

bool is_closed_to(GroupSpec const& group, Decision const& decision, NodeIndex peer) {
    auto const placed = decision.groups.find(group.name);
    if (placed == decision.groups.end() || placed->second.owner == peer || placed->second.draining_to) return false;
    if (old_copy(group, decision, other(peer)) != nullptr) return false;  // The peer may have the only current part of its data.
    return !group.possible[at(peer)] || is_marked_outdated(group, decision, peer);
}

}  // namespace

GroupSpec const* group_open_to(Decision const& decision, NodeIndex peer) {
    for (GroupSpec const& group : decision.config->spec.groups)
        if (!is_closed_to(group, decision, peer)) return &group;
    return nullptr;
}

bool marks_bar(Decision const& decision, NodeIndex peer) {
    Spec const& spec = decision.config->spec;
    if (!spec.has_marker || decision.old_copies.empty() || decision.transition.in_progress()) return false;
    auto const is_marked = [&](GroupSpec const& group) { return is_marked_outdated(group, decision, peer); };
    return group_open_to(decision, peer) == nullptr && std::ranges::any_of(spec.groups, is_marked);
}

bool takes_vote_of(Decision const& decision, NodeIndex peer) {
    return decision.stores[at(peer)] == 0 && (decision.watched_disk != 0 || marks_bar(decision, peer));
}

}  // namespace clusterd
