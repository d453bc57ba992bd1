// See builder.hpp: the rules for interfaces that are left out or given per node, and for link-local addresses.
#include "clusterd/core/model/names.hpp"
#include "config/attributes.hpp"
#include "config/builder/builder.hpp"
#include "config/resource_types/address_lists.hpp"
#include "config/text/interfaces.hpp"

#include <algorithm>

namespace clusterd {
namespace {

bool any_floating_address(Spec const& spec, std::function<bool(ResourceSpec const&)> const& matches) {
    return std::any_of(spec.groups.begin(), spec.groups.end(), [&](GroupSpec const& group) {
        return std::any_of(group.resources.begin(), group.resources.end(),
                           [&](ResourceSpec const& resource) { return resource.traits.floating_address && matches(resource); });
    });
}

}  // namespace

void SpecBuilder::check_interface_nodes(std::string const& value, std::string const& what, int line) {
    std::string const place = what + ": attribute 'interface': ";
    std::string const &first = spec_.nodes[0].name, &second = spec_.nodes[1].name;
    std::string const advice = "; name each node once, as in \"" + first + "=eth0 " + second + "=ens18\"";
    auto const entries = per_node_interfaces(value);
    if (entries.empty()) {
        if (value.starts_with(first + "=") || value.starts_with(second + "="))
            problems_.warning(line, place + quoted(value) + " is read as the name of one interface" + advice);
        return;
    }
    auto const unknown = std::find_if(entries.begin(), entries.end(), [this](auto const& entry) { return !node_of(entry.node); });
    if (unknown != entries.end())
        problems_.error(line, place + quoted(unknown->node) + " is not a node" + advice);
    else if (entries[0].node == entries[1].node)
        problems_.error(line, place + "node " + quoted(entries[0].node) + " is named twice" + advice);
}

// The same link-local address may be used once on each interface.
void SpecBuilder::check_link_local(ResourceSpec const& resource, std::map<std::string, int>& lines) {
    if (!resource.traits.floating_address || !resource.attributes.contains("address")) return;
    auto const list = parse_address_list(resource.attributes.at("address"));
    auto const is_per_node = [](ListedAddress const& listed) {
        return !listed.node.empty() && is_link_local(listed.prefix.address);
    };
    if (list && std::ranges::any_of(*list, is_per_node))
        return validation_.error(resource,
                                 "a link-local address is valid in every subnet, so it cannot differ per node; remove NODE=");
    auto const prefix = parse_address_prefix(resource.attributes.at("address"));
    if (!prefix || !is_link_local(prefix->address)) return;
    std::string const address = format_address(prefix->address);
    std::string const place = "<ip-address name=" + quoted(resource.name) + ">: " + address;
    std::string const interface = Attributes(resource.attributes).text("interface");
    if (interface.empty())
        return problems_.error(resource.line, place +
                                                  " is link-local, so the subnet exists on every interface and clusterd cannot "
                                                  "choose the interface; add interface=\"...\"");
    for (NodeSpec const& node : spec_.nodes) {
        std::string const where = " on " + interface_on(interface, node.name) + " of " + node.name;
        auto const [other, fresh] = lines.emplace(address + where, resource.line);
        if (!fresh) return problems_.error(resource.line, place + where + " is already used at " + at(other->second));
    }
}

void SpecBuilder::check_network_use(NetworkSpec const& network, int line) {
    std::string const what = "<network name=" + quoted(network.name) + ">";
    check_interface_nodes(network.interface, what, line);
    if (network.ping.empty()) return;
    if (any_floating_address(spec_, [&](ResourceSpec const& address) { return uses_network(address, network); })) return;
    auto const matched_by_subnet = [&](ResourceSpec const& address) {
        return network.interface.empty() || !address.attributes.contains("interface");
    };
    if (any_floating_address(spec_, matched_by_subnet))
        problems_.warning(
            line, what +
                      ": no group fails over when this network is down, because no ping target is in the subnet of an "
                      "<ip-address>. Set the attribute 'interface' to the same value on the <network> and on the <ip-address>");
}

void SpecBuilder::check_interfaces() {
    if (nodes_.size() != 2) return;
    std::map<std::string, int> link_local_lines;
    for (GroupSpec const& group : spec_.groups) {
        for (ResourceSpec const& resource : group.resources) {
            auto const check = [&](AttributeMap::Map const& attributes) {
                if (!attributes.contains("interface")) return;
                std::string const what = "<" + resource.type + " name=" + quoted(resource.name) + ">";
                check_interface_nodes(attributes.at("interface"), what, resource.line);
            };
            check(resource.attributes);
            for (HealthSpec const& health : resource.health) check(health.attributes);
            check_link_local(resource, link_local_lines);
        }
    }
    for (std::size_t i = 0; i < spec_.networks.size(); ++i) check_network_use(spec_.networks[i], network_lines_[i]);
}

}  // namespace clusterd
