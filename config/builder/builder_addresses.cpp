// See builder.hpp: an <ip-address> with several addresses becomes one resource for each address.
//
// The first address keeps the element's name and health checks. The others are named NAME-ADDRESS, depend on the first, and have
// the attribute `part-of`. A dependency on the element's name becomes a dependency on all of them.
#include "config/builder/builder.hpp"
#include "config/parse.hpp"
#include "config/resource_types/address_lists.hpp"

#include <algorithm>
#include <iterator>

namespace clusterd {
namespace {

// Each use of an element's name in `depends` is multiplied by the number of its addresses.
constexpr std::size_t most_added_dependencies = 100'000;

// One address for both nodes, or one address for each node.
using AddressChoice = std::vector<ListedAddress>;
using PartsByElement = std::map<std::string, std::vector<std::string>>;

// The first address of one node is paired with the first address of the other node, and so on.
Result<std::vector<AddressChoice>> pair_by_node(std::vector<ListedAddress> const& list, Spec const& spec) {
    std::string const& first = spec.nodes[0].name;
    std::string const& second = spec.nodes[1].name;
    std::string const example = ", as in \"" + first + "=192.0.2.10/24 " + second + "=198.51.100.10/24\"";
    std::vector<AddressChoice> choices;
    std::vector<ListedAddress> of_second;
    for (ListedAddress const& listed : list) {
        if (listed.node.empty() || listed.node == first)
            choices.push_back({listed});
        else if (listed.node == second)
            of_second.push_back(listed);
        else
            return Error{quoted(listed.node) + " is not a node; name the two nodes" + example};
    }
    auto const is_per_node = [](AddressChoice const& choice) { return !choice.front().node.empty(); };
    if (std::ranges::count_if(choices, is_per_node) != std::ssize(of_second))
        return Error{"both nodes need the same number of addresses" + example};
    auto partner = of_second.begin();
    for (AddressChoice& choice : choices) {
        if (!is_per_node(choice)) continue;
        if (choice.front().prefix.address.v6 != partner->prefix.address.v6)
            return Error{choice.front().text + " and " + partner->text + " must both be IPv4 or both be IPv6"};
        choice.push_back(*partner++);
    }
    return choices;
}

std::string choice_text(AddressChoice const& choice) {
    if (choice.size() == 1) return choice[0].text;
    return choice[0].node + "=" + choice[0].text + " " + choice[1].node + "=" + choice[1].text;
}

// The name contains the address, so that a resource keeps its name when another address is removed from the list.
std::string part_name(std::string const& element, IpAddress const& address) {
    std::string suffix = "-" + format_address(address);
    std::ranges::replace(suffix, ':', '_');
    return element.substr(0, longest_name - suffix.size()) + suffix;
}

ResourceSpec address_part(ResourceSpec const& element, AddressChoice const& choice, bool is_first) {
    ResourceSpec part = element;
    if (part.attributes.at("address") != choice_text(choice)) part.attributes["address"] = choice_text(choice);
    if (choice.front().prefix.address.v6 && part.attributes.contains("label")) part.attributes.erase("label");
    if (is_first) return part;
    part.name = part_name(element.name, choice.front().prefix.address);
    part.attributes["part-of"] = element.name;
    part.depends = {Dependency::Kind::name, element.name, {}};
    part.health.clear();
    return part;
}

// NOLINTNEXTLINE(misc-no-recursion): parse_depends() limits the depth.
void depend_on_all_parts(Dependency& dependency, PartsByElement const& parts, std::size_t& added) {
    for (Dependency& child : dependency.children) depend_on_all_parts(child, parts, added);
    auto const found = parts.find(dependency.name);
    if (found == parts.end()) return;
    added += found->second.size();
    if (added > most_added_dependencies) return;
    dependency = {Dependency::Kind::all, {}, {{Dependency::Kind::name, found->first, {}}}};
    for (std::string const& name : found->second) dependency.children.push_back({Dependency::Kind::name, name, {}});
}

}  // namespace

// Empty if the resource stays as it is.
std::vector<ResourceSpec> SpecBuilder::address_parts(ResourceSpec const& element) {
    if (element.type != "ip-address" || !element.attributes.contains("address")) return {};
    if (parse_address_prefix(element.attributes.at("address"))) return {};
    std::string const place = tag_of(element) + ": attribute 'address'";
    auto const choices = pair_by_node(*parse_address_list(element.attributes.at("address")), spec_);
    if (!choices) {
        problems_.error(element.line, place + ": " + choices.error());
        return {};
    }
    if (ip_addresses_.size() + choices->size() > 4 * config_max_addresses) {
        problems_.error(element.line,
                        place + ": too many addresses; the limit is " + std::to_string(config_max_addresses) + " per node");
        return {};
    }
    std::vector<ResourceSpec> parts;
    std::set<IpAddress> seen;
    for (AddressChoice const& choice : *choices) {
        for (ListedAddress const& listed : choice)
            ip_addresses_.push_back({listed.prefix.address, 0, place, "address of " + tag_of(element), element.line});
        parts.push_back(address_part(element, choice, parts.empty()));
        bool const is_repeated = !seen.insert(choice.front().prefix.address).second;  // check_addresses() reports that.
        if (parts.size() > 1 && !is_repeated) claim(parts.back().name, "resource", element.line, element.type);
    }
    return parts;
}

// This changes the positions of resources, so it runs after all references by position have been resolved.
void SpecBuilder::expand_addresses() {
    if (nodes_.size() != 2) return;
    std::size_t added = 0;
    for (GroupSpec& group : spec_.groups) {
        if (std::ranges::none_of(group.resources, [](ResourceSpec const& each) { return each.type == "ip-address"; })) continue;
        PartsByElement parts_by_element;
        std::vector<ResourceSpec> expanded;
        for (ResourceSpec& resource : group.resources) {
            auto parts = address_parts(resource);
            for (std::size_t i = 1; i < parts.size(); ++i) parts_by_element[resource.name].push_back(parts[i].name);
            if (parts.empty()) expanded.push_back(std::move(resource));
            std::ranges::move(parts, std::back_inserter(expanded));
        }
        group.resources = std::move(expanded);
        if (parts_by_element.empty() || problems_.any_error()) continue;
        for (ResourceSpec& resource : group.resources)
            if (!resource.attributes.contains("part-of")) depend_on_all_parts(resource.depends, parts_by_element, added);
        if (added > most_added_dependencies)
            problems_.error(group.line, "<group name=" + quoted(group.name) +
                                            ">: too many resources depend on lists of addresses; use fewer dependencies");
    }
}

}  // namespace clusterd
