#include "clusterd/features/setup/command/network_probes.hpp"

#include "clusterd/core/model/text.hpp"
#include "clusterd/features/setup/command/plan.hpp"
#include "clusterd/platform/net/connection.hpp"
#include "clusterd/platform/net/echo.hpp"
#include "clusterd/platform/net/neighbours.hpp"
#include "clusterd/platform/os/clock.hpp"
#include "clusterd/programs/clusterctl/procedures/system_tools.hpp"
#include "clusterd/wire/tunnel_names.hpp"

#include <fmt/format.h>

#include <fcntl.h>
#include <netdb.h>
#include <netinet/in.h>
#include <poll.h>
#include <random>

namespace clusterd::tool::setup {
namespace {

constexpr std::size_t probe_tag_size = 8;

template <class Address>
auto* as_sockaddr(Address& storage) {
    return reinterpret_cast<std::conditional_t<std::is_const_v<Address>, sockaddr const, sockaddr>*>(&storage);
}

Endpoint checked_endpoint(std::string const& address, int port) {
    Endpoint place = endpoint(address, port == 0 ? link_port : port);
    if (!place.broken.empty()) throw Stop{exit_failed, place.broken};
    // The port has the same position in both address families.
    if (port == 0) reinterpret_cast<sockaddr_in*>(&place.address)->sin_port = 0;
    return place;
}

std::string numeric_address(sockaddr const* address, socklen_t size) {
    std::array<char, NI_MAXHOST> text{};
    return ::getnameinfo(address, size, text.data(), text.size(), nullptr, 0, NI_NUMERICHOST) == 0 ? text.data() : "";
}

UniqueFd bound_socket(std::string const& address, int port, int type) {
    Endpoint const own = checked_endpoint(address, port);
    UniqueFd fd(::socket(own.address.ss_family, type | SOCK_CLOEXEC | SOCK_NONBLOCK, 0));
    int const on = 1;
    if (type == SOCK_STREAM) ::setsockopt(fd.get(), SOL_SOCKET, SO_REUSEADDR, &on, sizeof on);
    if (fd && ::bind(fd.get(), as_sockaddr(own.address), own.size) == 0) return fd;
    char const* const advice = errno == EADDRINUSE ? ". 'ss -tulpn' shows which program uses the port" : "";
    throw Stop{exit_failed, fmt::format("{} port {} of {} cannot be opened: {}{}", type == SOCK_STREAM ? "TCP" : "UDP", port,
                                        address, errno_text(), advice)};
}

// Sends numbered UDP packets that routers must not fragment, and waits for each one's acknowledgement.
class UdpProbe {
public:
    UdpProbe(std::string const& own_address, std::string const& peer_address) : fd_(bound_socket(own_address, 0, SOCK_DGRAM)) {
        Endpoint const peer = checked_endpoint(peer_address, link_port);
        v6_ = peer.address.ss_family == AF_INET6;
        int const never_fragment = IP_PMTUDISC_DO;
        ::setsockopt(fd_.get(), v6_ ? IPPROTO_IPV6 : IPPROTO_IP, v6_ ? IPV6_MTU_DISCOVER : IP_MTU_DISCOVER, &never_fragment,
                     sizeof(int));
        if (::connect(fd_.get(), as_sockaddr(peer.address), peer.size) != 0)
            throw Stop{exit_failed, fmt::format("{} cannot be reached from {}: {}", peer_address, own_address, errno_text())};
    }

    // The round trip of an IP packet of this size, or nothing if every attempt was lost.
    std::optional<Duration> round_trip(int packet_size, int attempts, Duration timeout) {
        for (int attempt = 0; attempt < attempts; ++attempt) {
            std::string const tag = fmt::format("{:08x}", ++sent_);
            std::string packet = tag;
            packet.resize(static_cast<std::size_t>(std::clamp(packet_size - (v6_ ? 48 : 28), int{probe_tag_size}, 65000)), '.');
            Instant const start = boot_now();
            if (::send(fd_.get(), packet.data(), packet.size(), 0) < 0) continue;
            std::string reply(probe_tag_size, '\0');
            while (wait_for(fd_.get(), POLLIN, start + timeout) && ::recv(fd_.get(), reply.data(), reply.size(), 0) >= 0)
                if (reply == tag) return boot_now() - start;
        }
        return std::nullopt;
    }

