#include "clusterd/programs/worker/permit/frozen_watchdogs.hpp"

#include "clusterd/platform/os/files.hpp"
#include "clusterd/platform/os/unique_fd.hpp"

#include <glob.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <array>
#include <cstring>
#include <filesystem>

namespace clusterd {
namespace {

constexpr Duration frozen_feeding_interval = std::chrono::milliseconds(250);
constexpr std::size_t longest_environment = 1U << 20U;

bool is_in_frozen_unit(std::string const& process) {
    auto const cgroups = os::read_file(process + "/cgroup", 4096);
    std::size_t const at = cgroups ? cgroups->rfind("0::/") : std::string::npos;
    if (at == std::string::npos) return false;
    std::string const cgroup = cgroups->substr(at + 3, cgroups->find('\n', at) - at - 3);
    auto const state = os::read_file("/sys/fs/cgroup" + cgroup + "/cgroup.freeze", 16);
    return state && state->starts_with('1');
}

// systemd names the process from which it expects the messages.
std::vector<pid_t> frozen_services_with_watchdog() {
    std::vector<pid_t> services;
    for (std::string const& process : os::glob_paths("/proc/[1-9]*", GLOB_NOSORT)) {
        if (!is_in_frozen_unit(process)) continue;
        std::string const pid = std::filesystem::path(process).filename();
        auto const environment = os::read_file(process + "/environ", longest_environment);
        if (environment && environment->find("WATCHDOG_PID=" + pid + '\0') != std::string::npos) services.push_back(std::stoi(pid));
    }
    return services;
}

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

void FrozenWatchdogs::begin() {
    end();
    if (!thread_) thread_ = std::make_unique<IoThread>("frozen", loop_);
    thread_->run([this, back = thread_->back(), round = round_] {
        as_any_thread();
        back->post([this, round, services = frozen_services_with_watchdog()] {
            if (round == round_ && !services.empty()) feed(services);
        });
    });
}

void FrozenWatchdogs::feed(std::vector<pid_t> const& services) {
    for (pid_t const service : services) send_keep_alive_for(service);
    timer_ = loop_.at(loop_.now().mono + frozen_feeding_interval, [this, services] { feed(services); });
}

}  // namespace clusterd
