#include "clusterd/features/standby/job/firewall/probe_packet.hpp"

#include "clusterd/platform/net/internet_checksum.hpp"

#include <netinet/ip.h>
#include <netinet/ip6.h>
#include <netinet/tcp.h>
#include <netinet/udp.h>
#include <cstring>

namespace clusterd::firewalls {
namespace {

constexpr std::uint8_t probe_hops = 64;

template <class Header>
std::string bytes_of_header(Header const& header) {
    return {reinterpret_cast<char const*>(&header), sizeof header};
}

std::string bytes_of_address(IpAddress const& address) {
    return {address.bytes.begin(), address.bytes.begin() + (address.v6 ? 16 : 4)};
}

std::string segment_of(ProbePacket const& probe) {
    auto const sum = [&probe](auto const& header, std::uint16_t protocol) {
        return net::internet_checksum(bytes_of_address(probe.from) + bytes_of_address(probe.to) + bytes_of_header(htons(protocol)) +
                                      bytes_of_header(htons(sizeof header)) + bytes_of_header(header));
    };
    if (probe.udp) {
        udphdr datagram{};
        datagram.uh_sport = htons(probe.from_port);
        datagram.uh_dport = htons(probe.to_port);
        datagram.uh_ulen = htons(sizeof datagram);
        datagram.uh_sum = sum(datagram, IPPROTO_UDP);
        if (datagram.uh_sum == 0) datagram.uh_sum = UINT16_MAX;  // Zero would say that there is no checksum.
        return bytes_of_header(datagram);
    }
    tcphdr syn{};
    syn.th_sport = htons(probe.from_port);
    syn.th_dport = htons(probe.to_port);
    syn.th_seq = htonl(1);
    syn.th_off = sizeof syn / 4;
    syn.th_flags = TH_SYN;
    syn.th_win = htons(64240);
    syn.th_sum = sum(syn, IPPROTO_TCP);
    return bytes_of_header(syn);
}

}  // namespace

std::string ProbePacket::bytes() const {
    std::string const segment = segment_of(*this);
    std::uint8_t const protocol = udp ? IPPROTO_UDP : IPPROTO_TCP;
    if (to.v6) {
        ip6_hdr header{};
        header.ip6_vfc = 6U << 4U;
        header.ip6_plen = htons(static_cast<std::uint16_t>(segment.size()));
        header.ip6_nxt = protocol;
        header.ip6_hlim = probe_hops;
        std::memcpy(&header.ip6_src, from.bytes.data(), sizeof header.ip6_src);
        std::memcpy(&header.ip6_dst, to.bytes.data(), sizeof header.ip6_dst);
        return bytes_of_header(header) + segment;
    }
    iphdr header{};
    header.version = IPVERSION;
    header.ihl = sizeof header / 4;
    header.tot_len = htons(static_cast<std::uint16_t>(sizeof header + segment.size()));
    header.ttl = probe_hops;
    header.protocol = protocol;
    std::memcpy(&header.saddr, from.bytes.data(), sizeof header.saddr);
    std::memcpy(&header.daddr, to.bytes.data(), sizeof header.daddr);
    header.check = net::internet_checksum(bytes_of_header(header));
    return bytes_of_header(header) + segment;
}

bool ProbePacket::is_admitted_by(std::string_view packet) const {
    std::size_t const start = to.v6 ? sizeof(ip6_hdr) : sizeof(iphdr);
    if (packet.size() < start + sizeof(udphdr) || (static_cast<std::uint8_t>(packet[0]) >> 4U == 6) != to.v6) return false;
    if (packet[to.v6 ? offsetof(ip6_hdr, ip6_nxt) : offsetof(iphdr, protocol)] != (udp ? IPPROTO_UDP : IPPROTO_TCP)) return false;
    tcphdr header{};  // A datagram has its ports in the same place.
    packet.copy(reinterpret_cast<char*>(&header), sizeof header, start);
    if (ntohs(header.th_sport) == from_port) return udp || header.th_flags == TH_SYN;
    return !udp && ntohs(header.th_dport) == from_port && header.th_flags == (TH_SYN | TH_ACK);
}

}  // namespace clusterd::firewalls
