// See daemon_watch.hpp.
#include "resources/commands/daemon_watch.hpp"

#include "clusterd/platform/guard/client.hpp"
#include "clusterd/platform/machine/service/processes.hpp"
#include "clusterd/platform/os/clock.hpp"

#include <poll.h>
#include <sys/eventfd.h>
#include <sys/syscall.h>
#include <unistd.h>
#include <algorithm>
#include <array>
#include <cerrno>
#include <cstdlib>
#include <fstream>
#include <optional>
#include <sstream>
#include <vector>

namespace clusterd {
namespace {

// A daemon that forks twice leaves an intermediate process, which exits at once. Later, the exit of the oldest process is a failure
// even if its workers live on.
constexpr Duration time_for_further_forks = std::chrono::milliseconds(500);

// The guard puts the cgroups of agent hosts and of resources side by side (clusterd/programs/guard/cgroup.hpp).
std::string cgroup_of_resource(std::string const& resource) {
    std::string const own = machine::cgroup_of_process("self");
    std::size_t const last = own.rfind('/');
    if (last == std::string::npos || !own.substr(last).starts_with("/host-")) return {};
    return own.substr(0, last) + "/res-" + resource;
}

// In clock ticks since boot. Empty for a process that has exited.
std::optional<std::uint64_t> start_time_of(std::string const& process) {
    std::string line;
    std::getline(std::ifstream("/proc/" + process + "/stat"), line);
    std::istringstream fields(line.substr(line.rfind(')') + 1));
    std::string state, skipped;
    fields >> state;
    for (int field = 4; field < 22; ++field) fields >> skipped;
    std::uint64_t ticks = 0;
    if (!(fields >> ticks) || state == "Z" || state == "X") return {};
    return ticks;
}

// The start time and ID of each process in the cgroup, oldest first.
std::vector<std::pair<std::uint64_t, pid_t>> processes_by_age(std::string const& cgroup) {
    std::vector<std::pair<std::uint64_t, pid_t>> all;
    for (std::string const& process : machine::all_processes()) {
        if (machine::cgroup_of_process(process) != cgroup) continue;
        if (auto const started = start_time_of(process)) all.emplace_back(*started, std::stoi(process));
    }
    std::sort(all.begin(), all.end());
    return all;
}

}  // namespace

std::unique_ptr<BackgroundProcess> BackgroundProcess::find(GuardClient& guard, std::string const& resource) {
    std::string const cgroup = cgroup_of_resource(resource);
    if (cgroup.empty()) return nullptr;
    constexpr int attempts = 3;  // A process may fork and exit while the list is being read.
    for (int attempt = 0; attempt < attempts; ++attempt) {
        auto const candidates = processes_by_age(cgroup);
        auto const known = guard.processes(resource);
        for (auto const& [started, pid] : candidates) {
            // The guard starts checks and stop commands in the same cgroup, each as the leader of a session.
            auto const is_guards = [session = getsid(pid)](ProcessInfo const& p) { return p.running && p.pid == session; };
            if (known && std::any_of(known->begin(), known->end(), is_guards)) continue;
            auto process = std::make_unique<BackgroundProcess>(static_cast<int>(syscall(SYS_pidfd_open, pid, 0)));
            if (process->pidfd() >= 0 && start_time_of(std::to_string(pid)) == started) return process;
        }
    }
    return nullptr;
}

bool BackgroundProcess::can_be_found() {
    return !cgroup_of_resource("any").empty();
}

BackgroundProcess::~BackgroundProcess() {
    if (pidfd_ >= 0) close(pidfd_);
}

bool BackgroundProcess::send_signal(int number) const {
    return syscall(SYS_pidfd_send_signal, pidfd_, number, nullptr, 0) == 0;
}

bool BackgroundProcess::wait_for_exit(Instant deadline) const {
    pollfd exit_event{pidfd_, POLLIN, 0};
    while (poll(&exit_event, 1, ms_left(deadline)) < 0 && errno == EINTR) continue;
    return exit_event.revents != 0;
}

void DaemonWatch::begin(std::function<void(bool found)> gone) {
    wake_fd_ = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
    thread_ = std::thread([this, gone = std::move(gone)] { follow(gone); });
}

void DaemonWatch::follow(std::function<void(bool found)> const& gone) {
    Instant const settled = boot_now() + time_for_further_forks;
    bool found = false;
    while (auto const process = wake_fd_ >= 0 ? BackgroundProcess::find(guard_, resource_) : nullptr) {
        found = true;
        std::array<pollfd, 2> events{{{wake_fd_, POLLIN, 0}, {process->pidfd(), POLLIN, 0}}};
        while (poll(events.data(), events.size(), -1) < 0 && errno == EINTR) continue;
        if (events[0].revents != 0) return;
        if (boot_now() > settled) break;
    }
    gone(found);
}

void DaemonWatch::end() {
    if (!thread_.joinable()) return;
    eventfd_write(wake_fd_, 1);
    thread_.join();
    if (wake_fd_ >= 0) close(wake_fd_);
    wake_fd_ = -1;
}

}  // namespace clusterd
