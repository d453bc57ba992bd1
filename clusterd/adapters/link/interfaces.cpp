// See interfaces.hpp. The kernel's messages are read with its own macros, each length checked by them.
#include "clusterd/adapters/link/interfaces.hpp"

#include "clusterd/wire/tunnel_names.hpp"

#include <linux/netlink.h>
#include <linux/rtnetlink.h>
#include <net/if.h>
#include <algorithm>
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
    if (monitor_ && !retry_ && read_pending()) notify_ = loop_.at(loop_.now().mono, [this] { if (complete_) changed_(); });
    return complete_;
}

void Interfaces::open() {
    retry_.reset();
    watch_.reset();
    by_index_.clear();
    addresses_.clear();
    links_complete_ = complete_ = false;
    monitor_.reset();
    auto opened = net::NetlinkMonitor::open({RTNLGRP_LINK, RTNLGRP_IPV4_IFADDR, RTNLGRP_IPV6_IFADDR});
    if (!opened) {
        failed_(opened.error());
        retry_ = loop_.at(loop_.now().mono + retry_after, [this] { open(); });
        return;
    }
    monitor_ = std::move(*opened);
    watch_ = loop_.on_readable(monitor_->fd(), [this] { if (read_pending() && complete_) changed_(); });
    monitor_->request_dump(RTM_GETLINK);
}

// True: something changed.
bool Interfaces::read_pending() {
    using Received = net::NetlinkMonitor::Received;
    bool news = false;
    Received const received = monitor_->receive([&](nlmsghdr const& message) { news = take(&message) || news; });
    if (received == Received::all || received == Received::some) return news;
    open();  // events were lost; begin with a list again
    return false;
}

bool Interfaces::take_address(nlmsghdr const* header) {
    auto const address = describe_address(header);
    if (!address || find(address->link).value_or(Interface{}).name == tunnel_interface) return false;
    if (header->nlmsg_type == RTM_DELADDR) return std::erase(addresses_, *address) > 0;
    if (std::find(addresses_.begin(), addresses_.end(), *address) != addresses_.end()) return false;  // a renewed lifetime
    addresses_.push_back(*address);
    return true;
}

// True: something changed.
bool Interfaces::take(nlmsghdr const* h) {
    if (h->nlmsg_type == NLMSG_DONE || h->nlmsg_type == NLMSG_ERROR) {
        bool const news = !complete_;
        complete_ = std::exchange(links_complete_, true);
        if (!complete_) monitor_->request_dump(RTM_GETADDR);
        return news;
    }
    if (h->nlmsg_type == RTM_NEWADDR || h->nlmsg_type == RTM_DELADDR) return take_address(h);
    bool const link = h->nlmsg_type == RTM_NEWLINK || h->nlmsg_type == RTM_DELLINK;
    if (!link || h->nlmsg_len < NLMSG_LENGTH(sizeof(ifinfomsg))) return false;
    auto const* info = static_cast<ifinfomsg const*>(NLMSG_DATA(h));
    if (info->ifi_family != AF_UNSPEC) return false;  // a bridge's ports are told of once more under AF_BRIDGE
    if (h->nlmsg_type == RTM_DELLINK) return by_index_.erase(info->ifi_index) > 0;
    Interface const now = describe(h);
    return std::exchange(by_index_[now.index], now) != now;
}

}  // namespace clusterd
