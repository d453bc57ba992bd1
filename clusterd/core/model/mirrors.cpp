#include "clusterd/core/model/mirrors.hpp"

#include <algorithm>

namespace clusterd {

namespace {
bool is_mirror(ResourceSpec const& r, std::string const& drbd) {
    auto const it = r.traits.mirrored ? r.attributes.find("drbd") : r.attributes.end();
    return it != r.attributes.end() && it->second == drbd;
}
bool has_mirror(GroupSpec const& g, std::string const& drbd) {
    return std::any_of(g.resources.begin(), g.resources.end(), [&](ResourceSpec const& r) { return is_mirror(r, drbd); });
}
}  // namespace

std::string const* old_copy(GroupSpec const& group, Decision const& decision, NodeIndex n) {
    for (auto const& [drbd, old] : decision.old_copies)
        if (old.node == n && has_mirror(group, drbd)) return &drbd;
    ResourceSpec const* const replicated = decision.copies.empty() ? nullptr : replicated_resource(group);
    auto const record = replicated ? decision.copies.find(replicated->name) : decision.copies.end();
    return record != decision.copies.end() && !record->second.is_current(n) ? &record->first : nullptr;
}

ResourceSpec const* replicated_resource(GroupSpec const& group) {
    auto const it = std::find_if(group.resources.begin(), group.resources.end(), [](ResourceSpec const& r) { return r.traits.replicated; });
    return it == group.resources.end() ? nullptr : &*it;
}

bool possible_now(GroupSpec const& group, Decision const& decision, NodeIndex n) { return group.possible[at(n)] && !old_copy(group, decision, n); }

GroupSpec const* group_of_mirror(Spec const& spec, std::string const& drbd) {
    auto const it = std::find_if(spec.groups.begin(), spec.groups.end(), [&](GroupSpec const& g) { return has_mirror(g, drbd); });
    return it == spec.groups.end() ? nullptr : &*it;
}

}  // namespace clusterd
