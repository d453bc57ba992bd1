// A thread that hears when a filesystem is no longer mounted where it was, or has become read-only: the kernel wakes whoever polls
// mountinfo at each change. Called by the filesystem driver while it is online.
#pragma once

#include "clusterd/platform/os/mount_table.hpp"
#include "clusterd/platform/os/mounts.hpp"

#include <functional>
#include <optional>
#include <string>
#include <thread>

namespace clusterd {

// The newest mount of another filesystem on the mount point or on one of its parents, if the path no longer leads to the device.
std::optional<os::MountEntry> mount_that_hides(guard::DeviceNumber device, std::string const& point);

class MountWatch {
public:
    // `lost`: called once, on the watch's thread, with what happened. `glance`: called there five times a second.
    MountWatch(guard::DeviceNumber device, std::string point, bool read_only, std::function<void(std::string)> lost, std::function<void()> glance = {});
    ~MountWatch();  // after it, `lost` isn't running and won't be called

private:
    void run();
    std::string wrong() const;

    guard::DeviceNumber const device_;
    std::string const point_;
    bool const read_only_;  // on purpose
    std::function<void(std::string)> const lost_;
    std::function<void()> const glance_;
    int wake_fd_ = -1;
    std::thread thread_;
};

}  // namespace clusterd
