// The role that one node has for a group. The worker runs the group's hooks when this role changes.
#pragma once

#include "clusterd/core/model/decision.hpp"
#include "clusterd/core/model/report.hpp"

namespace clusterd {

// `active`, `standby` and `fault` correspond to keepalived's MASTER, BACKUP and FAULT.
enum class GroupRole : std::uint8_t { undecided, active, standby, fault };

struct RoleFacts {
    Report const& report;                // This node's own report.
    Decision const* decision = nullptr;  // The decision that this node acts on.
    bool may_run = false;
    bool may_start = false;
};

// A node becomes active when the group is online there, and stays active through the restart of a resource.
GroupRole next_role(GroupRole role, GroupSpec const& group, RoleFacts const& facts);

}  // namespace clusterd
