// The macvlan interface that carries a virtual MAC address. It exists only while an address with that MAC address is on this node.
//
// Several addresses may share one macvlan, so the caller must not run ensure_macvlan() and the adding of an address concurrently
// with remove_macvlan_if_unused().
#pragma once

#include "clusterd/platform/net/netlink.hpp"

namespace clusterd::net {

// The metric of the subnet's route on a macvlan. The parent's route wins, so the node's own traffic stays on the parent.
inline constexpr std::uint32_t macvlan_route_metric = 4096;

// "vmac0133.2": the last two bytes of the MAC address, and the parent's index.
std::string macvlan_name(Link const& parent, Mac const& mac);

// Creates the interface if necessary, and sets it up. This also stops the parent from responding to ARP for the macvlan's
// addresses.
Result<Link> ensure_macvlan(Link const& parent, Mac const& mac, bool with_ipv6);

// Sets the kernel settings of ensure_macvlan() again, and returns the changes, such as "net/ipv4/conf/eth0/arp_ignore=1".
Result<std::vector<std::string>> restore_macvlan_settings(std::string const& name, Link const& parent);

Result<Done> remove_macvlan_if_unused(Link const& parent, Mac const& mac);

}  // namespace clusterd::net
