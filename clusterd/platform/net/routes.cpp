// See routes.hpp.
#include "clusterd/platform/net/routes.hpp"

#include "clusterd/platform/net/netlink.hpp"
#include "clusterd/platform/net/netlink_request.hpp"

#include <fmt/format.h>

#include <linux/netlink.h>
#include <linux/rtnetlink.h>
#include <netlink/errno.h>
#include <netlink/msg.h>
#include <netlink/netlink.h>
#include <sys/socket.h>
#include <algorithm>
#include <cerrno>
#include <cstring>
#include <memory>

namespace clusterd::net {
namespace {

std::size_t size_of(IpAddress const& address) { return address.v6 ? 16 : 4; }

std::uint32_t metric_of(Route const& route) { return route.metric == 0 && route.to.address.v6 ? 1024 : route.metric; }  // what IPv6 makes of none

std::optional<IpAddress> address_in(nlattr* attribute, bool v6) {
    IpAddress address{.v6 = v6};
    if (!attribute || nla_len(attribute) != static_cast<int>(size_of(address))) return {};
    std::memcpy(address.bytes.data(), nla_data(attribute), size_of(address));
    return address;
}

constexpr int any_destination = -1;  // as the length of a prefix

struct Found {
    IpPrefix to;
    std::uint32_t table;
    unsigned char protocol;
    std::vector<Route> routes;
};

std::vector<NextHop> next_hops_in(nlattr* attribute, bool v6) {
    std::vector<NextHop> hops;
    auto* hop = static_cast<rtnexthop*>(nla_data(attribute));
    for (int left = nla_len(attribute); left >= static_cast<int>(sizeof *hop) && RTNH_OK(hop, left); left -= RTNH_ALIGN(hop->rtnh_len), hop = RTNH_NEXT(hop)) {
        nlattr* const gateway = nla_find(reinterpret_cast<nlattr*>(RTNH_DATA(hop)), hop->rtnh_len - static_cast<int>(sizeof *hop), RTA_GATEWAY);
        hops.push_back({address_in(gateway, v6).value_or(IpAddress{.v6 = v6}), hop->rtnh_hops + 1, hop->rtnh_ifindex});
    }
    return hops;
}

int put_next_hops(nl_msg* message, Route const& route) {
    std::vector<unsigned char> bytes;
    for (NextHop const& hop : route.hops) {
        auto const gateway_size = static_cast<unsigned short>(RTA_LENGTH(size_of(hop.gateway)));
        struct {
            rtnexthop header;
            rtattr attribute;
            std::array<std::uint8_t, 16> gateway;
        } const entry{{static_cast<unsigned short>(sizeof(rtnexthop) + gateway_size), 0, static_cast<unsigned char>(hop.weight - 1), route.link},
                      {gateway_size, RTA_GATEWAY},
                      hop.gateway.bytes};
        auto const* const first = reinterpret_cast<unsigned char const*>(&entry);
        bytes.insert(bytes.end(), first, first + entry.header.rtnh_len);
    }
    return nla_put(message, RTA_MULTIPATH, static_cast<int>(bytes.size()), bytes.data());
}

void collect(nlmsghdr* header, Found& found) {
    nlattr* attributes[RTA_MAX + 1] = {};
    if (header->nlmsg_type != RTM_NEWROUTE || nlmsg_parse(header, sizeof(rtmsg), attributes, RTA_MAX, nullptr) < 0) return;
    auto const* const r = static_cast<rtmsg const*>(nlmsg_data(header));
    bool const v6 = r->rtm_family == AF_INET6;
    Route route{.table = attributes[RTA_TABLE] ? nla_get_u32(attributes[RTA_TABLE]) : r->rtm_table};
    route.to.address = address_in(attributes[RTA_DST], v6).value_or(IpAddress{.v6 = v6});
    route.to.length = r->rtm_dst_len;
    if (r->rtm_protocol != found.protocol || (r->rtm_flags & RTM_F_CLONED) != 0 || route.table != found.table) return;
    if (found.to.length != any_destination && (route.to.length != found.to.length || route.to.address != found.to.address)) return;
    route.gateway = address_in(attributes[RTA_GATEWAY], v6);
    route.source = address_in(attributes[RTA_PREFSRC], v6);
    if (attributes[RTA_OIF]) route.link = static_cast<int>(nla_get_u32(attributes[RTA_OIF]));
    if (attributes[RTA_PRIORITY]) route.metric = nla_get_u32(attributes[RTA_PRIORITY]);
    route.kind = static_cast<RouteKind>(r->rtm_type);
    if (route.kind != RouteKind::unicast) route.link = 0;  // IPv6 names the loopback interface
    if (attributes[RTA_MULTIPATH]) route.hops = next_hops_in(attributes[RTA_MULTIPATH], v6);
    found.routes.push_back(route);
}

Result<NetlinkMessage> request(int type, int flags, IpPrefix const& to, std::uint32_t table, unsigned char protocol = route_protocol) {
    NetlinkMessage message(nlmsg_alloc_simple(type, flags));
    rtmsg r{};
    r.rtm_family = to.address.v6 ? AF_INET6 : AF_INET;
    r.rtm_table = table < 256 ? static_cast<unsigned char>(table) : static_cast<unsigned char>(RT_TABLE_UNSPEC);
    r.rtm_protocol = protocol;
    if (!message || nlmsg_append(message.get(), &r, sizeof r, NLMSG_ALIGNTO) < 0 || nla_put_u32(message.get(), RTA_TABLE, table) < 0)
        return Error{"not enough memory for a netlink message"};
    return message;
}

Result<NetlinkMessage> request_about(int type, int flags, Route const& route) {
    auto message = request(type, flags, route.to, route.table);
    if (!message) return message;
    auto* const r = static_cast<rtmsg*>(nlmsg_data(nlmsg_hdr(message->get())));
    bool const adding = type == RTM_NEWROUTE;
    r->rtm_dst_len = static_cast<unsigned char>(route.to.length);
    r->rtm_type = static_cast<unsigned char>(route.kind);
    bool const is_on_link = route.kind == RouteKind::unicast && !route.gateway && route.hops.empty() && !route.to.address.v6;
    r->rtm_scope = adding ? (is_on_link ? RT_SCOPE_LINK : RT_SCOPE_UNIVERSE) : RT_SCOPE_NOWHERE;
    if (route.kind == RouteKind::local) r->rtm_scope = RT_SCOPE_HOST;
    auto const put = [&](int what, IpAddress const& address) { return nla_put(message->get(), what, static_cast<int>(size_of(address)), address.bytes.data()); };
    int e = put(RTA_DST, route.to.address);
    if (e == 0 && route.gateway) e = put(RTA_GATEWAY, *route.gateway);
    if (e == 0 && route.source) e = put(RTA_PREFSRC, *route.source);
    if (e == 0 && adding && !route.hops.empty()) e = put_next_hops(message->get(), route);
    if (e == 0 && route.link != 0 && route.hops.empty()) e = nla_put_u32(message->get(), RTA_OIF, static_cast<std::uint32_t>(route.link));
    if (e == 0 && metric_of(route) != 0) e = nla_put_u32(message->get(), RTA_PRIORITY, metric_of(route));
    if (e < 0) return Error{"not enough memory for a netlink message"};
    return message;
}

Result<std::vector<Route>> routes_of_protocol(IpPrefix const& to, std::uint32_t table, unsigned char protocol) {
    for (int attempt = 0;; ++attempt) {
        auto const message = request(RTM_GETROUTE, NLM_F_DUMP, to, table, protocol);
        if (!message) return Error{message.error()};
        Found found{to, table, protocol, {}};
        auto const e = send_request(NETLINK_ROUTE, message->get(), [&found](nlmsghdr* header) { collect(header, found); });
        if (!e) return Error{e.error()};
        if (*e == 0) return std::move(found.routes);
        if (*e == ENOENT) return std::vector<Route>{};  // there is no such table
        if (*e != EAGAIN || attempt == 5) return Error{fmt::format("can't list the routes: {}", std::strerror(*e))};
    }
}

bool overrides_subnet_route(Route const& route) {
    if (route.to.address.v6 || route.gateway || !route.hops.empty() || !route.source) return false;
    auto const kernels = routes_of_protocol(route.to, route.table, RTPROT_KERNEL);
    return kernels && std::any_of(kernels->begin(), kernels->end(), [&](Route const& r) { return r.link == route.link && r.metric == route.metric; });
}

bool goes_first(Route const& route) { return (!route.to.address.v6 && route.to.length == 0) || overrides_subnet_route(route); }

}  // namespace

Result<std::vector<Route>> find_routes(IpPrefix const& to, std::uint32_t table) { return routes_of_protocol(to, table, route_protocol); }

bool is_delivered_here(IpAddress const& address, int link) {
    NetlinkMessage const message(nlmsg_alloc_simple(RTM_GETROUTE, 0));
    rtmsg question{};
    question.rtm_family = address.v6 ? AF_INET6 : AF_INET;
    question.rtm_dst_len = address.v6 ? 128 : 32;
    if (!message || nlmsg_append(message.get(), &question, sizeof question, NLMSG_ALIGNTO) < 0) return true;
    nla_put(message.get(), RTA_DST, static_cast<int>(size_of(address)), address.bytes.data());
    nla_put_u32(message.get(), RTA_OIF, static_cast<std::uint32_t>(link));
    bool is_local = false;
    auto const asked = send_request(NETLINK_ROUTE, message.get(), [&is_local](nlmsghdr* route) {
        if (route->nlmsg_type == RTM_NEWROUTE) is_local = static_cast<rtmsg const*>(nlmsg_data(route))->rtm_type == RTN_LOCAL;
    });
    return is_local || !asked;
}

Result<Done> add_route(Route const& route) {
    auto const message = request_about(RTM_NEWROUTE, goes_first(route) ? NLM_F_CREATE : NLM_F_CREATE | NLM_F_EXCL, route);
    if (!message) return Error{message.error()};
    auto const e = send_request(NETLINK_ROUTE, message->get());
    if (!e) return Error{e.error()};
    switch (*e) {
        case 0: return Done{};
        case EEXIST:
            return Error{fmt::format("another route to the same network with metric {} already exists (see \"ip route show table {}\"). Remove the existing route, or give the cluster's route a different metric",
                                     metric_of(route), route.table)};
        case ENETUNREACH:
        case EHOSTUNREACH: return Error{"the gateway is unreachable from this node: no active interface has an address in the gateway's subnet"};
        case ENETDOWN: return Error{"the route's interface is down. Enable the interface with 'ip link set'"};
        case EINVAL:
            if (route.source) return Error{fmt::format("the kernel rejected the route: {} is not an address of this node, or the gateway is not the address of a neighbour", format_address(*route.source))};
            return Error{"the kernel rejected the route. Check that the gateway is not one of this node's own addresses"};
        case EPERM: return Error{"no permission to add the route; clusterd must run as root"};
        default: return Error{fmt::format("the kernel refused to add the route: {}", std::strerror(*e))};
    }
}

std::optional<Route> find_colliding_route(Route const& route) {
    if (goes_first(route)) return {};
    for (int const protocol : {RTPROT_KERNEL, RTPROT_BOOT, RTPROT_STATIC, RTPROT_RA, RTPROT_DHCP}) {
        auto const routes = routes_of_protocol(route.to, route.table, static_cast<unsigned char>(protocol));
        if (!routes) continue;
        if (auto const found = std::ranges::find(*routes, metric_of(route), &Route::metric); found != routes->end()) return *found;
    }
    return {};
}

std::optional<Route> find_default_route() {
    for (bool const v6 : {false, true}) {
        std::optional<Route> best;
        for (int const protocol : {RTPROT_BOOT, RTPROT_STATIC, RTPROT_RA, RTPROT_DHCP}) {
            auto const routes = routes_of_protocol({IpAddress{.v6 = v6}, 0}, RT_TABLE_MAIN, static_cast<unsigned char>(protocol));
            for (Route const& route : routes ? *routes : std::vector<Route>{})
                if (route.gateway && (!best || route.metric < best->metric)) best = route;
        }
        if (best) return best;
    }
    return {};
}

Result<Done> remove_route(Route const& route) {
    auto const message = request_about(RTM_DELROUTE, 0, route);
    if (!message) return Error{message.error()};
    auto const e = send_request(NETLINK_ROUTE, message->get());
    if (!e) return Error{e.error()};
    if (*e == 0 || *e == ESRCH || *e == ENOENT || *e == ENODEV) return Done{};
    return Error{fmt::format("the kernel refused to remove the route: {}", std::strerror(*e))};
}

void remove_local_routes() {
    for (bool const v6 : {false, true}) {
        auto const routes = find_routes({IpAddress{.v6 = v6}, any_destination}, RT_TABLE_LOCAL);
        if (!routes) continue;
        for (Route const& route : *routes)
            if (route.kind == RouteKind::local) (void)remove_route(route);
    }
}

std::string format_route(Route const& route) {
    std::string text = fmt::format("{}/{}", format_address(route.to.address), route.to.length);
    if (route.gateway) text += " via " + format_address(*route.gateway);
    for (NextHop const& hop : route.hops) text += fmt::format(" nexthop via {} weight {}", format_address(hop.gateway), hop.weight);
    for (auto const& [name, kind] : route_kinds)
        if (kind == route.kind && kind != RouteKind::unicast) text.insert(0, std::string(name) + " ");
    if (route.link != 0) text += " dev " + link_name(route.link);
    if (route.source) text += " src " + format_address(*route.source);
    return text;
}

}  // namespace clusterd::net
