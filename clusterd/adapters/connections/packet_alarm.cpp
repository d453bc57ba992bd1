// See packet_alarm.hpp.
#include "clusterd/adapters/connections/packet_alarm.hpp"

#include "clusterd/adapters/connections/raw_endpoint.hpp"

#include <linux/filter.h>
#include <net/if_arp.h>
#include <array>

namespace clusterd::connections {
namespace {

constexpr std::size_t most_packet_alarms = 16;  // The kernel compares each TCP packet of the machine with all of them.

// The node's own health checks arrive through the loopback interface.
bool ignore_own_packets(int socket) {
    std::array<sock_filter, 4> code{{{BPF_LD | BPF_W | BPF_ABS, 0, 0, static_cast<std::uint32_t>(SKF_AD_OFF + SKF_AD_HATYPE)},
                                     {BPF_JMP | BPF_JEQ | BPF_K, 0, 1, ARPHRD_LOOPBACK},
                                     {BPF_RET | BPF_K, 0, 0, 0},
                                     {BPF_RET | BPF_K, 0, 0, 1}}};
    sock_fprog const program{static_cast<unsigned short>(code.size()), code.data()};
    return ::setsockopt(socket, SOL_SOCKET, SO_ATTACH_FILTER, &program, sizeof program) == 0;
}

UniqueFd open_packet_alarm(IpAddress const& address) {
    UniqueFd raw(::socket(address.v6 ? AF_INET6 : AF_INET, SOCK_RAW | SOCK_CLOEXEC | SOCK_NONBLOCK, IPPROTO_TCP));
    RawEndpoint const local(address);
    if (!raw || !ignore_own_packets(raw.get()) || ::bind(raw.get(), local.get(), local.size) != 0) return {};
    // Until it was bound, it got the packets of all addresses.
    for (int dropped = 0; dropped < 32 && ::recv(raw.get(), nullptr, 0, 0) >= 0;) ++dropped;
    return raw;
}

}  // namespace

std::vector<UniqueFd> open_packet_alarms(std::set<IpAddress> const& addresses) {
    std::vector<UniqueFd> alarms;
    if (addresses.size() > most_packet_alarms) return alarms;
    for (IpAddress const& address : addresses)
        if (!alarms.emplace_back(open_packet_alarm(address))) return {};
    return alarms;
}

}  // namespace clusterd::connections
