#include "resources/replication/postgres/server_children.hpp"

#include "clusterd/core/model/text.hpp"
#include "clusterd/platform/os/clock.hpp"
#include "clusterd/platform/os/files.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <csignal>
#include <sstream>
#include <utility>

namespace clusterd::postgres {
namespace {

constexpr Duration longest_idleness = std::chrono::seconds(15);
constexpr Duration locked_look_pause = std::chrono::seconds(20);

std::vector<int> server_children(int postmaster) {
    std::istringstream listed(process_file(postmaster, "children"));
    std::vector<int> children;
    for (int child = 0; listed >> child;) children.push_back(child);
    return children;
}

// The server never translates a title, and pads it with spaces or zeros.
bool is_local_and_waits(int pid) {
    std::string const padded = process_file(pid, "cmdline");
    std::string_view const title = trim_end(padded, std::string_view(" \0", 2));
    return title.ends_with(" waiting") && title.find(" [local] ") != std::string_view::npos;
}

}  // namespace

std::string process_file(int pid, char const* name) {
    auto const text = os::read_file(fmt::format("/proc/{0}/task/{0}/{1}", pid, name), 65536);
    return text ? *text : std::string();
}

std::vector<int> children_titled(int postmaster, std::string_view kind) {
    std::vector<int> children = server_children(postmaster);
    std::string const mark = fmt::format(": {} ", kind);
    std::erase_if(children, [&](int child) { return process_file(child, "cmdline").find(mark) == std::string::npos; });
    return children;
}

bool sessions_have_ended(int postmaster) {
    std::vector<int> others = server_children(postmaster);
    for (char const* kind : {"checkpointer", "archiver", "logger", "walsender", "io worker"})
        for (int const child : children_titled(postmaster, kind)) std::erase(others, child);
    return others.empty();
}

void signal_as(Account const& owner, std::vector<int> const& processes, int signal) {
    ActingAs const acting(owner);
    for (int const pid : processes) kill(pid, signal);
}

// Refused clients come and go, so only the processes that recover or write count.
bool ServerActivity::observe(int postmaster) {
    std::string titles = std::to_string(postmaster);
    for (int const child : server_children(postmaster)) {
        std::string const title = process_file(child, "cmdline");
        auto const has = [&title](char const* word) { return title.find(word) != std::string::npos; };
        if (!has(": startup ") && !has(": checkpointer ") && !has(": archiver ") && !has("--single")) continue;
        titles += title;
        std::string const status = process_file(child, "stat");
        if (status.find(") R ") != std::string::npos || status.find(") D ") != std::string::npos) last_busy_ = boot_now();
    }
    if (std::exchange(titles_, titles) != titles) last_busy_ = boot_now();
    return boot_now() < last_busy_ + longest_idleness;
}

void LockedSessions::note_failure(int postmaster, bool was_silent) {
    std::vector<int> now_waiting = server_children(postmaster);
    std::erase_if(now_waiting, [](int child) { return !is_local_and_waits(child); });
    newest_ = 0;
    for (int const child : now_waiting)
        if (!was_silent || std::ranges::count(waiting_, child) == 0) newest_ = child;
    waiting_ = std::move(now_waiting);
    found_at_ = was_silent ? boot_now() : long_ago;
}

bool LockedSessions::postpones_look() const {
    return newest_ != 0 && boot_now() < found_at_ + locked_look_pause && is_local_and_waits(newest_);
}

Duration RestoreWatch::observe(int postmaster) {
    std::string command;
    for (int const startup : children_titled(postmaster, "startup")) command += process_file(startup, "children");
    Instant const now = boot_now();
    bool const is_new = std::exchange(command_, command) != command;
    if (is_new || command.empty()) since_ = now;
    if (is_new && !command.empty()) ++runs_;
    return now - since_;
}

}  // namespace clusterd::postgres
