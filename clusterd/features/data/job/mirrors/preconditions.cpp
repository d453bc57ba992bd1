#include "clusterd/features/data/job/mirrors/preconditions.hpp"

#include "clusterd/core/model/text.hpp"
#include "clusterd/features/data/job/mirrors/backing_disk.hpp"
#include "clusterd/platform/os/unique_fd.hpp"
#include "resources/common/inspection_tools.hpp"

#include <fmt/format.h>

#include <netdb.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/time.h>
#include <filesystem>
#include <memory>
#include <stdexcept>

namespace clusterd::mirrors {
namespace {

// Calls bind or connect on a new TCP socket, and returns the errno or 0.
int try_endpoint(std::string const& address, std::uint16_t port, int (*call)(int, sockaddr const*, socklen_t)) {
    addrinfo hints{};
    hints.ai_flags = AI_NUMERICHOST | AI_NUMERICSERV;
    addrinfo* found = nullptr;
    if (::getaddrinfo(address.c_str(), std::to_string(port).c_str(), &hints, &found) != 0) return EINVAL;
    std::unique_ptr<addrinfo, void (*)(addrinfo*)> const owner(found, ::freeaddrinfo);
    UniqueFd const fd(::socket(found->ai_family, SOCK_STREAM | SOCK_CLOEXEC, 0));
    timeval const patience{5, 0};
    int const yes = 1;
    ::setsockopt(fd.get(), SOL_SOCKET, SO_SNDTIMEO, &patience, sizeof patience);
    ::setsockopt(fd.get(), SOL_SOCKET, SO_REUSEADDR, &yes, sizeof yes);
    return call(fd.get(), found->ai_addr, found->ai_addrlen) == 0 ? 0 : errno;
}

void check_not_in_fstab(char const* column, std::string const& path) {
    if (run_for_inspection({"findmnt", "--fstab", column, path}).exit_code == 0)
        throw std::runtime_error(fmt::format("/etc/fstab lists {}, but only clusterd may mount a mirror. Remove that line", path));
}

}  // namespace

void check_disk_is_spare(std::string const& disk, MirrorSurroundings const& surroundings) {
    for (std::string const& reserved : surroundings.reserved_devices)
        if (disks_overlap(disk, reserved))
            throw std::runtime_error(
                fmt::format("the cluster already uses {} as its quorum disk or for a resource. Choose another disk", reserved));
    check_not_in_fstab("--source", disk);
}

void check_mount_point(std::string const& mount) {
    check_not_in_fstab("--mountpoint", mount);
    if (!std::filesystem::exists(mount)) return;
    if (run_for_inspection({"findmnt", "--mountpoint", mount}).exit_code == 0)
        throw std::runtime_error(fmt::format("a filesystem is mounted on {}. Unmount it, or choose another --mount", mount));
    if (!std::filesystem::is_directory(mount) || !std::filesystem::is_empty(mount))
        throw std::runtime_error(mount +
                                 " is not an empty directory, and the mirror would hide its contents. Rename it now, and copy the "
                                 "files to the mirror afterwards");
}

void check_chosen_directory(std::string const& file) {
    if (file.starts_with(mirror_files_directory)) return;
    std::filesystem::path const folder = std::filesystem::path(file).parent_path();
    for (std::filesystem::path path = folder; path.has_relative_path(); path = path.parent_path()) {
        struct stat status{};
        if (::lstat(path.c_str(), &status) != 0 && path == folder) continue;
        if (!S_ISDIR(status.st_mode))
            throw std::runtime_error(path.string() +
                                     " is missing, or is not a real directory. Mount the mirror's filesystem there");
        if (status.st_uid != 0 || (status.st_mode & (S_IWGRP | S_IWOTH)) != 0)
            throw std::runtime_error(fmt::format(
                "others than root can change {}, and so replace the mirror's file. Choose another directory", path.string()));
    }
}

void check_can_listen(std::string const& address, std::uint16_t port) {
    int const error = try_endpoint(address, port, ::bind);
    if (error == EADDRINUSE)
        throw std::runtime_error(fmt::format("another program uses TCP port {}. Stop it, or choose another --port", port));
    if (error != 0) throw std::runtime_error(fmt::format("DRBD cannot listen on {}: {}", address, errno_text(error)));
}

bool has_own_address(std::string const& address) {
    return try_endpoint(address, 0, ::bind) != EADDRNOTAVAIL;
}

void check_peer_port(std::string const& address, std::uint16_t port) {
    int const error = try_endpoint(address, port, ::connect);
    if (error != 0 && error != ECONNREFUSED)
        throw std::runtime_error(fmt::format(
            "TCP port {} of {} cannot be reached. DRBD needs that port, so open it in both nodes' firewalls", port, address));
}

}  // namespace clusterd::mirrors
