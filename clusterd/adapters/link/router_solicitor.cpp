// See router_solicitor.hpp.
#include "clusterd/adapters/link/router_solicitor.hpp"

#include <arpa/inet.h>
#include <linux/if_packet.h>
#include <netinet/icmp6.h>
#include <netinet/if_ether.h>
#include <sys/socket.h>
#include <array>
#include <cstddef>
#include <cstring>
#include <utility>

namespace clusterd {

void RouterSolicitor::ask(Path const& path) {
    if ((!listener_ || path != path_) && !open(path)) return;
    read_replies();  // Replies carry no number, so an old one must not be taken for the answer to this request.
    waiting_ = true;
    if (path.router.v6)
        send_solicitation();
    else
        send_arp_request();
}

bool RouterSolicitor::open(Path const& path) {
    Interface const& interface = path.interface;
    auto opened = net::Listener::open({.index = interface.index, .name = interface.name, .resolves = true, .mac = interface.mac},
                                      path.router.v6);
    if (!opened) return false;
    watch_.reset();
    router_mac_.reset();
    path_ = path;
    listener_ = std::move(*opened);
    listener_->listen_for({path.router}, {});
    watch_ = loop_.on_readable(listener_->fd(), [this] {
        if (read_replies() && std::exchange(waiting_, false)) answered_();
    });
    return true;
}

bool RouterSolicitor::read_replies() {
    constexpr int most_at_once = 256;  // A flood must not hold up the loop.
    bool replied = false;
    for (int count = 0; count < most_at_once; ++count) {
        std::array<char, 128> packet{};
        sockaddr_ll from{};
        socklen_t from_size = sizeof from;
        ssize_t const size =
            ::recvfrom(listener_->fd(), packet.data(), packet.size(), MSG_DONTWAIT, reinterpret_cast<sockaddr*>(&from), &from_size);
        if (size < 0) break;
        bool const is_reply = path_.router.v6 || packet[offsetof(arphdr, ar_op) + 1] == ARPOP_REPLY;
        auto const mac = net::holder_in({packet.data(), static_cast<std::size_t>(size)}, path_.router, {});
        if (!mac || !is_reply || from.sll_pkttype != PACKET_HOST) continue;
        router_mac_ = mac;
        replied = true;
    }
    return replied;
}

void RouterSolicitor::send_arp_request() {
    ether_arp request{};
    request.ea_hdr = {htons(ARPHRD_ETHER), htons(ETH_P_IP), ETH_ALEN, sizeof request.arp_spa, htons(ARPOP_REQUEST)};
    std::memcpy(request.arp_sha, path_.interface.mac.data(), sizeof request.arp_sha);
    std::memcpy(request.arp_spa, path_.source.bytes.data(), sizeof request.arp_spa);
    std::memcpy(request.arp_tpa, path_.router.bytes.data(), sizeof request.arp_tpa);
    net::Mac const mac = std::exchange(router_mac_, std::nullopt).value_or(net::Mac{0xff, 0xff, 0xff, 0xff, 0xff, 0xff});
    sockaddr_ll target{};
    target.sll_family = AF_PACKET;
    target.sll_protocol = htons(ETH_P_ARP);
    target.sll_ifindex = path_.interface.index;
    target.sll_halen = ETH_ALEN;
    std::memcpy(target.sll_addr, mac.data(), mac.size());
    (void)::sendto(listener_->fd(), &request, sizeof request, MSG_DONTWAIT, reinterpret_cast<sockaddr const*>(&target),
                   sizeof target);
}

// The kernel fills in the checksum.
void RouterSolicitor::send_solicitation() const {
    struct {
        nd_neighbor_solicit header;
        nd_opt_hdr option;
        net::Mac mac;
    } request{{}, {ND_OPT_SOURCE_LINKADDR, 1}, path_.interface.mac};
    request.header.nd_ns_type = ND_NEIGHBOR_SOLICIT;
    std::memcpy(&request.header.nd_ns_target, path_.router.bytes.data(), sizeof request.header.nd_ns_target);
    auto const source = socket_address(format_address(path_.source), 0);
    auto const target = socket_address(format_address(path_.router), 0);
    UniqueFd const sender(::socket(AF_INET6, SOCK_RAW | SOCK_CLOEXEC | SOCK_NONBLOCK, IPPROTO_ICMPV6));
    if (!source || !target || !sender || ::bind(sender.get(), source->get(), source->length) != 0) return;
    int const hops = 255;
    (void)::setsockopt(sender.get(), IPPROTO_IPV6, IPV6_UNICAST_HOPS, &hops, sizeof hops);
    (void)::sendto(sender.get(), &request, sizeof request, MSG_DONTWAIT, target->get(), target->length);
}

}  // namespace clusterd
