// The owner of an inotify instance. Reading never blocks. If the kernel refuses an instance, every call fails.
#pragma once

#include "clusterd/platform/os/unique_fd.hpp"

#include <sys/inotify.h>
#include <array>
#include <string>

namespace clusterd::os {

class Inotify {
public:
    struct Event {
        int watch;
        std::uint32_t mask;  // IN_Q_OVERFLOW means that events were lost.
        std::string name;    // It is empty unless the event concerns an entry of a watched directory.
    };

    explicit operator bool() const { return static_cast<bool>(fd_); }
    int fd() const { return fd_.get(); }
    // Returns the number of the watch, or -1.
    int watch(std::string const& path, std::uint32_t mask) { return ::inotify_add_watch(fd(), path.c_str(), mask); }

    // Passes the oldest events to `visit`. Returns their size in bytes, or -1 if there are none.
    template <class Visit>
    ssize_t read(Visit const& visit) {
        alignas(inotify_event) std::array<char, 32768> buffer;  // Only the pages that events reach take memory.
        ssize_t const count = ::read(fd(), buffer.data(), buffer.size());
        for (ssize_t offset = 0; offset < count;) {
            auto const* const event = reinterpret_cast<inotify_event const*>(buffer.data() + offset);
            visit(Event{event->wd, event->mask, event->len > 0 ? event->name : ""});
            offset += static_cast<ssize_t>(sizeof *event + event->len);
        }
        return count;
    }

private:
    UniqueFd fd_{::inotify_init1(IN_NONBLOCK | IN_CLOEXEC)};
};

}  // namespace clusterd::os
