#include "clusterd/programs/console/local/channel.hpp"

#include "clusterd/programs/console/access/request_checks.hpp"
#include "clusterd/programs/console/cluster/call_line.hpp"

#include <sys/socket.h>
#include <cstring>

namespace clusterd::console {
namespace {

// One byte with room for one descriptor.
struct DescriptorMessage {
    DescriptorMessage() {
        header.msg_iov = &data;
        header.msg_iovlen = 1;
        header.msg_control = control;
        header.msg_controllen = CMSG_LEN(sizeof(int));
    }
    DescriptorMessage(DescriptorMessage const&) = delete;
    DescriptorMessage& operator=(DescriptorMessage const&) = delete;

    char byte = 0;
    iovec data{&byte, 1};
    alignas(cmsghdr) char control[CMSG_SPACE(sizeof(int))] = {};
    msghdr header{};
};

UniqueFd open_call(int control) {
    int ends[2] = {-1, -1};
    if (socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ends) != 0) return {};
    UniqueFd ours(ends[0]);
    UniqueFd const theirs(ends[1]);
    DescriptorMessage message;
    cmsghdr* const rights = CMSG_FIRSTHDR(&message.header);
    rights->cmsg_level = SOL_SOCKET;
    rights->cmsg_type = SCM_RIGHTS;
    rights->cmsg_len = CMSG_LEN(sizeof(int));
    std::memcpy(CMSG_DATA(rights), &ends[1], sizeof(int));
    return sendmsg(control, &message.header, MSG_NOSIGNAL) == 1 ? std::move(ours) : UniqueFd();
}

}  // namespace

Answer ChannelCluster::call(Identity const& identity, Call const& call) {
    UniqueFd const line = open_call(control_);
    if (auto answer = call_over(line.get(), {identity.credential, call})) return std::move(*answer);
    return {503, error_response(503, "busy", "'clusterctl console' did not respond. Check the terminal in which it runs").body};
}

UniqueFd accept_call(int control) {
    DescriptorMessage message;
    if (recvmsg(control, &message.header, MSG_CMSG_CLOEXEC) != 1) return {};
    cmsghdr const* const rights = CMSG_FIRSTHDR(&message.header);
    if (rights == nullptr || rights->cmsg_type != SCM_RIGHTS || rights->cmsg_len != CMSG_LEN(sizeof(int))) return {};
    int descriptor = -1;
    std::memcpy(&descriptor, CMSG_DATA(rights), sizeof descriptor);
    return UniqueFd(descriptor);
}

}  // namespace clusterd::console
