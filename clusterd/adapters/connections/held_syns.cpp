// See held_syns.hpp. The layout of the messages is in linux/netfilter/nfnetlink_log.h.
#include "clusterd/adapters/connections/held_syns.hpp"

#include "clusterd/core/model/text.hpp"

#include <libmnl/libmnl.h>
#include <net/ethernet.h>
#include <netinet/in.h>
#include <netpacket/packet.h>
#include <sys/socket.h>

#include <linux/netfilter/nfnetlink.h>
#include <linux/netfilter/nfnetlink_log.h>

#include <algorithm>
#include <array>
#include <cerrno>

namespace clusterd::connections {
namespace {

constexpr std::size_t most_held_syns = 10'000;
constexpr int held_syns_buffer = 16 << 20;

bool bind_to_log_group(int socket, std::uint16_t group) {
    alignas(nlmsghdr) std::array<char, 256> buffer{};
    nlmsghdr* const request = mnl_nlmsg_put_header(buffer.data());
    request->nlmsg_type = NFNL_SUBSYS_ULOG << 8 | NFULNL_MSG_CONFIG;
    request->nlmsg_flags = NLM_F_REQUEST | NLM_F_ACK;
    static_cast<nfgenmsg*>(mnl_nlmsg_put_extra_header(request, sizeof(nfgenmsg)))->res_id = htons(group);
    mnl_attr_put_u8(request, NFULA_CFG_CMD, NFULNL_CFG_CMD_BIND);
    if (::send(socket, request, request->nlmsg_len, 0) < 0) return false;
    ssize_t const size = ::recv(socket, buffer.data(), buffer.size(), 0);
    return size > 0 && mnl_cb_run(buffer.data(), static_cast<std::size_t>(size), 0, 0, nullptr, nullptr) != MNL_CB_ERROR;
}

int take_logged_attribute(nlattr const* attribute, void* found) {
    if (mnl_attr_get_type(attribute) != NFULA_PAYLOAD) return MNL_CB_OK;
    auto syn =
        read_held_syn({static_cast<std::uint8_t const*>(mnl_attr_get_payload(attribute)), mnl_attr_get_payload_len(attribute)});
    if (syn) static_cast<std::vector<HeldSyn>*>(found)->push_back(std::move(*syn));
    return MNL_CB_OK;
}

int take_logged_packet(nlmsghdr const* message, void* found) {
    return mnl_attr_parse(message, sizeof(nfgenmsg), take_logged_attribute, found);
}

}  // namespace

// The packet socket stays open too, because closing one takes many milliseconds.
Result<Done> HeldSyns::open(std::uint16_t log_group) {
    if (log_) return Done{};
    sender_ = UniqueFd(::socket(AF_PACKET, SOCK_DGRAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0));
    if (!sender_) return Error{"cannot open a packet socket: " + errno_text()};
    UniqueFd log(::socket(AF_NETLINK, SOCK_RAW | SOCK_CLOEXEC | SOCK_NONBLOCK, NETLINK_NETFILTER));
    if (!log || !bind_to_log_group(log.get(), log_group))
        return Error{"cannot use netfilter's log group " + std::to_string(log_group) + ": " + errno_text()};
    (void)::setsockopt(log.get(), SOL_SOCKET, SO_RCVBUFFORCE, &held_syns_buffer, sizeof held_syns_buffer);
    (void)::setsockopt(sender_.get(), SOL_SOCKET, SO_SNDBUFFORCE, &held_syns_buffer, sizeof held_syns_buffer);
    log_ = std::move(log);
    return Done{};
}

void HeldSyns::receive() {
    std::vector<char> buffer(16384);
    std::vector<HeldSyn> found;
    for (std::size_t count = 0; count < most_held_syns; ++count) {
        ssize_t const size = ::recv(log_.get(), buffer.data(), buffer.size(), 0);
        if (size < 0 && errno != ENOBUFS) break;
        if (size > 0) (void)mnl_cb_run(buffer.data(), static_cast<std::size_t>(size), 0, 0, take_logged_packet, &found);
    }
    for (HeldSyn& syn : found)
        if (packets_.size() < most_held_syns) packets_.emplace(syn.destination, std::move(syn.packet));
}

void HeldSyns::send(IpAddress const& address, int link, net::Mac const& to) {
    receive();
    sockaddr_ll peer{};
    peer.sll_family = AF_PACKET;
    peer.sll_protocol = address.v6 ? htons(ETHERTYPE_IPV6) : htons(ETHERTYPE_IP);
    peer.sll_ifindex = link;
    peer.sll_halen = sizeof to;
    std::ranges::copy(to, std::begin(peer.sll_addr));
    for (auto [held, end] = packets_.equal_range(address); held != end; ++held)
        (void)::sendto(sender_.get(), held->second.data(), held->second.size(), 0, reinterpret_cast<sockaddr*>(&peer), sizeof peer);
    packets_.erase(address);
}

void HeldSyns::discard(IpAddress const& address) {
    receive();
    packets_.erase(address);
}

}  // namespace clusterd::connections
