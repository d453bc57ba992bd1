// See protection.hpp.
#include "clusterd/core/model/protection.hpp"

#include <algorithm>
#include <set>

namespace clusterd {
namespace {

bool is_on_disk(ResourceSpec const& r) { return r.traits.on_shared_disk; }

bool is_reserved(ResourceSpec const& r) {
    auto const it = r.attributes.find("protection");
    return r.traits.reservable && it != r.attributes.end() && it->second == "reservation";
}

void collect(Dependency const& d, std::set<std::string>& names) {
    if (d.kind == Dependency::Kind::name) names.insert(d.name);
    for (auto const& child : d.children) collect(child, names);
}

bool is_mirror(ResourceSpec const& r) { return r.traits.mirrored; }

using Is = bool (*)(ResourceSpec const&);
bool rests(GroupSpec const& group, ResourceSpec const& resource, Is is, std::set<std::string>& seen) {
    if (is(resource)) return true;
    std::set<std::string> below;
    collect(resource.depends, below);
    return std::any_of(group.resources.begin(), group.resources.end(), [&](ResourceSpec const& r) { return below.contains(r.name) && seen.insert(r.name).second && rests(group, r, is, seen); });
}

}  // namespace

bool rests_on_reservation(GroupSpec const& group, ResourceSpec const& resource) {
    std::set<std::string> seen;  // a file that goes in a circle is refused only later
    return rests(group, resource, is_reserved, seen);
}

bool rests_on_mirror(GroupSpec const& group, ResourceSpec const& resource) {
    std::set<std::string> seen;
    return rests(group, resource, is_mirror, seen);
}

bool waits_for_fence(ResourceSpec const& resource) {
    auto const it = resource.attributes.find("protection");
    return it != resource.attributes.end() && it->second == "fence";
}

bool waits_for_fence(GroupSpec const& group) {
    return std::any_of(group.resources.begin(), group.resources.end(), [](ResourceSpec const& r) { return waits_for_fence(r); });
}

namespace {
bool is_shared(GroupSpec const& group, ResourceSpec const& r) { return is_on_disk(r) && !rests_on_mirror(group, r); }
}  // namespace

bool has_shared_disk(GroupSpec const& group) {
    return std::any_of(group.resources.begin(), group.resources.end(), [&](ResourceSpec const& r) { return is_shared(group, r); });
}

Protection protection_of(GroupSpec const& group, bool watchdog) {
    bool const reserved = has_shared_disk(group) && std::all_of(group.resources.begin(), group.resources.end(), [&](ResourceSpec const& r) { return !is_shared(group, r) || rests_on_reservation(group, r); });
    return reserved ? Protection::reservation : waits_for_fence(group) ? Protection::fence : watchdog ? Protection::watchdog : Protection::permit;
}

}  // namespace clusterd
