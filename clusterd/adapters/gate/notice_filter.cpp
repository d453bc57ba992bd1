// See notice_filter.hpp.
#include "clusterd/adapters/gate/notice_filter.hpp"

#include <endian.h>
#include <linux/filter.h>
#include <linux/netlink.h>
#include <sys/socket.h>

#include <array>
#include <cstddef>
#include <cstdint>

namespace clusterd::gate {

// A notice carries the port id of the socket that has asked for the change. The kernel joins only the notices of one transaction
// into a packet, so the first notice of a packet decides.
void ignore_notices_caused_by(Netlink const& writer, Netlink const& listener) {
    sockaddr_nl address{};
    socklen_t size = sizeof address;
    if (getsockname(writer.fd(), reinterpret_cast<sockaddr*>(&address), &size) != 0 || address.nl_pid == 0) return;
    std::array<sock_filter, 4> program{{
        BPF_STMT(BPF_LD | BPF_W | BPF_ABS, offsetof(nlmsghdr, nlmsg_pid)),  // This loads in network byte order.
        BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, be32toh(address.nl_pid), 0, 1),
        BPF_STMT(BPF_RET | BPF_K, 0),
        BPF_STMT(BPF_RET | BPF_K, UINT32_MAX),
    }};
    sock_fprog const filter{.len = program.size(), .filter = program.data()};
    (void)setsockopt(listener.fd(), SOL_SOCKET, SO_ATTACH_FILTER, &filter, sizeof filter);
}

}  // namespace clusterd::gate
