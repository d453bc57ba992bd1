// Keeps systemd from ending a frozen service for a missed WatchdogSec=, by sending the keep-alive messages in its place.
#pragma once

#include "clusterd/platform/loop/io_thread.hpp"

#include <sys/types.h>
#include <memory>
#include <vector>

namespace clusterd {

class FrozenWatchdogs {
public:
    explicit FrozenWatchdogs(Loop& loop) : loop_(loop) {}

    void begin();
    void end() {
        timer_.reset();
        ++round_;
    }

private:
    void feed(std::vector<pid_t> const& services);

    Loop& loop_;
    std::unique_ptr<IoThread> thread_;  // Reading a process's environment may wait for a disk.
    Loop::HandlePtr timer_;
    unsigned round_ = 0;
};

}  // namespace clusterd
