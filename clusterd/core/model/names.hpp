// Looking things up by name in a spec, and the words for enumerations. Used by everything above membership.
#pragma once

#include "clusterd/core/model/spec.hpp"
#include "clusterd/core/model/status.hpp"

#include <functional>
#include <map>
#include <string_view>

namespace clusterd {

struct Found {
    GroupSpec const* group = nullptr;
    ResourceSpec const* resource = nullptr;  // null: the name is the group's own
};

Found find_by_name(Spec const& spec, std::string const& name);
GroupSpec const* find_group(Spec const& spec, std::string const& name);
// For what looks up many at once: find_group() goes along all of them.
using GroupsByName = std::map<std::string_view, GroupSpec const*>;
GroupsByName groups_by_name(Spec const& spec);
using ResourcesByName = std::map<std::string_view, Found>;  // without the groups' own names
ResourcesByName resources_by_name(GroupsByName const& groups);
ResourcesByName resources_by_name(Spec const& spec, std::set<std::string> const& only);
std::optional<NodeIndex> find_node(Spec const& spec, std::string const& name);
std::string const& name_of(Spec const& spec, NodeIndex node);

// Is the dependency fulfilled, given which resources count as there?
bool fulfilled(Dependency const& d, std::function<bool(std::string const&)> const& there);
// The same for a resource that is online already, which may do without some of them (ResourceTraits::only_delays_address).
bool can_stay(GroupSpec const& group, ResourceSpec const& resource, std::function<bool(std::string const&)> const& there);
bool uses_network(ResourceSpec const& resource, NetworkSpec const& network);  // an address on its interface
// Everything `resource` needs, itself included; everything that can't be without it, itself included.
std::set<std::string> with_dependencies(GroupSpec const& group, std::string const& resource);
std::set<std::string> with_dependents(GroupSpec const& group, std::string const& resource);
std::set<std::string> with_dependents(GroupSpec const& group, std::set<std::string> gone);  // of all of them

std::string listed(auto const& names) {  // for people: "a, b"
    std::string all;
    for (auto const& name : names) all += (all.empty() ? "" : ", ") + name;
    return all;
}

// An operator's own words for why, to be appended to what is told of a command; empty where none were given.
std::string because(Command const& command);

char const* word(ResourceState s);
char const* word(Verb v);

}  // namespace clusterd
