#include "config/resource_types/reach.hpp"

#include "clusterd/core/model/names.hpp"
#include "config/attributes.hpp"
#include "config/text/values.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>

namespace clusterd {
namespace {

std::vector<std::string> words_of_reach(ResourceSpec const& database) {
    return split_blanks(Attributes(database.attributes).text("reach", reach_of_all));
}

void add_addresses_of_groups(Spec const& spec, std::string const& database, std::vector<std::string>& addresses) {
    for (GroupSpec const& group : spec.groups) {
        if (group.follows_replica != database && std::ranges::count(group.resources, database, &ResourceSpec::name) == 0) continue;
        for (ResourceSpec const& each : group.resources) {
            if (each.type != "ip-address" && each.type != "api-address") continue;
            for (std::string const& word : split_blanks(Attributes(each.attributes).text("address"))) {
                std::string const address = word.substr(word.find('=') + 1);
                addresses.push_back(address.substr(0, address.find('/')));
            }
        }
    }
}

// One end of a link stands for both.
std::string own_end_of_link(Spec const& spec, std::string const& address, NodeIndex node) {
    auto const& own = spec.nodes[at(node)].links;
    auto const& peers = spec.nodes[at(other(node))].links;
    for (std::size_t link = 0; link < std::min(own.size(), peers.size()); ++link)
        if (peers[link].address == address) return own[link].address;
    return address;
}

}  // namespace

std::optional<std::string> objection_to_reach(std::string const& reach) {
    auto const words = split_blanks(reach);
    auto const is_place = [](std::string const& word) { return word == reach_of_group || parse_address(word); };
    if (reach == reach_of_all || reach == reach_of_nodes || (!words.empty() && std::ranges::all_of(words, is_place)))
        return std::nullopt;
    return "write all, nodes, or a list of the word group and addresses of the nodes, such as \"group 10.0.0.11\"";
}

std::optional<std::vector<std::string>> addresses_in_reach(Spec const& spec, ResourceSpec const& database, NodeIndex node) {
    std::vector<std::string> addresses;
    for (std::string const& word : words_of_reach(database)) {
        if (word == reach_of_all) return std::nullopt;
        if (word == reach_of_group)
            add_addresses_of_groups(spec, database.name, addresses);
        else if (word != reach_of_nodes)
            addresses.push_back(own_end_of_link(spec, word, node));
    }
    return addresses;
}

bool is_reached_at_group(ResourceSpec const& database) {
    return std::ranges::any_of(words_of_reach(database),
                               [](std::string const& word) { return word == reach_of_all || word == reach_of_group; });
}

std::string reach_of_listener(std::vector<std::string> const& addresses) {
    std::set<std::string> outer;
    for (std::string const& address : addresses) {
        if (address.ends_with('*') || address == "0.0.0.0" || address == "::") return reach_of_all;
        if (parse_address(address) && !address.starts_with("127.") && address != "::1") outer.insert(address);
    }
    return outer.empty() ? reach_of_nodes : fmt::format("{}", fmt::join(outer, " "));
}

std::string published_reach(std::string const& reach) {
    if (reach == reach_of_all) return reach;
    return reach == reach_of_nodes ? reach_of_group : fmt::format("{} {}", reach_of_group, reach);
}

std::string reach_in_words(std::string const& reach) {
    if (reach == reach_of_all) return "It listens on all addresses.";
    if (reach == reach_of_nodes) return "Only the two nodes can connect to it.";
    auto places = split_blanks(reach);
    std::ranges::replace(places, std::string(reach_of_group), std::string("the group's address"));
    return fmt::format("Other machines can connect only at {}.", listed(places));
}

bool replaces_requirepass(std::map<std::string, std::string> const& attributes) {
    return attributes.contains("password-file") && Attributes(attributes).text("password-for") != "clusterd";
}

bool is_application_type(std::string_view type) {
    return type == "service" || type == "container";
}

bool has_application(GroupSpec const& group) {
    return std::ranges::any_of(group.resources, is_application_type, &ResourceSpec::type);
}

}  // namespace clusterd
