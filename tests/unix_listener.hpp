// For the child process of a test that needs a mount to be busy with nothing but a socket.
#pragma once

#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>
#include <string>

namespace clusterd {

inline void bind_socket_or_exit(std::string const& path) {
    sockaddr_un address{};
    address.sun_family = AF_UNIX;
    path.copy(address.sun_path, sizeof address.sun_path - 1);
    int const listener = ::socket(AF_UNIX, SOCK_DGRAM, 0);
    if (listener < 0 || ::bind(listener, reinterpret_cast<sockaddr const*>(&address), sizeof address) != 0) _exit(1);
}

}  // namespace clusterd
