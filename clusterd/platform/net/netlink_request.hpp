// One request to the kernel over netlink, for the messages that libnl has no object for. Each call has a socket of its own.
#pragma once

#include "clusterd/core/model/result.hpp"

#include <netlink/msg.h>
#include <functional>
#include <memory>

namespace clusterd::net {

struct MessageDeleter {
    void operator()(nl_msg* message) const { nlmsg_free(message); }
};
using NetlinkMessage = std::unique_ptr<nl_msg, MessageDeleter>;

// Sends the request and passes each response to `each`, which may be empty. Returns the kernel's errno, or 0 if the kernel agreed.
// EAGAIN means that a dump was interrupted by a change.
Result<int> send_request(int protocol, nl_msg* request, std::function<void(nlmsghdr*)> each = {});

}  // namespace clusterd::net
