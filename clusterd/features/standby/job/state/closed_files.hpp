// Hears through fanotify of each file that a process has written and closed. Without fanotify, it hears nothing.
//
// An unread event keeps its mount busy. It therefore watches only the filesystems that are mounted at boot, and no mount of the
// cluster. A service that writes to its protected data causes no event at all.
#pragma once

#include "clusterd/platform/os/unique_fd.hpp"

#include <sys/types.h>
#include <functional>
#include <string>
#include <vector>

namespace clusterd {

class ClosedFiles {
public:
    struct Event {
        pid_t process = 0;
        uid_t owner = 0;
        ino_t inode = 0;
        std::string path = {};
    };
    // Whether later events of the file, or of its whole directory, can be dropped in the kernel.
    enum class Interest : std::uint8_t { more, none_in_file, none_in_directory };

    ClosedFiles();

    bool works() const { return static_cast<bool>(group_); }
    int fd() const { return group_.get(); }
    // Watches the mounts that these processes see, apart from those at or below `excluded`, and allows the next 2,000 events.
    void watch(std::vector<std::string> const& processes, std::vector<std::string> const& excluded);
    // Forgets all mounts, and all that was of no interest.
    void forget();
    void take_events(std::function<Interest(Event const&)> const& take);

private:
    void drop_events(Event const& event, int file, Interest interest);

    UniqueFd group_;
    int allowance_ = 0, dropped_ = 0;
};

}  // namespace clusterd
