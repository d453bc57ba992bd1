// The pause between two looks at a server. Another thread or the server's exit ends it early.
#pragma once

#include "clusterd/core/model/time.hpp"
#include "clusterd/platform/os/unique_fd.hpp"

#include <poll.h>
#include <sys/eventfd.h>
#include <sys/syscall.h>
#include <unistd.h>
#include <array>
#include <utility>

namespace clusterd {

class WatcherAlarm {
public:
    void ring() const { eventfd_write(bell_.get(), 1); }

    // Returns whether it has ended early. `server` is 0 if no server runs.
    bool sleep(Duration pause, int server) {
        if (std::exchange(server_, server) != server) exit_ = UniqueFd(static_cast<int>(syscall(SYS_pidfd_open, server, 0)));
        std::array<pollfd, 2> sources{{{bell_.get(), POLLIN, 0}, {exit_.get(), POLLIN, 0}}};
        if (poll(sources.data(), sources.size(), static_cast<int>(to_ms(pause))) <= 0) return false;
        if (sources[1].revents != 0) exit_ = UniqueFd();
        eventfd_t rings = 0;
        eventfd_read(bell_.get(), &rings);
        return true;
    }

private:
    UniqueFd const bell_{eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK)};
    UniqueFd exit_;
    int server_ = 0;
};

}  // namespace clusterd
