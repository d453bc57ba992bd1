// See interfaces.hpp. The kernel's messages are read with its own macros, each length checked by them.
#include "clusterd/adapters/link/interfaces.hpp"

#include <linux/netlink.h>
#include <linux/rtnetlink.h>
#include <net/if.h>
#include <algorithm>
#include <cerrno>
#include <cstring>
#include <utility>

namespace clusterd {
namespace {

using namespace std::chrono_literals;
constexpr Duration retry_after = 1s;
constexpr unsigned lower_up = 1u << 16;  // IFF_LOWER_UP, which <net/if.h> doesn't know

Interface describe(nlmsghdr const* header) {
    auto const* info = static_cast<ifinfomsg const*>(NLMSG_DATA(header));
    Interface i;
    i.index = info->ifi_index;
    i.enabled = (info->ifi_flags & IFF_UP) != 0;
    i.carrier = (info->ifi_flags & IFF_RUNNING) != 0 && (info->ifi_flags & lower_up) != 0;
    auto left = static_cast<unsigned>(IFLA_PAYLOAD(header));
    for (auto const* a = IFLA_RTA(info); RTA_OK(a, left); a = RTA_NEXT(a, left)) {
        if (a->rta_type == IFLA_ADDRESS && RTA_PAYLOAD(a) == i.mac.size()) {
            std::memcpy(i.mac.data(), RTA_DATA(a), i.mac.size());
            i.resolves = (info->ifi_flags & (IFF_LOOPBACK | IFF_NOARP)) == 0;
        }
        if (a->rta_type != IFLA_IFNAME) continue;
        auto const* name = static_cast<char const*>(RTA_DATA(a));
        i.name.assign(name, ::strnlen(name, RTA_PAYLOAD(a)));
    }
    return i;
}

// On a point-to-point link IFA_ADDRESS is the other end, and IFA_LOCAL is ours.
std::optional<net::AddressOnLink> describe_address(nlmsghdr const* header) {
    if (header->nlmsg_len < NLMSG_LENGTH(sizeof(ifaddrmsg))) return {};
    auto const* info = static_cast<ifaddrmsg const*>(NLMSG_DATA(header));
    if (info->ifa_family != AF_INET && info->ifa_family != AF_INET6) return {};
    std::optional<net::AddressOnLink> found;
    IpAddress address{.v6 = info->ifa_family == AF_INET6};
    std::size_t const size = address.v6 ? 16 : 4;
    auto left = static_cast<unsigned>(IFA_PAYLOAD(header));
    for (auto const* a = IFA_RTA(info); RTA_OK(a, left); a = RTA_NEXT(a, left)) {
        if (RTA_PAYLOAD(a) != size || (a->rta_type != IFA_LOCAL && (a->rta_type != IFA_ADDRESS || found))) continue;
        std::memcpy(address.bytes.data(), RTA_DATA(a), size);
        found = net::AddressOnLink{.link = static_cast<int>(info->ifa_index), .prefix = info->ifa_prefixlen, .address = address};
    }
    return found;
}

}  // namespace

Interfaces::Interfaces(Loop& loop, std::function<void()> changed, std::function<void(std::string)> failed)
    : loop_(loop), changed_(std::move(changed)), failed_(std::move(failed)) {
    open();
}

std::optional<Interface> Interfaces::find(std::string const& name) const {
    for (auto const& [index, interface] : by_index_)
        if (interface.name == name) return interface;
    return name.empty() ? std::nullopt : find(static_cast<int>(::if_nametoindex(name.c_str())));
}

std::optional<Interface> Interfaces::find(int index) const {
    auto const it = by_index_.find(index);
    return it == by_index_.end() ? std::nullopt : std::optional(it->second);
}

bool Interfaces::refresh() {
    if (fd_ && !retry_ && read_pending()) notify_ = loop_.at(loop_.now().mono, [this] { if (complete_) changed_(); });
    return complete_;
}

void Interfaces::open() {
    retry_.reset();
    watch_.reset();
    by_index_.clear();
    addresses_.clear();
    links_complete_ = complete_ = false;
    fd_.reset(::socket(AF_NETLINK, SOCK_RAW | SOCK_NONBLOCK | SOCK_CLOEXEC, NETLINK_ROUTE));
    sockaddr_nl address{};
    address.nl_family = AF_NETLINK;
    address.nl_groups = RTMGRP_LINK | RTMGRP_IPV4_IFADDR | RTMGRP_IPV6_IFADDR;
    if (!fd_ || ::bind(fd_.get(), reinterpret_cast<sockaddr const*>(&address), sizeof address) != 0) {
        failed_("the state of network interfaces can't be watched: " + std::string(std::strerror(errno)) + "; trying again");
        retry_ = loop_.at(loop_.now().mono + retry_after, [this] { open(); });
        return;
    }
    watch_ = loop_.on_readable(fd_.get(), [this] { if (read_pending() && complete_) changed_(); });
    ask_for_all(RTM_GETLINK);
}

void Interfaces::ask_for_all(std::uint16_t type) {
    struct {
        nlmsghdr header;
        ifinfomsg info;
    } request{};
    request.header.nlmsg_len = NLMSG_LENGTH(type == RTM_GETLINK ? sizeof(ifinfomsg) : sizeof(ifaddrmsg));  // all zero in both
    request.header.nlmsg_type = type;
    request.header.nlmsg_flags = NLM_F_REQUEST | NLM_F_DUMP;
    request.header.nlmsg_seq = 1;
    (void)::send(fd_.get(), &request, request.header.nlmsg_len, 0);
}

// True: something changed.
bool Interfaces::read_pending() {
    bool news = false;
    for (int i = 0; i < 64; ++i) {
        alignas(nlmsghdr) char buffer[32 << 10];
        ssize_t const n = ::recv(fd_.get(), buffer, sizeof buffer, MSG_DONTWAIT);
        if (n > 0) {
            news = take(buffer, static_cast<std::size_t>(n)) || news;
            continue;
        }
        if (n < 0 && errno == EINTR) continue;
        if (n < 0 && (errno == EAGAIN || errno == EWOULDBLOCK)) break;
        open();  // ENOBUFS: events were lost; begin with a list again
        return false;
    }
    return news;
}

bool Interfaces::take_address(nlmsghdr const* header) {
    auto const address = describe_address(header);
    if (!address) return false;
    if (header->nlmsg_type == RTM_DELADDR) return std::erase(addresses_, *address) > 0;
    if (std::find(addresses_.begin(), addresses_.end(), *address) != addresses_.end()) return false;  // a renewed lifetime
    addresses_.push_back(*address);
    return true;
}

// True: something changed.
bool Interfaces::take(char const* data, std::size_t size) {
    bool news = false;
    auto left = static_cast<unsigned>(size);
    for (auto const* h = reinterpret_cast<nlmsghdr const*>(data); NLMSG_OK(h, left); h = NLMSG_NEXT(h, left)) {
        if (h->nlmsg_type == NLMSG_DONE || h->nlmsg_type == NLMSG_ERROR) {
            news = news || !complete_;
            complete_ = std::exchange(links_complete_, true);
            if (!complete_) ask_for_all(RTM_GETADDR);
        }
        if (h->nlmsg_type == RTM_NEWADDR || h->nlmsg_type == RTM_DELADDR) news = take_address(h) || news;
        bool const link = h->nlmsg_type == RTM_NEWLINK || h->nlmsg_type == RTM_DELLINK;
        if (!link || h->nlmsg_len < NLMSG_LENGTH(sizeof(ifinfomsg))) continue;
        auto const* info = static_cast<ifinfomsg const*>(NLMSG_DATA(h));
        if (info->ifi_family != AF_UNSPEC) continue;  // a bridge's ports are told of once more under AF_BRIDGE
        if (h->nlmsg_type == RTM_DELLINK) {
            news = by_index_.erase(info->ifi_index) > 0 || news;
            continue;
        }
        Interface const now = describe(h);
        Interface& known = by_index_[now.index];
        news = news || known != now;
        known = now;
    }
    return news;
}

}  // namespace clusterd
