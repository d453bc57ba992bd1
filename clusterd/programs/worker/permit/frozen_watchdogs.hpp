// Keeps systemd from ending a frozen service for a missed WatchdogSec=, by sending the keep-alive messages in its place.
#pragma once

#include "clusterd/platform/loop/loop.hpp"

#include <sys/types.h>
#include <vector>

namespace clusterd {

class FrozenWatchdogs {
public:
    explicit FrozenWatchdogs(Loop& loop) : loop_(loop) {}

    // `services` are the main processes of the units. The messages go on until the next call.
    void feed(std::vector<pid_t> const& services);

private:
    Loop& loop_;
    Loop::HandlePtr timer_;
};

}  // namespace clusterd
