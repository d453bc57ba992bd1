// Routes of this network namespace that the cluster added, asked from and told to the kernel over rtnetlink (libnl-3).
//
// Called by the type route. Ours bear a protocol number of our own, so that they are told from everybody else's, also by the kernel, which
// lists only them to us: a machine with a million routes is no trouble. Each call has a socket of its own: any thread may call.
#pragma once

#include "clusterd/core/model/result.hpp"
#include "config/text/values.hpp"

#include <optional>
#include <string>
#include <vector>

namespace clusterd::net {

inline constexpr unsigned char route_protocol = 79;  // `ip route show proto 79`; not one of <linux/rtnetlink.h> or of iproute2's rt_protos

enum class RouteKind : std::uint8_t { unicast = 1, local = 2, blackhole = 6, unreachable = 7, prohibit = 8 };  // the kernel's numbers
inline constexpr std::pair<std::string_view, RouteKind> route_kinds[] = {
    {"unicast", RouteKind::unicast}, {"blackhole", RouteKind::blackhole}, {"unreachable", RouteKind::unreachable}, {"prohibit", RouteKind::prohibit}};

struct NextHop {
    IpAddress gateway;
    int weight = 1;
    int link = 0;  // as the kernel reports it; add_route() uses the route's link for all next hops
};

struct Route {
    IpPrefix to;
    std::optional<IpAddress> gateway;
    int link = 0;  // 0: asked for, the kernel finds it by the gateway
    std::optional<IpAddress> source;
    std::uint32_t metric = 0;
    std::uint32_t table = 254;
    RouteKind kind = RouteKind::unicast;
    std::vector<NextHop> hops = {};  // of a multipath route, which has no `gateway`
};

// Ours to that network in that table.
Result<std::vector<Route>> find_routes(IpPrefix const& to, std::uint32_t table);
// An error if the table has a route to that network with that metric. The exceptions are an IPv4 default route, and an IPv4 route
// that only sets the source address for a local subnet: they are inserted before the node's own route, which stays.
Result<Done> add_route(Route const& route);
// A route of this node that would make add_route() fail. Routing daemons' routes are not searched, because they may be very many.
std::optional<Route> find_colliding_route(Route const& route);
// One of this node's own default routes through a gateway, preferably for IPv4. Routing daemons' routes are not searched.
std::optional<Route> find_default_route();
// Whether packets to that address of the link are delivered to this node. It is true if the kernel cannot be asked.
bool is_delivered_here(IpAddress const& address, int link);
Result<Done> remove_route(Route const& route);  // gone already is done
void remove_local_routes();                     // all of ours of the kind `local`, which only finishing connections use
std::string format_route(Route const& route);   // "10.1.0.0/16 via 10.0.0.254 dev eth0"

}  // namespace clusterd::net
