// See kernel_tables.hpp.
#include "clusterd/features/standby/job/clients/kernel_tables.hpp"

#include "clusterd/platform/net/netlink_monitor.hpp"
#include "clusterd/platform/net/netlink_request.hpp"
#include "clusterd/platform/net/routes.hpp"

#include <linux/genetlink.h>
#include <linux/inet_diag.h>
#include <linux/sock_diag.h>
#include <linux/tcp_metrics.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <netlink/attr.h>
#include <algorithm>
#include <array>
#include <cstring>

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

// Java, for one, listens on an IPv4 address through an IPv6 socket.
IpAddress address_of_socket(KernelMessage<inet_diag_msg> socket, __be32 const* words) {
    bool const mapped = socket->idiag_family == AF_INET6 && words[0] == 0 && words[1] == 0 && words[2] == htonl(0xffff);
    IpAddress address{.v6 = socket->idiag_family == AF_INET6 && !mapped};
    std::memcpy(address.bytes.data(), &words[mapped ? 3 : 0], address.v6 ? 16 : 4);
    return address;
}

}  // namespace

bool ListeningSocket::accepts_on(IpAddress const& wanted) const {
    if (address.bytes != IpAddress().bytes) return address == wanted;
    return address.v6 == wanted.v6 || (address.v6 && !v6_only);
}

std::vector<ListeningSocket> listening_sockets(bool udp) {
    std::vector<ListeningSocket> sockets;
    for (int const family : {AF_INET, AF_INET6}) {
        inet_diag_req_v2 request{};
        request.sdiag_family = static_cast<std::uint8_t>(family);
        request.sdiag_protocol = udp ? IPPROTO_UDP : IPPROTO_TCP;
        request.idiag_states = 1U << (udp ? TCP_CLOSE : TCP_LISTEN);
        ask_kernel<inet_diag_msg>(
            NETLINK_SOCK_DIAG, SOCK_DIAG_BY_FAMILY, NLM_F_DUMP, request, [&](KernelMessage<inet_diag_msg> socket) {
                sockets.push_back({address_of_socket(socket, socket->id.idiag_src), ntohs(socket->id.idiag_sport),
                                   socket.attribute<std::uint8_t>(INET_DIAG_SKV6ONLY).value_or(0) != 0,
                                   socket.attribute<std::uint64_t>(INET_DIAG_CGROUP_ID).value_or(0), socket->idiag_inode});
            });
    }
    return sockets;
}

// The kernel leaves out the clients' connections to low ports, of which there may be very many.
std::vector<OpenedConnection> opened_connections(std::vector<ListeningSocket> const& listening, bool with_ended) {
    constexpr std::size_t most_connections = 4096;
    constexpr unsigned short lowest_source_port = 10000;
    std::array<inet_diag_bc_op, 2> const filter{{{INET_DIAG_BC_S_GE, 8, 12}, {0, 0, lowest_source_port}}};
    std::vector<OpenedConnection> connections;
    auto const take = [&](KernelMessage<inet_diag_msg> socket) {
        if (connections.size() < most_connections &&
            std::ranges::count(listening, ntohs(socket->id.idiag_sport), &ListeningSocket::port) == 0)
            connections.push_back({address_of_socket(socket, socket->id.idiag_dst), ntohs(socket->id.idiag_dport),
                                   socket.attribute<std::uint64_t>(INET_DIAG_CGROUP_ID).value_or(0)});
    };
    for (int const family : {AF_INET, AF_INET6}) {
        inet_diag_req_v2 request{};
        request.sdiag_family = static_cast<std::uint8_t>(family);
        request.sdiag_protocol = IPPROTO_TCP;
        request.idiag_states = 1U << TCP_ESTABLISHED | (with_ended ? 1U << TCP_TIME_WAIT : 0U);
        ask_kernel<inet_diag_msg>(NETLINK_SOCK_DIAG, SOCK_DIAG_BY_FAMILY, NLM_F_DUMP, request, take,
                                  {{INET_DIAG_REQ_BYTECODE, {reinterpret_cast<char const*>(filter.data()), sizeof filter}}});
    }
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
