#include "clusterd/core/model/mirrors.hpp"

#include <algorithm>

namespace clusterd {

std::string const* mark_name(ResourceSpec const& resource) {
    if (resource.traits.copied) return &resource.name;
    auto const drbd = resource.traits.mirrored ? resource.attributes.find("drbd") : resource.attributes.end();
    return drbd == resource.attributes.end() ? nullptr : &drbd->second;
}

ResourceSpec const* marked_resource(GroupSpec const& group, std::string const& name) {
    for (ResourceSpec const& resource : group.resources)
        if (std::string const* const key = mark_name(resource); key && *key == name) return &resource;
    return nullptr;
}

GroupSpec const* group_of_mark(Spec const& spec, std::string const& name) {
    auto const it = std::ranges::find_if(spec.groups, [&](GroupSpec const& g) { return marked_resource(g, name) != nullptr; });
    return it == spec.groups.end() ? nullptr : &*it;
}

std::string const* old_storage(GroupSpec const& group, Decision const& decision, NodeIndex n) {
    for (auto const& [name, old] : decision.old_copies)
        if (old.node == n && marked_resource(group, name)) return &name;
    return nullptr;
}

std::string const* old_copy(GroupSpec const& group, Decision const& decision, NodeIndex n) {
    if (std::string const* const storage = old_storage(group, decision, n)) return storage;
    ResourceSpec const* const replicated = decision.copies.empty() ? nullptr : replicated_resource(group);
    auto const record = replicated ? decision.copies.find(replicated->name) : decision.copies.end();
    return record != decision.copies.end() && !record->second.is_current(n) ? &record->first : nullptr;
}

ResourceSpec const* replicated_resource(GroupSpec const& group) {
    auto const it = std::find_if(group.resources.begin(), group.resources.end(), [](ResourceSpec const& r) { return r.traits.replicated; });
    return it == group.resources.end() ? nullptr : &*it;
}

bool possible_now(GroupSpec const& group, Decision const& decision, NodeIndex n) {
    auto const decided = decision.groups.find(group.name);
    bool const is_pinned_elsewhere = decided != decision.groups.end() &&
                                     (decided->second.pinned_to == other(n) ||
                                      (decided->second.owner != n && is_persistent_maintenance(decided->second.maintenance_until)));
    return group.possible[at(n)] && !old_copy(group, decision, n) && !is_pinned_elsewhere;
}

GroupSpec const* group_of_mirror(Spec const& spec, std::string const& drbd) {
    GroupSpec const* const group = group_of_mark(spec, drbd);
    return group && marked_resource(*group, drbd)->traits.mirrored ? group : nullptr;
}

}  // namespace clusterd
