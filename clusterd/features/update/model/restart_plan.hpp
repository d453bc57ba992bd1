// Which commands make up `clusterctl restart NAME`.
#pragma once

#include "clusterd/core/model/spec.hpp"
#include "clusterd/core/model/status.hpp"

#include <set>

namespace clusterd::ops {

struct RestartPlan {
    bool stop_first = true;              // false if nothing runs that would have to be stopped
    std::vector<std::string> start;      // each gets an `online` command, which includes its dependencies
    std::set<std::string> dependents;    // are restarted together with the named resource
    std::set<std::string> left_offline;  // had been taken offline before
    bool whole_group = false;
};

// `name` is the group itself or one of its resources.
RestartPlan plan_restart(GroupSpec const& group, GroupStatus const& status, std::string const& name);

}  // namespace clusterd::ops
