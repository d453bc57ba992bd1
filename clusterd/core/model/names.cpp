#include "clusterd/core/model/names.hpp"

#include <arpa/inet.h>
#include <algorithm>
#include <charconv>

namespace clusterd {

GroupSpec const* find_group(Spec const& spec, std::string const& name) {
    for (auto const& g : spec.groups)
        if (g.name == name) return &g;
    return nullptr;
}

GroupsByName groups_by_name(Spec const& spec) {
    GroupsByName all;
    for (auto const& g : spec.groups) all.emplace(g.name, &g);
    return all;
}

ResourcesByName resources_by_name(GroupsByName const& groups) {
    ResourcesByName all;
    for (auto const& [name, g] : groups)
        for (auto const& r : g->resources) all.emplace(r.name, Found{g, &r});
    return all;
}

ResourcesByName resources_by_name(Spec const& spec, std::set<std::string> const& only) {
    ResourcesByName some;
    for (auto const& g : spec.groups) {
        if (some.size() == only.size()) break;
        for (auto const& r : g.resources)
            if (only.contains(r.name)) some.emplace(r.name, Found{&g, &r});
    }
    return some;
}

Found find_by_name(Spec const& spec, std::string const& name) {
    for (auto const& g : spec.groups) {
        if (g.name == name) return {&g, nullptr};
        for (auto const& r : g.resources)
            if (r.name == name) return {&g, &r};
    }
    return {};
}

std::optional<NodeIndex> find_node(Spec const& spec, std::string const& name) {
    for (auto n : {NodeIndex::a, NodeIndex::b})
        if (spec.nodes[at(n)].name == name) return n;
    return std::nullopt;
}

std::string const& name_of(Spec const& spec, NodeIndex node) { return spec.nodes[at(node)].name; }

bool fulfilled(Dependency const& d, std::function<bool(std::string const&)> const& there) {
    switch (d.kind) {
    case Dependency::Kind::name: return there(d.name);
    case Dependency::Kind::all: return std::all_of(d.children.begin(), d.children.end(), [&](auto const& c) { return fulfilled(c, there); });
    case Dependency::Kind::any: return std::any_of(d.children.begin(), d.children.end(), [&](auto const& c) { return fulfilled(c, there); });
    }
    return false;
}

namespace {
void collect_names(Dependency const& d, std::set<std::string>& into) {
    if (d.kind == Dependency::Kind::name) into.insert(d.name);
    for (auto const& c : d.children) collect_names(c, into);
}

// "eth0", or "alpha=eth0 beta=ens18" (config/text/interfaces.hpp), as pairs of node and name. An empty node stands for both.
std::vector<std::pair<std::string_view, std::string_view>> interfaces_by_node(std::string_view text) {
    constexpr char const* blanks = " \t\r\n";
    if (text.find_first_of(blanks) == std::string_view::npos) return {{{}, text}};
    std::vector<std::pair<std::string_view, std::string_view>> entries;
    for (std::size_t from = text.find_first_not_of(blanks); from != std::string_view::npos;) {
        std::size_t const end = text.find_first_of(blanks, from);
        std::string_view const entry = text.substr(from, end - from);
        entries.emplace_back(entry.substr(0, entry.find('=')), entry.substr(entry.find('=') + 1));
        from = text.find_first_not_of(blanks, end);
    }
    return entries;
}

bool name_the_same_interface(std::string_view one, std::string_view other) {
    for (auto const& [node, name] : interfaces_by_node(one))
        for (auto const& [other_node, other_name] : interfaces_by_node(other))
            if (name == other_name && (node.empty() || other_node.empty() || node == other_node)) return true;
    return false;
}

// `prefix` is such as "10.0.0.100/24". Both texts were validated with the configuration.
bool subnet_contains(std::string const& prefix, std::string const& address) {
    std::size_t const slash = prefix.find('/');
    int const family = prefix.find(':') == std::string::npos ? AF_INET : AF_INET6;
    std::array<unsigned char, 16> subnet{}, host{};
    if (slash == std::string::npos || inet_pton(family, prefix.substr(0, slash).c_str(), subnet.data()) != 1) return false;
    if (inet_pton(family, address.c_str(), host.data()) != 1) return false;
    int length = 0;
    std::from_chars(prefix.data() + slash + 1, prefix.data() + prefix.size(), length);
    for (std::size_t i = 0; i < host.size(); ++i, length -= 8)
        if ((subnet[i] ^ host[i]) >> (8 - std::clamp(length, 0, 8)) != 0) return false;
    return true;
}
}  // namespace

// Both nodes must come to the same answer, so it follows from the configuration alone: by the interface if both name one, and
// otherwise by a ping target in the address's subnet.
bool uses_network(ResourceSpec const& resource, NetworkSpec const& network) {
    if (!resource.traits.floating_address) return false;
    auto const interface = resource.attributes.find("interface"), address = resource.attributes.find("address");
    if (interface != resource.attributes.end() && !network.interface.empty())
        return name_the_same_interface(interface->second, network.interface);
    if (address == resource.attributes.end()) return false;
    for (auto const& entry : interfaces_by_node(address->second)) {  // An address for each node is written like an interface for each.
        auto const is_in_subnet = [&](auto const& target) { return subnet_contains(std::string(entry.second), target); };
        if (std::any_of(network.ping.begin(), network.ping.end(), is_in_subnet)) return true;
    }
    return false;
}

std::set<std::string> with_dependencies(GroupSpec const& group, std::string const& resource) {
    std::set<std::string> all{resource};
    // What a resource needs is mostly listed before it, so one pass from the end finds a whole chain.
    for (bool grew = true; grew;) {
        auto const before = all.size();
        for (auto r = group.resources.rbegin(); r != group.resources.rend(); ++r)
            if (all.contains(r->name)) collect_names(r->depends, all);
        grew = all.size() > before;
    }
    return all;
}

bool can_stay(GroupSpec const& group, ResourceSpec const& resource, std::function<bool(std::string const&)> const& there) {
    if (fulfilled(resource.depends, there)) return true;
    if (!resource.traits.floating_address) return false;
    std::set<std::string> named, optional;
    collect_names(resource.depends, named);
    for (auto const& r : group.resources)
        if (r.traits.only_delays_address) optional.insert(r.name);
    return std::ranges::any_of(named, there) && fulfilled(resource.depends, [&](std::string const& n) { return there(n) || optional.contains(n); });
}

std::set<std::string> with_dependents(GroupSpec const& group, std::string const& resource) { return with_dependents(group, std::set<std::string>{resource}); }

std::set<std::string> with_dependents(GroupSpec const& group, std::set<std::string> gone) {
    for (bool grew = !gone.empty(); grew;) {
        auto const before = gone.size();
        for (auto const& r : group.resources)
            if (!gone.contains(r.name) && !can_stay(group, r, [&](std::string const& n) { return !gone.contains(n); })) gone.insert(r.name);
        grew = gone.size() > before;
    }
    return gone;
}

std::string because(Command const& c) { return c.reason.empty() ? std::string() : " (" + c.reason + ")"; }

char const* word(ResourceState s) {
    switch (s) {
    case ResourceState::offline: return "offline";
    case ResourceState::online_pending: return "online-pending";
    case ResourceState::online: return "online";
    case ResourceState::offline_pending: return "offline-pending";
    case ResourceState::failed: return "failed";
    case ResourceState::unknown: return "unknown";
    }
    return "unknown";
}

char const* word(Verb v) {
    switch (v) {
    case Verb::online: return "online";
    case Verb::offline: return "offline";
    case Verb::move: return "move";
    case Verb::fail: return "fail";
    case Verb::reset: return "reset";
    case Verb::pause: return "pause";
    case Verb::resume: return "resume";
    case Verb::apply: return "apply";
    case Verb::maintenance: return "maintenance";
    case Verb::confirm: return "confirm";
    case Verb::outdate: return "outdate";
    case Verb::accept_loss: return "accept-loss";
    case Verb::discard: return "discard";
    case Verb::use: return "use";
    case Verb::rebuild: return "rebuild";
    case Verb::verify: return "verify";
    case Verb::hold: return "hold";
    }
    return "";
}

}  // namespace clusterd
