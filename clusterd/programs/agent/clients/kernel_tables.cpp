// See kernel_tables.hpp.
#include "clusterd/programs/agent/clients/kernel_tables.hpp"

#include "clusterd/platform/net/netlink_monitor.hpp"
#include "clusterd/platform/net/netlink_request.hpp"
#include "clusterd/platform/net/routes.hpp"

#include <linux/inet_diag.h>
#include <linux/sock_diag.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <netlink/attr.h>
#include <algorithm>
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

template <class Header, class Request>
void ask_kernel(int protocol, int type, int flags, Request request, std::function<void(KernelMessage<Header>)> const& each) {
    net::NetlinkMessage const message(nlmsg_alloc_simple(type, flags));
    if (!message || nlmsg_append(message.get(), &request, sizeof request, NLMSG_ALIGNTO) < 0) return;
    (void)net::send_request(protocol, message.get(), [&each](nlmsghdr* response) {
        if (nlmsg_valid_hdr(response, sizeof(Header)) != 0) each({response});
    });
}

// Java, for one, listens on an IPv4 address through an IPv6 socket.
IpAddress listening_address(KernelMessage<inet_diag_msg> socket) {
    auto const& words = socket->id.idiag_src;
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
        ask_kernel<inet_diag_msg>(NETLINK_SOCK_DIAG, SOCK_DIAG_BY_FAMILY, NLM_F_DUMP, request,
                                  [&](KernelMessage<inet_diag_msg> socket) {
                                      sockets.push_back({listening_address(socket), ntohs(socket->id.idiag_sport),
                                                         socket.attribute<std::uint8_t>(INET_DIAG_SKV6ONLY).value_or(0) != 0,
                                                         socket.attribute<std::uint64_t>(INET_DIAG_CGROUP_ID).value_or(0)});
                                  });
    }
    return sockets;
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

NeighbourTable neighbour_table() {
    NeighbourTable table;
    ask_kernel<ndmsg>(NETLINK_ROUTE, RTM_GETNEIGH, NLM_F_DUMP, ndmsg{}, [&table](KernelMessage<ndmsg> entry) {
        if (auto const address = entry.address(NDA_DST, entry->ndm_family))
            table[{entry->ndm_ifindex, *address}] = entry.attribute<net::Mac>(NDA_LLADDR);
    });
    return table;
}

std::optional<std::uint32_t> carrier_drops(int link) {
    ifinfomsg request{};
    request.ifi_index = link;
    std::optional<std::uint32_t> drops;
    ask_kernel<ifinfomsg>(NETLINK_ROUTE, RTM_GETLINK, 0, request, [&drops](KernelMessage<ifinfomsg> found) {
        drops = found.attribute<std::uint32_t>(IFLA_CARRIER_DOWN_COUNT);
    });
    return drops;
}

}  // namespace clusterd::clients
