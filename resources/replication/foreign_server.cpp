#include "resources/replication/foreign_server.hpp"

#include "clusterd/platform/os/clock.hpp"
#include "clusterd/platform/os/files.hpp"
#include "clusterd/platform/os/systemd_manager.hpp"
#include "clusterd/platform/os/unique_fd.hpp"

#include <fmt/format.h>

#include <poll.h>
#include <sys/syscall.h>
#include <unistd.h>
#include <algorithm>
#include <cerrno>
#include <cstring>
#include <filesystem>

namespace clusterd {
namespace {

// The systemd service whose cgroup contains the process, or nothing.
std::string service_around(int pid) {
    constexpr std::string_view ending = ".service\n";
    auto const cgroups = os::read_file(fmt::format("/proc/{}/cgroup", pid), 65536);
    std::size_t const end = cgroups ? cgroups->rfind(ending) : std::string::npos;
    if (end == std::string::npos) return {};
    std::size_t const begin = cgroups->rfind('/', end) + 1;
    return cgroups->substr(begin, end - begin) + ".service";
}

// A unit with Restart=always would start the server again after a signal. A server that was started from a shell or a cron job
// may be in the cgroup of an unrelated unit, so only a unit that runs the server's program is stopped.
bool stop_unit_of_server(int pid, Instant deadline) {
    std::string const unit = service_around(pid);
    if (unit.empty()) return false;
    auto const systemd = SystemdManager::connect(std::min(deadline, boot_now() + std::chrono::seconds(2)));
    if (!systemd) return false;
    (*systemd)->deadline(deadline);
    auto const is_server = [pid](std::string const& program) {
        std::error_code error;
        return std::filesystem::equivalent(program, fmt::format("/proc/{}/exe", pid), error);
    };
    return std::ranges::any_of((*systemd)->relations(unit).programs, is_server) && (*systemd)->stop(unit);
}

}  // namespace

Result<Done> stop_foreign_server(ForeignServer const& server, Instant deadline) {
    UniqueFd const process(static_cast<int>(syscall(SYS_pidfd_open, server.pid, 0)));
    if (!process && errno == ESRCH) return Done{};
    if (!process) return Error{fmt::format("cannot be stopped: {}", std::strerror(errno))};
    if (!stop_unit_of_server(server.pid, deadline)) syscall(SYS_pidfd_send_signal, process.get(), server.stop_signal, nullptr, 0);
    pollfd exited{process.get(), POLLIN, 0};
    while (poll(&exited, 1, 100) <= 0)
        if (ms_left(deadline) <= 0) return Error{"was asked to shut down, but has not exited yet"};
    return Done{};
}

}  // namespace clusterd
