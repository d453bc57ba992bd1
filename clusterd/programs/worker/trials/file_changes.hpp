// Notices changes of the files that trials depend on. The trial's job adds the watches, because that reads the disk.
#pragma once

#include "clusterd/platform/loop/loop.hpp"
#include "clusterd/platform/os/unique_fd.hpp"

#include <functional>

namespace clusterd {

class FileChanges {
public:
    // `changed` is called at most twice a second.
    FileChanges(Loop& loop, std::function<void()> changed);

    // Forgets earlier changes if it was not listening. Returns the inotify descriptor, or -1.
    int listen();
    // The descriptor stays open, because closing it can block.
    void ignore();

private:
    bool take_events();
    void await_events();
    bool take_mount_changes() const;
    void await_mount_changes();

    Loop& loop_;
    std::function<void()> changed_;
    UniqueFd inotify_, mounts_;
    Loop::HandlePtr readable_, pause_, next_look_at_mounts_;
};

}  // namespace clusterd
