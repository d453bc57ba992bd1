// The kernel's listening sockets, routes, neighbours and carrier counters, read over netlink.
#pragma once

#include "clusterd/platform/net/netlink.hpp"

#include <functional>
#include <map>

namespace clusterd::clients {

struct ListeningSocket {
    IpAddress address = {};
    int port = 0;
    bool v6_only = false;
    std::uint64_t cgroup = 0;  // The inode of the cgroup's directory. It is 0 before Linux 5.8.
    std::uint32_t inode = 0;

    bool accepts_on(IpAddress const& wanted) const;
};
std::vector<ListeningSocket> listening_sockets(bool udp);

// A TCP connection that this machine has opened.
struct OpenedConnection {
    IpAddress address = {};  // The address and the port are those of the server.
    int port = 0;
    std::uint64_t cgroup = 0;  // It is 0 for a connection that has ended.
};
std::vector<OpenedConnection> opened_connections(std::vector<ListeningSocket> const& listening, bool with_ended);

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
