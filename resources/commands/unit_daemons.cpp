// See unit_daemons.hpp.
#include "resources/commands/unit_daemons.hpp"

#include "clusterd/platform/machine/service/processes.hpp"
#include "clusterd/platform/os/clock.hpp"
#include "clusterd/platform/os/files.hpp"

#include <sys/epoll.h>
#include <sys/syscall.h>
#include <unistd.h>
#include <algorithm>
#include <filesystem>
#include <sstream>
#include <utility>

namespace clusterd {
namespace {

// A script may leave a task in the background, which is allowed to end. A server shows itself sooner, by its sockets.
constexpr Duration server_stays_for = std::chrono::seconds(2), any_daemon_stays_for = std::chrono::minutes(5);
constexpr Duration time_to_replace_a_daemon = std::chrono::seconds(3);

// The standard streams may be sockets of the journal.
bool holds_a_socket(std::string const& process) {
    std::error_code error;
    for (std::filesystem::directory_iterator it("/proc/" + process + "/fd", error), end; !error && it != end; it.increment(error)) {
        std::error_code unreadable;
        if (it->path().filename() != "1" && it->path().filename() != "2" &&
            std::filesystem::read_symlink(it->path(), unreadable).string().starts_with("socket:"))
            return true;
    }
    return false;
}

void wake_for(UniqueFd const& events, int fd) {
    epoll_event event{.events = EPOLLIN, .data = {}};
    ::epoll_ctl(events.get(), EPOLL_CTL_ADD, fd, &event);
}

}  // namespace

// Returns the names of the present candidates, and learns which of them are daemons.
std::set<std::string> UnitDaemons::look_at_processes(std::string const& cgroup, Instant now) {
    std::set<std::string> names;
    auto const listed = machine::processes_in_cgroup(cgroup);
    std::set<std::string> const processes(listed.begin(), listed.end());
    for (std::string const& process : processes) {
        auto const stat = os::read_file("/proc/" + process + "/stat", 4096);
        if (!stat || stat->find(')') == std::string::npos) continue;
        std::string state;
        std::string parent;
        std::istringstream(stat->substr(stat->rfind(')') + 1)) >> state >> parent;
        if (state == "Z" || processes.contains(parent)) continue;
        std::string const name = stat->substr(stat->find('(') + 1, stat->rfind(')') - stat->find('(') - 1);
        names.insert(name);
        if (UniqueFd exit(static_cast<int>(::syscall(SYS_pidfd_open, std::stoi(process), 0))); exit) {
            wake_for(events_, exit.get());
            exits_.push_back(std::move(exit));
        }
        if (now - began_ < std::chrono::minutes(1)) first_seen_.try_emplace(name, now);
        if (daemons_.contains(name) || !first_seen_.contains(name)) continue;
        Duration const age = now - first_seen_[name];
        if (age >= any_daemon_stays_for || (age >= server_stays_for && holds_a_socket(process)))
            daemons_.insert(name);
        else
            next_look_ = std::min(next_look_, now + std::max(age, server_stays_for));
    }
    return names;
}

std::string UnitDaemons::follow(UnitState const& state, unsigned run) {
    exits_.clear();
    next_look_ = forever;
    if (run == 0 || state.type != "forking" || state.active != "active" || state.job) {
        missed_since_ = forever;
        return {};
    }
    if (!events_) {
        events_ = UniqueFd(::epoll_create1(EPOLL_CLOEXEC));
        wake_for(events_, outer_wake_fd_);
    }
    Instant const now = boot_now();
    if (std::exchange(run_, run) != run) {
        began_ = now;
        missed_since_ = forever;
        first_seen_.clear();
        daemons_.clear();
    }
    auto const present = look_at_processes(state.cgroup, now);
    auto const gone = std::ranges::find_if(daemons_, [&present](std::string const& name) { return !present.contains(name); });
    // A unit that was written for systemd names its main process, and its helpers may come and go.
    if (gone == daemons_.end() || (state.sub != "exited" && state.file != "generated")) {
        missed_since_ = forever;
        return {};
    }
    missed_since_ = std::min(missed_since_, now);
    if (now - missed_since_ >= time_to_replace_a_daemon) return *gone;
    next_look_ = std::min(next_look_, missed_since_ + time_to_replace_a_daemon);
    return {};
}

}  // namespace clusterd
