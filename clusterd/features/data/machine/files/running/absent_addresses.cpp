#include "clusterd/features/data/machine/files/running/absent_addresses.hpp"

#include "clusterd/platform/os/unique_fd.hpp"
#include "config/text/values.hpp"

#include <fcntl.h>
#include <ifaddrs.h>
#include <linux/filter.h>
#include <linux/seccomp.h>
#include <netinet/in.h>
#include <poll.h>
#include <sys/ioctl.h>
#include <sys/syscall.h>
#include <sys/uio.h>
#include <unistd.h>
#include <cstring>
#include <future>
#include <set>

namespace clusterd::files {
namespace {

IpAddress address_in(void const* socket_address) {
    auto const* const bytes = static_cast<char const*>(socket_address);
    sa_family_t family = 0;
    std::memcpy(&family, bytes, sizeof family);
    IpAddress address{.v6 = family == AF_INET6};
    if (family == AF_INET) std::memcpy(address.bytes.data(), bytes + offsetof(sockaddr_in, sin_addr), sizeof(in_addr));
    if (family == AF_INET6) std::memcpy(address.bytes.data(), bytes + offsetof(sockaddr_in6, sin6_addr), sizeof(in6_addr));
    return address;
}

std::set<IpAddress> absent_among(std::vector<std::string> const& addresses) {
    std::set<IpAddress> absent;
    for (std::string const& text : addresses)
        if (auto const address = parse_address(text)) absent.insert(*address);
    ifaddrs* own = nullptr;
    if (absent.empty() || ::getifaddrs(&own) != 0) return absent;
    for (ifaddrs const* each = own; each != nullptr; each = each->ifa_next)
        if (each->ifa_addr != nullptr) absent.erase(address_in(each->ifa_addr));
    ::freeifaddrs(own);
    return absent;
}

// It applies to the calling thread and its future children.
UniqueFd intercept_binds() {
    std::array<sock_filter, 4> rules{
        {BPF_STMT(BPF_LD | BPF_W | BPF_ABS, offsetof(seccomp_data, nr)), BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, SYS_bind, 0, 1),
         BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_USER_NOTIF), BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_ALLOW)}};
    sock_fprog const filter{static_cast<unsigned short>(rules.size()), rules.data()};
    return UniqueFd(static_cast<int>(::syscall(SYS_seccomp, SECCOMP_SET_MODE_FILTER, SECCOMP_FILTER_FLAG_NEW_LISTENER, &filter)));
}

// Returns false if the kernel takes no answers.
bool answer_bind(int listener, std::set<IpAddress> const& absent) {
    seccomp_notif call{};
    if (::ioctl(listener, SECCOMP_IOCTL_NOTIF_RECV, &call) != 0) return errno == ENOENT || errno == EINTR;
    sockaddr_in6 wanted{};
    iovec const here{&wanted, sizeof wanted};
    iovec const there{reinterpret_cast<void*>(call.data.args[1]), static_cast<socklen_t>(call.data.args[2])};
    bool const is_read = ::process_vm_readv(static_cast<pid_t>(call.pid), &here, 1, &there, 1, 0) > 0;
    seccomp_notif_resp answer{};
    answer.id = call.id;
    if (!is_read || !absent.contains(address_in(&wanted))) answer.flags = SECCOMP_USER_NOTIF_FLAG_CONTINUE;
    return ::ioctl(listener, SECCOMP_IOCTL_NOTIF_SEND, &answer) == 0 || errno == ENOENT;
}

void answer_binds(UniqueFd listener, int ended, std::set<IpAddress> const& absent) {
    for (;;) {
        std::array<pollfd, 2> watched{{{listener.get(), POLLIN, 0}, {ended, POLLIN, 0}}};
        if (::poll(watched.data(), watched.size(), -1) <= 0) continue;
        if (watched[1].revents != 0 || (watched[0].revents & POLLIN) == 0 || !answer_bind(listener.get(), absent)) return;
    }
}

}  // namespace

void run_as_if_bindable(std::vector<std::string> const& addresses, std::function<void()> const& work) {
    std::set<IpAddress> const absent = absent_among(addresses);
    std::array<int, 2> ends{};
    if (absent.empty() || ::pipe2(ends.data(), O_CLOEXEC) != 0) return work();
    UniqueFd const ended(ends[0]);
    std::promise<UniqueFd> promised;
    std::future<UniqueFd> listener = promised.get_future();
    std::future<void> result = std::async(std::launch::async, [&] {
        UniqueFd const running(ends[1]);
        promised.set_value(intercept_binds());
        work();
    });
    answer_binds(listener.get(), ended.get(), absent);
    result.get();
}

}  // namespace clusterd::files
