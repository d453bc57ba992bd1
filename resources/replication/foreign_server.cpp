#include "resources/replication/foreign_server.hpp"

#include "clusterd/platform/os/clock.hpp"
#include "clusterd/platform/os/unique_fd.hpp"
#include "resources/replication/process_sockets.hpp"

#include <fmt/format.h>

#include <fcntl.h>
#include <poll.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/un.h>
#include <unistd.h>
#include <cerrno>
#include <cstring>
#include <filesystem>
#include <fstream>

namespace clusterd {
namespace {

// The server chose the path, so only a socket of the server's own user is changed.
void make_socket_file_private(std::filesystem::path const& path, uid_t owner) {
    UniqueFd const file(open(path.c_str(), O_PATH | O_NOFOLLOW | O_CLOEXEC));
    struct stat status{};
    if (!file || fstat(file.get(), &status) != 0 || !S_ISSOCK(status.st_mode) || status.st_uid != owner) return;
    if ((status.st_mode & 077) != 0) chmod(fmt::format("/proc/self/fd/{}", file.get()).c_str(), 0700);
}

// Only a listening socket and the connections that it has accepted have a name.
void restrict_unix_socket(int descriptor, std::filesystem::path const& working_directory, uid_t owner) {
    sockaddr_un address{};
    socklen_t size = sizeof address;
    if (getsockname(descriptor, reinterpret_cast<sockaddr*>(&address), &size) != 0) return;
    if (address.sun_family != AF_UNIX || size <= sizeof address.sun_family) return;
    std::string const path(address.sun_path, strnlen(address.sun_path, sizeof address.sun_path));
    if (!path.empty()) make_socket_file_private(working_directory / path, owner);
    ucred client{};
    size = sizeof client;
    if (getsockopt(descriptor, SOL_SOCKET, SO_PEERCRED, &client, &size) != 0) return;
    bool const has_client = client.uid != static_cast<uid_t>(-1);
    if (has_client && client.uid != 0 && client.uid != owner) shutdown(descriptor, SHUT_RDWR);
}

void restrict_sockets_of(int pid) {
    std::filesystem::path const directory = fmt::format("/proc/{}", pid);
    struct stat status{};
    if (stat(directory.c_str(), &status) != 0) return;
    for_each_socket_of(pid, [&](int descriptor) { restrict_unix_socket(descriptor, directory / "cwd", status.st_uid); });
}

}  // namespace

void shut_out_local_clients(ForeignServer const& server) {
    restrict_sockets_of(server.pid);
    std::ifstream children(fmt::format("/proc/{0}/task/{0}/children", server.pid));
    for (int child = 0; children >> child;) restrict_sockets_of(child);
}

Result<Done> stop_foreign_server(ForeignServer const& server, ServerUnits& units, Instant deadline) {
    UniqueFd const process(static_cast<int>(syscall(SYS_pidfd_open, server.pid, 0)));
    if (!process && errno == ESRCH) return Done{};
    if (!process) return Error{fmt::format("cannot be stopped: {}", std::strerror(errno))};
    if (auto const stopped = units.stop(server.pid, deadline); !stopped) return Error{"cannot be stopped: " + stopped.error()};
    syscall(SYS_pidfd_send_signal, process.get(), server.stop_signal, nullptr, 0);
    pollfd exited{process.get(), POLLIN, 0};
    while (poll(&exited, 1, 100) <= 0)
        if (ms_left(deadline) <= 0) return Error{"was asked to shut down, but has not exited yet"};
    return Done{};
}

}  // namespace clusterd
