// A group's servers keep their ports on the old owner while connections finish. The standby's checks must not object to that.
#pragma once

#include "clusterd/core/model/warm.hpp"
#include "clusterd/core/node/node.hpp"
#include "clusterd/core/placement/group_role.hpp"

#include <algorithm>

namespace clusterd::finishing {

inline bool has_warm_servers_here(Node const& node, GroupSpec const& group) {
    if (group.finish_connections == Duration{0}) return false;
    RoleFacts const facts = node.role_facts();
    return std::ranges::any_of(group.resources, [&](ResourceSpec const& resource) {
        auto const found = facts.report.resources.find(resource.name);
        return is_warm(resource) && !is_clone(resource) && found != facts.report.resources.end() && !found->second.stopped;
    });
}

}  // namespace clusterd::finishing
