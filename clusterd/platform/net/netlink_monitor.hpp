// Receives the kernel's notifications about interfaces, addresses and routes (rtnetlink), through libnl.
//
// It never blocks and has no thread. The owner waits until fd() is readable and then calls receive().
#pragma once

#include "clusterd/core/model/result.hpp"

#include <linux/netlink.h>
#include <linux/rtnetlink.h>
#include <cstdint>
#include <functional>
#include <initializer_list>
#include <memory>

struct nl_sock;

namespace clusterd::net {

class NetlinkMonitor {
public:
    enum class Received : std::uint8_t {
        all,      // No message is waiting any more.
        some,     // More messages may be waiting. One call reads a bounded number, so that a flood cannot stall the caller.
        overrun,  // The kernel dropped messages. The owner must read the current state again. The monitor remains usable.
        failed,   // The socket cannot be read.
    };

    // Subscribes to groups such as RTNLGRP_LINK and RTNLGRP_IPV4_IFADDR. The error is only libnl's text.
    static Result<NetlinkMonitor> open(std::initializer_list<rtnetlink_groups> groups);

    // Use it to wait, or to attach a socket filter.
    int fd() const;

    // Requests all objects of one kind: RTM_GETLINK, RTM_GETADDR or RTM_GETROUTE. They arrive through receive(), followed by
    // NLMSG_DONE or NLMSG_ERROR. The kernel serves one such request at a time. Returns whether the request was sent.
    bool request_dump(std::uint16_t type);

    // Passes the waiting messages to `handle`, which may call request_dump() but must not destroy the monitor. A message is
    // complete, but `handle` must check that it is long enough for its type.
    Received receive(std::function<void(nlmsghdr const&)> const& handle);

private:
    struct SocketDeleter {
        void operator()(nl_sock* socket) const;
    };

    NetlinkMonitor() = default;

    std::unique_ptr<nl_sock, SocketDeleter> socket_;
};

}  // namespace clusterd::net
