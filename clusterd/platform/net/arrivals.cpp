#include "clusterd/platform/net/arrivals.hpp"

#include "clusterd/platform/net/neighbours.hpp"

#include <arpa/inet.h>
#include <linux/filter.h>
#include <linux/if_ether.h>
#include <linux/if_packet.h>
#include <sys/socket.h>

#include <cstring>

namespace clusterd::net {
namespace {

constexpr sock_filter reject_arrival{BPF_RET | BPF_K, 0, 0, 0}, accept_arrival{BPF_RET | BPF_K, 0, 0, 1};
constexpr int most_queued_arrivals = 64;  // The smallest receive buffer holds fewer.

sock_filter load_packet_fact(int fact) {
    return {BPF_LD | BPF_W | BPF_ABS, 0, 0, static_cast<std::uint32_t>(SKF_AD_OFF + fact)};
}

// It compares the last four bytes of the destination.
std::vector<sock_filter> destination_filter(bool v6, std::vector<IpAddress> const& own_addresses) {
    std::vector<sock_filter> code{{BPF_LD | BPF_W | BPF_ABS, 0, 0, v6 ? 36U : 16U}};
    for (IpAddress const& address : own_addresses) {
        if (address.v6 != v6) continue;
        std::uint32_t end = 0;
        std::memcpy(&end, address.bytes.data() + (v6 ? 12 : 0), sizeof end);
        code.insert(code.end(), {{BPF_JMP | BPF_JEQ | BPF_K, 0, 1, ntohl(end)}, reject_arrival});
    }
    code.push_back(accept_arrival);
    return code;
}

// A frame for a virtual MAC address counts as one for another host. Those of other VLANs say nothing about this network.
std::vector<sock_filter> arrival_filter(std::vector<IpAddress> const& own_addresses) {
    std::vector<sock_filter> code{load_packet_fact(SKF_AD_PKTTYPE),
                                  {BPF_JMP | BPF_JEQ | BPF_K, 2, 0, PACKET_HOST},
                                  {BPF_JMP | BPF_JEQ | BPF_K, 1, 0, PACKET_OTHERHOST},
                                  reject_arrival,
                                  load_packet_fact(SKF_AD_VLAN_TAG_PRESENT),
                                  {BPF_JMP | BPF_JEQ | BPF_K, 1, 0, 0},
                                  reject_arrival,
                                  load_packet_fact(SKF_AD_PROTOCOL)};
    for (bool const v6 : {false, true}) {
        std::vector<sock_filter> const family = destination_filter(v6, own_addresses);
        code.push_back({BPF_JMP | BPF_JEQ | BPF_K, 1, 0, v6 ? std::uint32_t{ETH_P_IPV6} : std::uint32_t{ETH_P_IP}});
        code.push_back({BPF_JMP | BPF_JA, 0, 0, static_cast<std::uint32_t>(family.size())});
        code.insert(code.end(), family.begin(), family.end());
    }
    code.push_back(reject_arrival);
    return code;
}

}  // namespace

// The socket receives nothing before it is bound, so no packet bypasses the filter.
std::unique_ptr<Arrivals> Arrivals::open(int link, std::vector<IpAddress> const& own_addresses) {
    std::vector<sock_filter> code = arrival_filter(own_addresses);
    int const fd = code.size() > BPF_MAXINSNS ? -1 : ::socket(AF_PACKET, SOCK_DGRAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
    if (fd < 0) return nullptr;
    auto arrivals = std::make_unique<Arrivals>(fd);
    sock_fprog const filter{static_cast<unsigned short>(code.size()), code.data()};
    int const smallest_buffer = 1;
    sockaddr_ll place{};
    place.sll_family = AF_PACKET;
    place.sll_protocol = htons(ETH_P_ALL);
    place.sll_ifindex = link;
    bool const is_ready = ::setsockopt(fd, SOL_SOCKET, SO_ATTACH_FILTER, &filter, sizeof filter) == 0 &&
                          ::setsockopt(fd, SOL_SOCKET, SO_RCVBUF, &smallest_buffer, sizeof smallest_buffer) == 0 &&
                          ::bind(fd, reinterpret_cast<sockaddr const*>(&place), sizeof place) == 0;
    return is_ready ? std::move(arrivals) : nullptr;
}

Arrivals::~Arrivals() {
    close_aside(fd_);
}

bool Arrivals::take_any() const {
    int count = 0;
    char first_byte = 0;
    while (count < most_queued_arrivals && ::recv(fd_, &first_byte, 1, MSG_DONTWAIT) >= 0) ++count;
    return count > 0;
}

}  // namespace clusterd::net
