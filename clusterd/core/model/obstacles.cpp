#include "clusterd/core/model/obstacles.hpp"

#include "clusterd/core/model/catalogue.hpp"
#include "clusterd/core/model/names.hpp"
#include "clusterd/core/model/probation.hpp"

namespace clusterd {

namespace {

constexpr std::size_t networks_in_heartbeat = 32;

ResourceReport const* blocked_entry(Report const* report, std::string const& resource) {
    if (report == nullptr) return nullptr;
    auto const it = report->resources.find(resource);
    return it != report->resources.end() && it->second.blocked ? &it->second : nullptr;
}

}  // namespace

NetworkSpec const* network_among(Spec const& spec, ResourceSpec const& resource, std::uint32_t down) {
    for (std::size_t i = 0; i < spec.networks.size() && i < networks_in_heartbeat; ++i)
        if ((down >> i & 1U) != 0 && uses_network(resource, spec.networks[i])) return &spec.networks[i];
    return nullptr;
}

bool is_blocked(Spec const& spec, ResourceSpec const& resource, NodeFacts const& node) {
    return blocked_entry(node.report, resource.name) != nullptr || network_among(spec, resource, ~node.networks_up) != nullptr;
}

ResourceSpec const* blocked_only_on(Spec const& spec, GroupSpec const& group, GroupDecision const& decision,
                                    NodeFacts const& target, NodeFacts const& owner) {
    if (!decision.wanted_online) return nullptr;
    for (ResourceSpec const& r : group.resources) {
        bool const needed = group_needs(r, decision) && !decision.held_offline.contains(r.name);
        if (needed && is_blocked(spec, r, target) && !is_blocked(spec, r, owner)) return &r;
    }
    return nullptr;
}

std::string describe_obstacle(Spec const& spec, ResourceSpec const& resource, NodeFacts const& node) {
    if (ResourceReport const* entry = blocked_entry(node.report, resource.name)) return resource.name + ": " + entry->message;
    NetworkSpec const* network = network_among(spec, resource, ~node.networks_up);
    return network == nullptr ? resource.name : resource.name + ": " + text_of(reasons::resource_network_down(network->name));
}

bool leaves_for_obstacle(Report const& report, GroupSpec const& group) {
    auto const cause = report.failed_groups.find(group.name);
    ResourceReport const* entry = cause == report.failed_groups.end() ? nullptr : blocked_entry(&report, cause->second);
    return entry != nullptr && entry->retry_wall_ms == 0;
}

}  // namespace clusterd