    // The limit that the kernel knows, from the route or from a router's error message.
    int path_mtu() const {
        int mtu = 0;
        socklen_t size = sizeof mtu;
        ::getsockopt(fd_.get(), v6_ ? IPPROTO_IPV6 : IPPROTO_IP, v6_ ? IPV6_MTU : IP_MTU, &mtu, &size);
        return mtu;
    }

private:
    UniqueFd fd_;
    bool v6_ = false;
    unsigned sent_ = 0;
};

void require_full_size_packets(UdpProbe& probe, int mtu, Duration round_trip, std::string const& path) {
    constexpr std::chrono::milliseconds timeout{700};
    if (probe.round_trip(mtu, 3, timeout)) return;
    // A smaller path MTU is harmless if the kernel knows it.
    if (int const known = probe.path_mtu(); known < mtu && probe.round_trip(known, 3, timeout)) return;
    int passes = 64;
    int lost = mtu;
    while (lost - passes > 1) {
        int const size = (passes + lost) / 2;
        (probe.round_trip(size, 2, 2 * round_trip + std::chrono::milliseconds(100)) ? passes : lost) = size;
    }
    throw Stop{exit_failed,
               fmt::format("packets {} are lost if they are larger than {} bytes, but the interfaces have an MTU of {}. "
                           "Lower the MTU on both machines, or raise it on the switches between them",
                           path, passes, mtu)};
}

}  // namespace

UniqueFd listen_on_tcp_port(std::string const& address, int port) {
    UniqueFd fd = bound_socket(address, port, SOCK_STREAM);
    if (::listen(fd.get(), 16) != 0) throw Stop{exit_failed, fmt::format("TCP port {} cannot be opened: {}", port, errno_text())};
    return fd;
}

LinkEcho::LinkEcho(std::string const& own_address, std::string const& peer_address)
    : tcp_(listen_on_tcp_port(own_address, link_port)), udp_(bound_socket(own_address, link_port, SOCK_DGRAM)) {
    thread_ = std::jthread([fd = udp_.get(), peer_address](std::stop_token const& stop) {
        while (!stop.stop_requested()) {
            if (!wait_for(fd, POLLIN, boot_now() + std::chrono::milliseconds(50))) continue;
            std::array<char, probe_tag_size> tag{};
            sockaddr_storage sender{};
            socklen_t size = sizeof sender;
            bool const whole = ::recvfrom(fd, tag.data(), tag.size(), 0, as_sockaddr(sender), &size) == std::ssize(tag);
            if (whole && numeric_address(as_sockaddr(sender), size) == peer_address)
                ::sendto(fd, tag.data(), tag.size(), 0, as_sockaddr(sender), size);
        }
    });
}

TunnelEcho::TunnelEcho(std::vector<std::string> const& peer_addresses) {
    std::vector<UniqueFd> sockets;
    for (std::string const& peer : peer_addresses) {
        Endpoint const to = checked_endpoint(peer, tunnel_port);
        UniqueFd const& fd = sockets.emplace_back(bound_socket(source_address_for(peer), tunnel_port, SOCK_DGRAM));
        if (::connect(fd.get(), as_sockaddr(to.address), to.size) != 0)
            throw Stop{exit_failed, fmt::format("{} cannot be reached: {}", peer, errno_text())};
    }
    thread_ = std::jthread([this, sockets = std::move(sockets)](std::stop_token const& stop) {
        for (bool is_heard = false; !stop.stop_requested(); std::this_thread::sleep_for(std::chrono::milliseconds(50))) {
            for (UniqueFd const& fd : sockets) {
                char byte = 0;
                ::send(fd.get(), &byte, 1, 0);
                if (::recv(fd.get(), &byte, 1, 0) > 0 && !std::exchange(is_heard, true)) heard_.set_value();
            }
        }
    });
}

bool TunnelEcho::hears_peer(Duration patience) const {
    return hearing_.wait_for(patience) == std::future_status::ready;
}

Duration probe_link(std::string const& own_address, std::string const& peer_address, int mtu) {
    std::string const path = fmt::format("from {} to {}", own_address, peer_address);
    std::string const advice = fmt::format("Allow UDP and TCP port {} in the firewalls of both machines", link_port);
    UdpProbe probe(own_address, peer_address);
    Duration worst{};
    // The first packet is not measured, because it waits for ARP.
    for (int packet = 0; packet <= 20; ++packet) {
        auto const time = probe.round_trip(64, 3, std::chrono::seconds(1));
        if (!time) throw Stop{exit_failed, fmt::format("UDP packets {} on port {} are lost. {}", path, link_port, advice)};
        if (packet > 0) worst = std::max(worst, *time);
    }
    try {
        connect_tcp(peer_address, link_port, own_address);
    } catch (Stop const& stop) {
        throw Stop{exit_failed,
                   fmt::format("a TCP connection {} on port {} fails ({}). {}", path, link_port, stop.message, advice)};
    }
    require_full_size_packets(probe, mtu, worst, path);
    return worst;
}

void send_mark(std::string const& from, std::string const& to, std::string const& mark) {
    UniqueFd const fd = bound_socket(from, 0, SOCK_DGRAM);
    Endpoint const target = checked_endpoint(to, link_port);
    if (::sendto(fd.get(), mark.data(), mark.size(), 0, as_sockaddr(target.address), target.size) < 0)
        throw Stop{exit_failed, fmt::format("{} cannot be reached from {}: {}", to, from, errno_text())};
}

void require_unused_address(std::string const& address, std::string const& interface) {
    auto const link = value_or_stop(net::find_link(interface));
    if (!link) throw Stop{exit_failed, "the interface " + interface + " no longer exists"};
    auto const holder =
        value_or_stop(net::who_else_has(value_or_stop(parse_address(address)), *link, std::chrono::milliseconds(300)));
    if (holder)
        throw Stop{exit_failed,
                   fmt::format("another host ({}) already uses {}. Choose an unused address", net::format_mac(*holder), address)};
}

std::string other_holder_of(std::string const& address, std::string const& interface) {
    auto const link = value_or_stop(net::find_link(interface));
    if (!link) return {};
    auto const holder = net::who_else_has(value_or_stop(parse_address(address)), *link, std::chrono::milliseconds(300));
    return holder && *holder ? net::format_mac(**holder) : "";
}

Duration ping_address(std::string const& address) {
    Endpoint const target = checked_endpoint(address, 0);
    int const family = target.address.ss_family;
    UniqueFd const fd(::socket(family, SOCK_RAW | SOCK_CLOEXEC, family == AF_INET ? int{IPPROTO_ICMP} : int{IPPROTO_ICMPV6}));
    if (!fd || ::connect(fd.get(), as_sockaddr(target.address), target.size) != 0)
        throw Stop{exit_failed, fmt::format("{} cannot be reached: {}", address, errno_text())};
    EchoCookie cookie{};
    std::random_device random;
    for (unsigned char& byte : cookie) byte = static_cast<unsigned char>(random());
    for (std::uint16_t sequence = 1; sequence <= 3; ++sequence) {
        Instant const start = boot_now();
        std::string packet = echo_request(family, sequence, cookie);
        ::send(fd.get(), packet.data(), packet.size(), 0);
        packet.resize(256);
        while (wait_for(fd.get(), POLLIN, start + std::chrono::seconds(1)) &&
               ::recv(fd.get(), packet.data(), packet.size(), 0) > 0) {
            auto const reply = read_echo_reply(packet, family, family == AF_INET);
            if (reply && reply->cookie == cookie) return boot_now() - start;
        }
    }
    throw Stop{exit_failed, address + " does not respond to ping. Choose a router that responds to both machines"};
}

UniqueFd connect_tcp(std::string const& address, int port, std::string const& source) {
    Endpoint const target = checked_endpoint(address, port);
    UniqueFd fd = source.empty() ? UniqueFd(::socket(target.address.ss_family, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0))
                                 : bound_socket(source, 0, SOCK_STREAM);
    int error = ::connect(fd.get(), as_sockaddr(target.address), target.size) == 0 ? 0 : errno;
    if (error == EINPROGRESS) {
        socklen_t size = sizeof error;
        error = ETIMEDOUT;
        if (wait_for(fd.get(), POLLOUT, boot_now() + std::chrono::seconds(4)))
            ::getsockopt(fd.get(), SOL_SOCKET, SO_ERROR, &error, &size);
    }
    if (error != 0) throw Stop{exit_failed, errno_text(error)};
    ::fcntl(fd.get(), F_SETFL, 0);
    return fd;
}

std::string resolve_host(std::string const& host) {
    addrinfo const hints{.ai_socktype = SOCK_STREAM};
    addrinfo* found = nullptr;
    if (host.empty() || ::getaddrinfo(host.c_str(), nullptr, &hints, &found) != 0) return {};
    std::string address = numeric_address(found->ai_addr, found->ai_addrlen);
    ::freeaddrinfo(found);
    return address;
}

std::string source_address_for(std::string const& address) {
    Endpoint const target = checked_endpoint(address, link_port);
    UniqueFd const fd(::socket(target.address.ss_family, SOCK_DGRAM | SOCK_CLOEXEC, 0));
    sockaddr_storage own{};
    socklen_t size = sizeof own;
    if (::connect(fd.get(), as_sockaddr(target.address), target.size) != 0 || ::getsockname(fd.get(), as_sockaddr(own), &size) != 0)
        throw Stop{exit_failed, fmt::format("{} cannot be reached: {}", address, errno_text())};
    return numeric_address(as_sockaddr(own), size);
}

}  // namespace clusterd::tool::setup
