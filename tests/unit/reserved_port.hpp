// Ports for the servers that tests start.
//
// A port that the kernel has chosen and the test has closed again may go to a parallel test, or to any client, before the server
// binds it. These ports are below the kernel's usual range, and an abstract Unix socket reserves each until the process exits.
#pragma once

#include <netinet/in.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include <stdexcept>
#include <string>

namespace clusterd::test {

inline bool port_is_unused(int port, int type) {
    int const fd = ::socket(AF_INET, type | SOCK_CLOEXEC, 0);
    sockaddr_in address{};
    address.sin_family = AF_INET;
    address.sin_port = htons(static_cast<in_port_t>(port));
    bool const unused = ::bind(fd, reinterpret_cast<sockaddr const*>(&address), sizeof address) == 0;
    ::close(fd);
    return unused;
}

inline int reserved_port() {
    constexpr int first = 20000;
    constexpr int count = 10000;
    static int next = ::getpid();
    for (int tried = 0; tried < count; ++tried) {
        int const port = first + next++ % count;
        sockaddr_un name{};
        name.sun_family = AF_UNIX;
        ("clusterd-test-port-" + std::to_string(port)).copy(&name.sun_path[1], sizeof name.sun_path - 1);
        int const reservation = ::socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC, 0);
        bool const reserved = ::bind(reservation, reinterpret_cast<sockaddr const*>(&name), sizeof name) == 0;
        if (reserved && port_is_unused(port, SOCK_STREAM) && port_is_unused(port, SOCK_DGRAM)) return port;
        ::close(reservation);
    }
    throw std::runtime_error("no port is free");
}

}  // namespace clusterd::test
