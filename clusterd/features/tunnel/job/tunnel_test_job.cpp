// The rules send the connections from the tunnel's own port through it, so a port can be tested before its traffic moves.
#include "clusterd/features/tunnel/job/jobs.hpp"
#include "clusterd/features/tunnel/model/messages/tunnel_messages.hpp"
#include "clusterd/platform/net/half_open.hpp"
#include "clusterd/platform/os/clock.hpp"

#include <future>

namespace clusterd::tunnel {
namespace {

// It allows for one lost handshake of WireGuard, which is repeated after 5 s.
constexpr Duration probe_patience = std::chrono::seconds(8);

// The port may have no server. A reset then shows that the path works, but a firewall's ICMP error does not.
bool gets_through(procedures::TunnelProbe const& probe) {
    Endpoint const from = endpoint(probe.own, tunnel_port), to = endpoint(probe.peer, probe.port);
    UniqueFd const socket(::socket(to.address.ss_family, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0));
    int const yes = 1;
    bool const v6 = to.address.ss_family == AF_INET6;
    ::setsockopt(socket.get(), SOL_SOCKET, SO_REUSEADDR, &yes, sizeof yes);
    ::setsockopt(socket.get(), v6 ? SOL_IPV6 : SOL_IP, v6 ? IPV6_RECVERR : IP_RECVERR, &yes, sizeof yes);
    if (::bind(socket.get(), reinterpret_cast<sockaddr const*>(&from.address), from.size) != 0) return false;
    int const error = try_half_open(socket, to, boot_now() + probe_patience);
    msghdr icmp{};
    return error == 0 || (error == ECONNREFUSED && ::recvmsg(socket.get(), &icmp, MSG_ERRQUEUE | MSG_DONTWAIT) < 0);
}

}  // namespace

void run_tunnel_test_job(JobChannel& channel) {
    auto const probes = procedures::unpack<procedures::TunnelProbes>(channel.receive());
    std::vector<std::future<bool>> results;
    results.reserve(probes.size());
    for (procedures::TunnelProbe const& probe : probes) results.push_back(std::async(std::launch::async, gets_through, probe));
    procedures::TunnelPorts passed;
    for (std::size_t index = 0; index < probes.size(); ++index)
        if (results[index].get()) passed.push_back(probes[index].port);
    channel.send(procedures::pack(passed));
}

}  // namespace clusterd::tunnel
