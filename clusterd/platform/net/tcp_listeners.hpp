// The listening TCP sockets. Reading /proc/net/tcp instead would make the kernel walk its whole table of connections.
#pragma once

#include "config/text/values.hpp"

#include <cstdint>
#include <string>
#include <vector>

namespace clusterd {

struct TcpListener {
    std::string address = {};  // As in /proc/net/tcp or tcp6: hexadecimal words in the host's byte order.
    std::uint16_t port = 0;
    std::uint32_t inode = 0;
};

// Empty if the kernel lacks tcp_diag.
std::vector<TcpListener> list_tcp_listeners();
// Whether a socket is bound to exactly this address, which need not be on this machine.
bool has_tcp_listener(IpAddress const& address, int port);

}  // namespace clusterd
