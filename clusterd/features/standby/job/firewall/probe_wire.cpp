// The kernel handles the frames of one processor in their order. When a second frame has arrived, the probe before it has
// therefore had its result, and no refusal needs a wait.
#include "clusterd/features/standby/job/firewall/probe_wire.hpp"

#include "clusterd/features/standby/job/firewall/probe_packet.hpp"
#include "clusterd/platform/net/connection.hpp"
#include "clusterd/platform/os/clock.hpp"

#include <net/ethernet.h>
#include <net/if.h>
#include <netinet/in.h>
#include <netpacket/packet.h>
#include <poll.h>
#include <sched.h>
#include <algorithm>
#include <system_error>

namespace clusterd::firewalls {
namespace {

constexpr std::uint16_t end_mark_protocol = ETH_P_802_EX1;
constexpr std::uint16_t first_client_port = 33000, client_ports = 16000;

[[noreturn]] void fail_probe(char const* what) {
    throw std::system_error(errno, std::generic_category(), what);
}

// The result is empty if the kernel has no IPv6.
UniqueFd stand_in_server(int port, bool udp, bool v6) {
    UniqueFd server(::socket(v6 ? AF_INET6 : AF_INET, (udp ? SOCK_DGRAM : SOCK_STREAM) | SOCK_CLOEXEC, 0));
    if (!server) return server;
    int const yes = 1;
    if (v6) ::setsockopt(server.get(), IPPROTO_IPV6, IPV6_V6ONLY, &yes, sizeof yes);
    sockaddr_in6 place{};  // Both families have the port in the same place.
    place.sin6_family = v6 ? AF_INET6 : AF_INET;
    place.sin6_port = htons(static_cast<std::uint16_t>(port));
    if (::bind(server.get(), reinterpret_cast<sockaddr const*>(&place), sizeof place) != 0 ||
        (!udp && ::listen(server.get(), SOMAXCONN) != 0))
        fail_probe("a port cannot be opened");
    return server;
}

}  // namespace

ProbeWire::ProbeWire(std::vector<procedures::ServedPort> const& ports) {
    cpu_set_t processors{};
    CPU_SET(static_cast<std::size_t>(std::max(::sched_getcpu(), 0)), &processors);
    if (::sched_setaffinity(0, sizeof processors, &processors) != 0) fail_probe("no processor can be chosen");
    for (procedures::ServedPort const& port : ports)
        for (bool const v6 : {false, true})
            if (UniqueFd& server = servers_[{port.number, port.udp, v6}]; !server)
                server = stand_in_server(port.number, port.udp, v6);
    frames_ = UniqueFd(::socket(AF_PACKET, SOCK_DGRAM | SOCK_CLOEXEC, htons(ETH_P_ALL)));
    if (!frames_) fail_probe("no packet socket can be opened");
    // The servers repeat their replies to earlier probes.
    int const room = 8 << 20;
    ::setsockopt(frames_.get(), SOL_SOCKET, SO_RCVBUFFORCE, &room, sizeof room);
}

void ProbeWire::send(int link, std::uint16_t protocol, std::string_view bytes) const {
    sockaddr_ll to{};
    to.sll_family = AF_PACKET;
    to.sll_protocol = htons(protocol);
    to.sll_ifindex = link;
    to.sll_halen = node_mac.size();
    std::ranges::copy(node_mac, std::begin(to.sll_addr));
    if (::sendto(frames_.get(), bytes.data(), bytes.size(), 0, reinterpret_cast<sockaddr const*>(&to), sizeof to) < 0)
        fail_probe("a probe cannot be sent");
}

bool ProbeWire::admits(std::string const& far_end, IpAddress const& host, IpAddress const& address,
                       procedures::ServedPort const& port) {
    int const link = static_cast<int>(::if_nametoindex(far_end.c_str()));
    ProbePacket const probe{host, address, static_cast<std::uint16_t>(first_client_port + ++probes_ % client_ports),
                            static_cast<std::uint16_t>(port.number), port.udp};
    send(link, address.v6 ? ETH_P_IPV6 : ETH_P_IP, probe.bytes());
    send(link, end_mark_protocol, "end");
    bool is_admitted = false;
    std::array<char, 128> packet{};
    for (Instant const deadline = boot_now() + std::chrono::seconds(5);;) {
        if (!wait_for(frames_.get(), POLLIN, deadline)) throw std::runtime_error("a probe was lost");
        sockaddr_ll seen{};
        socklen_t length = sizeof seen;
        ssize_t const size =
            ::recvfrom(frames_.get(), packet.data(), packet.size(), 0, reinterpret_cast<sockaddr*>(&seen), &length);
        if (size < 0) fail_probe("a probe cannot be received");
        if (seen.sll_protocol == htons(end_mark_protocol) && seen.sll_ifindex != link) break;
        if (seen.sll_pkttype == PACKET_OUTGOING && seen.sll_ifindex != link)
            is_admitted |= probe.is_admitted_by({packet.data(), static_cast<std::size_t>(size)});
    }
    // A NAT rule may have sent a datagram to another of the servers.
    for (auto const& [kind, server] : servers_)
        if (port.udp && std::get<1>(kind)) is_admitted |= ::recv(server.get(), packet.data(), packet.size(), MSG_DONTWAIT) >= 0;
    return is_admitted;
}

}  // namespace clusterd::firewalls
