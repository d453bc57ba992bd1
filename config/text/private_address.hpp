// Tells the addresses of a site's own networks from those of the Internet.
#pragma once

#include "config/text/values.hpp"

namespace clusterd {

inline bool is_private_address(IpAddress const& address) {
    unsigned const first = address.bytes[0];
    unsigned const second = address.bytes[1];
    if (address.v6) return first == 0xfd;
    return first == 10 || (first == 172 && second / 16 == 1) || (first == 192 && second == 168) ||
           (first == 100 && second / 64 == 1);
}

}  // namespace clusterd
