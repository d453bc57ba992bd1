#include "resources/replication/process_sockets.hpp"

#include "clusterd/platform/net/sockets.hpp"
#include "clusterd/platform/os/unique_fd.hpp"
#include "clusterd/platform/os/unit_files.hpp"

#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <unistd.h>
#include <algorithm>
#include <filesystem>
#include <set>

namespace clusterd {

bool for_each_socket_of(int pid, std::function<void(int)> const& use) {
    UniqueFd const process(static_cast<int>(syscall(SYS_pidfd_open, pid, 0)));
    if (!process) return false;
    bool complete = true;
    for (auto const& entry : unit_files::entries_of_directory("/proc/" + std::to_string(pid) + "/fd")) {
        std::error_code error;
        if (!std::filesystem::read_symlink(entry, error).string().starts_with("socket:")) continue;
        UniqueFd const copy(static_cast<int>(syscall(SYS_pidfd_getfd, process.get(), std::stoi(entry.filename()), 0)));
        if (copy) use(copy.get());
        complete = complete && copy;
    }
    return complete;
}

bool listens_on_port(int pid, int port) {
    std::set<std::filesystem::path> listeners;
    net::for_each_socket({.states = 1U << TCP_LISTEN, .port = port}, [&](net::SocketEntry const& each) {
        if (each.port == port) listeners.insert("socket:[" + std::to_string(each.inode) + "]");
    });
    return std::ranges::any_of(unit_files::entries_of_directory("/proc/" + std::to_string(pid) + "/fd"), [&](auto const& entry) {
        std::error_code error;
        return listeners.contains(std::filesystem::read_symlink(entry, error));
    });
}

bool shut_down_sockets_of(int pid) {
    bool found_any = false;
    bool const complete = for_each_socket_of(pid, [&found_any](int descriptor) {
        found_any = true;
        shutdown(descriptor, SHUT_RDWR);
    });
    return complete && found_any;
}

void abort_connection_attempts(int pid, int port) {
    for_each_socket_of(pid, [port](int descriptor) {
        tcp_info info{};
        socklen_t size = sizeof info;
        if (getsockopt(descriptor, IPPROTO_TCP, TCP_INFO, &info, &size) != 0 || info.tcpi_state != TCP_SYN_SENT) return;
        sockaddr_in peer{};  // An IPv6 address has its port at the same place.
        size = sizeof peer;
        if (getsockopt(descriptor, SOL_SOCKET, SO_PEERNAME, &peer, &size) == 0 && ntohs(peer.sin_port) == port)
            shutdown(descriptor, SHUT_RDWR);
    });
}

}  // namespace clusterd
