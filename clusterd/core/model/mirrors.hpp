// Disks that DRBD mirrors between the two nodes (type `mirror`), directories that clusterd copies, and which copy of them is old.
//
// Before the owner goes on without its peer, the decision says that the peer's copy is old: only then is anything written that the peer lacks.
// Called by the planner and the reconciler. Promise: a group is neither given to a node whose copy is old nor started there.
#pragma once

#include "clusterd/core/model/decision.hpp"

namespace clusterd {

// The group's mirror (DRBD's name for it), copied directory or replicated resource whose copy on node `n` is not current; null: none.
std::string const* old_copy(GroupSpec const& group, Decision const& decision, NodeIndex n);

// The same, but only for the group's mirrors and copied directories.
std::string const* old_storage(GroupSpec const& group, Decision const& decision, NodeIndex n);

// Can it be there at all, and does that node's data allow it?
bool possible_now(GroupSpec const& group, Decision const& decision, NodeIndex n);

// A group has at most one. Null: none.
ResourceSpec const* replicated_resource(GroupSpec const& group);

GroupSpec const* group_of_mirror(Spec const& spec, std::string const& drbd);

// The key of a mirror or a copied directory in Decision::old_copies. It is null for any other resource.
std::string const* mark_name(ResourceSpec const& resource);

// The mirror or copied directory that has this key, or null.
ResourceSpec const* marked_resource(GroupSpec const& group, std::string const& name);
GroupSpec const* group_of_mark(Spec const& spec, std::string const& name);

}  // namespace clusterd
