// Tests whether a TCP port accepts connections, without making one that its server would see and log.
#pragma once

#include "clusterd/platform/net/connection.hpp"
#include "clusterd/platform/os/unique_fd.hpp"

#include <netinet/in.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <cerrno>

namespace clusterd {

// Returns 0 or the errno. The kernel holds back the last packet of the handshake, and sends a reset in its place.
inline int try_half_open(UniqueFd const& socket, Endpoint const& to, Instant deadline) {
    int const yes = 1;
    linger const at_once{.l_onoff = 1, .l_linger = 0};
    ::setsockopt(socket.get(), IPPROTO_TCP, TCP_DEFER_ACCEPT, &yes, sizeof yes);
    ::setsockopt(socket.get(), SOL_SOCKET, SO_LINGER, &at_once, sizeof at_once);
    if (::connect(socket.get(), reinterpret_cast<sockaddr const*>(&to.address), to.size) == 0) return 0;
    if (errno != EINPROGRESS) return errno;
    if (!wait_for(socket.get(), POLLOUT, deadline)) return ETIMEDOUT;
    int error = 0;
    socklen_t size = sizeof error;
    ::getsockopt(socket.get(), SOL_SOCKET, SO_ERROR, &error, &size);
    return error;
}

inline int try_half_open(Endpoint const& to, Instant deadline) {
    UniqueFd const socket(::socket(to.address.ss_family, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0));
    return socket ? try_half_open(socket, to, deadline) : errno;
}

}  // namespace clusterd
