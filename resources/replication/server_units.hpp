// Keeps systemd from starting a server on the data or the port of a replicated resource.
//
// The units get the condition of unit_files.hpp, and no marker ever meets that condition. The worker removes the drop-ins when the
// resource is removed. Unless clusterd runs as clusterd.service, every call succeeds and does nothing.
#pragma once

#include "clusterd/platform/os/systemd_manager.hpp"
#include "resources/commands/unit_condition.hpp"
#include "resources/replication/packaged_units.hpp"

#include <set>

namespace clusterd {

class ServerUnits {
public:
    explicit ServerUnits(ResourceSpec resource);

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

    ResourceSpec const resource_;
    UnitCondition const condition_;
    std::set<std::string> units_;     // The services and the sockets.
    std::set<std::string> services_;  // Those that use the resource's data.
    bool found_all_ = false;
    bool reload_due_ = false;
};

}  // namespace clusterd
