#include "clusterd/features/setup/command/address_trial.hpp"

#include "clusterd/core/model/text.hpp"
#include "clusterd/features/setup/command/plan.hpp"
#include "clusterd/platform/net/connection.hpp"
#include "clusterd/platform/net/neighbours.hpp"
#include "clusterd/platform/os/clock.hpp"
#include "clusterd/programs/clusterctl/procedures/system_tools.hpp"

#include <linux/filter.h>
#include <net/ethernet.h>
#include <netinet/in.h>
#include <netpacket/packet.h>
#include <poll.h>
#include <sys/socket.h>

namespace clusterd::tool::setup {
namespace {

constexpr std::uint32_t trial_lifetime_seconds = 18;

// Such an address adds no route, and is the source of no other program's packets.
int host_prefix_of(IpAddress const& address) {
    return address.v6 ? 128 : 32;
}

}  // namespace

AddressTrial::AddressTrial(std::string const& address, std::string interface)
    : address_(value_or_stop(parse_address(address))),
      interface_(std::move(interface)),
      packets_(::socket(AF_PACKET, SOCK_DGRAM | SOCK_CLOEXEC | SOCK_NONBLOCK, htons(address_.v6 ? ETHERTYPE_IPV6 : ETHERTYPE_IP))) {
    // The filter keeps the packets for the links' port, so that a busy server's traffic cannot displace them.
    std::array<sock_filter, 4> filter{{{BPF_LD | BPF_H | BPF_ABS, 0, 0, address_.v6 ? 42U : 22U},
                                       {BPF_JMP | BPF_JEQ | BPF_K, 0, 1, link_port},
                                       {BPF_RET | BPF_K, 0, 0, 256},
                                       {BPF_RET | BPF_K, 0, 0, 0}}};
    sock_fprog const program{filter.size(), filter.data()};
    if (!packets_ || ::setsockopt(packets_.get(), SOL_SOCKET, SO_ATTACH_FILTER, &program, sizeof program) != 0)
        throw Stop{exit_failed, "packets cannot be watched: " + errno_text()};
}

AddressTrial::~AddressTrial() {
    if (held_on_ != 0) (void)net::remove_address(address_, host_prefix_of(address_), held_on_);
}

void AddressTrial::hold() {
    auto const link = value_or_stop(net::find_link(interface_));
    if (!link || !value_or_stop(net::find_address(address_)).empty()) throw Stop{exit_failed, "the addresses have changed"};
    value_or_stop(net::add_address(address_, host_prefix_of(address_), link->index, trial_lifetime_seconds, address_.v6));
    held_on_ = link->index;
    value_or_stop(net::announce(address_, *link));
}

bool AddressTrial::has_seen(std::string const& mark) const {
    Instant const deadline = boot_now() + std::chrono::milliseconds(300);
    std::array<char, 256> packet{};
    while (wait_for(packets_.get(), POLLIN, deadline)) {
        sockaddr_ll origin{};
        socklen_t size = sizeof origin;
        ssize_t const length =
            ::recvfrom(packets_.get(), packet.data(), packet.size(), 0, reinterpret_cast<sockaddr*>(&origin), &size);
        if (length < 0) break;
        std::string_view const received(packet.data(), static_cast<std::size_t>(length));
        if (origin.sll_pkttype == PACKET_HOST && received.find(mark) != std::string_view::npos) return true;
    }
    return false;
}

}  // namespace clusterd::tool::setup
