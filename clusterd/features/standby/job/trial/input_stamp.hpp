// Stamps of what a start depends on. They stay the same across a reboot, and when a file in /etc is rewritten with its own content.
#pragma once

#include "clusterd/wire/trial_records.hpp"

namespace clusterd::trial {

struct InputStamp {
    std::string text = {};
    bool exists = false;
    std::int64_t newest_change_ms = 0;
};

// The watches come first, so a change that the stamp misses causes an event.
InputStamp stamp_and_watch(TrialInput const& input, int inotify_fd);
// Of the kernel and its settings.
std::string stamp_of_machine();

}  // namespace clusterd::trial
