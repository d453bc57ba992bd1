// Follows the daemons of a forking unit. systemd keeps the unit of an init script active after they have died.
#pragma once

#include "clusterd/platform/os/systemd_manager.hpp"
#include "clusterd/platform/os/unique_fd.hpp"

#include <map>
#include <set>

namespace clusterd {

// A daemon is a process of the unit whose parent is outside it. It is known by its name, because a reload may replace it.
class UnitDaemons {
public:
    explicit UnitDaemons(int wake_fd) : outer_wake_fd_(wake_fd) {}

    // Returns the name of a daemon that is gone, or an empty text. `run` changes with each start, and is 0 while the unit is
    // offline.
    std::string follow(UnitState const& state, unsigned run);

    // Call follow() at this time, and when this descriptor is readable, as it is when the constructor's is.
    Instant next_look() const { return next_look_; }
    int wake_fd() const { return events_ ? events_.get() : outer_wake_fd_; }

private:
    std::set<std::string> look_at_processes(std::string const& cgroup, Instant now);

    int outer_wake_fd_;
    UniqueFd events_;
    std::vector<UniqueFd> exits_;
    unsigned run_ = 0;
    Instant began_ = long_ago, missed_since_ = forever, next_look_ = forever;
    std::map<std::string, Instant> first_seen_;
    std::set<std::string> daemons_;
};

}  // namespace clusterd
