// A Unix socket keeps the mount of its file busy, although /proc shows no path for its descriptor. For example, rsyslog listens in
// Postfix's queue directory. The guard includes this, so it uses only the C library.
#pragma once

#include "clusterd/platform/os/mounts.hpp"

#include <linux/rtnetlink.h>
#include <linux/sock_diag.h>
#include <linux/unix_diag.h>
#include <sys/socket.h>
#include <algorithm>
#include <cstdint>
#include <string_view>

namespace clusterd::guard {

struct BoundSocket {
    std::uint32_t id = 0;  // As in "socket:[ID]".
    DeviceNumber device;
    std::uint32_t inode = 0;
    std::array<char, 128> path{};
};

namespace detail {

inline BoundSocket bound_socket_in(nlmsghdr* message) {
    constexpr unsigned minor_bits = 20;  // The device number has the kernel's internal form.
    auto* const head = static_cast<unix_diag_msg*>(NLMSG_DATA(message));
    BoundSocket found;
    found.id = head->udiag_ino;
    auto left = static_cast<long>(NLMSG_PAYLOAD(message, sizeof *head));
    for (auto* field = reinterpret_cast<rtattr*>(head + 1); RTA_OK(field, left); field = RTA_NEXT(field, left)) {
        if (field->rta_type == UNIX_DIAG_NAME)
            std::memcpy(found.path.data(), RTA_DATA(field), std::min<std::size_t>(RTA_PAYLOAD(field), found.path.size() - 1));
        if (field->rta_type != UNIX_DIAG_VFS) continue;
        auto const* const file = static_cast<unix_diag_vfs const*>(RTA_DATA(field));
        found.device = {file->udiag_vfs_dev >> minor_bits, file->udiag_vfs_dev & ((1U << minor_bits) - 1)};
        found.inode = file->udiag_vfs_ino;
    }
    return found;
}

// The kernel lists only the sockets of this network namespace.
template <class Visit>
void for_each_bound_socket(Visit visit) {
    struct {
        nlmsghdr header;
        unix_diag_req body;
    } request{};
    request.header = {sizeof request, SOCK_DIAG_BY_FAMILY, NLM_F_REQUEST | NLM_F_DUMP, 0, 0};
    request.body.sdiag_family = AF_UNIX;
    request.body.udiag_states = ~0U;
    request.body.udiag_show = UDIAG_SHOW_NAME | UDIAG_SHOW_VFS;
    int const kernel = socket(AF_NETLINK, SOCK_RAW | SOCK_CLOEXEC, NETLINK_SOCK_DIAG);
    if (kernel < 0) return;
    alignas(nlmsghdr) std::array<char, 8192> reply{};
    send(kernel, &request, sizeof request, 0);
    // Each read queues the next part of the list, so no read has to wait.
    for (ssize_t left = 0; (left = recv(kernel, reply.data(), reply.size(), MSG_DONTWAIT)) > 0;)
        for (auto* message = reinterpret_cast<nlmsghdr*>(reply.data()); NLMSG_OK(message, left);
             message = NLMSG_NEXT(message, left))
            if (message->nlmsg_type == SOCK_DIAG_BY_FAMILY) visit(bound_socket_in(message));
    close(kernel);
}

// Process 1 is left out, because no signal ends it. Callers try again, and then find the sockets that did not fit into the list.
template <class Matches, class Visit>
void for_each_socket_owner(Matches matches, Visit visit) {
    std::array<std::uint32_t, 256> ids{};
    std::size_t count = 0;
    for_each_bound_socket([&](BoundSocket const& each) {
        if (count < ids.size() && each.id != 0 && each.inode != 0 && matches(each)) ids[count++] = each.id;
    });
    if (count == 0) return;
    auto const is_listed = [&](char const* link) {
        constexpr std::string_view prefix = "socket:[";
        std::array<char, 32> target{};
        return readlink(link, target.data(), target.size() - 1) > 0 &&
               std::strncmp(target.data(), prefix.data(), prefix.size()) == 0 &&
               std::count(ids.begin(), ids.begin() + count, std::strtoul(&target[prefix.size()], nullptr, 10)) > 0;
    };
    for_each_process([&](int pid) {
        if (pid != 1 && any_link(pid, is_listed)) visit(pid);
    });
}

}  // namespace detail

// Visits the ID of each process that has a socket on the filesystem.
template <class Visit>
void for_each_listener_on(DeviceNumber device, Visit visit) {
    detail::for_each_socket_owner([device](BoundSocket const& each) { return each.device == device; }, visit);
}

// The same for one mount. A bind mount may have the device of the directory that it covers, so its files are compared too.
template <class Visit>
void for_each_listener_at(char const* point, Visit visit) {
    auto const mount = mount_seen_by(getpid(), point);
    if (!mount) return;
    std::size_t const length = std::strlen(point);
    auto const matches = [&](BoundSocket const& each) {
        if (each.device != DeviceNumber{mount->major, mount->minor}) return false;
        if (std::strncmp(each.path.data(), point, length) != 0 || each.path[length] != '/') return false;
        if (std::strcmp(mount->root.data(), "/") == 0) return true;
        struct stat file{};
        return lstat(each.path.data(), &file) == 0 && static_cast<std::uint32_t>(file.st_ino) == each.inode;
    };
    detail::for_each_socket_owner(matches, visit);
}

}  // namespace clusterd::guard
