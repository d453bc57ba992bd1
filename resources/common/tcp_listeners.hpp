// The listening TCP sockets. Reading /proc/net/tcp instead would make the kernel walk its whole table of connections.
#pragma once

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

}  // namespace clusterd
