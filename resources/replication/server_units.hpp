// Keeps systemd from starting a server on the data or the port of a replicated resource.
//
// The units get the condition of unit_files.hpp, and no marker ever meets that condition. The worker removes the drop-ins when the
// resource is removed. With manual-stop="hold", the server's own unit becomes a stand-in instead.
// Unless clusterd runs as clusterd.service, every call succeeds and does nothing.
#pragma once

#include "clusterd/platform/os/systemd_manager.hpp"
#include "resources/commands/unit_condition.hpp"
#include "resources/replication/packaged_units.hpp"
#include "resources/replication/unit_stand_in.hpp"

#include <atomic>
#include <set>

namespace clusterd {

class ServerUnits {
public:
    explicit ServerUnits(ResourceSpec resource);
    ~ServerUnits();
    ServerUnits(ServerUnits const&) = delete;
    ServerUnits& operator=(ServerUnits const&) = delete;

    void adjust(ResourceSpec const& resource);  // From any thread.
    // Lets the stand-in follow the server, after block() has succeeded. It is cheap while nothing changes.
    void show(bool server_runs, bool at_once = false);

    // Blocks the units, and stops their sockets. A running service continues.
    Result<Done> block(Instant deadline);

    // An unblocked service on the resource's data that is running or about to start, or an empty text.
    Result<std::string> busy_service(bool or_enabled, Instant deadline);

    // Blocks the units, and stops the services on the resource's data. The unit that runs the process `server` is one of these,
    // even if an administrator has written that unit.
    Result<Done> stop(int server, Instant deadline);

private:
    Result<Done> find_units(SystemdManager& systemd);
    Result<Done> add_unit(SystemdManager& systemd, PackagedUnit const& unit);
    Result<Done> install_conditions(SystemdManager& systemd);
    Result<bool> install_on(SystemdManager& systemd, std::string const& unit);

    ResourceSpec const resource_;
    UnitCondition const condition_;
    UnitStandIn const stand_in_;
    std::atomic<bool> holds_;
    std::string standing_in_;  // The unit that is a stand-in now.
    bool shown_ = false;
    Instant next_show_ = long_ago;
    std::set<std::string> units_;     // The services and the sockets.
    std::set<std::string> services_;  // Those that use the resource's data.
    bool found_all_ = false;
    bool reload_due_ = false;
};

}  // namespace clusterd
