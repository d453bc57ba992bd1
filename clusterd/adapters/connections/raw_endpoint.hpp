// An IP address in the form that a raw socket takes.
#pragma once

#include "clusterd/adapters/connections/connection_list.hpp"

#include <netinet/in.h>
#include <sys/socket.h>
#include <cstring>

namespace clusterd::connections {

struct RawEndpoint {
    explicit RawEndpoint(IpAddress const& address) : size(address.v6 ? sizeof v6 : sizeof v4) {
        if (address.v6) {
            v6 = {.sin6_family = AF_INET6};
            std::memcpy(&v6.sin6_addr, address.bytes.data(), sizeof v6.sin6_addr);
        } else {
            v4 = {.sin_family = AF_INET};
            std::memcpy(&v4.sin_addr, address.bytes.data(), sizeof v4.sin_addr);
        }
    }
    sockaddr const* get() const { return reinterpret_cast<sockaddr const*>(&v6); }

    union {
        sockaddr_in v4;
        sockaddr_in6 v6;
    };
    socklen_t size;
};

}  // namespace clusterd::connections
