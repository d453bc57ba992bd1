// See tcp_listeners.hpp.
#include "clusterd/platform/net/tcp_listeners.hpp"

#include "clusterd/platform/net/netlink_request.hpp"

#include <fmt/format.h>

#include <linux/inet_diag.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <algorithm>
#include <cstring>

namespace clusterd {

std::vector<TcpListener> list_tcp_listeners() {
    inet_diag_req request{};
    request.idiag_states = 1U << TCP_LISTEN;
    net::NetlinkMessage const message(nlmsg_alloc_simple(TCPDIAG_GETSOCK, NLM_F_DUMP));
    if (!message || nlmsg_append(message.get(), &request, sizeof request, NLMSG_ALIGNTO) < 0) return {};
    std::vector<TcpListener> listeners;
    (void)net::send_request(NETLINK_SOCK_DIAG, message.get(), [&listeners](nlmsghdr* response) {
        if (nlmsg_valid_hdr(response, sizeof(inet_diag_msg)) == 0) return;
        auto const& entry = *static_cast<inet_diag_msg const*>(nlmsg_data(response));
        std::string address;
        for (int word = 0; word < (entry.idiag_family == AF_INET6 ? 4 : 1); ++word)
            address += fmt::format("{:08X}", entry.id.idiag_src[word]);
        listeners.push_back({address, ntohs(entry.id.idiag_sport), entry.idiag_inode});
    });
    return listeners;
}

bool has_tcp_listener(IpAddress const& address, int port) {
    std::string words;
    for (std::size_t offset = 0; offset < (address.v6 ? 16U : 4U); offset += 4) {
        std::uint32_t word = 0;
        std::memcpy(&word, address.bytes.data() + offset, sizeof word);
        words += fmt::format("{:08X}", word);
    }
    return std::ranges::any_of(list_tcp_listeners(),
                               [&](TcpListener const& each) { return each.port == port && each.address == words; });
}

}  // namespace clusterd
