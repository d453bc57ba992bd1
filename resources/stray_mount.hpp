// Finds and removes a mount of a managed filesystem that the cluster did not make. The filesystem driver owns one of these.
//
// A mount is the cluster's if the guard has a record of its device, which the driver requests before it mounts. Any other mount is
// treated as the worker's policy specifies (mount_policy.hpp), and is shut down only if it is certainly this filesystem.
#pragma once

#include "clusterd/guard/mounts.hpp"
#include "resources/driver.hpp"
#include "resources/mount_policy.hpp"

#include <functional>
#include <string>
#include <thread>
#include <vector>

namespace clusterd {

class StrayMount {
public:
    struct Subject {
        std::string resource, device, point;
        std::function<DriverOutcome(Instant deadline)> unmount;  // wherever it is mounted; offline on success
        std::function<void(std::string)> report;
    };
    struct Outcome {
        enum class Kind : std::uint8_t {
            none,      // There is no stray mount, or it has been removed.
            harmless,  // It is still mounted, but it is shut down or is not known to be this filesystem.
            writable,  // It is this filesystem, and it could be neither unmounted nor shut down.
        };
        Kind kind = Kind::none;
        std::string message = {};
    };

    explicit StrayMount(Subject subject);
    ~StrayMount();
    StrayMount(StrayMount const&) = delete;
    StrayMount& operator=(StrayMount const&) = delete;

    // Not while it is watching.
    Outcome clear(Instant deadline);
    // From now on a thread calls clear() whenever the mount table changes.
    void watch();
    void unwatch();

private:
    enum class Identity : std::uint8_t { ours, foreign, unproven };

    Outcome clear_once(MountPolicy const& policy, Instant deadline);
    Outcome remove(guard::DeviceNumber device, std::vector<std::string> const& points, bool shut_down, Instant deadline);
    Identity identify(std::vector<std::string> const& points, std::string const& uuid) const;
    Outcome reported(Outcome outcome);
    void run();

    Subject const subject_;
    std::string const run_dir_;  // empty outside the daemon
    // These three describe the present stray mount.
    bool peer_may_have_written_ = false;
    bool is_shut_down_ = false;
    std::string last_report_;
    int wake_fd_ = -1;
    std::thread thread_;
};

// Where the device is mounted in this mount namespace.
std::vector<std::string> mount_points_of(guard::DeviceNumber device);

}  // namespace clusterd
