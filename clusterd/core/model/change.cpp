// See change.hpp.
#include "clusterd/core/model/change.hpp"

#include <algorithm>
#include <charconv>

namespace clusterd {

namespace {

// The worker passes only the cluster's name and the nodes when it needs this list (compare_fixed_settings in worker.cpp).
void compare_what_is_fixed(Spec const& was, Spec const& is, ConfigChange& change) {
    auto const differs = [&change](bool other, std::string what) {
        if (other) change.fixed.push_back(std::move(what));
    };
    differs(was.cluster != is.cluster, "the cluster's name");
    for (std::size_t n = 0; n < 2; ++n) {
        differs(was.nodes[n].name != is.nodes[n].name, "the name of node " + was.nodes[n].name);
    }
}

// Both are of the same type.
bool differ_only_in_live_parts(ResourceSpec const& was, ResourceSpec const& is) {
    auto const without_live_parts = [&is](AttributeMap::Map attributes) {
        std::erase_if(attributes, [&is](auto const& attribute) { return is.live_attributes.contain(is.type, attribute.first); });
        return attributes;
    };
    if (was.attributes == is.attributes) return true;
    return is.live_attributes.contain != nullptr && without_live_parts(was.attributes) == without_live_parts(is.attributes);
}

// The resource is in both configurations, and has to be stopped and started again.
bool is_replaced(Found const& old, Found const& next, Spec const& was, Spec const& is) {
    return next.group->name != old.group->name || !goes_on_as(*old.resource, *next.resource) || loses_its_link(*old.resource, was, is);
}

}  // namespace

// What it depends on belongs to how it was started: it must not be online without what it needs.
bool goes_on_as(ResourceSpec const& was, ResourceSpec const& is) {
    return was.type == is.type && differ_only_in_live_parts(was, is) && was.depends == is.depends && was.isolate == is.isolate;
}

bool loses_its_link(ResourceSpec const& resource, Spec const& was, Spec const& is) {
    if (!resource.traits.replicated) return false;
    std::size_t number = 1;
    if (auto const given = resource.attributes.find("link"); given != resource.attributes.end())
        std::from_chars(given->second.data(), given->second.data() + given->second.size(), number);
    auto const address = [number](NodeSpec const& node) { return number - 1 < node.links.size() ? node.links[number - 1].address : std::string(); };
    return address(was.nodes[0]) != address(is.nodes[0]) || address(was.nodes[1]) != address(is.nodes[1]);
}

std::set<std::string> ConfigChange::makes_way() const {
    std::set<std::string> all = dropped;
    all.insert(replaced.begin(), replaced.end());
    return all;
}

std::set<std::string> what_makes_way(Config const& counts, Decision const* acting) {
    if (!acting) return {};
    std::set<std::string> all = acting->making_way;
    if (!acting->config || acting->config->hash == counts.hash) return all;
    OtherGroups const groups = other_groups(counts.spec, acting->config->spec);
    if (groups.was.empty()) return all;
    ResourcesByName const after = resources_by_name(groups.is);
    for (auto const& [name, group] : groups.was) {
        for (ResourceSpec const& resource : group->resources) {
            auto const found = after.find(resource.name);
            if (found == after.end() || is_replaced({group, &resource}, found->second, counts.spec, acting->config->spec)) all.insert(resource.name);
        }
    }
    return all;
}

OtherGroups other_groups(Spec const& was, Spec const& is) {
    OtherGroups other{groups_by_name(was), {}};
    auto const renumbered = [&](ResourceSpec const& r) { return loses_its_link(r, was, is); };
    for (auto const& g : is.groups) {
        auto const old = other.was.find(g.name);
        if (old != other.was.end() && *old->second == g && std::none_of(g.resources.begin(), g.resources.end(), renumbered)) other.was.erase(old);
        else other.is.emplace(g.name, &g);
    }
    return other;
}

ConfigChange compare(Spec const& was, Spec const& is) {
    ConfigChange change;
    compare_what_is_fixed(was, is, change);
    change.other_networks = was.networks != is.networks;
    change.other_watchdog = was.watchdog != is.watchdog;
    change.other_fences = was.fences != is.fences;
    change.other_quorum = was.quorum_disk != is.quorum_disk || was.witness != is.witness || was.tiebreaker != is.tiebreaker;
    change.other_timing = was.timing != is.timing;
    change.other_links = links_of(was) != links_of(is);
    OtherGroups const groups = other_groups(was, is);  // there may be thousands, and a heartbeat waits
    auto const before = resources_by_name(groups.was), after = resources_by_name(groups.is);
    for (auto const& [name, old] : before) {
        auto const found = after.find(name);
        if (found == after.end()) change.dropped.emplace_hint(change.dropped.end(), name);
        else if (is_replaced(old, found->second, was, is)) change.replaced.emplace(name);
        else if (*old.resource != *found->second.resource) change.adjusted.emplace(name);
    }
    for (auto const& [name, place] : after)
        if (!before.contains(name)) change.added.emplace_hint(change.added.end(), name);
    for (auto const* side : {&groups.was, &groups.is})
        for (auto const& [name, group] : *side) change.groups.emplace(name);
    return change;
}

}  // namespace clusterd
