// The kernel's connections, routes, neighbours and carrier counters, read over netlink.
#pragma once

#include "clusterd/platform/net/netlink.hpp"
#include "clusterd/platform/net/sockets.hpp"

#include <functional>
#include <map>

namespace clusterd::clients {

// The TCP connections that this machine has opened.
std::vector<net::SocketEntry> opened_connections(std::vector<net::SocketEntry> const& listening, bool with_ended);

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

struct ChosenRoute {
    int error = 0;  // The errno that a sender would get.
    IpPrefix to = {};
    std::optional<IpAddress> gateway = {};
    int link = 0;             // It is 0 for a route with several next hops.
    std::uint32_t table = 0;  // It is 0 for the main table.
    bool is_static = false;
};
ChosenRoute chosen_route(IpAddress const& from, IpAddress const& to);

// The kernel's TCP metrics have both addresses of the connections that have ended, however short they were.
void each_past_connection(std::function<void(IpAddress const& local, IpAddress const& remote)> const& each);

// An address without a MAC address is one that the kernel has asked for, so far in vain.
using NeighbourTable = std::map<std::pair<int, IpAddress>, std::optional<net::Mac>>;
NeighbourTable neighbour_table(bool only_permanent = false);

std::optional<std::uint32_t> carrier_drops(int link);
bool has_received_packets(int link);

}  // namespace clusterd::clients
