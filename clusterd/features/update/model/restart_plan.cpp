#include "clusterd/features/update/model/restart_plan.hpp"

#include "clusterd/core/model/names.hpp"

namespace clusterd::ops {
namespace {

// The status of 0.1.0 does not list the operators' orders. But a resource that is offline although nothing keeps it from starting
// must have been taken offline, and its dependents with it.
std::set<std::string> taken_offline(GroupSpec const& group, GroupStatus const& status) {
    std::set<std::string> online, idle, held;
    for (ResourceStatus const& resource : status.resources) {
        ResourceReport const& report = resource.report;
        if (resource.held_offline) held.insert(resource.name);
        if (report.state == ResourceState::online) online.insert(resource.name);
        if (report.state == ResourceState::offline && !report.blocked && report.retry_wall_ms == 0) idle.insert(resource.name);
    }
    for (ResourceSpec const& resource : group.resources) {
        bool const could_start = fulfilled(resource.depends, [&](std::string const& name) { return online.contains(name); });
        if (could_start && idle.contains(resource.name)) held.insert(resource.name);
    }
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
