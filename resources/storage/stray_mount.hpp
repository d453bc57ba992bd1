// Finds and removes a mount of a managed filesystem that the cluster did not make. The filesystem driver owns one of these.
//
// A mount is the cluster's if the guard has a record of its device, which the driver requests before it mounts. Any other mount is
// treated as the worker's policy specifies (mount_policy.hpp), and is shut down only if it is certainly this filesystem.
#pragma once

#include "clusterd/platform/os/mounts.hpp"
#include "resources/driver.hpp"
#include "resources/storage/mount_policy.hpp"

#include <atomic>
#include <functional>
#include <mutex>
#include <optional>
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
        std::function<bool(guard::DeviceNumber)> adopt;  // makes the mount at `point` the cluster's; true on success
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
    // From now on a thread adopts a new mount at the configured point if the policy allows that. While the resource is `offline`,
    // the thread also removes stray mounts.
    void watch(bool offline);
    void unwatch();
    // From any thread. If the mount is gone, the next one counts as new even if the thread did not see the gap between them.
    void note_failure();

private:
    enum class Identity : std::uint8_t { ours, foreign, unproven };

    Outcome clear_once(MountPolicy const& policy, Instant deadline);
    Outcome remove(guard::DeviceNumber device, std::vector<std::string> const& points, bool shut_down, Instant deadline);
    Identity identify(std::vector<std::string> const& points, std::string const& uuid) const;
    Outcome reported(Outcome outcome);
    std::optional<guard::DeviceNumber> device_at_point() const;
    void start_thread(bool offline);
    bool retire(bool has_own_mount);
    void run(bool offline);

    Subject const subject_;
    std::string const run_dir_;  // empty outside the daemon
    // These three describe the present stray mount.
    bool peer_may_have_written_ = false;
    bool is_shut_down_ = false;
    std::string last_report_;
    std::atomic<bool> was_unmounted_{false};
    std::mutex mutex_;  // guards the following members
    bool watching_ = false;
    int wake_fd_ = -1;  // open while the thread runs
    std::thread thread_;
};

// Where the device is mounted in this mount namespace.
std::vector<std::string> mount_points_of(guard::DeviceNumber device);

}  // namespace clusterd
