#include "clusterd/features/standby/job/clients/kernel_tables.hpp"

#include "clusterd/platform/net/netlink_monitor.hpp"
#include "clusterd/platform/net/netlink_request.hpp"
#include "clusterd/platform/net/routes.hpp"

#include <linux/genetlink.h>
#include <linux/tcp_metrics.h>
#include <netinet/in.h>
#include <netlink/attr.h>
#include <algorithm>

namespace clusterd::clients {
namespace {

template <class Header>
struct KernelMessage {
    nlmsghdr* message;

    Header const* operator->() const { return static_cast<Header const*>(nlmsg_data(message)); }

    // A shorter attribute is padded with zeros.
    template <class Value>
    std::optional<Value> attribute(int type) const {
        nlattr const* const found = nlmsg_find_attr(message, sizeof(Header), type);
        if (found == nullptr) return std::nullopt;
        Value value{};
        nla_memcpy(&value, found, sizeof value);
        return value;
    }

    std::optional<IpAddress> address(int type, int family) const {
        auto const bytes = attribute<decltype(IpAddress::bytes)>(type);
        return bytes ? std::optional(IpAddress{family == AF_INET6, *bytes}) : std::nullopt;
    }
};

using RequestAttributes = std::map<int, std::string_view>;

std::string_view attribute_bytes(IpAddress const& address) {
    return {reinterpret_cast<char const*>(address.bytes.data()), address.v6 ? 16U : 4U};
}

// Returns the errno if the kernel has refused.
template <class Header, class Request>
int ask_kernel(int protocol, int type, int flags, Request request, std::function<void(KernelMessage<Header>)> const& each,
               RequestAttributes const& attributes = {}) {
    net::NetlinkMessage const message(nlmsg_alloc_simple(type, flags));
    if (!message || nlmsg_append(message.get(), &request, sizeof request, NLMSG_ALIGNTO) < 0) return 0;
    for (auto const& [name, bytes] : attributes) nla_put(message.get(), name, static_cast<int>(bytes.size()), bytes.data());
    auto const error = net::send_request(protocol, message.get(), [&each](nlmsghdr* response) {
        if (nlmsg_valid_hdr(response, sizeof(Header)) != 0) each({response});
    });
    return error ? *error : 0;
}

template <class Value>
std::optional<Value> link_attribute(int link, int type) {
    ifinfomsg request{};
    request.ifi_index = link;
    std::optional<Value> value;
    ask_kernel<ifinfomsg>(NETLINK_ROUTE, RTM_GETLINK, 0, request,
                          [&](KernelMessage<ifinfomsg> found) { value = found.attribute<Value>(type); });
    return value;
}

}  // namespace

// The kernel leaves out the clients' connections to low ports, of which there may be very many.
std::vector<net::SocketEntry> opened_connections(std::vector<net::SocketEntry> const& listening, bool with_ended) {
    constexpr std::size_t most_connections = 4096;
    std::uint32_t const states = 1U << TCP_ESTABLISHED | (with_ended ? 1U << TCP_TIME_WAIT : 0U);
    std::vector<net::SocketEntry> connections;
    net::for_each_socket({.states = states, .lowest_port = 10000}, [&](net::SocketEntry const& socket) {
        if (connections.size() < most_connections && std::ranges::count(listening, socket.port, &net::SocketEntry::port) == 0)
            connections.push_back(socket);
    });
    return connections;
}

std::optional<std::vector<KernelRoute>> kernel_routes() {
    auto monitor = net::NetlinkMonitor::open({});
    if (!monitor || !monitor->request_dump(RTM_GETROUTE)) return std::nullopt;
    std::vector<KernelRoute> routes;
    bool complete = false;
    (void)monitor->receive([&](nlmsghdr const& message) {
        complete = message.nlmsg_type == NLMSG_DONE;
        if (message.nlmsg_type != RTM_NEWROUTE || nlmsg_valid_hdr(&message, sizeof(rtmsg)) == 0) return;
        KernelMessage<rtmsg> const route{const_cast<nlmsghdr*>(&message)};
        int const family = route->rtm_family;
        bool const discards = route->rtm_type >= RTN_BLACKHOLE && route->rtm_type <= RTN_PROHIBIT;
        if ((family != AF_INET && family != AF_INET6) || (route->rtm_type != RTN_UNICAST && !discards)) return;
        if ((route->rtm_flags & RTM_F_CLONED) != 0) return;
        routes.push_back({.to = {route.address(RTA_DST, family).value_or(IpAddress{.v6 = family == AF_INET6}), route->rtm_dst_len},
                          .gateway = route.address(RTA_GATEWAY, family),
                          .link = route.attribute<int>(RTA_OIF).value_or(0),
                          .discards = discards,
                          .in_main_table = route->rtm_table == RT_TABLE_MAIN,
                          .of_cluster = route->rtm_protocol == net::route_protocol});
    });
    if (!complete) return std::nullopt;
    return routes;
}

ChosenRoute chosen_route(IpAddress const& from, IpAddress const& to) {
    rtmsg request{};
    request.rtm_family = to.v6 ? AF_INET6 : AF_INET;
    request.rtm_src_len = request.rtm_dst_len = to.v6 ? 128 : 32;
    request.rtm_flags = to.v6 ? RTM_F_FIB_MATCH : RTM_F_FIB_MATCH | RTM_F_LOOKUP_TABLE;
    ChosenRoute chosen;
    auto const take = [&](KernelMessage<rtmsg> route) {
        chosen.to = {route.address(RTA_DST, route->rtm_family).value_or(IpAddress{.v6 = to.v6}), route->rtm_dst_len};
        chosen.gateway = route.address(RTA_GATEWAY, route->rtm_family);
        chosen.link = route.attribute<int>(RTA_OIF).value_or(0);
        if (route->rtm_table != RT_TABLE_MAIN) chosen.table = route.attribute<std::uint32_t>(RTA_TABLE).value_or(0);
        chosen.is_static = route->rtm_protocol <= RTPROT_STATIC;
    };
    chosen.error = ask_kernel<rtmsg>(NETLINK_ROUTE, RTM_GETROUTE, 0, request, take,
                                     {{RTA_SRC, attribute_bytes(from)}, {RTA_DST, attribute_bytes(to)}});
    return chosen;
}

void each_past_connection(std::function<void(IpAddress const& local, IpAddress const& remote)> const& each) {
    std::optional<std::uint16_t> family;
    auto const take_family = [&family](KernelMessage<genlmsghdr> found) {
        family = found.attribute<std::uint16_t>(CTRL_ATTR_FAMILY_ID);
    };
    std::string const name = std::string(TCP_METRICS_GENL_NAME) + '\0';
    ask_kernel<genlmsghdr>(NETLINK_GENERIC, GENL_ID_CTRL, 0, genlmsghdr{CTRL_CMD_GETFAMILY, 1, 0}, take_family,
                           {{CTRL_ATTR_FAMILY_NAME, name}});
    auto const take = [&each](KernelMessage<genlmsghdr> entry) {
        auto local = entry.address(TCP_METRICS_ATTR_SADDR_IPV4, AF_INET);
        auto remote = entry.address(TCP_METRICS_ATTR_ADDR_IPV4, AF_INET);
        if (!local) local = entry.address(TCP_METRICS_ATTR_SADDR_IPV6, AF_INET6);
        if (!remote) remote = entry.address(TCP_METRICS_ATTR_ADDR_IPV6, AF_INET6);
        if (local && remote) each(*local, *remote);
    };
    if (family) ask_kernel<genlmsghdr>(NETLINK_GENERIC, *family, NLM_F_DUMP, genlmsghdr{TCP_METRICS_CMD_GET, 1, 0}, take);
}

NeighbourTable neighbour_table(bool only_permanent) {
    NeighbourTable table;
    ask_kernel<ndmsg>(NETLINK_ROUTE, RTM_GETNEIGH, NLM_F_DUMP, ndmsg{}, [&](KernelMessage<ndmsg> entry) {
        if (only_permanent && (entry->ndm_state & NUD_PERMANENT) == 0) return;
        if (auto const address = entry.address(NDA_DST, entry->ndm_family))
            table[{entry->ndm_ifindex, *address}] = entry.attribute<net::Mac>(NDA_LLADDR);
    });
    return table;
}

std::optional<std::uint32_t> carrier_drops(int link) {
    return link_attribute<std::uint32_t>(link, IFLA_CARRIER_DOWN_COUNT);
}

bool has_received_packets(int link) {
    auto const counters = link_attribute<rtnl_link_stats64>(link, IFLA_STATS64);
    return counters && counters->rx_packets > 0;
}

}  // namespace clusterd::clients
