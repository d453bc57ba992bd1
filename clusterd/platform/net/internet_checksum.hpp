// The checksum of IP, ICMP, TCP and UDP (RFC 1071).
#pragma once

#include <netinet/in.h>
#include <cstdint>
#include <string_view>

namespace clusterd::net {

// The result is in network order.
inline std::uint16_t internet_checksum(std::string_view bytes) {
    std::uint32_t sum = 0;
    for (std::size_t at = 0; at < bytes.size(); ++at)
        sum += std::uint32_t{static_cast<std::uint8_t>(bytes[at])} << (at % 2 == 0 ? 8U : 0U);
    while (sum > UINT16_MAX) sum = (sum & UINT16_MAX) + (sum >> 16U);
    return htons(static_cast<std::uint16_t>(~sum));
}

}  // namespace clusterd::net
