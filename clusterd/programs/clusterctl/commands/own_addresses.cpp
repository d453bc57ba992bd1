#include "clusterd/programs/clusterctl/commands/own_addresses.hpp"

#include "clusterd/programs/clusterctl/client/daemon.hpp"
#include "clusterd/wire/node_addresses.hpp"
#include "config/resource_types/address_lists.hpp"
#include "config/text/interfaces.hpp"

#include <fmt/format.h>

#include <cstdio>

namespace clusterd::tool {
namespace {

bool would_take_over(ResourceSpec const& resource, NodeAddress const& own) {
    if (resource.type != "ip-address") return false;
    auto const floating = parse_address_prefix(addresses_on(resource.attributes.at("address"), own.node));
    auto const present = parse_gateway(own.address.substr(0, own.address.find('/')));
    if (!floating || !present || floating->address != *present) return false;
    return !is_link_local(*present) || interface_on(resource.attributes.at("interface"), own.node) == own.interface;
}

}  // namespace

void warn_about_own_addresses(Options const& options, Spec const& proposed) {
    Daemon daemon(options.socket);
    Reply const reply = daemon.request("GET", "/v1/addresses", "", answer_within());
    auto const addresses = parse_node_addresses(reply.body);
    if (!reply.ok() || !addresses) return;
    std::fflush(stdout);
    for (GroupSpec const& group : proposed.groups)
        for (ResourceSpec const& resource : group.resources)
            for (NodeAddress const& own : *addresses)
                if (would_take_over(resource, own))
                    fmt::print(stderr,
                               "warning: {0} is already configured on {1} of {2}. If the address is {2}'s own address, do not use "
                               "the address for {3}. clusterd removes the address from {2} whenever {3} is not online on that "
                               "node, and all connections to the address are then lost.\n",
                               own.address, own.interface, own.node, resource.name);
}

}  // namespace clusterd::tool
