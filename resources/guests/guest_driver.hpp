// What the drivers of containers and virtual machines share. A daemon starts the guest, but the guard finds the guest's processes
// itself. So the guard's answer decides whether the guest runs, even while the daemon is down or hangs.
#pragma once

#include "resources/common/tool_driver.hpp"

namespace clusterd {

class GuestDriver : public ToolDriver {
public:
    ~GuestDriver() override;

    DriverOutcome probe(Instant deadline) final;
    DriverOutcome start(Instant deadline) final;
    DriverOutcome stop(Instant deadline) final;
    DriverOutcome kill(Instant deadline) final;

protected:
    // `exit_message` explains a guest that has stopped by itself.
    GuestDriver(ResourceSpec const& resource, DriverContext context, guard::ObjectKind kind, std::string exit_message);

    // The name by which the guard finds the guest. It is empty if the guest does not exist on this node.
    virtual Result<std::string> identify(Instant deadline) = 0;
    // Checks or creates the guest without running it, and returns that name.
    virtual Result<std::string> create(Instant deadline) = 0;
    // Returns the command that runs the guest. The command must not exit while the start is still in progress.
    virtual std::vector<std::string> prepare_launch(std::string const& identity, Instant deadline) = 0;
    // A daemon may complete a start even after its client has reported a failure, for example after a lost connection.
    virtual bool starts_through_daemon() const { return true; }
    // Asks the guest to exit, and waits for the exit until `until`. Whatever remains is killed afterwards.
    virtual void shut_down(Instant until, Instant deadline) = 0;

    // Keeps everything but the cluster from starting the guest.
    virtual Result<Done> confine(Instant /*deadline*/) { return Done{}; }
    // Keeps the guest of this name from starting, until prepare_launch() is called.
    virtual Result<Done> lock(std::string const& /*identity*/, Instant /*deadline*/) { return Done{}; }
    virtual void end_launch() {}
    // It is called whenever the resource has been found or made offline.
    virtual void watch_offline() {}

    bool is_running() const;

private:
    DriverOutcome stay_offline();
    Result<Done> launch(std::string const& identity, Instant deadline);
    DriverOutcome watch();

    guard::ObjectKind const kind_;
    std::string const exit_message_;
    bool is_tracked_ = false;
};

}  // namespace clusterd
