#include "clusterd/platform/net/netlink_monitor.hpp"

#include <netlink/errno.h>
#include <netlink/msg.h>
#include <netlink/netlink.h>
#include <netlink/socket.h>
#include <cstdlib>

namespace clusterd::net {

void NetlinkMonitor::SocketDeleter::operator()(nl_sock* socket) const {
    nl_socket_free(socket);
}

Result<NetlinkMonitor> NetlinkMonitor::open(std::initializer_list<rtnetlink_groups> groups) {
    // libnl would shrink the receive queue to 32 KiB. The kernel limits this value to net.core.rmem_max.
    constexpr int receive_queue_bytes = 1 << 20;
    constexpr std::size_t largest_datagram = 32U << 10;
    NetlinkMonitor monitor;
    monitor.socket_.reset(nl_socket_alloc());
    nl_sock* const socket = monitor.socket_.get();
    int outcome = socket != nullptr ? nl_connect(socket, NETLINK_ROUTE) : -NLE_NOMEM;
    if (outcome >= 0) outcome = nl_socket_set_buffer_size(socket, receive_queue_bytes, 0);
    if (outcome >= 0) outcome = nl_socket_set_nonblocking(socket);
    for (rtnetlink_groups const group : groups)
        if (outcome >= 0) outcome = nl_socket_add_membership(socket, static_cast<int>(group));
    if (outcome < 0) return Error{nl_geterror(outcome)};
    nl_socket_disable_auto_ack(socket);
    nl_socket_disable_msg_peek(socket);
    nl_socket_set_msg_buf_size(socket, largest_datagram);
    return monitor;
}

int NetlinkMonitor::fd() const {
    return nl_socket_get_fd(socket_.get());
}

bool NetlinkMonitor::request_dump(std::uint16_t type) {
    // A header of zeros selects all address families. The header for interfaces is the longest of the three.
    ifinfomsg header{};
    std::size_t size = sizeof(ifinfomsg);
    if (type == RTM_GETADDR) size = sizeof(ifaddrmsg);
    if (type == RTM_GETROUTE) size = sizeof(rtmsg);
    return nl_send_simple(socket_.get(), type, NLM_F_DUMP, &header, size) >= 0;
}

NetlinkMonitor::Received NetlinkMonitor::receive(std::function<void(nlmsghdr const&)> const& handle) {
    constexpr int most_datagrams = 64;
    for (int count = 0; count < most_datagrams; ++count) {
        sockaddr_nl sender{};
        unsigned char* data = nullptr;
        int size = nl_recv(socket_.get(), &sender, &data, nullptr);
        std::unique_ptr<unsigned char, void (*)(void*)> const owner(data, std::free);
        if (size == 0 || size == -NLE_AGAIN) return Received::all;
        if (size == -NLE_NOMEM || size == -NLE_MSG_TRUNC) return Received::overrun;  // libnl reports ENOBUFS as NLE_NOMEM.
        if (size < 0) return Received::failed;
        for (auto* message = reinterpret_cast<nlmsghdr*>(data); nlmsg_ok(message, size) != 0; message = nlmsg_next(message, &size))
            handle(*message);
    }
    return Received::some;
}

}  // namespace clusterd::net
