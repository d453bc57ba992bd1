// The kernel's listening sockets, routes, neighbours and carrier counters, read over netlink.
#pragma once

#include "clusterd/platform/net/netlink.hpp"

#include <map>

namespace clusterd::clients {

struct ListeningSocket {
    IpAddress address = {};
    int port = 0;
    bool v6_only = false;
    std::uint64_t cgroup = 0;  // The inode of the cgroup's directory. It is 0 before Linux 5.8.

    bool accepts_on(IpAddress const& wanted) const;
};
std::vector<ListeningSocket> listening_sockets(bool udp);

struct KernelRoute {
    IpPrefix to = {};
    std::optional<IpAddress> gateway = {};
    int link = 0;
    bool discards = false;
    bool in_main_table = false;
    bool of_cluster = false;
};
// Nothing if the tables cannot be read, or have tens of thousands of routes.
std::optional<std::vector<KernelRoute>> kernel_routes();

// An address without a MAC address is one that the kernel has asked for, so far in vain.
using NeighbourTable = std::map<std::pair<int, IpAddress>, std::optional<net::Mac>>;
NeighbourTable neighbour_table();

std::optional<std::uint32_t> carrier_drops(int link);

}  // namespace clusterd::clients
