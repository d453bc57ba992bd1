// Resources that may run on both nodes at once: warm="yes". Clients reach them only by their group's address, and they keep nothing that the two would share.
//
// Where a group moves, they start on its next owner first; the present one goes on until they are online there, and stops them last. So clients wait for
// the address, and for nothing else. What of this a node does: reconciler_warm.cpp.
#pragma once

#include "clusterd/core/model/decision.hpp"
#include "clusterd/core/model/report.hpp"
#include "clusterd/core/model/spec.hpp"

namespace clusterd {

bool is_warm(ResourceSpec const& resource);
// runs="both": it is permanently warm. It runs on every node that has a permit, wherever its group is.
bool is_clone(ResourceSpec const& resource);
// A clone of the group that has failed on the reporting node; null: none.
ResourceSpec const* failed_clone(GroupSpec const& group, Report const* report);

// Of what a warm resource needs, by whatever steps, the first that it can't be without on the other node; null: none.
ResourceSpec const* keeps_from_being_warm(GroupSpec const& group, ResourceSpec const& resource);

// What is warm and online by `here` is online by `there` as well, or has failed to be: nothing is to be waited for.
bool warmed_up(GroupSpec const& group, Report const& here, Report const& there);
// A warm resource that the group needs, and that is online by `here` but has failed by `there`; null: none.
ResourceSpec const* failed_warm_start(GroupSpec const& group, Report const& here, Report const& there);

using CauseTest = bool (*)(std::string const& stored_cause);
// The moving group and the companions that go with it. The list is empty unless a failed warm start may cancel their move.
std::vector<GroupSpec const*> optional_move_of(Spec const& spec, Decision const& decision, GroupSpec const& group, CauseTest is_optional);

}  // namespace clusterd
