// See tickle.hpp.
#include "clusterd/adapters/connections/tickle.hpp"

#include "clusterd/adapters/connections/raw_endpoint.hpp"
#include "clusterd/platform/os/unique_fd.hpp"

#include <netinet/in.h>
#include <netinet/ip.h>
#include <netinet/ip6.h>
#include <netinet/tcp.h>
#include <sys/socket.h>

#include <chrono>
#include <cstring>
#include <span>
#include <thread>

namespace clusterd::connections {
namespace {

constexpr std::size_t tickles_per_burst = 256;
constexpr std::uint8_t tickle_hop_limit = 64;
constexpr int tickle_send_buffer = 8 << 20;  // Packets stay in it while their client's MAC address is being resolved.

std::uint32_t sum_of_words(std::span<std::uint8_t const> bytes) {
    std::uint32_t sum = 0;
    for (std::size_t i = 0; i + 1 < bytes.size(); i += 2) sum += static_cast<std::uint32_t>(bytes[i] << 8 | bytes[i + 1]);
    if (bytes.size() % 2 != 0) sum += static_cast<std::uint32_t>(bytes.back() << 8);
    return sum;
}

tcphdr tickle_segment(IpAddress const& address, Connection const& connection) {
    tcphdr segment{};
    segment.th_sport = htons(connection.server_port);
    segment.th_dport = htons(connection.client_port);
    segment.th_off = sizeof segment / 4;
    segment.th_flags = TH_ACK;
    segment.th_win = htons(1024);
    segment.th_sum =
        htons(tcp_checksum(address, connection.client, {reinterpret_cast<std::uint8_t const*>(&segment), sizeof segment}));
    return segment;
}

template <class Header>
std::vector<std::uint8_t> packet_of(Header const& header, tcphdr const& segment) {
    std::vector<std::uint8_t> packet(sizeof header + sizeof segment);
    std::memcpy(packet.data(), &header, sizeof header);
    std::memcpy(packet.data() + sizeof header, &segment, sizeof segment);
    return packet;
}

}  // namespace

// The unused bytes of an IPv4 address are zero, so the pseudo-headers of both families have the same sum.
std::uint16_t tcp_checksum(IpAddress const& source, IpAddress const& destination, std::span<std::uint8_t const> segment) {
    std::size_t sum =
        segment.size() + IPPROTO_TCP + sum_of_words(source.bytes) + sum_of_words(destination.bytes) + sum_of_words(segment);
    while (sum > 0xffff) sum = (sum & 0xffff) + (sum >> 16);
    return static_cast<std::uint16_t>(~sum);
}

std::vector<std::uint8_t> tickle_packet(IpAddress const& address, Connection const& connection) {
    tcphdr const segment = tickle_segment(address, connection);
    if (address.v6) {
        ip6_hdr header{};
        header.ip6_flow = htonl(6U << 28);
        header.ip6_plen = htons(sizeof segment);
        header.ip6_nxt = IPPROTO_TCP;
        header.ip6_hlim = tickle_hop_limit;
        std::memcpy(&header.ip6_src, address.bytes.data(), sizeof header.ip6_src);
        std::memcpy(&header.ip6_dst, connection.client.bytes.data(), sizeof header.ip6_dst);
        return packet_of(header, segment);
    }
    iphdr header{};  // The kernel fills in the identification and the checksum.
    header.version = 4;
    header.ihl = sizeof header / 4;
    header.tot_len = htons(sizeof header + sizeof segment);
    header.ttl = tickle_hop_limit;
    header.protocol = IPPROTO_TCP;
    std::memcpy(&header.saddr, address.bytes.data(), sizeof header.saddr);
    std::memcpy(&header.daddr, connection.client.bytes.data(), sizeof header.daddr);
    return packet_of(header, segment);
}

// A packet that cannot be sent is left to the next round.
Result<Done> send_tickles(IpAddress const& address, std::vector<Connection> const& connections) {
    if (connections.empty()) return Done{};
    UniqueFd const raw(::socket(address.v6 ? AF_INET6 : AF_INET, SOCK_RAW | SOCK_CLOEXEC | SOCK_NONBLOCK, IPPROTO_RAW));
    if (!raw) return Error{std::string("cannot open a raw socket: ") + std::strerror(errno)};
    (void)::setsockopt(raw.get(), SOL_SOCKET, SO_SNDBUFFORCE, &tickle_send_buffer, sizeof tickle_send_buffer);
    // Routing rules see the bound address. The call fails if the address has left this node again.
    RawEndpoint const source(address);
    if (::bind(raw.get(), source.get(), source.size) != 0) return Done{};
    std::size_t sent = 0;
    for (Connection const& connection : connections) {
        std::vector<std::uint8_t> const packet = tickle_packet(address, connection);
        RawEndpoint const client(connection.client);
        (void)::sendto(raw.get(), packet.data(), packet.size(), 0, client.get(), client.size);
        if (++sent % tickles_per_burst == 0) std::this_thread::sleep_for(std::chrono::milliseconds(1));
    }
    return Done{};
}

}  // namespace clusterd::connections
