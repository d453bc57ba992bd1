// See warm.hpp.
#include "clusterd/core/model/warm.hpp"

#include "clusterd/core/model/companions.hpp"
#include "clusterd/core/model/names.hpp"
#include "clusterd/core/model/probation.hpp"

#include <algorithm>

namespace clusterd {

bool is_warm(ResourceSpec const& resource) {
    auto const it = resource.attributes.find("warm");
    return (it != resource.attributes.end() && it->second == "yes") || is_clone(resource);
}

bool is_clone(ResourceSpec const& resource) {
    auto const it = resource.attributes.find("runs");
    return it != resource.attributes.end() && it->second == "both";
}

ResourceSpec const* failed_clone(GroupSpec const& group, Report const* report) {
    auto const has_failed = [report](ResourceSpec const& r) {
        if (!report || !is_clone(r)) return false;
        auto const it = report->resources.find(r.name);
        return it != report->resources.end() && it->second.state == ResourceState::failed && group_needs(r, it->second);
    };
    auto const it = std::find_if(group.resources.begin(), group.resources.end(), has_failed);
    return it == group.resources.end() ? nullptr : &*it;
}

ResourceSpec const* keeps_from_being_warm(GroupSpec const& group, ResourceSpec const& resource) {
    auto const needed = with_dependencies(group, resource.name);
    auto const keeps = [&](ResourceSpec const& r) {
        bool const for_clients = r.traits.leads_clients_here;
        return needed.contains(r.name) && !for_clients && !is_warm(r);
    };
    auto const it = std::find_if(group.resources.begin(), group.resources.end(), keeps);
    return it == group.resources.end() ? nullptr : &*it;
}

bool warmed_up(GroupSpec const& group, Report const& here, Report const& there) {
    return std::all_of(group.resources.begin(), group.resources.end(), [&](ResourceSpec const& r) {
        if (!is_warm(r)) return true;
        auto const own = here.resources.find(r.name), other_one = there.resources.find(r.name);
        bool const runs = own != here.resources.end() && own->second.state == ResourceState::online;
        if (!runs || !r.possible[at(there.node)] || other_one == there.resources.end()) return true;
        return other_one->second.state == ResourceState::online || other_one->second.state == ResourceState::failed;
    });
}

ResourceSpec const* failed_warm_start(GroupSpec const& group, Report const& here, Report const& there) {
    auto const found = std::ranges::find_if(group.resources, [&](ResourceSpec const& r) {
        auto const is = [&r](Report const& report, ResourceState state) { return report.resources.contains(r.name) && report.resources.at(r.name).state == state; };
        return r.affects_group && is_warm(r) && is(here, ResourceState::online) && is(there, ResourceState::failed);
    });
    return found == group.resources.end() ? nullptr : &*found;
}

// Only the companion that has caused the move records its cause.
std::vector<GroupSpec const*> optional_move_of(Spec const& spec, Decision const& decision, GroupSpec const& group, CauseTest is_optional) {
    std::vector<GroupSpec const*> moving = companions_of(spec, group);
    auto const to = decision.groups.at(group.name).draining_to;
    std::erase_if(moving, [&](GroupSpec const* g) { return !to || !decision.groups.contains(g->name) || decision.groups.at(g->name).draining_to != to; });
    if (std::ranges::none_of(moving, [&](GroupSpec const* g) { return is_optional(decision.groups.at(g->name).cause); })) moving.clear();
    return moving;
}

}  // namespace clusterd
