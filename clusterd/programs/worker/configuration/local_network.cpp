#include "clusterd/programs/worker/configuration/local_network.hpp"

#include "clusterd/core/model/names.hpp"
#include "clusterd/platform/net/subnets.hpp"
#include "config/attributes.hpp"
#include "config/resource_types/address_lists.hpp"
#include "config/text/interfaces.hpp"
#include "config/types.hpp"

#include <algorithm>
#include <set>

namespace clusterd {
namespace {

std::vector<ResourceSpec const*> resources_possible_on(Spec const& spec, NodeIndex node, bool (*is_wanted)(TypeInfo const&)) {
    std::vector<ResourceSpec const*> all;
    for (GroupSpec const& group : spec.groups)
        for (ResourceSpec const& resource : group.resources)
            if (is_wanted(descriptor_of(resource)) && resource.possible[at(node)]) all.push_back(&resource);
    return all;
}

bool uses_network_on(ResourceSpec address, NetworkSpec const& network, std::string const& node) {
    std::string const both = Attributes(address.attributes).text("address");
    if (both.find('=') == std::string::npos) return uses_network(address, network);
    address.attributes["address"] = addresses_on(both, node);
    // Both sites may call their interface eth0, so the subnet decides if the network has a ping target in one of the two.
    ResourceSpec by_subnet = address;
    by_subnet.attributes.erase("interface");
    if (uses_network(by_subnet, network)) return true;
    by_subnet.attributes["address"] = both;
    return !uses_network(by_subnet, network) && uses_network(address, network);
}

// A group with an address for each site can run on this node, although the network of the other site's address is not here.
bool serves_the_other_site(Spec const& spec, NetworkSpec const& network, NodeIndex self) {
    return std::any_of(spec.groups.begin(), spec.groups.end(), [&](GroupSpec const& group) {
        auto const is_elsewhere = [&](ResourceSpec const& r) {
            return uses_network(r, network) && !(r.possible[at(self)] && uses_network_on(r, network, name_of(spec, self)));
        };
        return group.possible[at(self)] && std::any_of(group.resources.begin(), group.resources.end(), is_elsewhere);
    });
}

// `subnets` are those of the floating addresses on the network. Empty if no floating address or route leads to the target.
std::string next_hop_to(IpAddress const& target, std::vector<IpPrefix> const& subnets,
                        std::vector<ResourceSpec const*> const& routes, std::string const& interface, std::string const& node) {
    auto const is_on_link = [&](IpAddress const& address) {
        return std::any_of(subnets.begin(), subnets.end(), [&](IpPrefix const& subnet) { return in_subnet(address, subnet); });
    };
    if (is_on_link(target)) return format_address(target);
    std::string hop;
    int longest = -1;
    for (ResourceSpec const* route : routes) {
        Attributes const attributes(route->attributes);
        auto const destination = parse_network(attributes.text("destination"));
        auto const gateways = split_blanks(attributes.text("gateway"));
        auto const gateway = parse_gateway(gateways.empty() ? std::string() : gateways.front());
        if (!destination || !in_subnet(target, *destination) || destination->length <= longest) continue;
        bool const same_interface = !interface.empty() && interface_on(attributes.text("interface"), node) == interface;
        if (!same_interface && !(gateway && is_on_link(*gateway))) continue;
        hop = format_address(gateway ? *gateway : target);
        longest = destination->length;
    }
    return hop;
}

}  // namespace

std::vector<AddressKeeper::Address> floating_addresses(Spec const& spec, NodeIndex self, Interfaces const& interfaces) {
    std::vector<AddressKeeper::Address> all;
    for (GroupSpec const& group : spec.groups) {
        for (ResourceSpec const& resource : group.resources) {
            if (!descriptor_of(resource).traits.floating_address) continue;
            Attributes const attributes(resource.attributes);
            auto const prefix = parse_address_prefix(addresses_on(attributes.text("address"), name_of(spec, self)));
            if (!prefix) continue;
            std::string const named = interface_on(attributes.text("interface"), name_of(spec, self));
            auto const found = named.empty()
                                   ? interfaces.find(net::link_for_floating_address(interfaces.addresses(), prefix->address))
                                   : interfaces.find(named);
            all.push_back({group.name, resource.name, *prefix, found ? found->name : named, attributes.yes("probe-conflict", true),
                           net::parse_mac(attributes.text("virtual-mac"))});
        }
    }
    return all;
}

std::vector<NodeAddress> own_addresses(std::string const& node, Interfaces const& interfaces,
                                       std::vector<AddressKeeper::Address> const& floating) {
    std::set<std::pair<IpAddress, std::string>> managed;
    auto const key = [](IpAddress const& address, std::string const& interface) {
        return std::pair(address, is_link_local(address) ? interface : std::string());
    };
    for (auto const& a : floating) managed.insert(key(a.address.address, a.interface));
    auto present = interfaces.addresses();
    // A container host has a link-local address for each container. If the list must be cut, those go first.
    std::stable_partition(present.begin(), present.end(), [](auto const& a) { return !is_link_local(a.address); });
    std::vector<NodeAddress> own;
    for (net::AddressOnLink const& a : present) {
        std::string const interface = interfaces.find(a.link).value_or(Interface{}).name;
        std::string const address = format_address(a.address);
        if (address == "::1" || address == "127.0.0.1" || managed.contains(key(a.address, interface))) continue;
        if (own.size() < most_addresses_per_node) own.push_back({node, interface, address + "/" + std::to_string(a.prefix)});
    }
    return own;
}

LocalNetworks local_networks(Spec const& spec, NodeIndex self) {
    LocalNetworks local{spec.networks, {}};
    if (local.networks.empty()) return local;
    std::string const& node = name_of(spec, self);
    auto const addresses = resources_possible_on(spec, self, [](TypeInfo const& type) { return type.traits.floating_address; });
    auto const routes = resources_possible_on(spec, self, [](TypeInfo const& type) { return type.adds_route; });
    for (NetworkSpec& network : local.networks) {
        std::string interface = interface_on(network.interface, node);
        std::vector<IpPrefix> subnets;
        for (ResourceSpec const* address : addresses) {
            if (!uses_network_on(*address, network, node)) continue;
            Attributes const attributes(address->attributes);
            if (auto const prefix = parse_address_prefix(addresses_on(attributes.text("address"), node)))
                subnets.push_back(*prefix);
            if (interface.empty()) interface = interface_on(attributes.text("interface"), node);
        }
        network.interface = interface;
        if (subnets.empty() && serves_the_other_site(spec, network, self)) network = {network.name, {}, {}};  // always healthy
        auto& hops = local.next_hops.emplace_back();
        for (std::string const& literal : network.ping) {
            auto const target = parse_address(literal);
            std::string const hop = target ? next_hop_to(*target, subnets, routes, interface, node) : std::string();
            if (!hop.empty()) hops[literal] = hop;
        }
    }
    return local;
}

}  // namespace clusterd
