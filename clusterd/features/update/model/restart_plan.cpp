#include "clusterd/features/update/model/restart_plan.hpp"

#include "clusterd/core/model/names.hpp"

namespace clusterd::ops {
namespace {

std::set<std::string> taken_offline(GroupSpec const& group, GroupStatus const& status) {
    std::set<std::string> held;
    for (ResourceStatus const& resource : status.resources)
        if (resource.held_offline) held.insert(resource.name);
    return with_dependents(group, std::move(held));
}

// Those of `wanted` that no other one of them depends on.
std::vector<std::string> outermost_resources(GroupSpec const& group, std::set<std::string> const& wanted) {
    std::set<std::string> implied;
    for (std::string const& name : wanted) {
        if (implied.contains(name)) continue;
        auto needed = with_dependencies(group, name);
        needed.erase(name);
        implied.merge(needed);
    }
    std::vector<std::string> outermost;
    for (std::string const& name : wanted)
        if (!implied.contains(name)) outermost.push_back(name);
    return outermost;
}

}  // namespace

RestartPlan plan_restart(GroupSpec const& group, GroupStatus const& status, std::string const& name) {
    bool const whole_group = name == group.name;
    bool runs = false;
    std::set<std::string> all;
    for (ResourceStatus const& resource : status.resources) {
        all.insert(resource.name);
        bool const idle = resource.report.state == ResourceState::offline || resource.report.state == ResourceState::failed;
        if (whole_group || resource.name == name) runs = runs || !idle;
    }
    RestartPlan plan{runs, {name}, {}, {}, whole_group};
    if (!runs || !status.wanted_online) return plan;
    std::set<std::string> const held = taken_offline(group, status);
    std::set<std::string> restarted;
    for (std::string const& each : whole_group ? all : with_dependents(group, name))
        (held.contains(each) && each != name ? plan.left_offline : restarted).insert(each);
    if (!restarted.empty() && (!whole_group || !plan.left_offline.empty())) plan.start = outermost_resources(group, restarted);
    restarted.erase(name);
    if (!whole_group) plan.dependents = std::move(restarted);
    return plan;
}

}  // namespace clusterd::ops
