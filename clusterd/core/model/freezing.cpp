#include "clusterd/core/model/freezing.hpp"

#include "clusterd/core/model/mirrors.hpp"
#include "clusterd/core/model/protection.hpp"

#include <algorithm>

namespace clusterd {

std::vector<GroupSpec const*> freezable_groups(Spec const& spec) {
    std::vector<GroupSpec const*> groups;
    if (!spec.has_marker || spec.tiebreaker.kind == TiebreakerSpec::Kind::gateway) return groups;
    // The takeover of such a group may need the stop mark, which a node with frozen groups does not write.
    if (std::ranges::any_of(spec.groups, [](GroupSpec const& group) { return waits_for_fence(group); })) return groups;
    std::size_t resources = 0;
    for (GroupSpec const& group : spec.groups) {
        auto const may_freeze = [](ResourceSpec const& each) { return each.traits.may_freeze; };
        auto const is_held = [](ResourceSpec const& each) { return !each.traits.floating_address; };
        auto const held = static_cast<std::size_t>(std::ranges::count_if(group.resources, is_held));
        if (held == 0 || resources + held > most_frozen_resources) continue;
        if (!std::ranges::all_of(group.resources, may_freeze) || has_shared_disk(group)) continue;
        if (!group.hooks.empty()) continue;  // Only its hooks can end what they have begun, and a frozen group runs nothing.
        resources += held;
        groups.push_back(&group);
    }
    return groups;
}

bool stays_on(GroupSpec const& group, Decision const& decision, NodeIndex node) {
    auto const placed = decision.groups.find(group.name);
    if (placed == decision.groups.end() || placed->second.owner != node || placed->second.draining_to) return false;
    return old_copy(group, decision, node) == nullptr;
}

}  // namespace clusterd
