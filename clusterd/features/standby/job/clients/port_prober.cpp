// A probe's id is in its sequence number, or in the payload of its datagram.
#include "clusterd/features/standby/job/clients/port_prober.hpp"

#include "clusterd/platform/net/connection.hpp"
#include "clusterd/platform/net/internet_checksum.hpp"
#include "clusterd/platform/os/clock.hpp"

#include <linux/filter.h>
#include <netinet/in.h>
#include <netinet/ip.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <algorithm>
#include <array>
#include <cerrno>
#include <cstring>
#include <system_error>

namespace clusterd::clients {
namespace {

constexpr std::uint32_t probe_mark = 0xc1d00000, probe_mark_mask = 0xfff00000;
constexpr std::uint32_t sequence_offset = 4, flags_offset = 13;
constexpr std::uint32_t acknowledgement_offset = 8;  // The payload of a datagram has the same offset.

// The lowest bit stays free, because a response acknowledges the sequence number plus one.
std::uint32_t marked(std::uint32_t id) {
    return htonl(probe_mark | id << 1U);
}

// Keeps the clients' traffic in the kernel. Only an IPv4 socket receives the IP header.
void pass_only_probes(int fd, bool v6, bool udp) {
    auto code = std::to_array<sock_filter>({
        v6 ? sock_filter{BPF_LDX | BPF_IMM, 0, 0, 0} : sock_filter{BPF_LDX | BPF_B | BPF_MSH, 0, 0, 0},
        {BPF_JMP | BPF_JA, 0, 0, udp ? 5U : 0U},
        {BPF_LD | BPF_B | BPF_IND, 0, 0, flags_offset},
        {BPF_JMP | BPF_JSET | BPF_K, 0, 7, TH_SYN | TH_RST},
        {BPF_LD | BPF_W | BPF_IND, 0, 0, sequence_offset},
        {BPF_ALU | BPF_AND | BPF_K, 0, 0, probe_mark_mask},
        {BPF_JMP | BPF_JEQ | BPF_K, 3, 0, probe_mark},
        {BPF_LD | BPF_W | BPF_IND, 0, 0, acknowledgement_offset},
        {BPF_ALU | BPF_AND | BPF_K, 0, 0, probe_mark_mask},
        {BPF_JMP | BPF_JEQ | BPF_K, 0, 1, probe_mark},
        {BPF_RET | BPF_K, 0, 0, 0xffff},
        {BPF_RET | BPF_K, 0, 0, 0},
    });
    sock_fprog const program{static_cast<unsigned short>(code.size()), code.data()};
    (void)::setsockopt(fd, SOL_SOCKET, SO_ATTACH_FILTER, &program, sizeof program);
}

struct ProbeEndpoint {
    ProbeEndpoint(std::string const& address, int port) {
        Endpoint const parsed = endpoint(address, 1);
        std::memcpy(&v6, &parsed.address, sizeof v6);
        v6.sin6_port = htons(static_cast<std::uint16_t>(port));  // Both families have the port in the same place.
    }
    sockaddr* get() { return reinterpret_cast<sockaddr*>(&v6); }
    bool bind(UniqueFd const& socket) { return ::bind(socket.get(), get(), sizeof v6) == 0; }
    bool read_from(UniqueFd const& socket) {
        socklen_t size = sizeof v6;
        return ::getsockname(socket.get(), get(), &size) == 0;
    }
    std::string_view address_bytes() const {
        std::string_view const all(reinterpret_cast<char const*>(&v6), sizeof v6);
        return v6.sin6_family == AF_INET6 ? all.substr(offsetof(sockaddr_in6, sin6_addr), 16)
                                          : all.substr(offsetof(sockaddr_in, sin_addr), 4);
    }

