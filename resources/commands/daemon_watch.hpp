// Follows a command that went into the background. Its daemon is the oldest process that remains in the resource's cgroup.
// Called by the driver of `process`.
#pragma once

#include "clusterd/core/model/time.hpp"

#include <functional>
#include <memory>
#include <string>
#include <thread>

namespace clusterd {

class GuardClient;

// A handle that cannot come to mean another process when the process ID is reused.
class BackgroundProcess {
public:
    // Null if no process is left, or if this node has no cgroup v2.
    static std::unique_ptr<BackgroundProcess> find(GuardClient& guard, std::string const& resource);
    static bool can_be_found();  // false without cgroup v2

    explicit BackgroundProcess(int pidfd) : pidfd_(pidfd) {}
    ~BackgroundProcess();
    BackgroundProcess(BackgroundProcess const&) = delete;
    BackgroundProcess& operator=(BackgroundProcess const&) = delete;

    bool send_signal(int number) const;
    bool wait_for_exit(Instant deadline) const;  // false: it still runs
    int pidfd() const { return pidfd_; }

private:
    int pidfd_;
};

class DaemonWatch {
public:
    DaemonWatch(GuardClient& guard, std::string resource) : guard_(guard), resource_(std::move(resource)) {}
    ~DaemonWatch() { end(); }
    DaemonWatch(DaemonWatch const&) = delete;
    DaemonWatch& operator=(DaemonWatch const&) = delete;

    // Returns at once; the previous watch must have been ended. `gone` is called once, on the watch's thread, when the daemon has
    // exited (true) or none was found (false).
    void begin(std::function<void(bool found)> gone);
    void end();  // When it returns, `gone` is not running and will not be called.
    bool begun() const { return thread_.joinable(); }

private:
    void follow(std::function<void(bool found)> const& gone);

    GuardClient& guard_;
    std::string resource_;
    int wake_fd_ = -1;
    std::thread thread_;
};

}  // namespace clusterd
