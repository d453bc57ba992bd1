#include "clusterd/programs/worker/permit/remote_locks.hpp"

#include "clusterd/platform/net/sockets.hpp"
#include "clusterd/platform/os/unit_files.hpp"

#include <fmt/format.h>

#include <sys/sysmacros.h>
#include <algorithm>
#include <set>

namespace clusterd {

// A descriptor's description has a line "lock:" for each of its locks, with the file as MAJOR:MINOR:INODE. Reading it does not
// touch the filesystem, whose server may be out of reach.
std::string locked_network_mount(pid_t process, std::vector<os::MountEntry> const& mounts) {
    for (auto const& descriptor : unit_files::entries_of_directory(fmt::format("/proc/{}/fdinfo", process))) {
        std::string const description = unit_files::read_text(descriptor);
        std::size_t const locks = description.find("\nlock:");
        if (locks == std::string::npos) continue;
        for (os::MountEntry const& mount : mounts)
            if (os::is_network_filesystem(mount.type) &&
                description.find(fmt::format(" {:02x}:{:02x}:", major(mount.device), minor(mount.device)), locks) !=
                    std::string::npos)
                return mount.mount_point;
    }
    return {};
}

std::string connected_machine(pid_t process) {
    std::set<std::string> targets;
    for (auto const& descriptor : unit_files::entries_of_directory(fmt::format("/proc/{}/fd", process))) {
        std::error_code gone;
        targets.insert(std::filesystem::read_symlink(descriptor, gone));
    }
    std::vector<net::SocketEntry> const sockets = net::sockets_seen_by(std::to_string(process));
    for (net::SocketEntry const& socket : sockets) {
        if (socket.state != TCP_ESTABLISHED || !targets.contains(fmt::format("socket:[{}]", socket.inode))) continue;
        auto const has_accepted_it = [&](net::SocketEntry const& other) {
            return other.state == TCP_LISTEN && other.port == socket.port;
        };
        auto const is_its_other_end = [&](net::SocketEntry const& other) {
            return other.port == socket.peer_port && other.address.bytes == socket.peer.bytes;
        };
        if (std::ranges::none_of(sockets, has_accepted_it) && std::ranges::none_of(sockets, is_its_other_end))
            return format_address(socket.peer);
    }
    return {};
}

}  // namespace clusterd
