// Pauses cgroups, and makes sure that they continue whatever happens to this process.
//
// A second process thaws them when a pause has lasted too long or this process has ended. If both are killed at once, the next
// Freezer does it, because the paused cgroups are listed in a file.
#pragma once

#include "clusterd/core/model/time.hpp"
#include "clusterd/features/data/machine/copies/sending/cgroups.hpp"
#include "clusterd/platform/os/unique_fd.hpp"

namespace clusterd::copying {

inline constexpr Duration longest_pause = std::chrono::seconds(1);

class Freezer {
public:
    // It forks, so create it before any thread.
    explicit Freezer(std::string list_file);
    ~Freezer();
    Freezer(Freezer const&) = delete;
    Freezer& operator=(Freezer const&) = delete;

    // Returns false if a process has not stopped in time, as during a slow fsync. Call thaw() in either case.
    bool freeze(CgroupSet const& cgroups);
    // Whether the cgroups have been frozen ever since.
    bool holds() const;
    void thaw();

private:
    std::string list_file_;
    UniqueFd list_, thawer_;
    pid_t thawer_process_ = -1;
    CgroupSet frozen_;
};

}  // namespace clusterd::copying