    sockaddr_in6 v6{};
};

tcphdr syn_of(PortProber::Order const& order, ProbeEndpoint const& from, ProbeEndpoint const& to, bool is_reply = false) {
    tcphdr syn{};
    syn.th_sport = from.v6.sin6_port;
    syn.th_dport = htons(static_cast<std::uint16_t>(order.port));
    syn.th_seq = marked(order.id);
    syn.th_off = sizeof syn / 4;
    syn.th_flags = TH_SYN;
    if (is_reply) {
        std::swap(syn.th_sport, syn.th_dport);
        syn.th_ack = htonl(ntohl(syn.th_seq) + 1);
        syn.th_flags = TH_SYN | TH_ACK;
    }
    syn.th_win = htons(64240);
    std::string const protocol_and_length{0, IPPROTO_TCP, 0, sizeof syn};
    syn.th_sum = net::internet_checksum(std::string(from.address_bytes()).append(to.address_bytes()) + protocol_and_length +
                                        std::string(reinterpret_cast<char const*>(&syn), sizeof syn));
    return syn;
}

// False if this node's own routes or firewall do not let the packet out.
bool send_probe(PortProber::Order const& order) {
    ProbeEndpoint from(order.from, 0);
    ProbeEndpoint to(order.to, order.udp ? order.port : 0);
    int const family = to.v6.sin6_family;
    UniqueFd const sender(
        ::socket(family, (order.udp ? SOCK_DGRAM : SOCK_RAW) | SOCK_CLOEXEC, order.udp ? IPPROTO_UDP : IPPROTO_TCP));
    if ((!order.from.empty() && !from.bind(sender)) || ::connect(sender.get(), to.get(), sizeof to.v6) != 0) return false;
    if (std::uint32_t const payload = marked(order.id); order.udp)
        return ::send(sender.get(), &payload, sizeof payload, MSG_DONTWAIT) > 0;
    if (!from.read_from(sender)) return false;
    from.v6.sin6_port = 0;
    UniqueFd const free_port(::socket(family, SOCK_STREAM | SOCK_CLOEXEC, 0));
    if (!from.bind(free_port) || !from.read_from(free_port)) return false;
    tcphdr const syn = syn_of(order, from, to);
    return ::send(sender.get(), &syn, sizeof syn, MSG_DONTWAIT) > 0;
}

// The kernel routes the packet as a multicast to all hosts, whatever its header says. It loops a copy back through the interface's
// input rules, and drops the original because its TTL is 0. TCP ignores such a copy, and no rule that rejects it sends an error.
bool loop_back(PortProber::Order const& order, int client_port, bool is_reply) {
    ProbeEndpoint const client(order.from, client_port);
    ProbeEndpoint const server(order.to, 0);
    struct {
        iphdr ip;
        tcphdr tcp;
    } packet{{}, syn_of(order, client, server, is_reply)};
    packet.ip.version = IPVERSION;
    packet.ip.ihl = sizeof packet.ip / 4;
    packet.ip.protocol = IPPROTO_TCP;
    std::memcpy(&packet.ip.saddr, (is_reply ? server : client).address_bytes().data(), sizeof packet.ip.saddr);
    std::memcpy(&packet.ip.daddr, (is_reply ? client : server).address_bytes().data(), sizeof packet.ip.daddr);
    sockaddr_in all_hosts{};
    all_hosts.sin_family = AF_INET;
    all_hosts.sin_addr.s_addr = htonl(INADDR_ALLHOSTS_GROUP);
    UniqueFd const sender(::socket(AF_INET, SOCK_RAW | SOCK_CLOEXEC, IPPROTO_RAW));
    return ::setsockopt(sender.get(), IPPROTO_IP, IP_MULTICAST_IF, server.address_bytes().data(), sizeof(in_addr)) == 0 &&
           ::sendto(sender.get(), &packet, sizeof packet, MSG_DONTWAIT, reinterpret_cast<sockaddr const*>(&all_hosts),
                    sizeof all_hosts) > 0;
}

}  // namespace

std::optional<Admission> PortProber::test_own_firewall(Order const& order) {
    // A new port keeps connection tracking from taking the probe for part of an earlier one. Linux's clients use lower ports.
    int const client_port = 61000 + static_cast<int>(boot_now().ns / 1000 % 4500);
    arrived_.erase(order.id);
    if (!loop_back(order, client_port, false)) return std::nullopt;
    Instant const deadline = boot_now() + std::chrono::milliseconds(10);
    receive();
    while (!arrived_.contains(order.id) && ms_left(deadline) > 0 && wait_for(sockets_[{false, false}].get(), POLLIN, deadline))
        receive();
    if (!arrived_.contains(order.id)) return Admission{};
    return Admission{.request = true, .reply = loop_back(order, client_port, true)};
}

void PortProber::watch(bool v6, bool udp) {
    UniqueFd& socket = sockets_[{v6, udp}];
    if (socket) return;
    socket = UniqueFd(::socket(v6 ? AF_INET6 : AF_INET, SOCK_RAW | SOCK_CLOEXEC | SOCK_NONBLOCK, udp ? IPPROTO_UDP : IPPROTO_TCP));
    if (!socket) throw std::system_error(errno, std::generic_category(), "cannot open a raw socket");
    pass_only_probes(socket.get(), v6, udp);
    int const room = 4 << 20;  // The peer's probes wait here until the next step.
    (void)::setsockopt(socket.get(), SOL_SOCKET, SO_RCVBUFFORCE, &room, sizeof room);
}

void PortProber::probe(std::vector<Order> const& orders) {
    for (Order const& order : orders) responses_.erase(order.id);
    for (int attempt = 0; attempt < 3; ++attempt) {
        for (Order const& order : orders)
            if (response(order.id) <= Response::none && send_probe(order)) responses_[order.id] = Response::none;
        await_responses(orders);
    }
}

void PortProber::await_responses(std::vector<Order> const& orders) {
    std::vector<pollfd> inputs;
    for (auto const& [kind, socket] : sockets_) inputs.push_back({socket.get(), POLLIN, 0});
    Instant const deadline = boot_now() + std::chrono::milliseconds(400);
    auto const is_awaited = [this](Order const& order) { return !order.udp && response(order.id) == Response::none; };
    while (std::ranges::any_of(orders, is_awaited) && ms_left(deadline) > 0) {
        ::poll(inputs.data(), inputs.size(), ms_left(deadline));
        receive();
    }
}

void PortProber::receive() {
    for (auto const& [kind, socket] : sockets_) {
        std::array<char, 128> packet{};
        for (ssize_t size = 0; (size = ::recv(socket.get(), packet.data(), packet.size(), 0)) > 0;) {
            std::string_view const bytes(packet.data(), static_cast<std::size_t>(size));
            std::size_t const header = kind.first ? 0U : 4U * (static_cast<std::uint8_t>(packet[0]) & 0xfU);
            take(bytes.substr(std::min(header, bytes.size())), kind.second);
        }
    }
}

void PortProber::take(std::string_view segment, bool udp) {
    tcphdr header{};
    std::memcpy(&header, segment.data(), std::min(segment.size(), sizeof header));
    bool const is_response = !udp && (header.th_flags & TH_ACK) != 0;
    std::uint32_t const number = ntohl(udp || is_response ? header.th_ack : header.th_seq);
    if ((number & probe_mark_mask) != probe_mark) return;
    std::uint32_t const id = (number & ~probe_mark_mask) >> 1U;
    if (is_response)
        responses_[id] = (header.th_flags & TH_SYN) != 0 ? Response::open : Response::reset;
    else
        arrived_[id] = ntohs(header.th_dport);
}

Response PortProber::response(std::uint32_t id) const {
    auto const found = responses_.find(id);
    return found == responses_.end() ? Response::not_sent : found->second;
}

}  // namespace clusterd::clients
