// See route_watch.hpp.
#include "resources/network/route_watch.hpp"

#include "clusterd/core/model/text.hpp"

#include <linux/filter.h>
#include <linux/netlink.h>
#include <linux/rtnetlink.h>
#include <arpa/inet.h>
#include <poll.h>
#include <sys/eventfd.h>
#include <sys/socket.h>
#include <unistd.h>
#include <cstddef>

namespace clusterd {
namespace {

constexpr int settle_ms = 20;  // many routes often go at once

// New addresses and routes take none away, unless they replace one; where a routing daemon is at work there are many of them.
void ignore_what_is_new(int fd) {
    sock_filter code[] = {
        {BPF_LD | BPF_H | BPF_ABS, 0, 0, offsetof(nlmsghdr, nlmsg_type)},
        {BPF_JMP | BPF_JEQ | BPF_K, 4, 0, htons(RTM_NEWADDR)},  // BPF reads big-endian, netlink writes as the machine does
        {BPF_JMP | BPF_JEQ | BPF_K, 0, 2, htons(RTM_NEWROUTE)},
        {BPF_LD | BPF_H | BPF_ABS, 0, 0, offsetof(nlmsghdr, nlmsg_flags)},
        {BPF_JMP | BPF_JSET | BPF_K, 0, 1, htons(NLM_F_REPLACE)},
        {BPF_RET | BPF_K, 0, 0, 0xffffffff},
        {BPF_RET | BPF_K, 0, 0, 0},
    };
    sock_fprog const program{7, code};
    setsockopt(fd, SOL_SOCKET, SO_ATTACH_FILTER, &program, sizeof program);
}

}  // namespace

Result<Done> RouteWatch::begin(bool v6, std::function<bool()> look) {
    end();
    auto monitor = net::NetlinkMonitor::open({RTNLGRP_LINK, v6 ? RTNLGRP_IPV6_ROUTE : RTNLGRP_IPV4_ROUTE, v6 ? RTNLGRP_IPV6_IFADDR : RTNLGRP_IPV4_IFADDR});
    wake_fd_.reset(eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK));
    if (!monitor || !wake_fd_) return Error{"can't listen to the kernel's netlink events: " + (monitor ? errno_text() : monitor.error())};
    monitor_ = std::move(*monitor);
    ignore_what_is_new(monitor_->fd());
    thread_ = std::thread([this, look = std::move(look)] { run(look); });
    return Done{};
}

void RouteWatch::run(std::function<bool()> const& look) {
    while (look()) {
        pollfd fds[] = {{monitor_->fd(), POLLIN, 0}, {wake_fd_.get(), POLLIN, 0}};
        poll(fds, 2, -1);
        if (poll(fds + 1, 1, settle_ms) > 0) return;
        using Received = net::NetlinkMonitor::Received;
        Received received = Received::some;
        while (received == Received::some || received == Received::overrun) received = monitor_->receive([](nlmsghdr const&) {});
    }
}

void RouteWatch::end() {
    if (thread_.joinable()) {
        std::uint64_t const one = 1;
        [[maybe_unused]] ssize_t const n = write(wake_fd_.get(), &one, sizeof one);
        thread_.join();
    }
    monitor_.reset();
    wake_fd_.reset();
}

}  // namespace clusterd
