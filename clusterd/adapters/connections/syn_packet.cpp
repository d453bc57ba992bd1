// Reads a held packet. See held_syns.hpp.
#include "clusterd/adapters/connections/held_syns.hpp"
#include "clusterd/adapters/connections/tickle.hpp"

#include <netinet/in.h>

#include <algorithm>

namespace clusterd::connections {

std::optional<HeldSyn> read_held_syn(std::span<std::uint8_t const> packet) {
    constexpr std::size_t shortest_header = 20, ipv6_header = 40, checksum_at = 16;
    if (packet.size() < 2 * shortest_header) return std::nullopt;
    auto const word_at = [packet](std::size_t offset) { return std::size_t{packet[offset]} << 8U | packet[offset + 1]; };
    bool const v6 = packet[0] >> 4U == 6;
    std::size_t const header = v6 ? ipv6_header : std::size_t{4} * (packet[0] & 15U);
    std::size_t const size = v6 ? ipv6_header + word_at(4) : word_at(2);
    if (packet[v6 ? 6 : 9] != IPPROTO_TCP || header < shortest_header || size < header + shortest_header || size > packet.size())
        return std::nullopt;
    HeldSyn syn{{.v6 = v6}, {packet.data(), packet.data() + size}};
    IpAddress source{.v6 = v6};
    std::ranges::copy(v6 ? packet.subspan(8, 16) : packet.subspan(12, 4), source.bytes.begin());
    std::ranges::copy(v6 ? packet.subspan(24, 16) : packet.subspan(16, 4), syn.destination.bytes.begin());
    auto const segment = std::span(syn.packet).subspan(header);
    segment[checksum_at] = segment[checksum_at + 1] = 0;
    std::uint16_t const checksum = tcp_checksum(source, syn.destination, segment);
    segment[checksum_at] = static_cast<std::uint8_t>(checksum >> 8U);
    segment[checksum_at + 1] = static_cast<std::uint8_t>(checksum);
    return syn;
}

}  // namespace clusterd::connections
