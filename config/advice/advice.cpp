// See advice.hpp.
#include "config/advice/advice.hpp"

#include "config/builder/depends.hpp"
#include "config/builder/problems.hpp"
#include "config/fence_agents.hpp"
#include "config/types.hpp"

#include <algorithm>
#include <set>

namespace clusterd {
namespace {

Problem advice_for(ResourceSpec const& resource, std::string const& text) {
    std::string const tag = resource.type == "fence-device" ? "fence" : resource.type;
    return {resource.line, true, "<" + tag + " name=" + quoted(resource.name) + ">: " + text};
}

bool provides_storage(ResourceSpec const& resource) {
    if (resource.type == "ocf") return resource.attributes.at("agent").ends_with(":Filesystem");
    return resource.traits.uses_block_device() && resource.type != "vm";
}

// A group with only storage and addresses needs no order, and neither do filesystems that are mounted side by side.
void advise_on_unused_storage(GroupSpec const& group, std::vector<Problem>& advice) {
    std::set<std::string> needed;
    for (ResourceSpec const& resource : group.resources)
        for (std::string const& name : names_in(resource.depends)) needed.insert(name);
    for (ResourceSpec const& storage : group.resources) {
        if (!provides_storage(storage) || needed.contains(storage.name)) continue;
        bool const block_device = storage.traits.reservable || storage.traits.mirrored;
        auto const user = std::find_if(group.resources.begin(), group.resources.end(), [&](ResourceSpec const& other) {
            return descriptor_of(other).may_use_storage && (block_device || !provides_storage(other)) &&
                   !needed.contains(other.name);
        });
        if (user == group.resources.end()) continue;
        advice.push_back(advice_for(
            storage, "nothing depends on " + storage.name + ", so " + quoted(user->name) +
                         " may start before the storage is online. The order of resources in a group has no effect; "
                         "add depends=" +
                         quoted(storage.name) + " to each resource that uses the storage, or add order=\"listed\" to the group"));
    }
}

void advise_on_resource(GroupSpec const& group, ResourceSpec const& resource, std::vector<Problem>& advice) {
    auto const add = [&](std::optional<std::string> const& warning) {
        if (warning) advice.push_back(advice_for(resource, *warning));
    };
    for (HealthSpec const& check : resource.health)
        if (auto const advise = descriptor_of(check).advise_on_check) add(advise(check));
    if (auto const advise = descriptor_of(resource).advise) add(advise(group, resource));
}

}  // namespace

std::vector<Problem> advice_on(Spec const& spec) {
    std::vector<Problem> advice;
    for (FenceSpec const& fence : spec.fences)
        for (std::string const& warning : fence_warnings(fence, spec)) advice.push_back(advice_for(fence.device, warning));
    for (GroupSpec const& group : spec.groups) {
        advise_on_unused_storage(group, advice);
        for (GroupCheckSpec const& check : group.checks) {
            auto const advise = descriptor_of(check.health).advise_on_check;
            ResourceSpec place;
            place.type = "group";
            place.name = group.name;
            place.line = group.line;
            if (auto const warning = advise ? advise(check.health) : std::nullopt) advice.push_back(advice_for(place, *warning));
        }
        for (ResourceSpec const& resource : group.resources) advise_on_resource(group, resource, advice);
    }
    return advice;
}

}  // namespace clusterd
