#include "resources/replication/postgres/stalled_start.hpp"

#include "clusterd/platform/os/clock.hpp"
#include "resources/replication/postgres/server_children.hpp"

#include <utility>

namespace clusterd::postgres {
namespace {

constexpr Duration longest_startup_sleep = std::chrono::seconds(10);

}  // namespace

bool StalledStart::observe(int postmaster) {
    std::vector<int> const found = children_titled(postmaster, "startup");
    int const startup = found.empty() ? 0 : found.front();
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
