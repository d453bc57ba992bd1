// The kernel's tables of TCP and UDP sockets. All functions that read them block.
#pragma once

#include "config/text/values.hpp"

#include <netinet/tcp.h>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <vector>

namespace clusterd::net {

struct SocketEntry {
    int state = 0;  // Such as TCP_LISTEN. A UDP socket without a peer has TCP_CLOSE.
    IpAddress address = {};
    int port = 0;
    IpAddress peer = {};
    int peer_port = 0;
    std::uint32_t inode = 0;  // It is 0 if no process has the socket, as before accept().

    // The tables in /proc lack the rest.
    bool v6_only = false;
    std::uint64_t cgroup = 0;  // The inode of the cgroup's directory. It is 0 before Linux 5.8, and after the connection's end.
    std::uint64_t cookie = 0;  // No other socket ever has the same.
    std::int64_t expires_ms = 0;
    std::uint32_t unread = 0;                       // Bytes, or for a listening socket the connections that have not been accepted.
    std::optional<std::int64_t> last_sent_ms = {};  // How long ago it has sent data. See SocketQuery::with_last_sent.

    bool has_wildcard_address() const { return address.bytes == IpAddress().bytes; }
    bool accepts_on(IpAddress const& wanted) const;
};

// The kernel applies these filters, so a query stays cheap on a machine with very many connections.
struct SocketQuery {
    bool udp = false;
    std::uint32_t states = 0;       // One bit for each, such as 1U << TCP_LISTEN.
    int port = 0;                   // The local one, or 0 for any.
    std::uint16_t lowest_port = 0;  // Also a local one.
    bool with_last_sent = false;
};

// These two find nothing if the kernel lacks the module tcp_diag or udp_diag.
void for_each_socket(SocketQuery const& query, std::function<void(SocketEntry const&)> const& each);
std::vector<SocketEntry> listening_sockets(bool udp = false);

// All sockets in the network namespace of a process, from /proc. This needs no module, but the kernel walks its whole table of
// connections, so it is too slow for polling.
std::vector<SocketEntry> sockets_seen_by(std::string const& process, bool udp = false);
// One line of such a table. The heading gives no result.
std::optional<SocketEntry> parse_socket_row(std::string_view row);

// `words` are the 4 or 16 bytes that the kernel reports. An IPv4 address that is mapped into IPv6 becomes an IPv4 address: Java,
// for one, uses IPv6 sockets for IPv4.
IpAddress socket_address(bool v6, void const* words);

}  // namespace clusterd::net
