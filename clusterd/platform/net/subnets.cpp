// See subnets.hpp.
#include "clusterd/platform/net/subnets.hpp"

#include "config/text/interfaces.hpp"

#include <algorithm>
#include <tuple>

namespace clusterd::net {
namespace {

constexpr int loopback_index = 1;

bool is_unique_local(IpAddress const& address) {
    return (address.bytes[0] & 0xfe) == 0xfc;
}

}  // namespace

int link_by_subnet(std::vector<AddressOnLink> const& local, IpAddress const& address) {
    auto const rank = [&](AddressOnLink const& candidate) {
        auto const is_there = [&](AddressOnLink const& a) { return a.link == candidate.link && a.address == address; };
        return std::tuple(std::any_of(local.begin(), local.end(), is_there), candidate.prefix, -candidate.link);
    };
    AddressOnLink const* best = nullptr;
    for (AddressOnLink const& candidate : local) {
        if (candidate.address == address || !in_subnet(address, {candidate.address, candidate.prefix})) continue;
        if (best != nullptr && best->link == candidate.link && best->prefix >= candidate.prefix) continue;
        if (best == nullptr || rank(candidate) > rank(*best)) best = &candidate;
    }
    return best == nullptr ? 0 : best->link;
}

int link_for_floating_address(std::vector<AddressOnLink> const& local, IpAddress const& address) {
    if (int const link = link_by_subnet(local, address); link != 0) return link;
    for (AddressOnLink const& present : local)
        if (present.address == address && present.link != loopback_index) return present.link;
    return 0;
}

Result<std::vector<AddressOnLink>> find_floating_address(IpAddress const& address, std::string const& interface) {
    auto found = find_address(address);
    if (!found || !is_link_local(address)) return found;
    auto const link = find_link(interface);
    if (!link) return Error{link.error()};
    int const index = link->value_or(Link{}).index;
    std::erase_if(*found, [index](AddressOnLink const& a) { return a.link != index; });
    return found;
}

bool should_be_deprecated(std::vector<AddressOnLink> const& local, IpAddress const& address, int link) {
    auto const is_alternative = [&](AddressOnLink const& other) {
        return other.link == link && other.address.v6 && other.address != address && !other.deprecated &&
               is_link_local(other.address) == is_link_local(address) && is_unique_local(other.address) == is_unique_local(address);
    };
    return address.v6 && std::any_of(local.begin(), local.end(), is_alternative);
}

}  // namespace clusterd::net
