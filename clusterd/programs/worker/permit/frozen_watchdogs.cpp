#include "clusterd/programs/worker/permit/frozen_watchdogs.hpp"

#include "clusterd/platform/os/unique_fd.hpp"

#include <sys/socket.h>
#include <sys/un.h>
#include <array>
#include <cstring>
#include <string>

namespace clusterd {
namespace {

constexpr Duration frozen_feeding_interval = std::chrono::milliseconds(250);

void send_keep_alive_for(pid_t service) {
    UniqueFd const socket(::socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0));
    sockaddr_un systemd{.sun_family = AF_UNIX, .sun_path = "/run/systemd/notify"};
    std::string text = "WATCHDOG=1";
    iovec part{text.data(), text.size()};
    ucred const sender{.pid = service, .uid = 0, .gid = 0};
    alignas(cmsghdr) std::array<char, CMSG_SPACE(sizeof sender)> control{};
    msghdr message{};
    message.msg_name = &systemd;
    message.msg_namelen = sizeof systemd;
    message.msg_iov = &part;
    message.msg_iovlen = 1;
    message.msg_control = control.data();
    message.msg_controllen = control.size();
    cmsghdr* const header = CMSG_FIRSTHDR(&message);
    header->cmsg_level = SOL_SOCKET;
    header->cmsg_type = SCM_CREDENTIALS;
    header->cmsg_len = CMSG_LEN(sizeof sender);
    std::memcpy(CMSG_DATA(header), &sender, sizeof sender);
    ::sendmsg(socket.get(), &message, MSG_NOSIGNAL);
}

}  // namespace

void FrozenWatchdogs::feed(std::vector<pid_t> const& services) {
    if (services.empty()) return timer_.reset();
    for (pid_t const service : services) send_keep_alive_for(service);
    timer_ = loop_.at(loop_.now().mono + frozen_feeding_interval, [this, services] { feed(services); });
}

}  // namespace clusterd
