// See sockets.hpp.
#include "clusterd/platform/net/sockets.hpp"

#include "clusterd/platform/net/netlink_request.hpp"

#include <linux/inet_diag.h>
#include <linux/sock_diag.h>
#include <netinet/in.h>
#include <netlink/attr.h>
#include <algorithm>
#include <array>
#include <cstdlib>
#include <fstream>

namespace clusterd::net {
namespace {

// A missing or shorter attribute is padded with zeros.
template <class Value>
Value socket_attribute(nlmsghdr* message, int type) {
    Value value{};
    if (nlattr const* const found = nlmsg_find_attr(message, sizeof(inet_diag_msg), type)) nla_memcpy(&value, found, sizeof value);
    return value;
}

// The C library's tcp_info ends before these members.
struct LongTcpInfo {
    tcp_info basic;
    std::uint64_t pacing_rate, max_pacing_rate, bytes_acked;
};

SocketEntry socket_in(nlmsghdr* message) {
    auto const& found = *static_cast<inet_diag_msg const*>(nlmsg_data(message));
    bool const v6 = found.idiag_family == AF_INET6;
    SocketEntry entry{.state = found.idiag_state,
                      .address = socket_address(v6, found.id.idiag_src),
                      .port = ntohs(found.id.idiag_sport),
                      .peer = socket_address(v6, found.id.idiag_dst),
                      .peer_port = ntohs(found.id.idiag_dport),
                      .inode = found.idiag_inode,
                      .v6_only = socket_attribute<std::uint8_t>(message, INET_DIAG_SKV6ONLY) != 0,
                      .cgroup = socket_attribute<std::uint64_t>(message, INET_DIAG_CGROUP_ID),
                      .cookie = std::uint64_t{found.id.idiag_cookie[1]} << 32U | found.id.idiag_cookie[0],
                      .expires_ms = found.idiag_expires,
                      .unread = found.idiag_rqueue};
    // Of a connection that has not sent anything, the kernel reports the age instead. It has no ACK for data then either.
    if (auto const info = socket_attribute<LongTcpInfo>(message, INET_DIAG_INFO); info.bytes_acked > 1)
        entry.last_sent_ms = info.basic.tcpi_last_data_sent;
    return entry;
}

// The text is ADDRESS:PORT in hexadecimal, with the address in 32-bit words of the machine's byte order.
bool parse_socket_end(std::string const& text, IpAddress& address, int& port) {
    std::size_t const colon = text.find(':');
    if (colon != 8 && colon != 32) return false;
    std::array<std::uint32_t, 4> words{};
    for (std::size_t word = 0; word < colon / 8; ++word)
        words[word] = static_cast<std::uint32_t>(std::strtoul(text.substr(8 * word, 8).c_str(), nullptr, 16));
    address = socket_address(colon == 32, words.data());
    port = static_cast<int>(std::strtol(text.c_str() + colon + 1, nullptr, 16));
    return true;
}

}  // namespace

bool SocketEntry::accepts_on(IpAddress const& wanted) const {
    if (!has_wildcard_address()) return address == wanted;
    return address.v6 == wanted.v6 || (address.v6 && !v6_only);
}

void for_each_socket(SocketQuery const& query, std::function<void(SocketEntry const&)> const& each) {
    std::array<inet_diag_bc_op, 2> const filter{{{INET_DIAG_BC_S_GE, 8, 12}, {0, 0, query.lowest_port}}};
    for (int const family : {AF_INET, AF_INET6}) {
        inet_diag_req_v2 request{};
        request.sdiag_family = static_cast<std::uint8_t>(family);
        request.sdiag_protocol = query.udp ? IPPROTO_UDP : IPPROTO_TCP;
        if (query.with_last_sent) request.idiag_ext = 1U << (INET_DIAG_INFO - 1U);
        request.idiag_states = query.states;
        request.id.idiag_sport = htons(static_cast<std::uint16_t>(query.port));
        NetlinkMessage const message(nlmsg_alloc_simple(SOCK_DIAG_BY_FAMILY, NLM_F_DUMP));
        if (!message || nlmsg_append(message.get(), &request, sizeof request, NLMSG_ALIGNTO) < 0) return;
        if (query.lowest_port != 0) nla_put(message.get(), INET_DIAG_REQ_BYTECODE, sizeof filter, filter.data());
        (void)send_request(NETLINK_SOCK_DIAG, message.get(), [&each](nlmsghdr* response) {
            if (nlmsg_valid_hdr(response, sizeof(inet_diag_msg)) != 0) each(socket_in(response));
        });
    }
}

std::vector<SocketEntry> listening_sockets(bool udp) {
    std::vector<SocketEntry> sockets;
    for_each_socket({.udp = udp, .states = 1U << (udp ? TCP_CLOSE : TCP_LISTEN)},
                    [&sockets](SocketEntry const& each) { sockets.push_back(each); });
    return sockets;
}

std::vector<SocketEntry> sockets_seen_by(std::string const& process, bool udp) {
    std::vector<SocketEntry> sockets;
    for (char const* const version : {"", "6"}) {
        std::ifstream table("/proc/" + process + (udp ? "/net/udp" : "/net/tcp") + version);
        for (std::string row; std::getline(table, row);)
            if (auto const entry = parse_socket_row(row)) sockets.push_back(*entry);
    }
    return sockets;
}

// A row is "NUMBER LOCAL PEER STATE ...", and its tenth word is the inode.
std::optional<SocketEntry> parse_socket_row(std::string_view row) {
    auto const words = split_blanks(row);
    SocketEntry entry;
    if (words.size() < 10 || !parse_socket_end(words[1], entry.address, entry.port) ||
        !parse_socket_end(words[2], entry.peer, entry.peer_port))
        return std::nullopt;
    entry.state = static_cast<int>(std::strtol(words[3].c_str(), nullptr, 16));
    entry.inode = static_cast<std::uint32_t>(std::strtoul(words[9].c_str(), nullptr, 10));
    return entry;
}

IpAddress socket_address(bool v6, void const* words) {
    constexpr std::array<std::uint8_t, 12> mapped{0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0xff, 0xff};
    auto const* const bytes = static_cast<std::uint8_t const*>(words);
    bool const is_mapped = v6 && std::equal(mapped.begin(), mapped.end(), bytes);
    IpAddress address{.v6 = v6 && !is_mapped};
    std::copy_n(is_mapped ? bytes + mapped.size() : bytes, address.v6 ? 16 : 4, address.bytes.begin());
    return address;
}

}  // namespace clusterd::net
