// Groups that stay on one node because of the attribute `with`. They are placed and moved as a unit.
#pragma once

#include "clusterd/core/model/spec.hpp"

#include <vector>

namespace clusterd {

// Fills in GroupSpec::companions. A group whose chain of `with` has no end, or names no group, gets no companions.
void link_companions(Spec& spec);

// The group and its companions. The first one is the anchor: the only one without `with`, whose policies apply to all of them.
std::vector<GroupSpec const*> companions_of(Spec const& spec, GroupSpec const& group);
GroupSpec const& anchor_of(Spec const& spec, GroupSpec const& group);

// The same as a search in companions_of(), without making the list.
template <class Predicate>
bool any_companion(Spec const& spec, GroupSpec const& group, Predicate const& holds_for) {
    if (!group.companions.places) return holds_for(group);
    for (std::size_t const place : *group.companions.places)
        if (holds_for(spec.groups[place])) return true;
    return false;
}

}  // namespace clusterd
