#include "resources/replication/postgres/stalled_start.hpp"

#include "clusterd/platform/os/clock.hpp"
#include "clusterd/platform/os/files.hpp"

#include <fmt/format.h>

#include <sstream>

namespace clusterd::postgres {
namespace {

constexpr Duration longest_startup_sleep = std::chrono::seconds(10);

std::string process_file(int pid, char const* name) {
    auto const text = os::read_file(fmt::format("/proc/{0}/task/{0}/{1}", pid, name), 65536);
    return text ? *text : std::string();
}

int startup_process(int postmaster) {
    std::istringstream children(process_file(postmaster, "children"));
    for (int child = 0; children >> child;)
        if (process_file(child, "cmdline").find(": startup ") != std::string::npos) return child;
    return 0;
}

}  // namespace

bool StalledStart::observe(int postmaster) {
    int const startup = startup_process(postmaster);
    std::string title = startup == 0 ? "" : std::to_string(startup) + process_file(startup, "cmdline");
    bool const restores = startup != 0 && !process_file(startup, "children").empty();
    if (startup == 0 || restores || title != title_) {
        *this = {};
        title_ = std::move(title);
        since_ = boot_now();
        return false;
    }
    ++samples_;
    if (process_file(startup, "stat").find(") S ") == std::string::npos) ++busy_samples_;
    if (boot_now() - since_ < longest_startup_sleep) return false;
    // A waiting process still wakes once a second to look for WAL.
    bool const stalled = busy_samples_ * 5 < samples_;
    *this = {};
    return stalled;
}

}  // namespace clusterd::postgres
