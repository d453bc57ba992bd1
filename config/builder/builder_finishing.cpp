// The rules for a group with the attribute 'finish-connections'.
#include "clusterd/core/model/warm.hpp"
#include "config/attributes.hpp"
#include "config/builder/builder.hpp"
#include "config/text/interfaces.hpp"

#include <fmt/core.h>

#include <algorithm>

namespace clusterd {
namespace {

bool takes_client_connections(ResourceSpec const& resource) {
    if (!resource.traits.floating_address) return false;
    auto const prefix = parse_address_prefix(Attributes(resource.attributes).text("address"));
    return !prefix || !is_link_local(prefix->address);
}

// The result is empty if the group can finish its connections.
std::string obstacle_to_finishing(GroupSpec const& group) {
    constexpr auto has_data =
        "both nodes serve clients while connections finish, so the group must have no data, but {}. "
        "Remove the attribute";
    auto const named = [](ResourceSpec const& resource) { return fmt::format("{} ({})", quoted(resource.name), resource.type); };
    if (group.shares_data) return fmt::format(has_data, "it has shares-data=\"yes\"");
    if (!group.follows_replica.empty()) return fmt::format(has_data, "it follows a replica");
    for (ResourceSpec const& resource : group.resources) {
        if (resource.traits.holds_shared_data() || resource.traits.replicated)
            return fmt::format(has_data, "it has " + named(resource));
    }
    for (ResourceSpec const& resource : group.resources) {
        if (!resource.traits.leads_clients_here && !is_warm(resource))
            return named(resource) +
                   " stops before the group moves. If it may run on both nodes at once, give it warm=\"yes\" or runs=\"both\". "
                   "Otherwise remove the attribute";
        if (!Attributes(resource.attributes).text("virtual-mac").empty())
            return named(resource) +
                   " has the attribute 'virtual-mac', with which connections cannot finish. Remove one of the two";
    }
    if (std::ranges::none_of(group.resources, takes_client_connections))
        return "the group has no <ip-address> that clients connect to. Add one, or remove the attribute";
    return {};
}

}  // namespace

void SpecBuilder::check_finishing(GroupSpec const& group) {
    if (group.finish_connections == Duration{0}) return;
    if (std::string const obstacle = obstacle_to_finishing(group); !obstacle.empty())
        problems_.error(group.line,
                        fmt::format("<group name={}>: attribute 'finish-connections': {}", quoted(group.name), obstacle));
}

}  // namespace clusterd
